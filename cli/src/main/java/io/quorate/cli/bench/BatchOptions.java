/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.bench;

import io.quorate.cli.base.Sizes;
import io.quorate.client.Compression;
import io.quorate.client.ProducerConfig;
import java.time.Duration;
import java.util.Locale;
import java.util.OptionalInt;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options of {@code bench} that say how its producer makes batches. */
final class BatchOptions {
    @Option(names = "--linger", paramLabel = "DURATION", description = "How long a batch may wait for more records.")
    private @Nullable Duration linger;

    @Option(
            names = "--batch-bytes",
            paramLabel = "SIZE",
            converter = Sizes.class,
            description = "Size of a full batch.")
    private @Nullable Integer batchBytes;

    @Option(names = "--max-batches", paramLabel = "N", description = "Batches under way to one partition.")
    private @Nullable Integer maxBatches;

    @Option(
            names = "--compression",
            paramLabel = "CODEC",
            description = "none, lz4, zstd, snappy or gzip. Default: none. Use it with --lines: noise does not shrink.")
    private Compression compression = Compression.NONE;

    ProducerConfig producerConfig(OptionalInt partition) {
        ProducerConfig defaults = ProducerConfig.DEFAULT;
        return new ProducerConfig(
                        partition,
                        linger == null ? defaults.linger() : linger,
                        batchBytes == null ? defaults.batchBytes() : batchBytes,
                        defaults.maxBufferedBytes(),
                        maxBatches == null ? defaults.maxInflightBatches() : maxBatches,
                        defaults.deliveryTimeout())
                .withCompression(compression)
                // The report counts the failures, and the load must stay the same.
                .withStopAtFailure(false);
    }

    /** The codec as a part of the report's first line; empty without compression. */
    String describe() {
        return compression == Compression.NONE ? "" : compression.name().toLowerCase(Locale.ROOT) + " · ";
    }
}
