/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.live;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.quorate.client.AppendResult;
import io.quorate.client.LogRecord;
import io.quorate.client.PartitionWriter;
import io.quorate.client.Producer;
import io.quorate.client.ProducerConfig;
import io.quorate.client.QuorateException;
import io.quorate.client.QuorateException.Kind;
import io.quorate.client.ReadConsistency;
import io.quorate.client.Reader;
import io.quorate.client.ReaderConfig;
import io.quorate.client.ReceivedRecord;
import io.quorate.client.TopicReader;
import io.quorate.testkit.TestCluster;
import io.quorate.testkit.TestNode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

/** {@code -Dquorate.partitions=1000} runs the test of many partitions at full size. */
@Tag("sockets")
@DisplayName("Java writers on three real nodes")
@Timeout(300)
@ExtendWith(FourIoLoops.class)
class WritersLiveTest {
    private static final int PARTITIONS = Integer.getInteger("quorate.partitions", 12);
    private static final ProducerConfig PATIENT = ProducerConfig.DEFAULT.withDeliveryTimeout(Duration.ofMinutes(2));

    private static TestCluster cluster;

    @BeforeAll
    static void start() {
        cluster = TestCluster.start(3);
    }

    @AfterEach
    void restore() {
        cluster.restore();
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    private static List<LogRecord> records(String... values) {
        return Stream.of(values)
                .map(value -> LogRecord.of(value.getBytes(UTF_8)))
                .toList();
    }

    private static QuorateException failure(CompletableFuture<?> future) {
        return (QuorateException)
                assertThrows(CompletionException.class, future::join).getCause();
    }

    /** The values in each partition that has any. */
    private static Map<Integer, List<String>> values(String topic) {
        Map<Integer, List<String>> values = new TreeMap<>();
        try (TopicReader reader = cluster.client().reader(topic, ReaderConfig.fromStart())) {
            while (!reader.isFinished()) {
                for (ReceivedRecord record : reader.poll(Duration.ofSeconds(30))) {
                    values.computeIfAbsent(record.partition(), any -> new ArrayList<>())
                            .add(new String(record.value(), UTF_8));
                }
            }
        }
        return values;
    }

    @Test
    @DisplayName("get the answer to a conditional append from the next leader, which also knows conflicts and fences")
    void conditional() {
        cluster.createTopic("ledger", 1);
        PartitionWriter former = cluster.client().writer("ledger", 0, PATIENT.withIdentity(7, 1));
        PartitionWriter twin = cluster.client().writer("ledger", 0, PATIENT.withIdentity(7, 1));
        PartitionWriter successor = cluster.client().writer("ledger", 0, PATIENT.withIdentity(7, 2));
        former.appendAt(0, records("a")).join();
        TestNode leader = cluster.leader("ledger", 0);
        ReaderConfig atFollower = new ReaderConfig(ReaderConfig.Position.offset(0), OptionalLong.of(3), 0, true)
                .with(ReadConsistency.LOCAL)
                .preferring(leader.id() % 3 + 1);

        try (Reader committed = cluster.client().reader("ledger", 0, atFollower)) {
            leader.mute();
            CompletableFuture<AppendResult> unanswered = former.appendAt(1, records("b", "c"));
            while (!committed.isFinished()) {
                committed.poll(Duration.ofSeconds(30));
            }
            leader.kill();
            assertEquals(1, unanswered.join().offset());
        }

        assertEquals(
                Kind.PRODUCER_FENCED, failure(twin.appendAt(3, records("twin"))).kind());
        assertEquals(
                OptionalLong.of(3),
                failure(successor.appendAt(1, records("late"))).nextOffset());
        successor.appendAt(3, records("d")).join();
        assertEquals(
                OptionalLong.of(2),
                failure(former.appendAt(4, records("fenced"))).epoch());
        assertEquals(List.of("a", "b", "c", "d"), values("ledger").get(0));
    }

    @Test
    @DisplayName("append to many partitions once and in order while a node dies")
    void manyPartitions() {
        cluster.createTopic("wide", PARTITIONS);
        List<String> values =
                IntStream.range(0, 10_000).mapToObj(i -> i + " ".repeat(200)).toList();
        List<CompletableFuture<AppendResult>> results = new ArrayList<>();

        try (Producer producer = cluster.client().producer("wide", PATIENT)) {
            for (String value : values) {
                results.add(producer.send(LogRecord.of(value.getBytes(UTF_8), value.getBytes(UTF_8))));
                if (results.size() == values.size() / 2) {
                    results.get(0).join();
                    cluster.node(2).kill();
                }
            }
        }

        Map<Integer, List<String>> expected = new TreeMap<>();
        for (int i = 0; i < values.size(); i++) {
            AppendResult result = results.get(i).join();
            List<String> log = expected.computeIfAbsent(result.partition(), any -> new ArrayList<>());
            assertEquals(log.size(), result.offset());
            log.add(values.get(i));
        }
        assertEquals(expected, values("wide"));
    }
}
