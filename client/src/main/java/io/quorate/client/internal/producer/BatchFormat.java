/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.producer;

import io.quorate.client.Compression;
import io.quorate.client.QuorateException;
import io.quorate.client.QuorateException.Outcome;
import io.quorate.wire.BatchCompressor;
import io.quorate.wire.BatchHeader;
import io.quorate.wire.CodecUnavailableException;
import io.quorate.wire.RecordBatchBuilder;
import java.util.concurrent.Executor;

/**
 * Chooses the version and the compression of a producer's new batches. Thread-safe.
 *
 * <p>Batches have version 2, unless all leaders so far have taken version 1 only. A wrong guess costs a copy: each
 * batch is checked against its session before it is sent.
 */
public final class BatchFormat {
    private static final int NOT_HEARD = -1;
    /** A smaller batch is compressed on the loop, which takes no longer than waking another thread. */
    private static final int ASIDE_BYTES = 2 << 10;

    private final BatchCompressor compressor;
    private final boolean compresses;
    private final Executor threads;
    /** The newest version that any leader has offered. Changed on the loop only. */
    private volatile int offered = NOT_HEARD;

    /**
     * Loads the codec's library, so it is not to be called on the loop.
     *
     * @throws QuorateException if the library cannot be loaded
     */
    public BatchFormat(Compression compression, Executor threads) {
        io.quorate.wire.Compression codec = io.quorate.wire.Compression.valueOf(compression.name());
        try {
            codec.checkAvailable();
        } catch (CodecUnavailableException e) {
            throw new QuorateException("INVALID_ARGUMENT", e.getMessage(), false, Outcome.NOT_APPLIED, e);
        }
        this.compressor = new BatchCompressor(codec);
        this.compresses = compression != Compression.NONE;
        this.threads = threads;
    }

    /** A leader takes batches up to this version. Loop only. */
    void onOffer(int version) {
        if (version > offered) {
            offered = version;
        }
    }

    /** Whether the cluster is known to take version 2. It never goes back. */
    boolean hasVersion2() {
        return offered >= BatchHeader.VERSION_2;
    }

    /** @param lacksValue whether a record has no value, which only version 2 can say */
    int version(boolean lacksValue) {
        return lacksValue || offered == NOT_HEARD || hasVersion2() ? BatchHeader.VERSION_2 : BatchHeader.VERSION;
    }

    RecordBatchBuilder newBuilder(int version, int expectedBytes) {
        return version == BatchHeader.VERSION
                ? new RecordBatchBuilder(expectedBytes)
                : RecordBatchBuilder.version2(expectedBytes, compressor);
    }

    /** Whether such a batch is to be compressed by the {@link #threads()}. */
    boolean compressesAside(int version, int sizeBytes) {
        return compresses && version == BatchHeader.VERSION_2 && sizeBytes >= ASIDE_BYTES;
    }

    Executor threads() {
        return threads;
    }
}
