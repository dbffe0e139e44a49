/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.benchmarks.peers;

import io.quorate.client.Admin;
import io.quorate.client.ClientConfig;
import io.quorate.client.Compression;
import io.quorate.client.LogRecord;
import io.quorate.client.Producer;
import io.quorate.client.ProducerConfig;
import io.quorate.client.QuorateClient;
import io.quorate.client.ReaderConfig.Position;
import io.quorate.client.consumer.ConsumedRecord;
import io.quorate.client.consumer.ConsumerConfig;
import io.quorate.client.consumer.GroupConsumer;
import io.quorate.client.measure.Source;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Quorate's nodes and producer with their default settings. The launcher may be that of another build. Compression is
 * off, as it is in Kafka's producer: the load repeats one record, which would shrink to almost nothing.
 *
 * @param settings further ones for all nodes, as {@code key=value}
 */
public record QuorateContender(Path launcher, int basePort, List<String> settings) implements Contender {
    QuorateContender(Path launcher, int basePort) {
        this(launcher, basePort, List.of());
    }

    @Override
    public List<String> prepare(int node, Path directory) {
        // The nodes share this machine, so none may size itself for a container's limit.
        List<String> command = new ArrayList<>(
                List.of("env", "QUORATE_MEMORY=" + System.getenv().getOrDefault("QUORATE_MEMORY", "1GiB")));
        settings.stream().filter(Contender::isVariable).forEach(command::add);
        command.addAll(List.of(
                launcher.toString(),
                "server",
                "--set=cluster.id=comparison",
                "--set=cluster.nodes=" + peers(),
                "--set=node.id=" + node,
                "--set=node.join=false",
                "--set=client.listen=" + clientAddress(node),
                "--set=data.dir=" + directory.resolve("data")));
        settings.stream()
                .filter(setting -> !Contender.isVariable(setting))
                .forEach(setting -> command.add("--set=" + setting));
        return command;
    }

    @Override
    public Client connect(String topic, int partitions) {
        return connect(clientConfig(), topic, partitions);
    }

    static Client connect(ClientConfig config, String topic, int partitions) {
        QuorateClient client = QuorateClient.connect(config);
        try {
            client.admin().createTopic(topic, partitions, NODES);
        } catch (RuntimeException failure) {
            client.close();
            throw failure;
        }
        return new Connected(
                config,
                client,
                client.producer(topic, ProducerConfig.DEFAULT.withCompression(Compression.NONE)),
                topic,
                partitions,
                new AtomicLong());
    }

    public ClientConfig clientConfig() {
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
        public Source member(Consumer<byte[]> onRecord) {
            QuorateClient own = QuorateClient.connect(config);
            GroupConsumer member = own.consumer(
                    topic + "-" + UUID.randomUUID(), topic, ConsumerConfig.DEFAULT.withStart(Position.latest()));
            return new Source() {
                @Override
                public long poll() {
                    List<ConsumedRecord> records = member.poll(Duration.ofSeconds(1));
                    records.forEach(record -> onRecord.accept(record.value()));
                    return records.size();
                }

                @Override
                public void close() {
                    own.close();
                }
            };
        }

        @Override
        public void awaitPreferredLeaders() throws ExecutionException, InterruptedException {
            Contender.await(
                    "the preferred leaders",
                    LEADER_POLL,
                    () -> client.admin().describeTopic(topic).partitions().stream()
                                    .allMatch(partition -> partition.leaderId()
                                            == partition.replicas().get(0))
                            && client.admin().describeCluster().nodes().stream().allMatch(Admin.NodeInfo::up));
        }

        @Override
        public long generations() {
            return client.admin().describeTopic(topic).partitions().stream()
                    .mapToLong(Admin.PartitionInfo::generation)
                    .sum();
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
