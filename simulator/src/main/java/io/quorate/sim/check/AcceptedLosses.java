/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.check;

import static io.quorate.sim.invariant.Violation.require;
import static java.util.Objects.requireNonNull;

import io.quorate.node.api.StoredBatch;
import io.quorate.node.replication.partition.PartitionLog;
import io.quorate.raft.Persist;
import io.quorate.raft.log.LogEntry;
import io.quorate.raft.message.AppendRequest;
import io.quorate.sim.invariant.Invariant;
import io.quorate.sim.invariant.Violation;
import io.quorate.wire.InvalidBatchException;
import io.quorate.wire.RecordBatch;
import io.quorate.wire.RecordCursor;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Tracks the records of one group that all replicas have lost. When an operator accepts the loss, a marker replaces
 * them. The other checkers see the original entry instead of the marker, so that they can still check the log.
 */
public final class AcceptedLosses {
    private static final String HEADER = "quorate.lost";

    private final long groupId;
    /** The original entries, by index. */
    private final Map<Long, LogEntry> lost = new HashMap<>();

    private final Map<Long, LogEntry> markers = new HashMap<>();

    AcceptedLosses(long groupId) {
        this.groupId = groupId;
    }

    /** Notes that all replicas have lost the entry's records. */
    public void onLost(LogEntry entry) {
        lost.put(entry.index(), entry);
    }

    /** Whether the entry has rotted in the segments of all replicas. */
    public boolean isLost(long index) {
        return lost.containsKey(index);
    }

    /** Checks and records the marker with which a replica has replaced an entry. */
    public void onAccepted(LogEntry marker) {
        LogEntry written = lost.get(marker.index());
        if (written == null) {
            throw Violation.of(
                    Invariant.GIVEN_UP_ONLY_WHEN_LOST,
                    "in group %d, %s replaces an entry that some replica still has",
                    groupId,
                    marker);
        }
        require(
                marker.id().equals(written.id())
                        && marker.baseOffset() == written.baseOffset()
                        && marker.recordCount() == written.recordCount()
                        && saysThatAllIsLost(marker),
                Invariant.GIVEN_UP_ONLY_WHEN_LOST,
                "in group %d, %s replaces %s, but is not a matching loss marker",
                groupId,
                marker,
                written);
        markers.put(marker.index(), marker);
    }

    private static boolean saysThatAllIsLost(LogEntry marker) {
        byte[] batch = marker.payload().toByteArray();
        try {
            RecordCursor records = RecordBatch.of(batch, 0, batch.length).cursor();
            int count = 0;
            while (records.next()) {
                count++;
                if (records.headers().size() != 1
                        || !records.headers().get(0).name().equals(HEADER)) {
                    return false;
                }
            }
            return count == marker.recordCount();
        } catch (InvalidBatchException wrong) {
            return false;
        }
    }

    boolean isEmpty() {
        return markers.isEmpty();
    }

    /** Returns the original entry for a marker, and any other entry unchanged. */
    public LogEntry asWritten(LogEntry entry) {
        return !isEmpty() && entry.equals(markers.get(entry.index())) ? requireNonNull(lost.get(entry.index())) : entry;
    }

    /** Whether a reader has got the records of this entry, or the marker that has replaced them. */
    boolean isServedAs(LogEntry written, StoredBatch served) {
        LogEntry marker = markers.get(written.index());
        return served.equals(PartitionLog.batchOf(written))
                || (marker != null && served.equals(PartitionLog.batchOf(marker)));
    }

    AppendRequest asWritten(AppendRequest append) {
        return isEmpty()
                ? append
                : new AppendRequest(
                        append.term(), append.previous(), asWritten(append.entries()), append.commitIndex());
    }

    Persist asWritten(Persist persist) {
        return new Persist(
                persist.sequence(),
                persist.hardState(),
                persist.replacement(),
                persist.truncateFrom(),
                asWritten(persist.entries()));
    }

    private List<LogEntry> asWritten(List<LogEntry> entries) {
        return entries.stream().map(this::asWritten).toList();
    }
}
