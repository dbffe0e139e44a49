/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.Status;
import io.quorate.client.QuorateException.Outcome;
import io.quorate.client.fake.FakeCluster;
import io.quorate.client.fake.FakeCluster.Received;
import io.quorate.client.fake.FakeCluster.Step;
import io.quorate.client.internal.producer.BatchingProducer;
import io.quorate.v1.Topic;
import io.quorate.wire.Partitioner;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("sockets")
@DisplayName("A producer")
class ProducerTest extends ProducerFixture {
    private static final ProducerConfig DEFAULT = ProducerConfig.DEFAULT;

    private static ProducerConfig with(Duration deliveryTimeout, long maxBufferedBytes) {
        return DEFAULT.withDeliveryTimeout(deliveryTimeout).withMaxBufferedBytes(maxBufferedBytes);
    }

    private static ProducerConfig tinyBatches(int inflight) {
        return new ProducerConfig(OptionalInt.empty(), Duration.ZERO, 1, 1 << 20, inflight, Duration.ofSeconds(20));
    }

    @Test
    @DisplayName("gets offset and generation of each record")
    void append() throws Exception {
        Producer producer = producer(3, 1, DEFAULT);

        AppendResult first = get(producer.send(record("a")));
        AppendResult second = get(producer.send(record("b")));

        assertEquals(new AppendResult(0, 0, 1), first);
        assertEquals(new AppendResult(0, 1, 1), second);
        assertEquals(List.of("a", "b"), cluster.values(0));
    }

    @Test
    @DisplayName("collects records in one batch while another one is under way, and keeps their order")
    void batching() throws Exception {
        Producer producer = producer(1, 1, with(Duration.ofSeconds(20), 1 << 20));
        cluster.script(new Step.Hold());
        CompletableFuture<AppendResult> first = producer.send(record("0"));
        cluster.awaitReceived(1);

        List<CompletableFuture<AppendResult>> rest = new ArrayList<>();
        for (int i = 1; i <= 1_000; i++) {
            rest.add(producer.send(record(Integer.toString(i))));
        }
        cluster.node(1).release();
        producer.flush();

        assertEquals(0, get(first).offset());
        for (int i = 0; i < rest.size(); i++) {
            assertEquals(i + 1, get(rest.get(i)).offset());
        }
        assertEquals(IntStream.rangeClosed(0, 1_000).mapToObj(Integer::toString).toList(), cluster.values(0));
        assertTrue(
                cluster.awaitReceived(1).size() < 1_000,
                "batches: " + cluster.awaitReceived(1).size());
    }

    @Test
    @DisplayName("finds the leader through any address of a running node")
    void bootstrap() throws Exception {
        cluster = new FakeCluster(3, 1);
        cluster.elect(0, 3);
        cluster.node(1).kill();
        client = QuorateClient.connect(cluster.uri(1, 2));

        assertEquals(
                0,
                get(client.producer(FakeCluster.TOPIC, DEFAULT).send(record("a")))
                        .offset());
    }

    @Test
    @DisplayName("follows a redirection if the nodes first named an earlier leader")
    void redirection() throws Exception {
        Producer producer = producer(3, 1, DEFAULT);
        cluster.nodes.forEach(node -> node.ownView = Optional.of(cluster.topic()));
        cluster.elect(0, 2);

        assertEquals(2, get(producer.send(record("a"))).generation());

        assertEquals(
                2,
                cluster.awaitReceived(1)
                        .get(cluster.awaitReceived(1).size() - 1)
                        .nodeId());
    }

    @Test
    @DisplayName("sends the same bytes again when the answer was lost, and gets the original offset")
    void duplicate() throws Exception {
        Producer producer = producer(1, 1, DEFAULT);
        get(producer.send(record("before")));
        cluster.script(new Step.AppendAndBreak());

        AppendResult result = get(producer.send(record("once")));

        assertEquals(1, result.offset());
        assertEquals(List.of("before", "once"), cluster.values(0));
        List<Received> received = cluster.awaitReceived(3);
        assertEquals(received.get(1).bytes(), received.get(2).bytes());
    }

