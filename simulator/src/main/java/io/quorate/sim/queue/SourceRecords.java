/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.queue;

import io.quorate.node.replication.partition.PartitionLog;
import io.quorate.node.replication.transaction.Marker;
import io.quorate.raft.log.LogEntry;
import io.quorate.sim.check.TableOracle;
import io.quorate.sim.time.NodeClock;
import io.quorate.wire.BatchHeader;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The records of one history of a partition, with the outcomes of their transactions. */
final class SourceRecords {
    /**
     * @param notBeforeMillis since the start of the run; 0 without a schedule
     * @param beganMoment that of the entry which began its transaction; the highest value without a transaction
     */
    record Source(@Nullable String key, @Nullable String value, long notBeforeMillis, long beganMoment) {}

    private record Open(long number, long moment, BitSet offsets) {}

    private final List<Source> byOffset = new ArrayList<>();
    private final Map<String, Long> lastByKey = new TreeMap<>();
    private final Map<Long, Open> openByProducer = new TreeMap<>();
    private final BitSet undecided = new BitSet();
    private final BitSet aborted = new BitSet();

    /** Takes the records below this offset. A restore aborts the transactions that are open. */
    void beginWith(SourceRecords source, long endOffset) {
        for (long offset = 0; offset < Math.min(endOffset, source.nextOffset()); offset++) {
            Source record = source.at(offset);
            byOffset.add(record);
            if (record.key() != null) {
                lastByKey.put(record.key(), offset);
            }
            aborted.set((int) offset, !source.isCommitted(offset));
        }
    }

    void add(LogEntry entry) {
        Open open = openByProducer.get(
                BatchHeader.read(entry.payload().array(), entry.payload().arrayOffset())
                        .producerId());
        for (TableOracle.Written record : TableOracle.recordsOf(PartitionLog.batchOf(entry))) {
            String schedule = QueueClients.NOT_BEFORE + "=";
            long notBefore = record.headers().startsWith(schedule)
                    ? Long.parseLong(record.headers().substring(schedule.length())) - NodeClock.START_MILLIS
                    : 0;
            byOffset.add(
                    new Source(record.key(), record.value(), notBefore, open == null ? Long.MAX_VALUE : open.moment()));
            if (record.key() != null) {
                lastByKey.put(record.key(), record.offset());
            }
            if (open != null) {
                open.offsets().set((int) record.offset());
                undecided.set((int) record.offset());
            }
        }
    }

    void add(Marker marker, long moment) {
        if (marker instanceof Marker.Begin begin) {
            openByProducer.put(begin.producer().id(), new Open(begin.number(), moment, new BitSet()));
        } else if (marker instanceof Marker.End end) {
            Open open = openByProducer.get(end.end().producerId());
            if (open != null && open.number() == end.end().number()) {
                openByProducer.remove(end.end().producerId());
                undecided.andNot(open.offsets());
                if (!end.end().commit()) {
                    aborted.or(open.offsets());
                }
            }
        }
    }

    long nextOffset() {
        return byOffset.size();
    }

    Source at(long offset) {
        return byOffset.get((int) offset);
    }

    boolean isCommitted(long offset) {
        return !undecided.get((int) offset) && !isAborted(offset);
    }

    boolean isAborted(long offset) {
        return aborted.get((int) offset);
    }

    /** Whether compaction may remove the record. */
    boolean isObsolete(long offset) {
        Source record = at(offset);
        return record.key() != null && (record.value() == null || lastByKey.getOrDefault(record.key(), 0L) > offset);
    }
}
