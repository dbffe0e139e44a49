/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.compaction;

import io.quorate.node.replication.archive.Archive;
import io.quorate.node.replication.archive.ArchivedObject;
import io.quorate.node.replication.archive.ObjectReading;
import io.quorate.node.replication.base.Pack;
import io.quorate.node.replication.bucket.BucketShelf;
import io.quorate.node.replication.replica.Replica;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the packs of the archive that are to stand in for local ones. Each task reads a few MiB, so that uploads go on meanwhile.
 * After a fault of the bucket it goes on where it was. Event loop only.
 */
final class StandInCheck {
    private static final Logger LOG = LoggerFactory.getLogger(StandInCheck.class);

    private record Run(Archive archive, BucketShelf folder, Set<Pack> packs, ObjectReading reading) {}

    private final Replica replica;
    private final Set<Pack> intact = new LinkedHashSet<>();
    private @Nullable Run run;
    private boolean isBusy;
    private Optional<String> fault = Optional.empty();

    StandInCheck(Replica replica) {
        this.replica = replica;
    }

    /** Whether each of these packs was read without a flaw. If not, the reading begins or goes on. */
    boolean areIntact(Archive archive, BucketShelf folder, List<Pack> packs) {
        List<Pack> unread =
                packs.stream().filter(pack -> !intact.contains(pack)).toList();
        if (unread.isEmpty() || isBusy) {
            return unread.isEmpty();
        }
        if (run == null || !run.packs().containsAll(unread)) {
            LOG.warn(
                    "{} on {}: the repair first reads {} bytes from the archive",
                    replica.name(),
                    replica.context().self(),
                    unread.stream().mapToLong(Pack::bytes).sum());
            List<ArchivedObject> objects =
                    unread.stream().map(ArchivedObject::of).toList();
            run = new Run(archive, folder, new LinkedHashSet<>(unread), new ObjectReading(folder, objects));
        }
        readOn(run);
        return false;
    }

    /** Why the last read has failed, if it told nothing about the pack. */
    Optional<String> fault() {
        return fault;
    }

    /** Ends the reading, and forgets its results. */
    void reset() {
        run = null;
        intact.clear();
        fault = Optional.empty();
    }

    @SuppressWarnings("ReferenceEquality") // A later run may have the same packs.
    private void readOn(Run mine) {
        isBusy = true;
        replica.context()
                .loop()
                .offload(
                        mine.archive().setup().uploads(),
                        () -> Archive.contained(mine.folder(), mine.reading()::readOn),
                        bytes -> {
                            isBusy = false;
                            fault = Optional.empty();
                            if (mine == run) {
                                onPiece(mine);
                            }
                        },
                        failure -> {
                            isBusy = false;
                            if (fault.isEmpty()) {
                                LOG.warn(
                                        "{} on {}: {}",
                                        replica.name(),
                                        replica.context().self(),
                                        failure.getMessage());
                            }
                            fault = Optional.of(String.valueOf(failure.getMessage()));
                        });
    }

    private void onPiece(Run mine) {
        if (!mine.reading().isDone()) {
            readOn(mine);
            return;
        }
        run = null;
        intact.addAll(mine.packs());
        for (ArchivedObject flawed : mine.reading().faults().keySet()) {
            intact.remove(flawed.row().orElseThrow());
            mine.archive().suspect(mine.folder().keyOf(flawed.name()));
        }
    }
}