    @Test
    @DisplayName("tells the end of the log at the first attempt when it sends a batch again, and only then")
    void triedSince() throws Exception {
        Producer producer = producer(1, 1, DEFAULT);
        get(producer.send(record("before")));
        cluster.script(new Step.AppendAndBreak(), new Step.Break());
        get(producer.send(record("once")));

        List<Received> received = cluster.awaitReceived(4);

        assertEquals(
                List.of(OptionalLong.empty(), OptionalLong.empty(), OptionalLong.of(0), OptionalLong.of(0)),
                received.stream().map(Received::triedSince).toList());
        cluster.script(new Step.Break());
        get(producer.send(record("later")));
        assertEquals(OptionalLong.of(2), cluster.awaitReceived(6).get(5).triedSince());
    }

    @Test
    @DisplayName("sends unacknowledged batches to the new leader, in order and before all new ones")
    void resendOrder() throws Exception {
        Producer producer = producer(3, 1, tinyBatches(3));
        cluster.script(new Step.Hold());
        List<CompletableFuture<AppendResult>> results = new ArrayList<>();
        for (String value : List.of("a", "b", "c", "d", "e")) {
            results.add(producer.send(record(value)));
        }
        List<Received> before = cluster.awaitReceived(3);

        cluster.elect(0, 2);
        cluster.node(1).breakSessions(Status.UNAVAILABLE.asRuntimeException());

        for (int i = 0; i < results.size(); i++) {
            AppendResult result = get(results.get(i));
            assertEquals(i, result.offset());
            assertEquals(2, result.generation());
        }
        assertEquals(List.of("a", "b", "c", "d", "e"), cluster.values(0));
        List<Received> after = cluster.awaitReceived(8).stream()
                .filter(batch -> batch.nodeId() == 2)
                .toList();
        assertEquals(
                before.stream().map(Received::bytes).toList(),
                after.subList(0, 3).stream().map(Received::bytes).toList());
    }

    @Test
    @DisplayName("continues with the new leader when the old one was killed")
    void leaderKilled() throws Exception {
        Producer producer = producer(3, 1, DEFAULT);
        get(producer.send(record("a")));

        cluster.node(1).kill();
        CompletableFuture<AppendResult> result = producer.send(record("b"));
        cluster.elect(0, 3);

        assertEquals(1, get(result).offset());
        assertEquals(2, get(result).generation());
        assertEquals(List.of("a", "b"), cluster.values(0));
    }

    @Test
    @DisplayName("continues with a leader that was restarted")
    void leaderRestarted() throws Exception {
        Producer producer = producer(1, 1, DEFAULT);
        get(producer.send(record("a")));

        cluster.node(1).kill();
        CompletableFuture<AppendResult> result = producer.send(record("b"));
        cluster.node(1).start();

        assertEquals(1, get(result).offset());
    }

    @Test
    @DisplayName("leaves a silent leader when another node names its successor")
    void silentLeader() throws Exception {
        Producer producer = producer(3, 1, DEFAULT);
        cluster.script(new Step.Hold());
        CompletableFuture<AppendResult> result = producer.send(record("a"));
        cluster.awaitReceived(1);

        cluster.elect(0, 2);

        assertEquals(2, get(result).generation());
    }

    @Test
    @DisplayName("that named an old generation repeats the request with the new one")
    void fenced() throws Exception {
        Producer producer = producer(3, 1, DEFAULT);
        synchronized (cluster) {
            cluster.node(1)
                    .refusals
                    .add(FakeCluster.refusal(
                            Status.Code.FAILED_PRECONDITION,
                            "FENCED",
                            "generation is over",
                            Map.of("generation", "2")));
        }
        cluster.nodes.forEach(node -> node.ownView = Optional.of(cluster.topic()));
        cluster.elect(0, 1);
        cluster.nodes.forEach(node -> node.ownView = Optional.empty());

        assertEquals(2, get(producer.send(record("a"))).generation());
    }

    @Test
    @DisplayName("loses only the batch that is refused for good, and knows that it is not in the log")
    void refusedBatch() throws Exception {
        Producer producer = producer(1, 1, tinyBatches(5).withStopAtFailure(false));
        Step refuse = new Step.Refuse(
                FakeCluster.refusal(Status.Code.INVALID_ARGUMENT, "RECORD_TOO_LARGE", "limit 10, was 11", Map.of()));
        // "a" is held so that all batches are in the session when "c" is refused. Afterwards they are sent one at a
        // time.
        cluster.script(new Step.Hold());
        List<CompletableFuture<AppendResult>> results = new ArrayList<>();
        for (String value : List.of("a", "b", "c", "d", "e")) {
            results.add(producer.send(record(value)));
        }
        cluster.awaitReceived(5);
        cluster.script(new Step.Accept(), new Step.Accept(), refuse);
        cluster.node(1).breakSessions(((Step.Refuse) refuse).status());

        QuorateException refusal = failure(results.get(2));

        assertEquals("RECORD_TOO_LARGE", refusal.reason());
        assertEquals(Outcome.NOT_APPLIED, refusal.outcome());
        assertFalse(refusal.isRetriable());
        assertEquals(0, get(results.get(0)).offset());
        assertEquals(1, get(results.get(1)).offset());
        assertEquals(2, get(results.get(3)).offset());
        assertEquals(3, get(results.get(4)).offset());
        assertEquals(List.of("a", "b", "d", "e"), cluster.values(0));
    }

