/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.fetch;

import io.quorate.kafka.topics.Brokers;
import io.quorate.kafka.wire.Batches;
import io.quorate.node.api.StoredBatch;
import io.quorate.node.door.stream.Decoder;
import io.quorate.raft.log.Payload;
import io.quorate.wire.BatchCompressor;
import io.quorate.wire.BatchHeader;
import io.quorate.wire.InvalidBatchException;
import io.quorate.wire.RecordBatchBuilder;
import io.quorate.wire.RecordCursor;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.zip.CRC32C;
import org.apache.kafka.common.record.internal.DefaultRecordBatch;

/**
 * Turns stored batches into Kafka's. From byte 16 on, a batch of version 2 is one already.
 *
 * <pre>
 *  at size stored            sent
 *   0    8 size, version     base offset
 *   8    4 length            the same
 *  12    4 0                 leader epoch
 *  17    4 checksum          a new one for LogAppendTime
 *  21    2 attributes        with bit 3 for LogAppendTime
 *  35    8 latest timestamp  the time of the append for LogAppendTime
 * </pre>
 */
final class OutgoingBatches {
    /** A batch of version 1 is cut after this many bytes. A loss marker can have a million records. */
    static final int PIECE_BYTES = 1 << 20;

    private static final int VERSION_AT = 4;
    private static final int LENGTH_AT = 8;
    private static final int LEADING_BYTES = 16;
    private static final int EPOCH_AT = 12;
    private static final int CRC_AT = 17;
    private static final int ATTRIBUTES_AT = 21;
    private static final int BASE_TIMESTAMP_AT = 27;
    private static final int MAX_TIMESTAMP_AT = 35;
    private static final int PRODUCER_ID_AT = 43;
    private static final int STAMPED_BYTES = MAX_TIMESTAMP_AT + Long.BYTES;
    private static final short LOG_APPEND_TIME = 1 << 3;
    private static final byte MAGIC = 2;

    /** Each byte of Kafka's value for a missing timestamp, producer, epoch or sequence. */
    private static final byte NONE = -1;

    private static final short TRANSACTIONAL_CONTROL = 0x30;

    /** A control record: its length, no attributes and deltas, the key COMMIT, a value of zeros, and no headers. */
    private static final byte[] COMMIT_MARKER = {32, 0, 0, 0, 8, 0, 0, 0, 1, 12, 0, 0, 0, 0, 0, 0, 0};

    /**
     * Batches of version 2.
     *
     * @param isBeforeFault whether the record at {@code nextOffset} is malformed
     */
    record Rewritten(List<StoredBatch> batches, long sizeBytes, long nextOffset, boolean isBeforeFault) {}

    private OutgoingBatches() {}

    /** @param batches of version 2; their bytes are not copied */
    static Batches of(List<StoredBatch> batches, boolean logAppendTime) {
        int newBytes = logAppendTime ? STAMPED_BYTES : LEADING_BYTES;
        List<ByteBuffer> parts = new ArrayList<>(2 * batches.size());
        for (StoredBatch batch : batches) {
            Payload stored = batch.payload();
            ByteBuffer rest =
                    ByteBuffer.wrap(stored.array(), stored.arrayOffset() + newBytes, stored.size() - newBytes);
            ByteBuffer head = ByteBuffer.allocate(newBytes)
                    .put(0, stored.array(), stored.arrayOffset(), newBytes)
                    .putLong(0, batch.baseOffset())
                    .putInt(EPOCH_AT, Brokers.epochOf(batch.generation()));
            if (logAppendTime) {
                stamp(head, rest, batch.appendTimeMillis());
            }
            parts.add(head);
            parts.add(rest);
        }
        return new Batches(parts);
    }

    private static void stamp(ByteBuffer head, ByteBuffer rest, long appendTimeMillis) {
        head.putShort(ATTRIBUTES_AT, (short) (head.getShort(ATTRIBUTES_AT) | LOG_APPEND_TIME))
                .putLong(MAX_TIMESTAMP_AT, appendTimeMillis);
        putChecksum(head, rest);
    }

