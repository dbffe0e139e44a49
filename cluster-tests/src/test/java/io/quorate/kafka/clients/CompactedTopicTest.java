/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.clients;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.Compression;
import io.quorate.client.LogRecord;
import io.quorate.client.Producer;
import io.quorate.client.ProducerConfig;
import io.quorate.client.TopicOptions;
import io.quorate.live.Await;
import io.quorate.testkit.TestCluster;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntPredicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

@Tag("kafka-clients")
@DisplayName("A client of Kafka that reads a compacted topic")
class CompactedTopicTest {
    private static final int KEYS_PER_CODEC = 120;
    private static final TopicOptions EAGER = TopicOptions.NONE.withSettings(Map.of(
            "cleanup.policy", "compact",
            "compaction", "on",
            "max.compaction.lag.ms", "200",
            "delete.retention.ms", "0"));

    @AutoClose
    private final TestCluster cluster =
            TestCluster.start(SlowTicks.THREE_NODES_FOR_FAULTS.withSetting("log.retention_check_interval_ms", "200"));

    private final NumberedTopic topic = NumberedTopic.create(cluster, 3);
    private final Map<Integer, String> table = new TreeMap<>();
    private final Map<Client, Driver> consumers = new EnumMap<>(Client.class);
    private List<String> codecs = List.of();

    /** Clients share a topic, because its compaction costs more than their reading. Each of them reads gzip. */
    static Stream<Arguments> clientsByCodecs() {
        return Stream.of(Client.values())
                .filter(Client::isChosen)
                .collect(Collectors.groupingBy(
                        client -> client.codecs().contains("zstd") ? client.codecs() : List.of("none", "gzip"),
                        LinkedHashMap::new,
                        Collectors.toList()))
                .entrySet()
                .stream()
                .map(each -> Arguments.of(each.getValue(), each.getKey()));
    }

    @AfterEach
    void stopConsumers() {
        consumers.values().forEach(Driver::close);
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("clientsByCodecs")
    @DisplayName("gets the right table in each codec, through a killed leader, and after it has resumed in a hole")
    @MostlyWaits
    void folds(List<Client> clients, List<String> theirCodecs) throws IOException {
        codecs = theirCodecs;
        write(key -> true, "first");
        write(key -> key % 7 == 0, "");
        write(key -> key % 3 == 0, "second");
        cluster.client().admin().alterTopic(topic.name, 0, 0, EAGER);
        awaitCompacted();
        for (Client client : clients) {
            Driver consumer = consume(client);
            consumers.put(client, consumer);
            awaitTable(client + " has the table", List.of(), consumer);
            assertEquals(table.size(), delivered(consumer).size(), () -> client + "\n" + consumer.errors());
        }

        // Platformatic's client leaves its first address only when a connection is refused. The test kit resets it.
        Stream.of(0, 1, 2)
                .map(partition -> cluster.leader(topic.name, partition))
                .filter(leader -> leader.id() != 1)
                .findFirst()
                .orElseThrow()
                .kill();
        write(key -> key % 5 == 0, "third");
        consumers.forEach((client, consumer) -> awaitTable(client + " has the next table", List.of(), consumer));
        consumers.values().forEach(Driver::finish);

        // Debian's Python client fails at its start if the address that it tries is reset.
        cluster.restore();
        write(key -> key % 2 == 0, "replaced-at-once");
        write(key -> key % 2 == 0, "fourth");
        awaitCompacted();
        NumberedTopic.electPreferredLeaders(cluster);
        for (Client client : clients) {
            try (Driver resumed = consume(client)) {
                awaitTable(client + " has the last table", Seen.by(consumers.get(client)), resumed);
                resumed.finish();
                topic.assertAsInTheLog(resumed);
            }
            assertTrue(topic.isCommittedBy(client.name()), client::name);
        }
    }

    private Driver consume(Client client) throws IOException {
        return topic.startInGroup(client.name(), client, "consume");
    }

    /** KafkaJS hands out a record before its heartbeat. If its session has ended meanwhile, it gets that record again. */
    private static Collection<Seen> delivered(Driver consumer) {
        List<Seen> seen = Seen.by(consumer);
        return consumer.errors().contains("not aware of this member, re-joining") ? Set.copyOf(seen) : seen;
    }

    private void awaitTable(String what, List<Seen> before, Driver consumer) {
        consumer.await(what, () -> {
            Map<Integer, String> folded = new TreeMap<>();
            Stream.concat(before.stream(), Seen.by(consumer).stream())
                    .forEach(record -> folded.put(record.number(), record.value()));
            return folded.equals(table);
        });
    }

    /**
     * Each codec has keys of its own, so batches of each keep some records and lose others.
     *
     * @param value empty for tombstones
     */
    private void write(IntPredicate keys, String value) {
        for (int at = 0; at < codecs.size(); at++) {
            ProducerConfig config = ProducerConfig.DEFAULT
                    .withLinger(Duration.ofSeconds(1))
                    .withCompression(Compression.valueOf(codecs.get(at).toUpperCase(Locale.ROOT)));
            List<CompletableFuture<?>> sent = new ArrayList<>();
            try (Producer producer = cluster.client().producer(topic.name, config)) {
                for (int key = at * KEYS_PER_CODEC; key < (at + 1) * KEYS_PER_CODEC; key++) {
                    if (keys.test(key)) {
                        byte[] name = Integer.toString(key).getBytes(UTF_8);
                        // A producer compresses only what gets smaller.
                        String text = value.repeat(8);
                        sent.add(producer.send(
                                value.isEmpty()
                                        ? LogRecord.tombstone(name)
                                        : LogRecord.of(name, text.getBytes(UTF_8))));
                        table.put(key, text);
                    }
                }
                producer.flush();
            }
            sent.forEach(CompletableFuture::join);
        }
        table.values().removeIf(String::isEmpty);
    }

    private void awaitCompacted() {
        Await.slowly("only the table is left", Driver.LIMIT, () -> topic.log().size() == table.size());
    }
}
