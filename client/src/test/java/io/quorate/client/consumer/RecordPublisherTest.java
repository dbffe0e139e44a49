/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.consumer;

import static io.quorate.client.consumer.ScriptedCoordinator.grant;
import static io.quorate.client.consumer.ScriptedCoordinator.refusal;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.LogRecord;
import io.quorate.client.ProducerConfig;
import io.quorate.client.QuorateException;
import io.quorate.client.QuorateException.Kind;
import io.quorate.client.fake.FakeCluster;
import io.quorate.client.flow.Delivery;
import io.quorate.client.flow.RecordPublisher;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** The numbers are those of the rules of Reactive Streams. */
@Tag("sockets")
@DisplayName("A publisher")
class RecordPublisherTest extends ConsumerFixture {
    private static final List<String> TOPICS = List.of(FakeCluster.TOPIC);
    private static final String COMPLETE = "complete";

    private final List<String> events = coordinator.events;
    private final Probe probe = new Probe();

    /** Keeps the signals in their order. */
    private static class Probe implements Flow.Subscriber<Delivery> {
        final BlockingQueue<Object> signals = new LinkedBlockingQueue<>();
        final CompletableFuture<Thread> thread = new CompletableFuture<>();

        @Override
        public void onSubscribe(Flow.Subscription subscription) {
            thread.complete(Thread.currentThread());
            signals.add(subscription);
        }

        @Override
        public void onNext(Delivery delivery) {
            signals.add(delivery);
        }

        @Override
        public void onError(Throwable error) {
            signals.add(error);
        }

        @Override
        public void onComplete() {
            signals.add(COMPLETE);
        }

        /** Rule 1.9: the subscription is the first signal. */
        Flow.Subscription subscribeTo(RecordPublisher publisher) throws InterruptedException {
            publisher.subscribe(this);
            return next(Flow.Subscription.class);
        }

        <T> T next(Class<T> type) throws InterruptedException {
            return assertInstanceOf(type, signals.take());
        }

        List<Delivery> take(int count) throws InterruptedException {
            List<Delivery> taken = new ArrayList<>();
            while (taken.size() < count) {
                taken.add(next(Delivery.class));
            }
            return taken;
        }

        /** The signals that are left when the subscription's thread has ended. */
        List<Object> rest() throws InterruptedException {
            thread.join().join();
            return List.copyOf(signals);
        }
    }

    /** The member gets partition 0, which has this many records. */
    private RecordPublisher member(int records, ConsumerConfig settings) {
        append(0, records);
        coordinator.assign(grant(0, 7).setCommitted(0));
        return RecordPublisher.of(client, "billing", TOPICS, settings);
    }

    private static List<String> places(List<Delivery> deliveries) {
        return deliveries.stream().map(delivery -> place(delivery.record())).toList();
    }

    @Test
    @DisplayName("emits no more than was requested (1.1), and nothing after it has completed (1.7)")
    void demand() throws Exception {
        append(0, 9);
        try (RecordPublisher publisher = RecordPublisher.of(client, TOPICS, config)) {
            Flow.Subscription subscription = probe.subscribeTo(publisher);
            subscription.request(1);
            subscription.request(2);
            assertEquals(List.of("0@0", "0@1", "0@2"), places(probe.take(3)));

            // Each subscriber has a consumer of its own (1.11), and demand adds up beyond the largest number (3.17).
            Probe second = new Probe();
            Flow.Subscription unbounded = second.subscribeTo(publisher);
            unbounded.request(Long.MAX_VALUE - 1);
            unbounded.request(Long.MAX_VALUE - 1);
            assertEquals("0@8", places(second.take(9)).get(8));
        }

        assertEquals(List.of(COMPLETE), probe.rest());
    }

    @Test
    @DisplayName("does not nest signals when onNext requests (1.3, 3.3), and stops when onNext cancels (1.8, 3.6, 3.7)")
    void reentrant() throws Exception {
        Probe nesting = new Probe() {
            private Flow.Subscription own;

            @Override
            public void onSubscribe(Flow.Subscription subscription) {
                own = subscription;
                own.request(1);
                super.onSubscribe(subscription);
            }

            @Override
            public void onNext(Delivery delivery) {
                own.request(1);
                // A nested call would add the next record before this one.
                super.onNext(delivery);
                if (delivery.record().offset() == 2) {
                    own.cancel();
                    own.cancel();
                    own.request(-1);
                } else {
                    delivery.acknowledge();
                }
            }
        };

        nesting.subscribeTo(member(9, config));

        assertEquals(List.of("0@0", "0@1", "0@2"), places(nesting.take(3)));
        assertEquals(List.of(), nesting.rest());
        assertEquals(List.of("commit 0@2", "leave"), events);
    }

