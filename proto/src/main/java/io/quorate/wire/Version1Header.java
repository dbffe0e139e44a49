/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.wire;

import java.nio.ByteBuffer;

/**
 * The layout of the header in version 1. Integers are big-endian.
 *
 * <pre>
 *  at size field
 *   0    4 sizeBytes      the whole batch, header included
 *   4    1 version        1
 *   5    1 attributes     0; anything else is refused
 *   6    2 reserved       0
 *   8    4 crc            CRC32C of bytes [12, sizeBytes)
 *  12    4 recordCount    1 or more
 *  16    8 producerId     0: not idempotent
 *  24    4 producerEpoch  0 or more
 *  28    4 reserved       0
 *  32    8 baseSequence   0 or more
 *  40    8 baseTimestamp  0 or more
 *  48    8 maxTimestamp   baseTimestamp or more
 *  56      records        see {@link RecordBatch}
 * </pre>
 *
 * The checksum does not cover the first eight bytes. They are checked directly: the size against the actual length, the
 * others against their fixed values. So every flipped bit of a batch is found.
 */
final class Version1Header {
    private static final int CRC_AT = 8;

    private Version1Header() {}

    /** Also rejects invalid values. The checksum does not find them if the sender computed it over them. */
    static BatchHeader verify(ByteBuffer batch) throws InvalidBatchException {
        BatchChecksum.verify(batch, CRC_AT);
        BatchHeader header = read(batch);
        int reserved = batch.getInt(28);
        int most = (header.sizeBytes() - BatchHeader.BYTES) / RecordBatch.MIN_RECORD_BYTES;
        if (header.recordCount() < 1 || header.recordCount() > most) {
            throw new InvalidBatchException("batch says it has " + header.recordCount() + " records; "
                    + header.sizeBytes() + " bytes hold 1 to " + most);
        }
        if (header.producerEpoch() < 0) {
            throw new InvalidBatchException("producer epoch " + header.producerEpoch() + " is negative");
        }
        if (reserved != 0) {
            throw new InvalidBatchException("reserved field is " + reserved + " instead of 0");
        }
        if (header.baseSequence() < 0 || header.baseSequence() > Long.MAX_VALUE - header.recordCount()) {
            throw new InvalidBatchException("base sequence " + header.baseSequence() + " is out of range");
        }
        if (header.baseTimestamp() < 0 || header.maxTimestamp() < header.baseTimestamp()) {
            throw new InvalidBatchException("timestamps: base " + header.baseTimestamp() + ", latest "
                    + header.maxTimestamp() + "; 0 <= base <= latest must hold");
        }
        return header;
    }

    static BatchHeader read(ByteBuffer batch) {
        return new BatchHeader(
                batch.getInt(0),
                batch.get(5) & 0xff,
                batch.getInt(12),
                batch.getLong(16),
                batch.getInt(24),
                batch.getLong(32),
                batch.getLong(40),
                batch.getLong(48));
    }

    static void write(BatchHeader header, ByteBuffer batch) {
        batch.putInt(12, header.recordCount())
                .putLong(16, header.producerId())
                .putInt(24, header.producerEpoch())
                .putLong(32, header.baseSequence())
                .putLong(40, header.baseTimestamp())
                .putLong(48, header.maxTimestamp());
        BatchChecksum.write(batch, CRC_AT);
    }
}
