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
import io.quorate.testkit.TestClusterConfig;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntPredicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

@Tag("kafka-clients")
@DisplayName("A client of Kafka that reads a compacted topic")
class CompactedTopicTest {
    private static final int KEYS_PER_CODEC = 120;
    private static final TopicOptions EAGER = TopicOptions.NONE.withSettings(Map.of(
            "cleanup.policy", "compact",
            "compaction", "on",
            "max.compaction.lag.ms", "200",
            "delete.retention.ms", "0"));

    private static TestCluster cluster;

    private final Map<Integer, String> table = new TreeMap<>();
    private List<String> codecs = List.of();

    @SuppressWarnings("NullAway.Init") // The test creates it, unless its client is left out.
    private NumberedTopic topic;

    @BeforeAll
    static void start() {
        cluster = TestCluster.start(TestClusterConfig.ofNodes(3).withSetting("log.retention_check_interval_ms", "100"));
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    @ParameterizedTest(name = "{0}")
    @EnumSource
    @DisplayName("gets the right table in each codec, through a killed leader, and after it has resumed in a hole")
    void folds(Client client) throws IOException {
        client.assumeChosen();
        cluster.restore();
        topic = NumberedTopic.create(cluster, 3);
        codecs = client.codecs();
        List<Seen> seen = new ArrayList<>();
        cluster.client().admin().alterTopic(topic.name, 0, 0, EAGER);
        write(key -> true, "first");
        write(key -> key % 7 == 0, "");
        write(key -> key % 3 == 0, "second");
        awaitCompacted();

        try (Driver consumer = topic.start(client, "consume")) {
            consumer.await("it has the table", () -> fold(Seen.by(consumer)).equals(table));
            assertEquals(table.size(), Seen.by(consumer).size());
            // This client leaves its first address only when a connection is refused. The test kit resets it.
            Stream.of(0, 1, 2)
                    .map(partition -> cluster.leader(topic.name, partition))
                    .filter(leader -> client != Client.PLATFORMATIC || leader.id() != 1)
                    .findFirst()
                    .orElseThrow()
                    .kill();
            write(key -> key % 5 == 0, "third");
            consumer.await(
                    "it has the next table", () -> fold(Seen.by(consumer)).equals(table));
            consumer.finish();
            seen.addAll(Seen.by(consumer));
        }
        write(key -> key % 2 == 0, "replaced-at-once");
        write(key -> key % 2 == 0, "fourth");
        awaitCompacted();

        try (Driver resumed = topic.start(client, "consume")) {
            resumed.await("it has the last table", () -> fold(Stream.concat(seen.stream(), Seen.by(resumed).stream())
                            .toList())
                    .equals(table));
            resumed.finish();
            topic.assertAsInTheLog(resumed);
        }
        assertTrue(topic.isCommitted(), () -> topic.group().toString());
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

    private static Map<Integer, String> fold(List<Seen> records) {
        Map<Integer, String> folded = new TreeMap<>();
        records.forEach(record -> folded.put(record.number(), record.value()));
        return folded;
    }
}