    @Test
    @DisplayName("continues under a new id when the partition has forgotten it")
    void forgottenProducer() throws Exception {
        Producer producer = producer(1, 1, DEFAULT);
        get(producer.send(record("a")));
        synchronized (cluster) {
            cluster.partitions.get(0).nextSequences.clear();
        }

        assertEquals(1, get(producer.send(record("b"))).offset());

        List<Received> received = cluster.awaitReceived(3);
        assertNotEquals(
                received.get(0).header().producerId(), received.get(2).header().producerId());
        assertEquals(0, received.get(2).header().baseSequence());
    }

    @Test
    @DisplayName(
            "reports an unknown outcome for a batch that was not acknowledged in time, and continues under a new id")
    void timeoutWithUnknownOutcome() throws Exception {
        Producer producer = producer(1, 1, with(Duration.ofSeconds(2), 1 << 20).withStopAtFailure(false));
        cluster.script(new Step.Hold());

        QuorateException late = failure(producer.send(record("a")));

        assertEquals("DEADLINE_EXCEEDED", late.reason());
        assertEquals(Outcome.UNKNOWN, late.outcome());
        assertTrue(late.getMessage().contains("orders/0"), late.getMessage());
        assertEquals(0, get(producer.send(record("b"))).offset());
        List<Received> received = cluster.awaitReceived(2);
        assertNotEquals(
                received.get(0).header().producerId(), received.get(1).header().producerId());
        assertEquals(0, received.get(1).header().baseSequence());
    }

    @Test
    @DisplayName("knows that a batch is not in the log if there never was a leader")
    void timeoutWithoutLeader() throws Exception {
        Producer producer = producer(3, 1, with(Duration.ofSeconds(3), 1 << 20).withStopAtFailure(false));
        cluster.elect(0, 0);

        QuorateException late = failure(producer.send(record("a")));

        assertEquals("DEADLINE_EXCEEDED", late.reason());
        assertEquals(Outcome.NOT_APPLIED, late.outcome());
        cluster.elect(0, 2);
        assertEquals(0, get(producer.send(record("b"))).offset());
    }

    @Test
    @DisplayName("makes the sending thread wait for an acknowledgement when its buffer is full")
    void backPressure() throws Exception {
        Producer producer = producer(1, 1, with(Duration.ofSeconds(20), 300));
        cluster.script(new Step.Hold());
        producer.send(record("x".repeat(200)));
        cluster.awaitReceived(1);

        CompletableFuture<AppendResult> second = new CompletableFuture<>();
        Thread sender = new Thread(() -> producer.send(record("y".repeat(200))).whenComplete((result, error) -> {
            if (error == null) {
                second.complete(result);
            } else {
                second.completeExceptionally(error);
            }
        }));
        sender.start();
        while (sender.getState() != Thread.State.TIMED_WAITING) {
            Thread.onSpinWait();
        }
        assertEquals(1, cluster.awaitReceived(1).size());

        cluster.node(1).release();

        assertEquals(1, get(second).offset());
        sender.join();
    }

    @Test
    @DisplayName("refuses records from callbacks when its buffer is full, since callbacks cannot wait")
    void fullBufferInCallback() throws Exception {
        ProducerConfig config =
                new ProducerConfig(OptionalInt.empty(), Duration.ZERO, 1, 400, 5, Duration.ofSeconds(20));
        Producer producer = producer(1, 1, config);
        cluster.script(new Step.Hold());
        CompletableFuture<QuorateException> refused = new CompletableFuture<>();
        producer.send(record("x".repeat(100)), (acknowledged, none) -> {
            cluster.script(new Step.Hold());
            producer.send(record("y".repeat(200)), (result, error) -> refused.complete(error));
        });
        cluster.awaitReceived(1);
        producer.send(record("z".repeat(200)));

        cluster.node(1).release();

        QuorateException error = refused.get(60, TimeUnit.SECONDS);
        assertEquals("OVERLOADED", error.reason());
        assertEquals(Outcome.NOT_APPLIED, error.outcome());
        assertTrue(error.isRetriable());
    }

