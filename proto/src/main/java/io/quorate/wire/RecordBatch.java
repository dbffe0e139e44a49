/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.wire;

import java.io.IOException;
import java.util.Objects;

/**
 * A verified batch of records, over bytes that must not be modified while it is used. Written by {@link
 * RecordBatchBuilder}. After the header (see {@link BatchHeader}) the records follow one another:
 *
 * <pre>
 *  varint   bodyLength      bytes of all that follows
 *  byte     attributes      0; anything else is refused
 *  varint64 timestampDelta  zigzag; added to the batch's baseTimestamp
 *  varint   offsetDelta     only in version 2; readers count the records instead, unless the batch has holes
 *  varint   keyLength       -1: no key; version 1 stores the length + 1
 *  bytes    key
 *  varint   valueLength     -1, only in version 2: null
 *  bytes    value
 *  varint   headerCount
 *  headerCount times: varint nameLength, bytes name (UTF-8), varint valueLength, bytes value
 * </pre>
 *
 * Lengths and counts have at most 5 bytes. They are unsigned in version 1, and zigzag in version 2. No bytes may follow
 * the last record of a batch or the last header of a record.
 */
public final class RecordBatch {
    /** Largest batch that the format allows; clusters and topics set lower limits. */
    public static final int MAX_BYTES = 64 << 20;

    /** Largest size to which the records of a compressed batch may expand. */
    public static final int MAX_UNCOMPRESSED_BYTES = 16 << 20;

    /** Size of a record of version 1 without key, value and headers. */
    public static final int MIN_RECORD_BYTES = 6;

    /** No batch is smaller than this, and no header is larger. */
    public static final int MIN_BYTES = BatchHeader.BYTES + MIN_RECORD_BYTES;

    /** Maximum number of headers in a record of Quorate's own writers, and in any record of version 1. */
    public static final int MAX_HEADERS = 1_000;

    /** Kafka's clients have no such limit. Readers need one, since a header of two bytes takes a hundred in memory. */
    public static final int MAX_READABLE_HEADERS = 100_000;

    /** A guess of how much records expand, for codecs that do not declare it. */
    private static final long USUAL_RATIO = 8;

    /** Holds the uncompressed records, from {@code start} to {@code end}. */
    private final byte[] array;

    private final int start;
    private final int end;
    private final BatchHeader header;

    final long baseOffset;
    private final int holes;

    private RecordBatch(byte[] array, int start, int end, BatchHeader header, long baseOffset, int holes) {
        this.array = array;
        this.start = start;
        this.end = end;
        this.header = header;
        this.baseOffset = baseOffset;
        this.holes = holes;
    }

    /**
     * Verifies header and checksum, and decompresses the records. They are checked as a cursor passes over them.
     * Decompression can take milliseconds, so an event loop uses {@link BatchHeader#verify} instead.
     *
     * @throws InvalidBatchException if the bytes are not a batch, or expand beyond {@link #MAX_UNCOMPRESSED_BYTES}
     * @throws CodecUnavailableException if the library of the batch's codec is missing or cannot run here
     */
    public static RecordBatch of(byte[] array, int offset, int size) throws InvalidBatchException {
        return at(0, 0, array, offset, size);
    }

    /**
     * Like {@link #of}, for a batch at its place in a partition.
     *
     * @param holes how many offsets between its first and its last record have no record. The log tells that, and never
     *     a producer. So offset deltas count only in a batch that a node has written
     */
    public static RecordBatch at(long baseOffset, int holes, byte[] array, int offset, int size)
            throws InvalidBatchException {
        BatchHeader header = BatchHeader.verify(array, offset, size, holes);
        int headerBytes = BatchHeader.bytesOf(header.version());
        if (header.compression() == Compression.NONE) {
            return new RecordBatch(array, offset + headerBytes, offset + size, header, baseOffset, holes);
        }
        BoundedBytes records = expand(header.compression(), array, offset + headerBytes, size - headerBytes);
        Version2Header.checkCount(header, records.size());
        return new RecordBatch(records.trimmed(), 0, records.size(), header, baseOffset, holes);
    }

    static BoundedBytes expand(Compression compression, byte[] array, int offset, int size)
            throws InvalidBatchException {
        Codec codec = Codecs.of(compression);
        BoundedBytes records = new BoundedBytes(USUAL_RATIO * (Version2Header.BYTES + size), MAX_UNCOMPRESSED_BYTES);
        try {
            codec.decompress(array, offset, size, records);
        } catch (IOException | RuntimeException malformed) {
            // The libraries report some malformed input with unchecked exceptions.
            throw new InvalidBatchException("the records of a batch cannot be decompressed with "
                    + compression.label() + ": "
                    + Objects.requireNonNullElse(malformed.getMessage(), "they are malformed"));
        }
        return records;
    }

    public BatchHeader header() {
        return header;
    }

    /** The size that the batch would have without compression, header included. */
    public int uncompressedBytes() {
        return BatchHeader.bytesOf(header.version()) + end - start;
    }

    /** A new cursor, before the first record. */
    public RecordCursor cursor() {
        return new RecordCursor(array, start, end, header, baseOffset, holes);
    }
}
