/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.Status;
import io.quorate.client.QuorateException.Kind;
import io.quorate.client.QuorateException.Outcome;
import io.quorate.client.fake.FakeCluster;
import io.quorate.client.fake.FakeCluster.Step;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("sockets")
@DisplayName("A producer's batches")
class BatchVersionsTest extends ProducerFixture {
    private static final String TEXT = "all work and no play ".repeat(500);
    private static final LogRecord TOMBSTONE = LogRecord.tombstone(new byte[] {1});

    private void offer(int version) {
        synchronized (cluster) {
            cluster.nodes.forEach(node -> node.maxBatchVersion = version);
        }
    }

    private List<Integer> versions() throws InterruptedException {
        return cluster.awaitReceived(0).stream()
                .map(batch -> batch.header().version())
                .toList();
    }

    @ParameterizedTest
    @EnumSource(Compression.class)
    @DisplayName("are compressed with the chosen codec, and small ones do not overtake large ones")
    void codecs(Compression codec) throws Exception {
        Producer producer =
                producer(1, 1, ProducerConfig.DEFAULT.withCompression(codec).withBatchBytes(1));
        List<String> values = IntStream.range(0, 20)
                .mapToObj(i -> i % 2 == 0 ? TEXT + i : "" + i)
                .toList();

        values.forEach(value -> producer.send(record(value)));
        producer.flush();

        assertEquals(values, cluster.values(0));
        assertEquals(
                codec.name(),
                cluster.awaitReceived(1).get(0).header().compression().name());
    }

    @Test
    @DisplayName("follow a rolling upgrade: own stream, then shared stream, then version 2")
    void upgrade() throws Exception {
        Producer producer = producer(1, 1, ProducerConfig.DEFAULT);
        offer(0);
        get(producer.send(record(TEXT)));
        assertEquals(1, cluster.count("AppendSession"));

        offer(1);
        cluster.node(1).breakSessions(FakeCluster.refusal(Status.Code.UNAVAILABLE, "SHUTTING_DOWN", "stops", Map.of()));
        get(producer.send(record("upgraded")));
        assertEquals(2, cluster.count("MultiAppend"));

        offer(2);
        get(producer.send(record("hears of the feature")));
        get(producer.send(TOMBSTONE));
        get(producer.send(record(TEXT)));

        assertEquals(List.of(1, 1, 1, 2, 2), versions());
        assertEquals(List.of(TEXT, "upgraded", "hears of the feature", "(no value)", TEXT), cluster.values(0));
    }

    @Test
    @DisplayName("keep their sequence when they are repeated to a leader that takes only version 1")
    void repeatedAsVersion1() throws Exception {
        Producer producer = producer(1, 1, ProducerConfig.DEFAULT);
        cluster.script(new Step.Hold());
        CompletableFuture<AppendResult> result = producer.send(record(TEXT));
        cluster.append(0, cluster.awaitReceived(1).get(0).bytes());

        offer(1);
        cluster.node(1).breakSessions(cluster.notLeader(1, 1));

        assertEquals(0, get(result).offset());
        assertEquals(List.of(2, 1), versions());
        assertEquals(List.of(TEXT), cluster.values(0));
    }

    @Test
    @DisplayName("never take a condition to a node that would ignore it")
    void condition() throws Exception {
        start(1, 1);
        offer(0);
        PartitionWriter writer = client.writer(FakeCluster.TOPIC, 0, ProducerConfig.DEFAULT.withStopAtFailure(false));

        QuorateException error = failure(writer.appendAt(5, records("conditional")));

        assertEquals(Kind.FEATURE_NOT_ENABLED, error.kind());
        assertEquals(Outcome.NOT_APPLIED, error.outcome());
        assertEquals(0, get(writer.append(records("a"))).offset());
    }

    @Test
    @DisplayName("lose only the record without a value while the cluster cannot store it")
    void tombstone() throws Exception {
        Producer producer = producer(1, 1, ProducerConfig.DEFAULT.withStopAtFailure(false));
        offer(1);

        producer.send(record("a"));
        CompletableFuture<AppendResult> deletion = producer.send(TOMBSTONE);
        get(producer.send(record("b")));

        assertEquals(Kind.FEATURE_NOT_ENABLED, failure(deletion).kind());
        assertEquals(List.of("a", "b"), cluster.values(0));
    }

    @Test
    @DisplayName("may lack a value as soon as the leader has the feature, before it has said so")
    void tombstoneAfterUpgrade() throws Exception {
        Producer producer = producer(1, 1, ProducerConfig.DEFAULT);
        offer(1);
        get(producer.send(record("a")));

        offer(2);

        assertEquals(1, get(producer.send(TOMBSTONE)).offset());
    }

    @Test
    @DisplayName("go to a new leader without waiting for its first answer")
    void noRoundTrip() throws Exception {
        Producer producer = producer(2, 1, ProducerConfig.DEFAULT);
        get(producer.send(record("a")));
        synchronized (cluster) {
            cluster.node(2).opensWithFirstBatch = true;
        }

        moveLeader();

        assertEquals(1, get(producer.send(record("b"))).offset());
    }

    @ParameterizedTest(name = "it offers {0}")
    @ValueSource(ints = {0, 1})
    @DisplayName("are sent again as version 1 if a new leader turns out to lack version 2")
    void newLeaderLags(int version) throws Exception {
        Producer producer = producer(2, 1, ProducerConfig.DEFAULT);
        get(producer.send(record("a")));
        synchronized (cluster) {
            cluster.node(2).maxBatchVersion = version;
        }

        moveLeader();
        get(producer.send(record("b")));

        assertEquals(List.of("a", "b"), cluster.values(0));
    }

    private void moveLeader() {
        cluster.elect(0, 2);
        cluster.node(1).breakSessions(cluster.notLeader(2, 2));
    }

    @Test
    @DisplayName("are divided when they are too large even after compression")
    void divided() throws Exception {
        Producer producer = producer(1, 1, ProducerConfig.DEFAULT.withCompression(Compression.LZ4));
        List<String> values =
                IntStream.range(0, 1_000).mapToObj(i -> i + "x".repeat(100)).toList();
        cluster.elect(0, 0);
        values.forEach(value -> producer.send(record(value)));

        cluster.maxBatchBytes = 3_000;
        cluster.elect(0, 1);
        producer.flush();

        assertEquals(values, cluster.values(0));
        assertTrue(cluster.awaitReceived(1).stream()
                .anyMatch(batch -> batch.bytes().size() > 3_000));
    }
}
