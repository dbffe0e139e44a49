/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.api;

import io.quorate.raft.log.Payload;
import io.quorate.wire.BatchFilter;
import io.quorate.wire.InvalidBatchException;
import io.quorate.wire.RecordBatch;
import io.quorate.wire.RecordCursor;

/**
 * A batch of records at its place in a partition. Its first and its last offset have a record. An offset between them
 * that has none is a <em>hole</em>. Only a {@linkplain #isSkip skip} has no record at all.
 *
 * @param nextOffset the first offset after the batch
 * @param recordCount less than the number of its offsets if it has holes
 * @param generation in which it was appended
 * @param appendTimeMillis the cluster's time when the leader accepted it
 * @param payload shares its bytes with the log
 */
public record StoredBatch(
        long baseOffset, long nextOffset, int recordCount, long generation, long appendTimeMillis, Payload payload) {
    /** The objects around a payload take about this much memory. */
    private static final int OVERHEAD_BYTES = 64;

    /** Limits of memory and of responses count this size. */
    public int sizeBytes() {
        return payload.size() + OVERHEAD_BYTES;
    }

    /** Whether all its offsets are holes. The log and verbatim packs have such batches, but no reader gets one. */
    public boolean isSkip() {
        return recordCount == 0;
    }

    /** The records from this offset on. If the batch has holes before the offset, there are more than that. */
    public long recordsFrom(long offset) {
        return Math.max(0, recordCount - Math.max(0, offset - baseOffset));
    }

    /**
     * Verifies and decompresses the batch, which is no work for an event loop. {@link RecordCursor#offset} then gives the
     * offset of each record.
     */
    public RecordBatch open() throws InvalidBatchException {
        int holes = Math.toIntExact(nextOffset - baseOffset - recordCount);
        return RecordBatch.at(baseOffset, holes, payload.array(), payload.arrayOffset(), payload.size());
    }

    /** The batch for a piece that was cut out of this one. */
    public StoredBatch part(BatchFilter.Piece piece) {
        Payload bytes = Payload.wrap(piece.bytes().array(), 0, piece.bytes().limit());
        return new StoredBatch(
                piece.baseOffset(), piece.nextOffset(), piece.recordCount(), generation, appendTimeMillis, bytes);
    }
}
