/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.wire;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Encodes records into a batch; {@link RecordBatch} has the format. The array grows as needed, and the checksum is
 * computed once at the end. A builder makes one batch. Not thread-safe.
 */
public final class RecordBatchBuilder {
    private static final byte[][] NO_NAMES = {};

    private final int version;
    private final BatchCompressor compressor;

    private byte[] array;
    private int size;
    private int count;
    private int holes;
    private long baseTimestamp;
    private long maxTimestamp;

    /** The codec of the records in the array; null as long as records may be added. */
    private @Nullable Compression compression;

    private boolean built;

    /**
     * Starts a batch of version 1.
     *
     * @param expectedBytes the estimated size of the batch; it may grow beyond that
     */
    public RecordBatchBuilder(int expectedBytes) {
        this(BatchHeader.VERSION, expectedBytes, BatchCompressor.NONE);
    }

    private RecordBatchBuilder(int version, int expectedBytes, BatchCompressor compressor) {
        this.version = version;
        this.compressor = compressor;
        size = BatchHeader.bytesOf(version);
        int capacity = Math.max(expectedBytes, RecordBatch.MIN_BYTES);
        array = new byte[Math.min(capacity, RecordBatch.MAX_BYTES)];
    }

    /**
     * Starts a batch of version 2.
     *
     * @param expectedBytes the estimated size of the batch before compression; it may grow beyond that
     */
    public static RecordBatchBuilder version2(int expectedBytes, BatchCompressor compressor) {
        return new RecordBatchBuilder(BatchHeader.VERSION_2, expectedBytes, compressor);
    }

    /**
     * An upper bound for the size of a record in any batch. The batch needs {@link BatchHeader#BYTES} in addition.
     *
     * @param keyLength negative: no key
     */
    public static long maxRecordBytes(int keyLength, int valueLength, List<RecordHeader> headers) {
        // Length of the body, attributes, timestamp, key length, value length, number of headers.
        // No length takes more than 4 bytes. That leaves room for the offset delta and longer header of version 2.
        long bytes = 5 + 1 + 10 + 5 + Math.max(0, keyLength) + 5 + (long) valueLength + 5;
        for (int i = 0; i < headers.size(); i++) {
            RecordHeader header = headers.get(i);
            bytes += 5 + 3L * header.name().length() + 5 + header.value().length;
        }
        return bytes;
    }

    /** Bytes of a batch of version 1 that holds this record alone. */
    public static long batchBytes(byte @Nullable [] key, byte[] value, List<RecordHeader> headers) {
        return batchBytes(BatchHeader.VERSION, key, value, headers);
    }

    /** Bytes of an uncompressed batch of this version that holds this record alone. */
    public static long batchBytes(
            int version, byte @Nullable [] key, byte @Nullable [] value, List<RecordHeader> headers) {
        RecordBatchBuilder empty = new RecordBatchBuilder(version, 0, BatchCompressor.NONE);
        return empty.size + empty.withLength(empty.bodyBytes(0, key, value, headers, encodeNames(headers)));
    }

    /** Adds a copy of the record at which the cursor is. See {@link #append(long, byte[], byte[], List)}. */
    public void append(RecordCursor record) {
        append(
                record.timestamp(),
                record.hasKey() ? record.key() : null,
                record.hasValue() ? record.value() : null,
                record.headers());
    }

    /** As {@link #append(long, byte[], byte[], List)}, without headers. */
    public void append(long timestamp, byte @Nullable [] key, byte @Nullable [] value) {
        append(timestamp, key, value, List.of());
    }

