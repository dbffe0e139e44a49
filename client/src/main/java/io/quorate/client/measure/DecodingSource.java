/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.measure;

import io.quorate.client.ClientConfig;
import io.quorate.client.QuorateClient;
import io.quorate.client.ReaderConfig;
import io.quorate.client.ReaderConfig.Position;
import io.quorate.client.TopicReader;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Supplier;

/** Counts the records of a {@link TopicReader}. */
final class DecodingSource implements Source {
    private static final Duration WAIT = Duration.ofSeconds(1);

    /** With the default, the buffers of twenty readers could exceed the heap of a benchmark. */
    private static final long READ_BUFFER_BYTES = 8 << 20;

    private final QuorateClient client;
    private final Supplier<TopicReader> passes;
    private TopicReader reader;

    DecodingSource(ClientConfig config, String topic, Set<Integer> partitions, boolean follows) {
        QuorateClient own = QuorateClient.connect(config.withReadBufferBytes(READ_BUFFER_BYTES));
        ReaderConfig part =
                follows ? new ReaderConfig(Position.latest(), OptionalLong.empty(), 0, true) : ReaderConfig.fromStart();
        this.client = own;
        this.passes = () -> own.reader(topic, partitions, part);
        try {
            this.reader = passes.get();
        } catch (RuntimeException failure) {
            own.close();
            throw failure;
        }
    }

    @Override
    public long poll() {
        if (reader.isFinished()) {
            reader.close();
            reader = passes.get();
        }
        return reader.poll(WAIT).size();
    }

    @Override
    public void close() {
        reader.close();
        client.close();
    }
}