    @Test
    @DisplayName("refuses a record that is too large for any batch, without asking the cluster")
    void recordTooLarge() throws Exception {
        Producer producer = producer(1, 1, DEFAULT.withStopAtFailure(false));

        QuorateException refusal = failure(producer.send(LogRecord.of(new byte[1 << 20])));

        assertEquals("RECORD_TOO_LARGE", refusal.reason());
        assertEquals(Outcome.NOT_APPLIED, refusal.outcome());
        assertTrue(refusal.getMessage().contains("1048576"), refusal.getMessage());
        assertEquals(0, get(producer.send(record("small"))).offset());
    }

    @Test
    @DisplayName("accepts a record that just fits")
    void largestRecord() throws Exception {
        Producer producer = producer(1, 1, DEFAULT);
        // The header of the batch, and of the record: length 3, attributes, timestamp, key, value length 3, headers.
        int overhead = 56 + 3 + 1 + 1 + 1 + 3 + 1;

        assertEquals(
                0,
                get(producer.send(LogRecord.of(new byte[(1 << 20) - overhead]))).offset());
        assertEquals(
                "RECORD_TOO_LARGE",
                failure(producer.send(LogRecord.of(new byte[(1 << 20) - overhead + 1])))
                        .reason());
    }

    @Test
    @DisplayName("keeps the records of a key in one partition, and spreads records without a key")
    void partitioning() throws Exception {
        Producer producer = producer(1, 4, DEFAULT);

        int partition = get(producer.send(LogRecord.of("key".getBytes(UTF_8), new byte[0])))
                .partition();
        assertEquals(Partitioner.partition("key".getBytes(UTF_8), 4), partition);
        assertEquals(
                partition,
                get(producer.send(LogRecord.of("key".getBytes(UTF_8), new byte[0])))
                        .partition());
        List<Integer> used = new ArrayList<>();
        for (int i = 0; i < 4; i++) {
            used.add(get(producer.send(record("no key"))).partition());
        }
        assertEquals(List.of(0, 1, 2, 3), used.stream().sorted().toList());
    }

    @Test
    @DisplayName("runs callbacks in the order of the records, and refuses blocking calls in them")
    void callbacks() throws Exception {
        Producer producer = producer(1, 1, DEFAULT);
        List<Long> offsets = new ArrayList<>();
        CompletableFuture<Throwable> flushInCallback = new CompletableFuture<>();

        for (int i = 0; i < 100; i++) {
            producer.send(record("v"), (result, error) -> offsets.add(result.offset()));
        }
        producer.send(record("last"), (result, error) -> {
            try {
                producer.flush();
            } catch (IllegalStateException e) {
                flushInCallback.complete(e);
            }
        });

        assertInstanceOf(IllegalStateException.class, flushInCallback.get(60, TimeUnit.SECONDS));
        assertEquals(LongStream.range(0, 100).boxed().toList(), offsets);
    }

    @Test
    @DisplayName("continues after a callback has thrown")
    void throwingCallback() throws Exception {
        Producer producer = producer(1, 1, DEFAULT);

        producer.send(record("a"), (result, error) -> {
            throw new IllegalArgumentException("the application's own bug, expected in this test");
        });

        assertEquals(1, get(producer.send(record("b"))).offset());
    }

    @Test
    @DisplayName("says when it is closed how many records of which partition were not acknowledged")
    void closeNamesLeftovers() throws Exception {
        Producer producer = producer(1, 1, DEFAULT);
        cluster.script(new Step.Hold());
        CompletableFuture<AppendResult> sent = producer.send(record("a"));
        cluster.awaitReceived(1);
        CompletableFuture<AppendResult> waiting = producer.send(record("b"));

        QuorateException error = assertThrows(QuorateException.class, () -> producer.close(Duration.ofMillis(50)));

        assertTrue(error.getMessage().contains("2 records of orders/0"), error.getMessage());
        assertEquals(Outcome.UNKNOWN, failure(sent).outcome());
        assertEquals("DEADLINE_EXCEEDED", failure(waiting).reason());
        assertThrows(IllegalStateException.class, () -> producer.send(record("c")));
    }