    /**
     * Adds a record. The arrays are copied.
     *
     * @param timestamp ms since 1970, 0 or more
     * @param key       null: no key
     * @param value     may be null only in version 2
     * @throws IllegalArgumentException if the batch would exceed {@link RecordBatch#MAX_BYTES}, there are more than
     *     {@link RecordBatch#MAX_HEADERS} headers, or the timestamp is negative; the batch stays unchanged
     */
    public void append(long timestamp, byte @Nullable [] key, byte @Nullable [] value, List<RecordHeader> headers) {
        if (compression != null) {
            throw new IllegalStateException("the batch has been built");
        }
        if (value == null && version == BatchHeader.VERSION) {
            throw new IllegalArgumentException("a null value needs a batch of version 2");
        }
        if (timestamp < 0) {
            throw new IllegalArgumentException("timestamp " + timestamp + " is negative");
        }
        if (headers.size() > RecordBatch.MAX_HEADERS) {
            throw new IllegalArgumentException(
                    "record has " + headers.size() + " headers, " + RecordBatch.MAX_HEADERS + " are allowed");
        }
        long zigzag = count == 0 ? 0 : Varint.zigzag(timestamp - baseTimestamp);
        byte[][] names = encodeNames(headers);
        long body = bodyBytes(zigzag, key, value, headers, names);
        long total = size + withLength(body);
        if (total > RecordBatch.MAX_BYTES) {
            throw new IllegalArgumentException(
                    "batch would have " + total + " bytes, " + RecordBatch.MAX_BYTES + " are allowed");
        }
        ensureCapacity((int) total);
        int at = Varint.write(array, size, stored(body));
        array[at++] = 0;
        at = Varint.write(array, at, zigzag);
        if (version == BatchHeader.VERSION_2) {
            at = Varint.write(array, at, stored(count + holes));
        }
        at = copy(key, Varint.write(array, at, storedKeyLength(key)));
        at = writeWithLength(value, at);
        at = Varint.write(array, at, stored(names.length));
        for (int i = 0; i < names.length; i++) {
            at = writeWithLength(names[i], at);
            at = writeWithLength(valueOf(headers.get(i)), at);
        }
        size = at;
        baseTimestamp = count == 0 ? timestamp : baseTimestamp;
        maxTimestamp = Math.max(maxTimestamp, timestamp);
        count++;
    }

    /**
     * Leaves this many offsets without a record. It needs version 2, and a record before and after it. A cluster takes no such
     * batch from a producer.
     */
    public void leaveHole(int offsets) {
        if (version != BatchHeader.VERSION_2 || count == 0) {
            throw new IllegalStateException("a hole must follow a record in a batch of version 2");
        }
        holes = Math.addExact(holes, offsets);
    }

    /**
     * Ends the records and compresses them, if the compressor finds that it pays. Building does this too; an earlier
     * call lets another thread do the work. A second call does nothing.
     */
    public void compress() {
        if (compression != null) {
            return;
        }
        byte[] smaller = compressor.compress(array, size);
        compression = smaller == null ? Compression.NONE : compressor.compression();
        if (smaller != null) {
            array = smaller;
            size = smaller.length;
        }
    }

    /** {@link BatchHeader#VERSION} or {@link BatchHeader#VERSION_2}. */
    public int version() {
        return version;
    }

    /** Bytes of the batch so far, header included. Compression can only lower this number. */
    public int sizeBytes() {
        return size;
    }

    /** Current size of the builder's array. */
    public int capacityBytes() {
        return array.length;
    }

    public int recordCount() {
        return count;
    }

    /**
     * Closes the batch.
     *
     * @param producerId   0: not idempotent
     * @param baseSequence the producer's number of the first record
     * @return an array that holds exactly the batch
     * @throws IllegalArgumentException if the version cannot hold the numbers: see {@link BatchHeader#fitsVersion2}
     */
    public byte[] build(long producerId, int producerEpoch, long baseSequence) {
        close(producerId, producerEpoch, baseSequence);
        return array.length == size ? array : Arrays.copyOf(array, size);
    }

    /** As {@link #build}, without a copy: a view of the builder's own array. */
    public ByteString buildView(long producerId, int producerEpoch, long baseSequence) {
        close(producerId, producerEpoch, baseSequence);
        return UnsafeByteOperations.unsafeWrap(array, 0, size);
    }

