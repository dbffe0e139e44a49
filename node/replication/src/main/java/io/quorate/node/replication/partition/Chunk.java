/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.partition;

import io.quorate.node.api.StoredBatch;
import io.quorate.node.replication.partition.PartitionLog.Place;
import io.quorate.node.replication.partition.PartitionLog.Sweep;
import io.quorate.node.replication.partition.PartitionLog.Visibility;
import io.quorate.node.replication.transaction.Outcomes;
import io.quorate.raft.log.EntryType;
import io.quorate.raft.log.LogEntry;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/**
 * The batches up to the next place. The first one may start before the offset that was asked for.
 *
 * @param sizeBytes of all that was read for them
 * @param abortedGeneration that of the last batch that was read, if it is left out as aborted; otherwise 0
 */
public record Chunk(List<StoredBatch> batches, Place next, long sizeBytes, Sweep sweep, long abortedGeneration) {
    Chunk(List<StoredBatch> batches, Place next, long sizeBytes, Sweep sweep) {
        this(batches, next, sizeBytes, sweep, 0);
    }

    /** The part that a committed reader gets. It may have to read pages. */
    Chunk committedPart(Outcomes outcomes) {
        long stable = outcomes.stableOffset();
        List<StoredBatch> decided = next.offset() <= stable
                ? batches
                : batches.stream().filter(batch -> batch.baseOffset() < stable).toList();
        return new Chunk(decided, next.offset() <= stable ? next : new Place(stable), sizeBytes, sweep)
                .without(outcomes.abortedAmong(decided));
    }

    Chunk without(Predicate<StoredBatch> isAborted) {
        StoredBatch last = batches.isEmpty() ? null : batches.get(batches.size() - 1);
        return new Chunk(
                batches.stream().filter(isAborted.negate()).toList(),
                next,
                sizeBytes,
                sweep,
                last != null && isAborted.test(last) ? last.generation() : 0);
    }

    static Chunk of(Place from, List<LogEntry> entries, Visibility visible, Sweep sweep) {
        if (entries.get(0).baseOffset() > from.offset()) {
            throw new IllegalStateException("a read from offset " + from.offset() + " would skip to "
                    + entries.get(0).baseOffset());
        }
        List<StoredBatch> batches = new ArrayList<>(entries.size());
        long sizeBytes = 0;
        for (LogEntry entry : entries) {
            sizeBytes += entry.sizeBytes();
            StoredBatch batch = entry.type() == EntryType.RECORDS ? visible.partOf(PartitionLog.batchOf(entry)) : null;
            if (batch != null && !batch.isSkip() && batch.nextOffset() > from.offset()) {
                batches.add(batch);
            }
        }
        LogEntry last = entries.get(entries.size() - 1);
        // Millions of queue commands may lie before the next record, so the reader searches for that instead of reading
        // on.
        long nextIndex = batches.isEmpty() && PartitionCodec.isForQueues(last) ? 0 : last.index() + 1;
        return new Chunk(batches, new Place(last.nextOffset(), nextIndex), sizeBytes, sweep);
    }
}
