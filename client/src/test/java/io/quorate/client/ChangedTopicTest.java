/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.QuorateException.Outcome;
import io.quorate.client.fake.FakeCluster;
import io.quorate.client.fake.FakeCluster.Step;
import io.quorate.client.internal.producer.BatchingProducer;
import io.quorate.wire.Partitioner;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("sockets")
@DisplayName("A producer whose topic is changed while it runs")
class ChangedTopicTest extends ProducerFixture {
    /** A key that belongs to partition 0 of one partition, and to partition 2 of three. */
    private static final byte[] KEY = keyOf(2, 3);

    private Producer producer() {
        return producer(3, 1, ProducerConfig.DEFAULT.withCompression(Compression.NONE));
    }

    /** Adds two partitions, and makes sure that the producer knows them. */
    private void addPartitionsAndTell() {
        cluster.addPartitions(2);
        client.admin().describeTopic(FakeCluster.TOPIC);
        // The first answer reaches the producer before the second request is sent.
        client.admin().describeTopic(FakeCluster.TOPIC);
    }

    private static byte[] keyOf(int partition, int partitions) {
        return IntStream.range(0, 1_000)
                .mapToObj(i -> ("key" + i).getBytes(UTF_8))
                .filter(key -> Partitioner.partition(key, partitions) == partition)
                .findFirst()
                .orElseThrow();
    }

    private static LogRecord recordOfKey(String value) {
        return LogRecord.of(KEY, value.getBytes(UTF_8));
    }

    @Test
    @DisplayName("continues when the topic accepts only smaller batches, and appends each record once and in order")
    void smallerBatches() throws Exception {
        Producer producer = producer();
        List<String> values = IntStream.range(0, 3_000)
                .mapToObj(i -> i + "-" + "x".repeat(1_000))
                .toList();
        List<CompletableFuture<AppendResult>> results = new ArrayList<>();
        cluster.script(new Step.Hold());
        for (int i = 0; i < values.size(); i++) {
            results.add(producer.send(recordOfKey(values.get(i))));
            if (i == 2_000) {
                cluster.awaitReceived(8);
                cluster.maxBatchBytes = 64 << 10;
                cluster.node(1).release();
            }
        }

        for (int i = 0; i < results.size(); i++) {
            assertEquals(i, get(results.get(i)).offset());
        }
        assertEquals(values, cluster.values(0));
        producer.flush();
        assertEquals(0, ((BatchingProducer) producer).bufferedBytes());
    }

    @Test
    @DisplayName("loses only the record that is now too large, and knows that it is not in the log")
    void recordThatCannotFit() throws Exception {
        Producer producer = producer(
                3, 1, ProducerConfig.DEFAULT.withCompression(Compression.NONE).withStopAtFailure(false));
        get(producer.send(recordOfKey("before")));
        cluster.maxBatchBytes = 1_000;

        CompletableFuture<AppendResult> small = producer.send(recordOfKey("a"));
        CompletableFuture<AppendResult> large = producer.send(recordOfKey("x".repeat(2_000)));
        CompletableFuture<AppendResult> next = producer.send(recordOfKey("b"));

        assertEquals(1, get(small).offset());
        QuorateException error = failure(large);
        assertEquals("RECORD_TOO_LARGE", error.reason());
        assertEquals(Outcome.NOT_APPLIED, error.outcome());
        assertEquals(2, get(next).offset());
        assertEquals(List.of("before", "a", "b"), cluster.values(0));
    }

    @Test
    @DisplayName("is spared unchanged descriptions, notices new partitions by itself, and uses them")
    void morePartitions() throws Exception {
        Producer producer = producer();
        assertEquals(0, get(producer.send(recordOfKey("v"))).partition());
        cluster.await(() -> cluster.count("Unchanged") > 0, "a question with a known digest");

        cluster.addPartitions(2);

        while (get(producer.send(recordOfKey("v"))).partition() != 2) {
            Thread.onSpinWait();
        }
    }

    @Test
    @DisplayName("sends a key's records to its new partition after all earlier ones in the old partition")
    void orderOfKey() throws Exception {
        Producer producer = producer();
        cluster.script(new Step.Hold());
        CompletableFuture<AppendResult> first = producer.send(recordOfKey("first"));
        cluster.awaitReceived(1);
        addPartitionsAndTell();
        CompletableFuture<AppendResult> second = producer.send(recordOfKey("second"));
        cluster.awaitRequests("Open 2@3", 1);
        assertFalse(second.isDone());
        int receivedBefore = cluster.awaitReceived(1).size();

        cluster.node(1).release();

        assertEquals(new AppendResult(0, 0, 1), get(first));
        assertEquals(new AppendResult(2, 0, 1), get(second));
        assertEquals(1, receivedBefore);
        assertTrue(cluster.awaitReceived(2).size() >= 2);
    }

    @Test
    @DisplayName("does not wait long for an old partition that accepts nothing")
    void deadOldPartition() throws Exception {
        Producer producer = producer();
        cluster.script(new Step.Hold());
        CompletableFuture<AppendResult> first = producer.send(recordOfKey("first"));
        cluster.awaitReceived(1);
        addPartitionsAndTell();

        assertEquals(new AppendResult(2, 0, 1), get(producer.send(recordOfKey("second"))));

        assertFalse(first.isDone());
        cluster.node(1).release();
        assertEquals(0, get(first).offset());
    }

    @ParameterizedTest(name = "it had {0}")
    @ValueSource(longs = {130_002_002, 132_001_200})
    @DisplayName("finds the new leader after a restore that has given the partition a lower generation")
    void lowerGeneration(long before) throws Exception {
        start(3, 1);
        cluster.partitions.get(0).generation = before;
        Producer producer = client.producer(FakeCluster.TOPIC, ProducerConfig.DEFAULT);
        get(producer.send(record("before")));

        synchronized (cluster) {
            cluster.partitions.get(0).generation = 130_002_000;
            cluster.elect(0, 2);
        }
        cluster.node(1).kill();

        assertEquals(1, get(producer.send(record("after"))).offset());
    }
}
