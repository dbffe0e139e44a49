/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.wire;

import java.nio.ByteBuffer;

/**
 * The header of a record batch. A server parses nothing else of a batch.
 *
 * <p>Every batch starts with its size (4 bytes), its version (1) and three zeros. {@code Version1Header} and
 * {@code Version2Header} have the layouts. The fields of this record mean the same in both.
 *
 * @param sizeBytes        whole batch, header included
 * @param attributes       the number of the codec; 0 in version 1
 * @param recordCount      1 or more
 * @param producerId       0: not idempotent
 * @param producerEpoch    a newer epoch of the same id fences the older
 * @param baseSequence     the producer's number of the first record in this partition, from 0; contiguous.
 *                         Version 2 has only its lowest 31 bits: see {@link #widenedNear}.
 * @param baseTimestamp    ms since 1970, of the first record; -1 if version 2 has none
 * @param maxTimestamp     ms since 1970, the latest of all records; -1 if version 2 has none
 * @param version          {@link #VERSION} or {@link #VERSION_2}
 */
public record BatchHeader(
        int sizeBytes,
        int attributes,
        int recordCount,
        long producerId,
        int producerEpoch,
        long baseSequence,
        long baseTimestamp,
        long maxTimestamp,
        int version) {
    /** Size of the header of version 1 in bytes. */
    public static final int BYTES = 56;

    /** Version 1 of the format, which every release reads. */
    public static final byte VERSION = 1;

    /** Version 2 of the format: Kafka's layout, with compression and null values. */
    public static final byte VERSION_2 = 2;

    static final int VERSION_AT = 4;

    /** The sequences of version 2 start again at 0 after this many records. */
    private static final long SEQUENCE_CYCLE = 1L << 31;

    /** A header of version 1. */
    public BatchHeader(
            int sizeBytes,
            int attributes,
            int recordCount,
            long producerId,
            int producerEpoch,
            long baseSequence,
            long baseTimestamp,
            long maxTimestamp) {
        this(
                sizeBytes,
                attributes,
                recordCount,
                producerId,
                producerEpoch,
                baseSequence,
                baseTimestamp,
                maxTimestamp,
                VERSION);
    }

    /**
     * Reads and verifies a header and the checksum of the whole batch; the records are not parsed.
     *
     * @throws InvalidBatchException     if size, version, checksum or counts do not agree with the bytes
     * @throws IndexOutOfBoundsException if the range is not within the array
     */
    public static BatchHeader verify(byte[] array, int offset, int size) throws InvalidBatchException {
        return verify(array, offset, size, 0);
    }

    /**
     * Like {@link #verify(byte[], int, int)}, for a batch that compaction may have rewritten.
     *
     * @param holes how many offsets within the batch have no record; only version 2 can have any
     */
    public static BatchHeader verify(byte[] array, int offset, int size, int holes) throws InvalidBatchException {
        if (offset < 0 || size < 0 || size > array.length - offset) {
            throw new IndexOutOfBoundsException(
                    "range " + offset + "+" + size + " in an array of " + array.length + " bytes");
        }
        if (size < RecordBatch.MIN_BYTES) {
            throw new InvalidBatchException(
                    "batch of " + size + " bytes: a header and one record take at least " + RecordBatch.MIN_BYTES);
        }
        ByteBuffer batch = ByteBuffer.wrap(array).slice(offset, size);
        int sizeBytes = batch.getInt(0);
        if (sizeBytes != size) {
            throw new InvalidBatchException("batch says it has " + sizeBytes + " bytes, but there are " + size);
        }
        if (size > RecordBatch.MAX_BYTES) {
            throw new InvalidBatchException("batch of " + size + " bytes: the format ends at " + RecordBatch.MAX_BYTES);
        }
        byte version = batch.get(VERSION_AT);
        if (version != VERSION && version != VERSION_2) {
            throw new InvalidBatchException("batch of format version " + version + ": only versions 1 and 2 are known");
        }
        if (batch.get(5) != 0 || batch.getShort(6) != 0) {
            throw new InvalidBatchException(
                    "batch has attributes or reserved bytes that version " + version + " does not know");
        }
        if (version == VERSION && holes != 0) {
            throw new InvalidBatchException("a batch of version 1 cannot leave out offsets");
        }
        return version == VERSION ? Version1Header.verify(batch) : Version2Header.verify(batch, holes);
    }

    /**
     * Reads the header without any check. {@link #verify} must have accepted the batch, either in this process or
     * before the batch was stored under another checksum.
     */
    public static BatchHeader read(byte[] array, int offset) {
        ByteBuffer batch = ByteBuffer.wrap(array).slice(offset, array.length - offset);
        return batch.get(VERSION_AT) == VERSION_2 ? Version2Header.read(batch) : Version1Header.read(batch);
    }

    /** Whether version 2 can hold these values. Its fields are narrower than those of version 1. */
    public static boolean fitsVersion2(long producerId, int producerEpoch, long baseSequence) {
        return producerId >= 0
                && producerEpoch >= 0
                && producerEpoch <= Short.MAX_VALUE
                && baseSequence == wrapSequence(baseSequence);
    }

    /** Returns the part of a sequence that version 2 carries: its lowest 31 bits. */
    public static long wrapSequence(long sequence) {
        return sequence & (SEQUENCE_CYCLE - 1);
    }

    /**
     * Returns this header with its full sequence. For version 2, that is the nearest number to {@code expected} that
     * has the same lowest 31 bits and is not negative.
     */
    public BatchHeader widenedNear(long expected) {
        if (version == VERSION || baseSequence == expected) {
            return this;
        }
        long ahead = expected + wrapSequence(baseSequence - expected);
        long behind = ahead - SEQUENCE_CYCLE;
        long sequence = behind >= 0 && expected - behind < ahead - expected ? behind : ahead;
        return new BatchHeader(
                sizeBytes,
                attributes,
                recordCount,
                producerId,
                producerEpoch,
                sequence,
                baseTimestamp,
                maxTimestamp,
                version);
    }

    /** The codec of the records. */
    public Compression compression() {
        return Compression.withId(attributes);
    }

    /** Size of a header of this version in bytes. */
    static int bytesOf(int version) {
        return version == VERSION ? BYTES : Version2Header.BYTES;
    }

    /**
     * Writes this header, checksum included, in front of records that are in place already. Reserved bytes stay 0.
     *
     * @param holes how many offsets within the batch have no record; only version 2 can have any
     */
    void write(byte[] array, int holes) {
        ByteBuffer batch = ByteBuffer.wrap(array, 0, sizeBytes);
        batch.putInt(0, sizeBytes).put(VERSION_AT, (byte) version);
        if (version == VERSION) {
            Version1Header.write(this, batch);
        } else {
            Version2Header.write(this, batch, holes);
        }
    }
}
