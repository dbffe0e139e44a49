/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.wire;

import java.nio.ByteBuffer;

/**
 * The layout of the header in version 2. From byte 8 on, it is Kafka's record batch. Integers are big-endian.
 *
 * <pre>
 *  at size field
 *   0    4 sizeBytes        the whole batch; Kafka has the base offset in the first eight bytes
 *   4    1 version          2
 *   5    3 reserved         0
 *   8    4 length           sizeBytes - 12
 *  12    4 leaderEpoch      0
 *  16    1 magic            2
 *  17    4 crc              CRC32C of bytes [21, sizeBytes)
 *  21    2 attributes       the codec; no other bit may be set
 *  23    4 lastOffsetDelta  recordCount - 1, plus the holes; a producer's batch has none
 *  27    8 baseTimestamp    -1: none
 *  35    8 maxTimestamp     -1: none
 *  43    8 producerId       1 or more; -1: not idempotent
 *  51    2 producerEpoch    0 or more; ignored without a producer
 *  53    4 baseSequence     0 or more; ignored without a producer
 *  57    4 recordCount      1 or more; 0 in a {@linkplain Holes skip}
 *  61      records          compressed as a whole; see {@link RecordBatch}
 * </pre>
 *
 * Every byte before the checksum is compared with a known value. So every flipped bit of a batch is found.
 */
final class Version2Header {
    static final int BYTES = 61;

    /** Kafka's value for a missing timestamp, producer id, epoch, sequence, key or value. */
    static final int ABSENT = -1;

    private static final int MIN_RECORD_BYTES = 7;
    private static final int LENGTH_FROM = 12;
    private static final int CRC_AT = 17;
    private static final byte MAGIC = 2;

    private Version2Header() {}

    /** Also rejects invalid values. The checksum does not find them if the sender computed it over them. */
    static BatchHeader verify(ByteBuffer batch, int holes) throws InvalidBatchException {
        expect("length", batch.getInt(8), batch.limit() - LENGTH_FROM);
        expect("leader epoch", batch.getInt(12), 0);
        expect("magic", batch.get(16), MAGIC);
        BatchChecksum.verify(batch, CRC_AT);
        BatchHeader header = read(batch);
        if (!Compression.isId(header.attributes())) {
            throw new InvalidBatchException(
                    "batch has attributes " + header.attributes()
                            + ": only a codec (0 to 4) may be set; transactions, control batches and log-append time are not supported");
        }
        int recordBytes = header.compression() == Compression.NONE
                ? header.sizeBytes() - BYTES
                : RecordBatch.MAX_UNCOMPRESSED_BYTES;
        checkCount(header, recordBytes);
        expect("last offset delta", batch.getInt(23), header.recordCount() + holes - 1);
        if (header.baseTimestamp() < ABSENT || header.maxTimestamp() < ABSENT) {
            throw new InvalidBatchException("timestamps: base " + header.baseTimestamp() + ", latest "
                    + header.maxTimestamp() + "; each must be 0 or more, or -1 for none");
        }
        // Id 0 would be taken for "not idempotent", and a retry would be appended twice.
        long producerId = batch.getLong(43);
        if (producerId < 1 && producerId != ABSENT) {
            throw new InvalidBatchException("producer id " + producerId + " must be 1 or more, or -1 for none");
        }
        if (header.producerEpoch() < 0 || header.baseSequence() < 0) {
            throw new InvalidBatchException("producer epoch " + header.producerEpoch() + " and base sequence "
                    + header.baseSequence() + " must be 0 or more");
        }
        return header;
    }

    /** Rejects a count of records that this many uncompressed bytes cannot hold. */
    static void checkCount(BatchHeader header, int recordBytes) throws InvalidBatchException {
        int most = recordBytes / MIN_RECORD_BYTES;
        if (header.recordCount() < 1 || header.recordCount() > most) {
            throw new InvalidBatchException("batch says it has " + header.recordCount() + " records; " + recordBytes
                    + " bytes of records hold 1 to " + most);
        }
    }

    private static void expect(String field, int actual, int expected) throws InvalidBatchException {
        if (actual != expected) {
            throw new InvalidBatchException("batch has " + field + " " + actual + " instead of " + expected);
        }
    }

    /** Never negative, so that {@link #verify} rejects a header whose last offset delta is too low. */
    static int holes(ByteBuffer bytes, int start) {
        return Math.max(0, bytes.getInt(start + 23) + 1 - bytes.getInt(start + 57));
    }

    static BatchHeader read(ByteBuffer batch) {
        boolean idempotent = batch.getLong(43) != ABSENT;
        return new BatchHeader(
                batch.getInt(0),
                batch.getShort(21) & 0xffff,
                batch.getInt(57),
                idempotent ? batch.getLong(43) : 0,
                idempotent ? batch.getShort(51) : 0,
                idempotent ? batch.getInt(53) : 0,
                batch.getLong(27),
                batch.getLong(35),
                BatchHeader.VERSION_2);
    }

    static void write(BatchHeader header, ByteBuffer batch, int holes) {
        boolean idempotent = header.producerId() != 0;
        batch.putInt(8, header.sizeBytes() - LENGTH_FROM)
                .put(16, MAGIC)
                .putShort(21, (short) header.attributes())
                .putInt(23, header.recordCount() + holes - 1)
                .putLong(27, header.baseTimestamp())
                .putLong(35, header.maxTimestamp())
                .putLong(43, idempotent ? header.producerId() : ABSENT)
                .putShort(51, (short) (idempotent ? header.producerEpoch() : ABSENT))
                .putInt(53, idempotent ? (int) header.baseSequence() : ABSENT)
                .putInt(57, header.recordCount());
        BatchChecksum.write(batch, CRC_AT);
    }
}
