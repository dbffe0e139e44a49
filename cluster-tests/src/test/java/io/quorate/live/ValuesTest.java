/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.live;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.quorate.client.AppendResult;
import io.quorate.client.LogRecord;
import io.quorate.client.PartitionWriter;
import io.quorate.client.Producer;
import io.quorate.client.ProducerConfig;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import io.quorate.client.ReadConsistency;
import io.quorate.client.ReaderConfig;
import io.quorate.client.ReceivedRecord;
import io.quorate.client.TopicOptions;
import io.quorate.client.Values;
import io.quorate.testkit.TestCluster;
import io.quorate.testkit.TestNode;
import io.quorate.v1.GetValueRequest;
import io.quorate.v1.GetValueResponse;
import io.quorate.v1.LogServiceGrpc;
import io.quorate.wire.Partitioner;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@DisplayName("In a cluster of three nodes, the value of a key")
@Timeout(300)
@Tag("scenarios")
class ValuesTest {
    private static final TopicOptions COMPACTED =
            TopicOptions.NONE.withSetting("cleanup.policy", "compact").withSetting("compaction", "on");

    private static TestCluster cluster;
    private static QuorateClient client;

    @BeforeAll
    static void start() {
        cluster = TestCluster.start(3);
        client = cluster.client();
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    private static byte[] bytes(Object text) {
        return text.toString().getBytes(UTF_8);
    }

    private static Optional<String> textOf(Values.Latest latest) {
        return latest.value().map(value -> new String(value, UTF_8));
    }

    private static AppendResult write(String topic, LogRecord record) {
        try (Producer producer = client.producer(topic, ProducerConfig.DEFAULT)) {
            return producer.send(record).join();
        }
    }

    @Test
    @DisplayName("comes with its record at each level of freshness, and is gone after a tombstone")
    void levels() {
        client.admin().createTopic("prices", 3, 3, COMPACTED);
        write("prices", LogRecord.of(bytes("tea"), bytes("old")));
        AppendResult place =
                write("prices", LogRecord.of(bytes("tea"), bytes("new")).withHeader("h", bytes(1)));
        ReaderConfig leader = ReaderConfig.fromStart();

        for (ReaderConfig level : List.of(
                leader,
                leader.with(ReadConsistency.ANY_REPLICA),
                leader.with(ReadConsistency.SESSION),
                leader.withMaxStaleness(Duration.ofSeconds(5)))) {
            Values.Latest latest = client.values("prices", level).get(bytes("tea"));

            ReceivedRecord record = latest.record().orElseThrow();
            assertEquals(Optional.of("new"), textOf(latest));
            assertEquals(
                    List.of(place.partition(), 1L, 2L),
                    List.of(record.partition(), record.offset(), latest.nextOffset()));
            assertEquals("1", new String(record.header("h").orElseThrow(), UTF_8));
        }
        write("prices", LogRecord.tombstone(bytes("tea")));
        assertEquals(Optional.empty(), client.values("prices").get(bytes("tea")).record());
    }

    @Test
    @DisplayName("is answered by any node over gRPC, which chooses the partition and asks its leader")
    void anyNode() {
        client.admin().createTopic("single", 3, 1, COMPACTED);
        byte[] key = {0, -1};
        AppendResult place = write("single", LogRecord.of(key, new byte[0]));
        for (TestNode node : cluster.nodes()) {
            GetValueResponse response = askAt(node, "single", key);

            assertTrue(response.hasRecord());
            assertEquals(place.partition(), response.getPartition());
        }
    }

    @Test
    @DisplayName("loses no update of three threads that compare and set")
    void compareAndSet() {
        client.admin().createTopic("counters", 1, 3, COMPACTED);
        Values values = client.values("counters");
        Runnable addTen = () -> {
            try (PartitionWriter writer = client.writer("counters", 0, ProducerConfig.DEFAULT)) {
                for (int added = 0; added < 10; ) {
                    Values.Latest seen = values.get(bytes("n"));
                    LogRecord next = LogRecord.of(
                            bytes("n"),
                            bytes(textOf(seen).map(Integer::parseInt).orElse(0) + 1));
                    added +=
                            writer.tryAppendAt(seen.nextOffset(), List.of(next)).isPresent() ? 1 : 0;
                }
            }
        };

        IntStream.range(0, 3)
                .mapToObj(thread -> CompletableFuture.runAsync(addTen, task -> new Thread(task).start()))
                .toList()
                .forEach(CompletableFuture::join);

        assertEquals(Optional.of("30"), textOf(values.get(bytes("n"))));
    }

    @Test
    @DisplayName(
            "is found in its old partition once the topic has grown, until the new one has a later value or tombstone")
    void grown() {
        byte[] key = IntStream.range(0, 100)
                .mapToObj(ValuesTest::bytes)
                .filter(each -> Partitioner.partition(each, 2) == 1)
                .findFirst()
                .orElseThrow();
        client.admin().createTopic("growing", 1, 3, COMPACTED);
        write("growing", LogRecord.of(key, bytes("before")));
        Values values = client.values("growing");

        client.admin().alterTopic("growing", 2, TopicOptions.NONE.withSetting("keys.may.move", "true"));
        client.admin().tail("growing", 1);
        for (TestNode node : cluster.nodes()) {
            GetValueResponse moved = askAt(node, "growing", key);
            assertFalse(moved.hasRecord());
            assertEquals(List.of(0), moved.getEarlierPartitionsList());
        }
        assertEquals(Optional.of("before"), textOf(values.get(key)));
        assertEquals(0, values.get(key).partition());
        write("growing", LogRecord.of(key, bytes("after")));

        assertEquals(Optional.of("after"), textOf(values.get(key)));
        assertEquals(Optional.of("before"), textOf(values.get(0, key)));

        write("growing", LogRecord.tombstone(key));
        assertEquals(Optional.empty(), textOf(values.get(key)));
        assertEquals(1, values.get(key).partition());
    }

    private static GetValueResponse askAt(TestNode node, String topic, byte[] key) {
        ManagedChannel channel = Grpc.newChannelBuilder(node.address(), InsecureChannelCredentials.create())
                .proxyDetector(address -> null)
                .build();
        try {
            return LogServiceGrpc.newBlockingStub(channel)
                    .getValue(GetValueRequest.newBuilder()
                            .setTopic(topic)
                            .setKey(ByteString.copyFrom(key))
                            .build());
        } finally {
            channel.shutdownNow();
        }
    }

    @Test
    @DisplayName("is refused once its topic has been created again")
    void recreated() {
        client.admin().createTopic("again", 1, 3, COMPACTED);
        Values values = client.values("again");

        client.admin().deleteTopic("again");
        client.admin().createTopic("again", 1, 3, COMPACTED);

        assertEquals(
                QuorateException.Kind.TOPIC_RECREATED,
                assertThrows(QuorateException.class, () -> values.get(bytes("key")))
                        .kind());
    }
}
