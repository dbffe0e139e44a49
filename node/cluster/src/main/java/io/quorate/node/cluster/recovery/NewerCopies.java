/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.cluster.recovery;

import io.quorate.node.api.DirectoryAdvice;
import io.quorate.node.api.NodeWarnings;
import io.quorate.node.replication.group.BreakCut;
import io.quorate.node.replication.group.Contradiction;
import io.quorate.node.replication.group.GroupName;
import io.quorate.node.replication.group.ReplicaObserver;
import io.quorate.raft.RaftEvent;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.LongFunction;

/** Warns if a restore or a recovery has gone on from older copies of a partition than the one on this node. Event loop only. */
public final class NewerCopies implements ReplicaObserver {
    private static final String GIVEN_UP_WARNING = "newer copies, given up";
    private static final String REPLACED_WARNING = "newer copies, perhaps replaced";
    private static final String UNUSED_WARNING = "newer copies, unused";

    private final NodeWarnings warnings;
    private final LongFunction<String> names;

    /** The partitions whose logs were cut or set aside since the start. */
    private final Set<String> givenUp = new TreeSet<>();

    /** The partitions whose logs were replaced since the start. Nothing tells whether those were newer. */
    private final Set<String> replaced = new TreeSet<>();

    /** @param names returns the readable name for a group id */
    public NewerCopies(NodeWarnings warnings, LongFunction<String> names) {
        this.warnings = warnings;
        this.names = names;
    }

    @Override
    public void onCutAtBreak(long groupId, BreakCut cut) {
        note(groupId, givenUp);
    }

    @Override
    public void onRaftEvent(long groupId, RaftEvent event) {
        if (event instanceof RaftEvent.HistoryContradicted found && new Contradiction(found).isAcrossBreak()) {
            note(groupId, givenUp);
        }
    }

    @Override
    public void onReplacedAtBreak(long groupId) {
        note(groupId, replaced);
    }

    private void note(long groupId, Set<String> partitions) {
        if (groupId != GroupName.METADATA.groupId()) {
            partitions.add(names.apply(groupId));
        }
    }

    /**
     * Updates the warnings. Call it regularly: a warning for each cut would fill the log.
     *
     * @param unused the groups whose logs came to this node in a move that the registry does not know
     */
    public void warn(List<Long> unused) {
        if (!givenUp.isEmpty()) {
            warnings.raise(GIVEN_UP_WARNING, DirectoryAdvice.newerCopiesGivenUp(List.copyOf(givenUp)));
        }
        if (!replaced.isEmpty()) {
            warnings.raise(REPLACED_WARNING, DirectoryAdvice.copiesReplaced(List.copyOf(replaced)));
        }
        if (unused.isEmpty()) {
            warnings.clear(UNUSED_WARNING);
        } else {
            warnings.raise(
                    UNUSED_WARNING,
                    DirectoryAdvice.newerCopiesUnused(unused.stream()
                            .map(groupId -> names.apply(groupId) + " (group " + groupId + ")")
                            .toList()));
        }
    }
}