    @Test
    @DisplayName(
            "signals an error for a request of 0 (3.9), an unknown topic (1.4), and a subscriber after close (1.9)")
    void errors() throws Exception {
        RecordPublisher publisher = RecordPublisher.of(client, TOPICS, config);
        assertThrows(NullPointerException.class, () -> publisher.subscribe(null));

        probe.subscribeTo(publisher).request(0);
        assertTrue(probe.next(IllegalArgumentException.class).getMessage().contains("3.9"));

        cluster.topicExists = false;
        probe.subscribeTo(RecordPublisher.of(client, List.of("none"), config));
        assertEquals(Kind.UNKNOWN_TOPIC, probe.next(QuorateException.class).kind());

        publisher.close();
        probe.subscribeTo(publisher);
        probe.next(IllegalStateException.class);
    }

    @Test
    @DisplayName("cancels a subscriber that throws (2.13), and does not commit its record")
    void throwing() throws Exception {
        Probe throwing = new Probe() {
            @Override
            public void onNext(Delivery delivery) {
                if (delivery.record().offset() == 1) {
                    throw new IllegalStateException("thrown by the test");
                }
                delivery.acknowledge();
            }
        };

        throwing.subscribeTo(member(3, config)).request(3);

        assertEquals(List.of(), throwing.rest());
        assertEquals(List.of("commit 0@1", "leave"), events);
    }

    @Test
    @DisplayName("commits up to the first unacknowledged record, and on close waits for acknowledgements")
    void outOfOrder() throws Exception {
        RecordPublisher publisher = member(4, config.withCommitInterval(MOMENT));
        probe.subscribeTo(publisher).request(4);
        List<Delivery> got = probe.take(4);

        List.of(got.get(3), got.get(2), got.get(2), got.get(0)).forEach(Delivery::acknowledge);
        cluster.awaitRequests("commit 0@1", 1);
        CompletableFuture<Void> closed = CompletableFuture.runAsync(publisher::close);
        assertEquals(COMPLETE, probe.next(String.class));
        got.get(1).acknowledge();
        closed.join();

        assertEquals(List.of("commit 0@1", "commit 0@4", "leave"), events);
    }

    @Test
    @DisplayName(
            "without demand stays a member beyond the processing timeout, hands partitions over, and misses nothing")
    @Execution(ExecutionMode.CONCURRENT)
    void backPressure() throws Exception {
        Duration patience = Duration.ofSeconds(1);
        try (RecordPublisher publisher =
                member(5, config.withProcessingTimeout(patience).withMaxPollRecords(2))) {
            Flow.Subscription subscription = probe.subscribeTo(publisher);
            subscription.request(1);
            probe.next(Delivery.class).acknowledge();
            append(1, 1);
            coordinator.assign(grant(0, 7), grant(1, 8).setCommitted(0));
            while (heard.size() < 2) {
                Thread.onSpinWait();
            }

            assertNull(probe.signals.poll(patience.toMillis() + 200, TimeUnit.MILLISECONDS));
            assertEquals(List.of("assigned " + Set.of(FIRST), "assigned " + Set.of(SECOND)), heard);
            coordinator.assign(grant(0, 7));
            cluster.awaitRequests("release 1", 1);
            subscription.request(9);

            List<Delivery> rest = probe.take(4);
            rest.forEach(Delivery::acknowledge);
            assertEquals(List.of("0@1", "0@2", "0@3", "0@4"), places(rest));
        }
        assertEquals(List.of("release 1", "commit 0@5", "leave"), events);
    }

