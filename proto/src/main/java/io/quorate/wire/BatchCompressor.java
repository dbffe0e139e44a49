/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.wire;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Compresses the batches of one producer where that pays. Small batches stay as they are. After a batch that did not
 * shrink, the next ones are not even tried: first one, then up to 64 of its size. So records that are encrypted or
 * compressed already cost almost nothing. Any thread.
 */
public final class BatchCompressor {
    /** Leaves every batch as it is. */
    public static final BatchCompressor NONE = new BatchCompressor(Compression.NONE);

    /** Below this size of the records, the few saved bytes do not pay for starting a codec. */
    static final int MIN_BYTES = 1 << 10;

    private static final int MAX_PAUSE_BATCHES = 64;

    private final Compression compression;

    /** The length of the next pause, in batches. */
    private int pauseBatches = 1;

    /** The rest of the current pause. */
    private long skipBytes;

    /** @throws CodecUnavailableException if the codec's library is missing or cannot run here */
    public BatchCompressor(Compression compression) {
        compression.checkAvailable();
        this.compression = compression;
    }

    public Compression compression() {
        return compression;
    }

    /** Returns the batch with room for its header and compressed records, or null if it is to stay as it is. */
    byte @Nullable [] compress(byte[] batch, int sizeBytes) {
        int length = sizeBytes - Version2Header.BYTES;
        if (compression == Compression.NONE
                || length < MIN_BYTES
                || length > RecordBatch.MAX_UNCOMPRESSED_BYTES
                || skips(length)) {
            return null;
        }
        BoundedBytes out = new BoundedBytes(0, RecordBatch.MAX_BYTES);
        try {
            out.write(batch, 0, Version2Header.BYTES);
            Codecs.of(compression).compress(batch, Version2Header.BYTES, length, out);
        } catch (IOException impossible) {
            throw new UncheckedIOException(impossible);
        }
        // Every reader pays for decompression, so a batch must shrink by an eighth.
        boolean pays = out.size() <= sizeBytes - length / 8;
        noteOutcome(pays, length);
        return pays ? Arrays.copyOf(out.array(), out.size()) : null;
    }

    private synchronized boolean skips(int length) {
        boolean paused = skipBytes > 0;
        skipBytes = Math.max(0, skipBytes - length);
        return paused;
    }

    private synchronized void noteOutcome(boolean paid, int length) {
        skipBytes = paid ? 0 : (long) pauseBatches * length;
        pauseBatches = paid ? 1 : Math.min(MAX_PAUSE_BATCHES, 2 * pauseBatches);
    }
}