    @Test
    @DisplayName("flushes when it is closed")
    void closeFlushes() throws Exception {
        Producer producer = producer(3, 2, DEFAULT);
        List<CompletableFuture<AppendResult>> results = new ArrayList<>();
        for (int i = 0; i < 100; i++) {
            results.add(producer.send(record("v")));
        }

        producer.close();

        assertTrue(results.stream().allMatch(CompletableFuture::isDone));
        assertEquals(100, cluster.values(0).size() + cluster.values(1).size());
    }

    @Test
    @DisplayName("gives every record a result when an interrupted thread closes it, and keeps the interrupt")
    void closeInterrupted() throws Exception {
        Producer producer = producer(1, 1, DEFAULT);
        cluster.script(new Step.Hold());
        CompletableFuture<AppendResult> sent = producer.send(record("a"));
        cluster.awaitReceived(1);
        CompletableFuture<AppendResult> waiting = producer.send(record("b"));

        Thread.currentThread().interrupt();
        QuorateException error = assertThrows(QuorateException.class, producer::close);

        assertTrue(Thread.interrupted(), "the thread is still interrupted");
        assertEquals("INTERRUPTED", error.reason());
        assertTrue(sent.isDone() && waiting.isDone(), sent + ", " + waiting);
        assertEquals(Outcome.UNKNOWN, failure(sent).outcome());
        producer.close();
    }

    @Test
    @DisplayName("gives every record a result when an interrupted thread closes its client")
    void clientClosedInterrupted() throws Exception {
        Producer producer = producer(1, 1, DEFAULT);
        cluster.script(new Step.Hold());
        CompletableFuture<AppendResult> sent = producer.send(record("a"));
        cluster.awaitReceived(1);

        Thread.currentThread().interrupt();
        QuorateException error = assertThrows(QuorateException.class, client::close);

        assertTrue(Thread.interrupted(), "the thread is still interrupted");
        assertEquals("INTERRUPTED", error.reason());
        assertTrue(sent.isDone(), sent.toString());
        assertEquals(Outcome.UNKNOWN, failure(sent).outcome());
    }

    @Test
    @DisplayName("gives every record a result when one thread closes it and another one closes the client")
    void clientClosedWhileProducerIs() throws Exception {
        Producer producer = producer(1, 1, DEFAULT);
        cluster.script(new Step.Hold());
        CompletableFuture<AppendResult> sent = producer.send(record("a"));
        cluster.awaitReceived(1);
        CompletableFuture<Throwable> told = new CompletableFuture<>();
        Thread closing = new Thread(() -> told.complete(assertThrows(Throwable.class, producer::close)));
        closing.start();
        while (closing.getState() != Thread.State.TIMED_WAITING) {
            Thread.onSpinWait();
        }

        client.close(Duration.ofMillis(10));

        assertEquals(Outcome.UNKNOWN, failure(sent).outcome());
        assertInstanceOf(QuorateException.class, told.get(60, TimeUnit.SECONDS));
    }

    @Test
    @DisplayName("cannot be opened for a topic that does not exist")
    void unknownTopic() {
        cluster = new FakeCluster(3, 1);
        client = QuorateClient.connect(cluster.uri());

        QuorateException error = assertThrows(QuorateException.class, () -> client.producer("nothing", DEFAULT));

        assertEquals("UNKNOWN_TOPIC", error.reason());
        assertEquals(Outcome.NOT_APPLIED, error.outcome());
    }

    @Test
    @DisplayName("stops trying when its topic was deleted")
    void deletedTopic() throws Exception {
        Producer producer = producer(3, 1, DEFAULT);
        get(producer.send(record("a")));
        synchronized (cluster) {
            cluster.topicExists = false;
        }
        cluster.elect(0, 0);
        cluster.node(1).breakSessions(FakeCluster.refusal(Status.Code.NOT_FOUND, "UNKNOWN_TOPIC", "gone", Map.of()));

        QuorateException error = failure(producer.send(record("b")));

        assertEquals("UNKNOWN_TOPIC", error.reason());
    }

    @Test
    @DisplayName("finds the leader of a topic that was created again, although its generations begin anew")
    void recreatedTopic() throws Exception {
        Producer producer = producer(3, 1, DEFAULT);
        synchronized (cluster) {
            cluster.partitions.get(0).generation = 50;
        }
        client.admin().describeCluster();

        cluster.recreate(0, 9, 3);

        assertEquals(new AppendResult(0, 0, 1), get(producer.send(record("a"))));
    }