    @Test
    @DisplayName(
            "hands a partition over without a record that stays unacknowledged, and ignores its late acknowledgement")
    @Execution(ExecutionMode.CONCURRENT)
    void handover() throws Exception {
        ConsumerConfig settings = config.withProcessingTimeout(Duration.ofSeconds(1))
                .withListener(new PartitionListener() {
                    @Override
                    public void onRevoked(Consumer consumer, Set<TopicPartition> partitions) {
                        heard.add("may commit: " + (consumer instanceof GroupConsumer));
                    }
                });
        Flow.Subscription subscription = probe.subscribeTo(member(4, settings));
        subscription.request(3);
        List<Delivery> got = probe.take(3);
        got.get(0).acknowledge();
        got.get(2).acknowledge();

        // The wait for the acknowledgement and the slow commit together take longer than the processing timeout.
        coordinator.commitRefusals.addAll(Collections.nCopies(25, refusal("LEADERSHIP_LOST", Map.of())));
        coordinator.assign();
        cluster.await(() -> events.size() >= 2, "the handover");
        assertEquals(List.of("commit 0@1", "release 0"), events);
        coordinator.assign(grant(0, 9).setCommitted(1));
        subscription.request(1);
        assertEquals(List.of("0@1"), places(probe.take(1)));
        got.get(1).acknowledge();
        subscription.cancel();

        assertEquals(List.of(), probe.rest());
        assertEquals(List.of("commit 0@1", "release 0", "leave"), events);
        assertEquals("may commit: false", heard.get(0));
    }

    @Test
    @DisplayName("emits no polled record while its lease has ended")
    @Execution(ExecutionMode.CONCURRENT)
    void lease() throws Exception {
        ConsumerConfig settings = config.withSessionTimeout(Duration.ofSeconds(1));
        Flow.Subscription subscription = probe.subscribeTo(member(2, settings));
        subscription.request(1);
        probe.take(1);

        coordinator.silent = true;
        assertNull(probe.signals.poll(1, TimeUnit.SECONDS));
        subscription.request(1);
        assertNull(probe.signals.poll(100, TimeUnit.MILLISECONDS));
        coordinator.silent = false;
        coordinator.assign(grant(0, 7));

        assertEquals(List.of("0@1"), places(probe.take(1)));
        subscription.cancel();
        probe.rest();
    }

    @Test
    @DisplayName(
            "stops emitting at the limit of records behind an unacknowledged one, and goes on when that is acknowledged")
    void bounded() throws Exception {
        int limit = RecordPublisher.MAX_UNACKNOWLEDGED;
        Flow.Subscription subscription = probe.subscribeTo(member(limit + 1, config));
        subscription.request(Long.MAX_VALUE);
        List<Delivery> got = probe.take(limit);
        got.subList(1, limit).forEach(Delivery::acknowledge);

        assertNull(probe.signals.poll(100, TimeUnit.MILLISECONDS));
        got.get(0).acknowledge();

        assertEquals(List.of("0@" + limit), places(probe.take(1)));
        subscription.cancel();
        probe.rest();
    }

    @Test
    @DisplayName("that is closed by a producer's callback does not block the client, and commits")
    void closeInCallback() throws Exception {
        RecordPublisher publisher = member(1, config);
        probe.subscribeTo(publisher).request(1);
        probe.next(Delivery.class).acknowledge();

        client.producer(FakeCluster.TOPIC, ProducerConfig.DEFAULT)
                .send(LogRecord.of(new byte[1]), (result, error) -> publisher.close());

        assertEquals(List.of(COMPLETE), probe.rest());
        assertEquals(List.of("commit 0@1", "leave"), events);
    }

    @Test
    @DisplayName("refuses a failure policy and parallelism, which would have no effect")
    void handlerSettings() {
        for (ConsumerConfig settings :
                List.of(config.withFailurePolicy(FailurePolicy.skip()), config.withParallelism(2))) {
            assertThrows(IllegalArgumentException.class, () -> RecordPublisher.of(client, TOPICS, settings));
        }
    }

    @Test
    @DisplayName("signals an error if a commit is refused for good")
    void refusedCommit() throws Exception {
        coordinator.commitRefusals.add(refusal("PERMISSION_DENIED", Map.of()));
        probe.subscribeTo(member(1, config.withCommitInterval(MOMENT))).request(1);

        probe.next(Delivery.class).acknowledge();

        assertEquals(Kind.PERMISSION_DENIED, probe.next(QuorateException.class).kind());
    }

    @Test
    @DisplayName("commits the acknowledged records and signals an error if its client is closed")
    void clientClosed() throws Exception {
        probe.subscribeTo(member(2, config)).request(2);
        probe.take(2).get(0).acknowledge();

        client.close();

        probe.next(IllegalStateException.class);
        assertEquals(List.of("commit 0@1", "leave"), events);
    }
}
