/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.ReaderConfig.Position;
import io.quorate.client.fake.FakeCluster;
import io.quorate.wire.RecordBatchBuilder;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Tag("sockets")
@DisplayName("A reader of a topic")
@Timeout(120)
class TopicReaderTest {
    private static final Duration PATIENCE = Duration.ofSeconds(60);

    private FakeCluster cluster;
    private QuorateClient client;
    private final Map<Integer, Long> nextSequences = new HashMap<>();

    @BeforeEach
    void start() {
        cluster = new FakeCluster(3, 3);
        client = QuorateClient.connect(cluster.uri());
    }

    @AfterEach
    void close() {
        client.close();
        cluster.close();
    }

    /** Appends one batch. The value of each record is its partition and offset. */
    private void append(int partition, int records) {
        RecordBatchBuilder batch = new RecordBatchBuilder(100);
        long sequence = nextSequences.getOrDefault(partition, 0L);
        for (int i = 0; i < records; i++) {
            batch.append(5, null, (partition + "@" + (sequence + i)).getBytes(UTF_8));
        }
        cluster.append(partition, batch.buildView(7, 0, sequence));
        nextSequences.put(partition, sequence + records);
    }

    private static ReaderConfig from(Position position, boolean follow, long limit) {
        return new ReaderConfig(position, OptionalLong.empty(), limit, follow);
    }

    private static Set<String> values(TopicReader reader, int atLeast) {
        Set<String> values = new TreeSet<>();
        while (!reader.isFinished() && values.size() < atLeast) {
            reader.poll(PATIENCE).forEach(record -> values.add(new String(record.value(), UTF_8)));
        }
        return values;
    }

    @Test
    @DisplayName("returns the records of all partitions, and is then finished")
    void all() {
        append(0, 2);
        append(2, 1);

        try (TopicReader reader = client.reader(FakeCluster.TOPIC, ReaderConfig.fromStart())) {
            assertEquals(Set.of("0@0", "0@1", "2@0"), values(reader, Integer.MAX_VALUE));
            assertTrue(reader.isFinished());
            assertEquals(List.of(), reader.poll(PATIENCE));
            assertEquals(Map.of(0, 2L, 1, 0L, 2, 1L), reader.positions());
        }
    }

    @Test
    @DisplayName("that follows also reads partitions that are added later, from their first record")
    void growingTopic() {
        append(0, 1);
        try (TopicReader reader = client.reader(FakeCluster.TOPIC, from(Position.latest(), true, 0))) {
            append(1, 1);
            assertEquals(Set.of("1@0"), values(reader, 1));

            cluster.addPartitions(2);
            append(3, 2);
            append(4, 1);

            assertEquals(Set.of("3@0", "3@1", "4@0"), values(reader, 3));
            assertFalse(reader.isFinished());
            assertEquals(Map.of(0, 1L, 1, 1L, 2, 0L, 3, 2L, 4, 1L), reader.positions());
        }
    }

    @Test
    @DisplayName("counts the records of all partitions for its limit, and its positions match the returned records")
    void limit() {
        append(0, 3);
        append(1, 3);

        try (TopicReader reader = client.reader(FakeCluster.TOPIC, from(Position.earliest(), true, 4))) {
            assertEquals(4, values(reader, 4).size());
            assertTrue(reader.isFinished());
            assertEquals(
                    4,
                    reader.positions().values().stream()
                            .mapToLong(Long::longValue)
                            .sum());
        }
    }

    @Test
    @DisplayName("reads only the chosen partitions")
    void some() {
        append(0, 1);
        append(1, 1);
        append(2, 1);

        try (TopicReader reader = client.reader(FakeCluster.TOPIC, Set.of(0, 2), ReaderConfig.fromStart())) {
            assertEquals(Set.of("0@0", "2@0"), values(reader, Integer.MAX_VALUE));
        }
        assertThrows(
                IllegalArgumentException.class,
                () -> client.reader(FakeCluster.TOPIC, Set.of(), ReaderConfig.fromStart()));
    }

    @Test
    @DisplayName("reports damage in one partition after the good records before it, and then stops")
    void damage() {
        append(0, 1);
        append(0, 1);
        cluster.node(1).damagedFrom = 1;
        cluster.node(1).readsInOneResponse = true;

        try (TopicReader reader = client.reader(FakeCluster.TOPIC, ReaderConfig.fromStart())) {
            assertEquals(Set.of("0@0"), values(reader, 1));
            QuorateException error = assertThrows(QuorateException.class, () -> values(reader, 1));
            assertEquals("CORRUPT_REPLICA", error.reason());
            assertEquals(1, reader.positions().get(0));
            assertThrows(QuorateException.class, () -> reader.poll(PATIENCE));
        }
    }

    @Test
    @DisplayName("cannot begin at an offset, since each partition has its own offsets")
    void offset() {
        IllegalArgumentException error = assertThrows(
                IllegalArgumentException.class,
                () -> client.reader(FakeCluster.TOPIC, from(Position.offset(3), false, 0)));
        assertTrue(error.getMessage().contains(FakeCluster.TOPIC), error.getMessage());
    }

    @Test
    @DisplayName("cannot be polled after its client was closed, and can still be closed")
    void closed() {
        TopicReader reader = client.reader(FakeCluster.TOPIC, from(Position.latest(), true, 0));
        client.close();
        assertThrows(IllegalStateException.class, () -> reader.poll(PATIENCE));
        reader.close();
        assertThrows(IllegalStateException.class, () -> reader.poll(PATIENCE));
    }

    @Test
    @DisplayName("wakes the thread that waits for records when another thread closes it")
    void closedWhileSomebodyWaits() throws Exception {
        TopicReader reader = client.reader(FakeCluster.TOPIC, from(Position.earliest(), true, 0));
        CompletableFuture<List<ReceivedRecord>> waiting = CompletableFuture.supplyAsync(() -> reader.poll(PATIENCE));
        cluster.awaitRequests("Read 0@1", 1);

        reader.close();

        ExecutionException end = assertThrows(ExecutionException.class, () -> waiting.get(20, TimeUnit.SECONDS));
        assertInstanceOf(IllegalStateException.class, end.getCause());
    }
}