    private static void putChecksum(ByteBuffer head, ByteBuffer rest) {
        CRC32C crc = new CRC32C();
        crc.update(head.duplicate().position(ATTRIBUTES_AT));
        crc.update(rest.duplicate());
        head.putInt(CRC_AT, (int) crc.getValue());
    }

    /**
     * A commit marker that ends at this offset, in the place of aborted or compacted batches. Every client moves past one,
     * while several stop or fail at an empty batch. Its producer id is 0, which no producer has.
     */
    static StoredBatch fillerBefore(long nextOffset, long generation) {
        ByteBuffer batch = ByteBuffer.allocate(DefaultRecordBatch.RECORD_BATCH_OVERHEAD + COMMIT_MARKER.length);
        Arrays.fill(batch.array(), BASE_TIMESTAMP_AT, DefaultRecordBatch.RECORDS_COUNT_OFFSET, NONE);
        batch.putInt(LENGTH_AT, batch.capacity() - EPOCH_AT)
                .put(LEADING_BYTES, MAGIC)
                .putShort(ATTRIBUTES_AT, TRANSACTIONAL_CONTROL)
                .putLong(PRODUCER_ID_AT, 0)
                .putShort(PRODUCER_ID_AT + Long.BYTES, (short) 0)
                .putInt(DefaultRecordBatch.RECORDS_COUNT_OFFSET, 1)
                .put(DefaultRecordBatch.RECORD_BATCH_OVERHEAD, COMMIT_MARKER);
        putChecksum(batch, ByteBuffer.allocate(0));
        return new StoredBatch(nextOffset - 1, nextOffset, 0, generation, 0, Payload.wrap(batch.array()));
    }

    static boolean isVersion1(StoredBatch batch) {
        return batch.payload().array()[batch.payload().arrayOffset() + VERSION_AT] == BatchHeader.VERSION;
    }

    /** Rewrites the batches of a job, until they have its bytes. Not for the event loop. */
    static Rewritten toVersion2(Decoder.Job job) {
        List<StoredBatch> rewritten = new ArrayList<>();
        long sizeBytes = 0;
        long nextOffset = job.fromOffset();
        for (StoredBatch batch : job.batches()) {
            if (batch.nextOffset() <= nextOffset) {
                continue;
            }
            StoredBatch piece = batch;
            if (isVersion1(batch)) {
                long baseOffset = Math.max(nextOffset, batch.baseOffset());
                RecordBatchBuilder records = recordsFrom(batch, baseOffset);
                int count = records.recordCount();
                if (count == 0) {
                    return new Rewritten(rewritten, sizeBytes, nextOffset, true);
                }
                // The producer is left out: its numbers may not fit into version 2, and no consumer needs them.
                Payload payload = Payload.wrap(records.build(0, 0, 0));
                // A batch of version 1 has no holes.
                piece = new StoredBatch(
                        baseOffset, baseOffset + count, count, batch.generation(), batch.appendTimeMillis(), payload);
            }
            rewritten.add(piece);
            sizeBytes += piece.payload().size();
            nextOffset = piece.nextOffset();
            if (sizeBytes >= job.maxBytes() || nextOffset < batch.nextOffset()) {
                return new Rewritten(rewritten, sizeBytes, nextOffset, false);
            }
        }
        return new Rewritten(rewritten, sizeBytes, job.endOffset(), false);
    }

    /** Copies the records of one piece. It is empty if the record at the offset is malformed. */
    private static RecordBatchBuilder recordsFrom(StoredBatch batch, long offset) {
        int expectedBytes = Math.min(PIECE_BYTES, batch.payload().size() + Integer.BYTES * (batch.recordCount() + 2));
        RecordBatchBuilder piece = RecordBatchBuilder.version2(expectedBytes, BatchCompressor.NONE);
        try {
            RecordCursor record = batch.open().cursor();
            while (piece.sizeBytes() < PIECE_BYTES && record.next()) {
                if (record.offset() >= offset) {
                    piece.append(record);
                }
            }
            return piece;
        } catch (InvalidBatchException malformed) {
            // The records before the fault go first. The next piece begins at the fault.
            return piece;
        }
    }
}
