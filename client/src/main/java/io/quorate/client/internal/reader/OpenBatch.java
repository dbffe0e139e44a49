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
    private static final int LAST_DELTA_OF_VERSION_2_AT = 23;
    private static final int COUNT_OF_VERSION_2_AT = 57;

    private final ReadBatch source;
    private final RecordBatch batch;
    private final RecordCursor cursor;
    private final long endOffset;
    private boolean hasIntactRecord;

    /**
     * Verifies and unpacks the batch.
     *
     * @param mayHaveHoles false if a batch that leaves out offsets is damaged
     */
    OpenBatch(ReadBatch source, boolean mayHaveHoles) throws InvalidBatchException {
        SharedBytes bytes = SharedBytes.of(source.getBatch());
        this.source = source;
        this.endOffset = endOf(source);
        this.batch = RecordBatch.at(
                source.getBaseOffset(),
                holesIn(source, mayHaveHoles),
                bytes.array(),
                bytes.offset(),
                source.getBatch().size());
        this.cursor = batch.cursor();
    }

    private static int holesIn(ReadBatch batch, boolean mayHaveHoles) {
        long baseOffset = batch.getBaseOffset();
        return mayHaveHoles ? (int) Math.max(0, endOf(batch) - baseOffset - recordsFrom(batch, baseOffset)) : 0;
    }

    /** The offset after a batch, according to its unverified header. */
    static long endOf(ReadBatch batch) {
        return batch.getBaseOffset() + sizeIn(batch, LAST_DELTA_OF_VERSION_2_AT, 1);
    }

    /** The records from an offset on, according to the unverified header. Holes before the offset make it too few. */
    static long recordsFrom(ReadBatch batch, long offset) {
        return Math.max(0, sizeIn(batch, COUNT_OF_VERSION_2_AT, 0) - Math.max(0, offset - batch.getBaseOffset()));
    }

    /** Version 1 has no holes, so its count stands for both the records and the offsets. */
    private static long sizeIn(ReadBatch batch, int ofVersion2At, long plus) {
        ByteBuffer bytes = batch.getBatch().asReadOnlyByteBuffer().slice();
        if (bytes.limit() < COUNT_OF_VERSION_2_AT + Integer.BYTES) {
            return 0;
        }
        boolean isVersion2 = bytes.get(VERSION_AT) == BatchHeader.VERSION_2;
        return Math.max(0, isVersion2 ? bytes.getInt(ofVersion2At) + plus : bytes.getInt(COUNT_OF_VERSION_1_AT));
    }

    /** Whether the batch is as its producer or compaction wrote it. */
    static boolean isIntact(ReadBatch batch, boolean mayHaveHoles) {
        try {
            SharedBytes bytes = SharedBytes.of(batch.getBatch());
            BatchHeader.verify(bytes.array(), bytes.offset(), batch.getBatch().size(), holesIn(batch, mayHaveHoles));
            return true;
        } catch (InvalidBatchException damaged) {
            return false;
        }
    }

    /** Whether the records stand in place of lost ones. A dead letter or a mirror may copy such a record among intact ones. */
    boolean isLost() throws InvalidBatchException {
        if (hasIntactRecord) {
            return false;
        }
        for (RecordCursor each = batch.cursor(); !hasIntactRecord && each.next(); ) {
            hasIntactRecord = !isMarker(each);
        }
        return !hasIntactRecord;
    }

    /** An application may pass the header on to a record of its own. So a record with any content is no marker. */
    private static boolean isMarker(RecordCursor record) {
        List<RecordHeader> headers = record.headers();
        return !record.hasKey()
                && record.hasValue()
                && record.valueLength() == 0
                && headers.size() == 1
                && headers.get(0).name().equals(LOST)
                && headers.get(0).hasValue()
                && headers.get(0).value().length == 0;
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
        return endOffset;
    }

    long unpackedBytes() {
        return batch.uncompressedBytes();
    }

    /** Decodes the first record at or after this offset, which must be beyond the record of the last call. */
    ReceivedRecord recordFrom(int partition, long offset) throws InvalidBatchException {
        do {
            if (!cursor.next()) {
                throw new InvalidBatchException("the batch ends before offset " + offset);
            }
        } while (cursor.offset() < offset);
        List<RecordHeader> headers = cursor.headers();
        return new ReceivedRecord(
                partition,
                cursor.offset(),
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
