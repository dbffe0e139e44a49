/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.logstore;

import io.quorate.logstore.StoreFiles.Open;
import io.quorate.logstore.internal.format.SegmentList;
import java.io.IOException;
import java.util.Optional;

/** Saves and reads the snapshots of a {@link LogStore}, and trims or replaces the log that they cover. */
final class StoreSnapshots {
    private final StoreFiles files;
    private final StoreWrites writes;

    /** Keeps the snapshots and the start of the log in step. */
    private final Object lock = new Object();

    StoreSnapshots(StoreFiles files, StoreWrites writes) {
        this.files = files;
        this.writes = writes;
    }

    boolean trimPrefix(long firstIndexToKeep, long firstOffsetToKeep, long snapshotIndex) {
        files.damage().checkNone();
        if (files.aliveIfMade().isEmpty()) {
            return false;
        }
        boolean[] trimmed = {false};
        files.run("trim", now -> {
            synchronized (lock) {
                SegmentList segments = now.segments().list();
                long last = segments.first().lastIndex();
                if (segments.size() > 1
                        && last < firstIndexToKeep
                        && last <= now.snapshots().covered()
                        && now.snapshots().hasUpTo(firstOffsetToKeep, last, snapshotIndex)) {
                    trimmed[0] = now.segments()
                            .trimFirst(firstIndexToKeep, () -> files.damage().prepareTrim(last + 1));
                    now.snapshots().deleteObsolete(now.segments().firstIndex());
                }
            }
        });
        return trimmed[0];
    }

    void save(Snapshot snapshot) {
        writes.settleUpTo(snapshot.last().index());
        files.damage().checkNone();
        files.run("save a snapshot", now -> {
            synchronized (lock) {
                long newest = now.snapshots().newest();
                long durable = now.log().durableIndex();
                if (snapshot.last().index() < newest || snapshot.last().index() > durable) {
                    throw new IllegalArgumentException(
                            "a snapshot of entry " + snapshot.last() + ", but the newest snapshot ends at index "
                                    + newest + " and the log is durable to index " + durable);
                }
                // Recovery would mistake a snapshot beyond the durable mark for an unfinished replacement of the log.
                now.hardState().mark(marks -> marks.forcedTo(now.log().durableIndex()));
                now.hardState().force();
                now.snapshots().save(snapshot);
                now.snapshots().deleteObsolete(now.segments().firstIndex());
            }
        });
    }

    Optional<Snapshot> latest() {
        if (files.aliveIfMade().isEmpty()) {
            return Optional.empty();
        }
        Open now = files.alive();
        synchronized (lock) {
            try {
                return now.snapshots().readNewest();
            } catch (IOException e) {
                throw StorageException.of(files.directory(), "cannot read the snapshots", e);
            }
        }
    }

    Optional<Snapshot> upTo(long offset, long toIndex) {
        if (files.aliveIfMade().isEmpty()) {
            return Optional.empty();
        }
        Open now = files.alive();
        synchronized (lock) {
            try {
                return now.snapshots().readUpTo(offset, now.segments().firstIndex() - 1, toIndex);
            } catch (IOException e) {
                throw StorageException.of(files.directory(), "cannot read the snapshots", e);
            }
        }
    }

    /** @param lacksEntries whether the new log starts with open-ended damage */
    void reset(Snapshot snapshot, boolean lacksEntries) {
        files.write("reset", now -> {
            long term = files.journaled().state().term();
            if (snapshot.last().term() > term) {
                throw new IllegalArgumentException(
                        "a snapshot of entry " + snapshot.last() + ", but the hard state has term " + term);
            }
            synchronized (lock) {
                files.forceHardState(now);
                now.snapshots().save(snapshot);
                replace(now, snapshot.last().index() + 1, lacksEntries);
            }
        });
    }

    private void replace(Open old, long firstIndex, boolean lacksEntries) throws IOException {
        old.hardState()
                .mark(marks -> lacksEntries ? marks.resettingDamagedTo(firstIndex) : marks.resettingTo(firstIndex));
        old.hardState().force();
        files.reopen(old);
    }

    /** Saves a snapshot without any check, and changes the log before another thread sees that snapshot. */
    void saveAndThen(Open now, Snapshot snapshot, StoreFiles.Change change) throws IOException {
        synchronized (lock) {
            now.snapshots().save(snapshot);
            change.apply(now);
        }
    }
}
