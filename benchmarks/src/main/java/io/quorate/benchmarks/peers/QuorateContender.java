/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.benchmarks.peers;

import io.quorate.client.ClientConfig;
import io.quorate.client.Compression;
import io.quorate.client.LogRecord;
import io.quorate.client.Producer;
import io.quorate.client.ProducerConfig;
import io.quorate.client.QuorateClient;
import io.quorate.client.measure.Source;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Quorate's nodes and producer with their default settings. The launcher may be that of another build. Compression is
 * off, as it is in Kafka's producer: the load repeats one record, which would shrink to almost nothing.
 *
 * @param settings further ones for all nodes, as {@code key=value}
 */
record QuorateContender(Path launcher, int basePort, List<String> settings) implements Contender {
    QuorateContender(Path launcher, int basePort) {
        this(launcher, basePort, List.of());
    }

    @Override
    public List<String> prepare(int node, Path directory) {
        Stream<String> usual = Stream.of(
                // The nodes share this machine, so none may size itself for a container's limit.
                "env",
                "QUORATE_MEMORY=" + System.getenv().getOrDefault("QUORATE_MEMORY", "1GiB"),
                launcher.toString(),
                "server",
                "--set=cluster.id=comparison",
                "--set=cluster.nodes=" + peers(),
                "--set=node.id=" + node,
                "--set=client.listen=" + clientAddress(node),
                "--set=data.dir=" + directory.resolve("data"));
        return Stream.concat(usual, settings.stream().map(setting -> "--set=" + setting))
                .toList();
    }

    @Override
    public Client connect(String topic, int partitions) {
        return connect(clientConfig(), topic, partitions);
    }

    static Client connect(ClientConfig config, String topic, int partitions) {
        QuorateClient client = QuorateClient.connect(config);
        client.admin().createTopic(topic, partitions, NODES);
        return new Connected(
                config,
                client,
                client.producer(topic, ProducerConfig.DEFAULT.withCompression(Compression.NONE)),
                topic,
                partitions,
                new AtomicLong());
    }

    ClientConfig clientConfig() {
        return new ClientConfig(bootstrap(), Duration.ofMinutes(1), Duration.ofMillis(20), Duration.ofMillis(100));
    }

    private record Connected(
            ClientConfig config, QuorateClient client, Producer producer, String topic, int partitions, AtomicLong keys)
            implements Client {
        @Override
        public void append(byte[] record, Consumer<@Nullable Exception> done) {
            producer.send(
                    partitions > 1 ? LogRecord.of(Contender.key(keys.incrementAndGet()), record) : LogRecord.of(record),
                    (result, failure) -> done.accept(failure));
        }

        @Override
        public Source reader(boolean follows, boolean discards) {
            return discards
                    ? Source.discarding(config, topic, 0, follows)
                    : Source.decoding(
                            config,
                            topic,
                            IntStream.range(0, partitions).boxed().collect(Collectors.toSet()),
                            follows);
        }

        @Override
        public int leader() {
            return client.admin().describeTopic(topic).partitions().get(0).leaderId();
        }

        @Override
        public void deleteTopic() {
            client.admin().deleteTopic(topic);
        }

        @Override
        public void close() {
            client.close(Duration.ofSeconds(5));
        }
    }
}
