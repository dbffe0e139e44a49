/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.wire;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.Locale;

/** The ways to compress the records of a batch. A codec's library is loaded when the codec is first used. */
public enum Compression {
    NONE(0),
    GZIP(1),
    SNAPPY(2),
    LZ4(3),
    ZSTD(4);

    private static final List<Compression> BY_ID = List.of(values());

    /** The codec's number in the attributes of a batch. */
    final int id;

    Compression(int id) {
        this.id = id;
    }

    /**
     * Returns the codec with this name, in upper or lower case.
     *
     * @throws IllegalArgumentException if there is none
     */
    public static Compression named(String name) {
        for (Compression compression : BY_ID) {
            if (compression.name().equalsIgnoreCase(name)) {
                return compression;
            }
        }
        throw new IllegalArgumentException(
                "there is no compression \"" + name + "\"; use none, lz4, zstd, snappy or gzip");
    }

    static boolean isId(int id) {
        return id >= 0 && id < BY_ID.size();
    }

    static Compression withId(int id) {
        return BY_ID.get(id);
    }

    /** The name in lower case, as flags and messages have it. */
    public String label() {
        return name().toLowerCase(Locale.ROOT);
    }

    /**
     * Decompresses the records of a batch that no node has stored yet.
     *
     * @param records lie in an array
     * @throws InvalidBatchException if they are malformed, or expand beyond {@link RecordBatch#MAX_UNCOMPRESSED_BYTES}
     * @throws CodecUnavailableException if the library is missing or cannot run here
     */
    public ByteBuffer expand(ByteBuffer records) throws InvalidBatchException {
        if (this == NONE) {
            return records;
        }
        BoundedBytes plain = RecordBatch.expand(
                this, records.array(), records.arrayOffset() + records.position(), records.remaining());
        return ByteBuffer.wrap(plain.array(), 0, plain.size());
    }

    /**
     * Loads the codec's library. The first call may write a temporary file.
     *
     * @throws CodecUnavailableException if the library is missing or cannot run here
     */
    public void checkAvailable() {
        if (this != NONE) {
            Codecs.of(this);
        }
    }
}