    /**
     * Builds the same records with a new producer id, epoch and sequence, for a producer that had to start again. It
     * copies the array, so earlier views keep their bytes.
     *
     * @throws IllegalStateException if the batch has not been built
     */
    public ByteString rebuildView(long producerId, int producerEpoch, long baseSequence) {
        if (!built) {
            throw new IllegalStateException("the batch has not been built");
        }
        built = false;
        array = Arrays.copyOf(array, size);
        return buildView(producerId, producerEpoch, baseSequence);
    }

    private void close(long producerId, int producerEpoch, long baseSequence) {
        if (built || count == 0) {
            throw new IllegalStateException(built ? "the batch has been built" : "the batch has no records");
        }
        if (producerEpoch < 0 || baseSequence < 0 || baseSequence > Long.MAX_VALUE - count) {
            throw new IllegalArgumentException("epoch " + producerEpoch + ", base sequence " + baseSequence);
        }
        if (version == BatchHeader.VERSION_2 && !BatchHeader.fitsVersion2(producerId, producerEpoch, baseSequence)) {
            throw new IllegalArgumentException(
                    "producer id " + Long.toUnsignedString(producerId) + ", epoch " + producerEpoch + " and sequence "
                            + baseSequence + " do not fit into the 63, 15 and 31 bits of version 2; use version 1");
        }
        compress();
        built = true;
        int codec = Objects.requireNonNull(compression).id;
        new BatchHeader(
                        size,
                        codec,
                        count,
                        producerId,
                        producerEpoch,
                        baseSequence,
                        baseTimestamp,
                        maxTimestamp,
                        version)
                .write(array, holes);
    }

    /** Null and empty have the same size. */
    private byte @Nullable [] valueOf(RecordHeader header) {
        return header.hasValue() || version == BatchHeader.VERSION ? header.value() : null;
    }

    private static byte[][] encodeNames(List<RecordHeader> headers) {
        if (headers.isEmpty()) {
            return NO_NAMES;
        }
        byte[][] names = new byte[headers.size()][];
        for (int i = 0; i < names.length; i++) {
            names[i] = headers.get(i).name().getBytes(StandardCharsets.UTF_8);
        }
        return names;
    }

    private long bodyBytes(
            long zigzag, byte @Nullable [] key, byte @Nullable [] value, List<RecordHeader> headers, byte[][] names) {
        long bytes = 1L + Varint.sizeOf(zigzag);
        bytes += version == BatchHeader.VERSION_2 ? Varint.sizeOf(stored(count + holes)) : 0;
        bytes += Varint.sizeOf(storedKeyLength(key)) + Math.max(0, lengthOf(key));
        bytes += withLength(lengthOf(value));
        bytes += Varint.sizeOf(stored(names.length));
        for (int i = 0; i < names.length; i++) {
            bytes += withLength(names[i].length) + withLength(headers.get(i).value().length);
        }
        return bytes;
    }

    /** The varint that stands for a length or a count in this version. */
    private long stored(long number) {
        return version == BatchHeader.VERSION_2 ? Varint.zigzag(number) : number;
    }

    private long storedKeyLength(byte @Nullable [] key) {
        return version == BatchHeader.VERSION_2 ? stored(lengthOf(key)) : lengthOf(key) + 1;
    }

    private static long lengthOf(byte @Nullable [] bytes) {
        return bytes == null ? Version2Header.ABSENT : bytes.length;
    }

    /** The size of a field of this length, together with the varint in front of it. */
    private long withLength(long length) {
        return Varint.sizeOf(stored(length)) + Math.max(0, length);
    }

    private int writeWithLength(byte @Nullable [] source, int at) {
        return copy(source, Varint.write(array, at, stored(lengthOf(source))));
    }

    private int copy(byte @Nullable [] source, int at) {
        if (source == null) {
            return at;
        }
        System.arraycopy(source, 0, array, at, source.length);
        return at + source.length;
    }

    private void ensureCapacity(int needed) {
        if (needed > array.length) {
            array = Arrays.copyOf(array, Math.min(RecordBatch.MAX_BYTES, Math.max(needed, array.length * 2)));
        }
    }
}
