/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.reader;

import io.quorate.client.LogRecord;
import io.quorate.client.ReceivedRecord;
import io.quorate.v1.ReadBatch;
import io.quorate.wire.BatchHeader;
import io.quorate.wire.InvalidBatchException;
import io.quorate.wire.RecordBatch;
import io.quorate.wire.RecordCursor;
import io.quorate.wire.RecordHeader;
import io.quorate.wire.bytes.SharedBytes;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;

/** A batch whose records are being decoded, one at a time: a small batch can unpack to millions of them. */
final class OpenBatch {
    /** The header of records that stand in place of lost ones. */
    private static final String LOST = "quorate.lost";
    /** The memory of the objects around the bytes of a record or header, roughly. */
    private static final int OBJECT_BYTES = 100;

    // Positions in a batch: docs/internals/record-batch.md.
    private static final int VERSION_AT = 4;
    private static final int COUNT_OF_VERSION_1_AT = 12;
    private static final int COUNT_OF_VERSION_2_AT = 57;

    private final ReadBatch source;
    private final RecordBatch batch;
    private final RecordCursor cursor;
    /** The offset of the record after the cursor. */
    private long nextOffset;

    /** Verifies and unpacks the batch. */
    OpenBatch(ReadBatch source) throws InvalidBatchException {
        SharedBytes bytes = SharedBytes.of(source.getBatch());
        this.source = source;
        this.batch =
                RecordBatch.of(bytes.array(), bytes.offset(), source.getBatch().size());
        this.cursor = batch.cursor();
        this.nextOffset = source.getBaseOffset();
    }

    /** The offset after a batch, according to its unverified header. */
    static long endOf(ReadBatch batch) {
        ByteBuffer bytes = batch.getBatch().asReadOnlyByteBuffer().slice();
        if (bytes.limit() < COUNT_OF_VERSION_2_AT + Integer.BYTES) {
            return batch.getBaseOffset();
        }
        int at = bytes.get(VERSION_AT) == BatchHeader.VERSION_2 ? COUNT_OF_VERSION_2_AT : COUNT_OF_VERSION_1_AT;
        return batch.getBaseOffset() + Math.max(0, bytes.getInt(at));
    }

    /** Whether the batch is as its producer sent it. */
    static boolean isIntact(ReadBatch batch) {
        try {
            SharedBytes bytes = SharedBytes.of(batch.getBatch());
            BatchHeader.verify(bytes.array(), bytes.offset(), batch.getBatch().size());
            return true;
        } catch (InvalidBatchException damaged) {
            return false;
        }
    }

    /** Whether a record stands in place of a lost one. Then all records of its batch do. */
    static boolean isLost(ReceivedRecord record) {
        return !record.headers().isEmpty()
                && record.headers().stream().anyMatch(header -> header.name().equals(LOST));
    }

    static long memoryOf(ReceivedRecord record) {
        long bytes = (long) OBJECT_BYTES + record.value().length;
        if (record.key().isPresent()) {
            bytes += record.key().get().length;
        }
        for (LogRecord.Header header : record.headers()) {
            bytes += OBJECT_BYTES + header.name().length() + header.value().length;
        }
        return bytes;
    }

    long endOffset() {
        return source.getBaseOffset() + batch.header().recordCount();
    }

    long unpackedBytes() {
        return batch.uncompressedBytes();
    }

    /** Decodes the record at this offset, which must be higher than that of the last call. */
    ReceivedRecord recordAt(int partition, long offset) throws InvalidBatchException {
        for (; nextOffset <= offset; nextOffset++) {
            if (!cursor.next()) {
                throw new InvalidBatchException("the batch ends before offset " + offset);
            }
        }
        List<RecordHeader> headers = cursor.headers();
        return new ReceivedRecord(
                partition,
                offset,
                source.getGeneration(),
                cursor.timestamp(),
                cursor.hasKey() ? Optional.of(cursor.key()) : Optional.empty(),
                cursor.value(),
                headers.isEmpty()
                        ? List.of()
                        : headers.stream()
                                .map(header -> new LogRecord.Header(header.name(), header.value()))
                                .toList(),
                cursor.hasValue(),
                source.getAppendTimeMs());
    }
}