    @Test
    @DisplayName("sends unacknowledged records once to the topic that was created again, if none was ever acknowledged")
    void recreatedBeforeAnythingWasAcknowledged() throws Exception {
        Producer producer = producer(3, 1, DEFAULT);
        cluster.script(new Step.Hold());
        CompletableFuture<AppendResult> held = producer.send(record("a"));
        cluster.awaitReceived(1);

        cluster.recreate(0, 9, 3);
        cluster.node(1).breakSessions(FakeCluster.refusal(Status.Code.NOT_FOUND, "UNKNOWN_TOPIC", "gone", Map.of()));

        assertEquals(new AppendResult(0, 0, 1), get(held));
        assertEquals(List.of("a"), cluster.values(0));
    }

    @Test
    @DisplayName(
            "fails for good when its topic is created again after a first acknowledgement, and appends nothing there")
    void recreatedAfterAcknowledgement() throws Exception {
        Producer producer = producer(3, 1, DEFAULT.withStopAtFailure(false));
        get(producer.send(record("a")));
        cluster.script(new Step.Hold());
        CompletableFuture<AppendResult> held = producer.send(record("b"));
        cluster.awaitReceived(2);

        cluster.recreate(0, 9, 3);
        cluster.node(1).breakSessions(FakeCluster.refusal(Status.Code.NOT_FOUND, "UNKNOWN_TOPIC", "gone", Map.of()));

        QuorateException unsettled = failure(held);
        assertEquals("TOPIC_RECREATED", unsettled.reason());
        assertEquals(Outcome.UNKNOWN, unsettled.outcome());
        assertFalse(unsettled.isRetriable());
        QuorateException later = failure(producer.send(record("c")));
        assertEquals("TOPIC_RECREATED", later.reason());
        assertEquals(Outcome.NOT_APPLIED, later.outcome());
        assertEquals(List.of(), cluster.values(0));
        try (Producer anew = client.producer(FakeCluster.TOPIC, DEFAULT)) {
            assertEquals(new AppendResult(0, 0, 1), get(anew.send(record("d"))));
        }
    }

    @Test
    @DisplayName("does not return to a deleted topic because one node still names it")
    void laggingNode() throws Exception {
        Producer producer = producer(3, 1, DEFAULT);
        Topic former = cluster.topic();
        cluster.recreate(0, 9, 3);
        client.admin().describeTopic(FakeCluster.TOPIC);
        synchronized (cluster) {
            cluster.node(1).ownView = Optional.of(former);
            cluster.node(2).ownView = Optional.of(former);
        }

        assertEquals(new AppendResult(0, 0, 1), get(producer.send(record("a"))));
        synchronized (cluster) {
            assertFalse(cluster.requests.contains("Open 0@1"), cluster.requests.toString());
        }
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4})
    @DisplayName("appends every record once and in order whatever fails, and gets the right offsets")
    void chaos(long seed) throws Exception {
        Random random = new Random(seed);
        Producer producer = producer(3, 1, tinyBatches(4));
        List<CompletableFuture<AppendResult>> results = new ArrayList<>();
        List<String> values = new ArrayList<>();
        for (int i = 0; i < 400; i++) {
            if (random.nextInt(10) == 0) {
                cluster.script(List.of(new Step.Break(), new Step.AppendAndBreak(), new Step.Hold())
                        .get(random.nextInt(3)));
            }
            if (random.nextInt(20) == 0) {
                int leader;
                synchronized (cluster) {
                    leader = cluster.partitions.get(0).leaderId;
                    cluster.elect(0, 1 + random.nextInt(3));
                }
                cluster.node(leader).breakSessions(cluster.notLeader(0, 0));
            }
            values.add(Integer.toString(i));
            results.add(producer.send(record(values.get(i))));
        }
        synchronized (cluster) {
            cluster.script.clear();
        }
        cluster.nodes.forEach(node -> node.breakSessions(Status.UNAVAILABLE.asRuntimeException()));
        producer.flush();

        for (int i = 0; i < results.size(); i++) {
            assertEquals(i, get(results.get(i)).offset());
        }
        assertEquals(values, cluster.values(0));
        assertEquals(0, ((BatchingProducer) producer).bufferedBytes());
    }
}
