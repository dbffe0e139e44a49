/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.cluster.recovery;

import io.quorate.node.api.DirectoryAdvice;
import io.quorate.node.api.NodeWarnings;
import io.quorate.node.replication.disk.GivenUpMarks;
import io.quorate.node.replication.group.GroupName;
import io.quorate.node.seam.GuardedLoop;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.LongFunction;

/**
 * Warns if a restore or a recovery has gone on from older copies of a partition than the one on this node. The warning of a
 * copy that is gone lasts until an operator deletes its {@linkplain GivenUpMarks mark} or its topic. Event loop only.
 */
public final class NewerCopies {
    private static final String GIVEN_UP_WARNING = "newer copies, given up";
    private static final String REPLACED_WARNING = "newer copies, perhaps replaced";
    private static final String UNUSED_WARNING = "newer copies, unused";
    private static final String DISK_WARNING = "newer copies, marks";

    private final GuardedLoop loop;
    private final Executor executor;
    private final GivenUpMarks files;
    private final NodeWarnings warnings;
    private final LongFunction<Optional<GroupName>> partitions;

    private boolean isListed;
    private boolean isSaving;

    private Runnable onClosed = () -> {};

    /** @param partitions returns the partition with a group id; empty if the registry has none */
    public NewerCopies(
            GuardedLoop loop,
            Executor executor,
            GivenUpMarks files,
            NodeWarnings warnings,
            LongFunction<Optional<GroupName>> partitions) {
        this.loop = loop;
        this.executor = executor;
        this.files = files;
        this.warnings = warnings;
        this.partitions = partitions;
    }

    /**
     * Updates the warnings. Call it regularly, while the registry is current: a warning for each cut would fill the log.
     *
     * @param unused the groups whose logs came to this node in a move that the registry does not know
     */
    public void warn(List<Long> unused) {
        warnOfMarks();
        update(UNUSED_WARNING, unused.stream().map(this::nameWithId).toList(), DirectoryAdvice::newerCopiesUnused);
        if (!isListed || !files.known().isEmpty()) {
            saveAndList();
        }
    }

    private void warnOfMarks() {
        update(GIVEN_UP_WARNING, marked(true), names -> DirectoryAdvice.newerCopiesGivenUp(names, files.directory()));
        update(REPLACED_WARNING, marked(false), names -> DirectoryAdvice.copiesReplaced(names, files.directory()));
    }

    private void update(String subject, List<String> names, Function<List<String>, String> warning) {
        if (names.isEmpty()) {
            warnings.clear(subject);
        } else {
            warnings.raise(subject, warning.apply(names));
        }
    }

    private List<String> marked(boolean isCut) {
        return files.known().stream()
                .filter(mark -> mark.isCut() == isCut)
                .flatMap(mark -> partitions.apply(mark.groupId()).stream())
                .map(GroupName::label)
                .distinct()
                .sorted()
                .toList();
    }

    private String nameWithId(long groupId) {
        String id = "group " + groupId;
        return partitions
                .apply(groupId)
                .map(name -> name.label() + " (" + id + ")")
                .orElse(id);
    }

    private void saveAndList() {
        if (isSaving) {
            return;
        }
        isSaving = true;
        loop.offload(
                executor,
                () -> {
                    files.saveAndList();
                    return true;
                },
                done -> {
                    isSaving = false;
                    warnings.clear(DISK_WARNING);
                    if (!isListed) {
                        isListed = true;
                        warnOfMarks();
                    }
                    onClosed.run();
                },
                fault -> {
                    isSaving = false;
                    warnings.raise(
                            DISK_WARNING,
                            fault.getMessage()
                                    + "; the node tries again, and may meanwhile not warn of all lost records");
                    onClosed.run();
                });
    }

    /** Makes a last attempt to save the marks. Call it once, when the replicas are closed and {@link #warn} is over. */
    public void close(Runnable then) {
        if (isSaving || !files.known().isEmpty()) {
            onClosed = then;
            saveAndList();
        } else {
            then.run();
        }
    }
}
