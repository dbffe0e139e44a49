/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.consumer;

import static io.quorate.client.consumer.ScriptedCoordinator.grant;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.quorate.client.consumer.Consumer.Handler;
import io.quorate.client.fake.FakeCluster;
import java.nio.channels.ClosedByInterruptException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.slf4j.LoggerFactory;

@Tag("sockets")
@DisplayName("A member whose failure policy, parallel handlers and checkpoints meet")
class CombinedOptionsTest extends ConsumerFixture {
    /** The store of one partition. */
    private static final class Store implements CheckpointStore<List<Long>> {
        final List<Long> applied = new ArrayList<>();
        volatile Optional<Checkpoint> checkpoint = Optional.empty();

        @Override
        public Optional<Checkpoint> load(TopicPartition partition) {
            return checkpoint.filter(stored -> stored.partition().equals(partition));
        }

        @Override
        public synchronized boolean advance(
                Optional<Checkpoint> expected, Checkpoint next, Handler<List<Long>, Exception> effect)
                throws Exception {
            boolean unchanged = expected.equals(checkpoint);
            if (unchanged) {
                effect.handle(applied);
                checkpoint = Optional.of(next);
            }
            return unchanged;
        }
    }

    private final Store store = new Store();
    private final IdempotentHandler<List<Long>> once =
            new IdempotentHandler<>(store, (applied, record) -> applied.add(record.offset()));
    private final BlockingQueue<String> handled = new LinkedBlockingQueue<>();
    private final CountDownLatch slow = new CountDownLatch(1);
    private final ConsumerConfig unheard = ConsumerConfig.DEFAULT.withCommitInterval(Duration.ofDays(1));
    /** Its listener ends the run, so that a record that is wrongly skipped fails the test. */
    private final FailurePolicy skipsNothing = FailurePolicy.skip()
            .withAttempts(1)
            .withListener((record, cause, attempts) -> {
                throw new AssertionError(place(record) + " was skipped for " + cause);
            });

    @AfterEach
    void letGo() {
        slow.countDown();
    }

    private GroupConsumer join(int records, ConsumerConfig settings) {
        append(0, records);
        coordinator.assign(grant(0, 7).setCommitted(0));
        return client.consumer("billing", FakeCluster.TOPIC, settings);
    }

    private static void runInBackground(Consumer member, Handler<ConsumedRecord, Exception> handler) {
        new Thread(new FutureTask<>(() -> {
                    member.run(handler);
                    return null;
                }))
                .start();
    }

    static Stream<Exception> interrupts() {
        return Stream.of(new InterruptedException(), new ClosedByInterruptException());
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("interrupts")
    @DisplayName("ends its run and keeps the record if its only handler wraps an interrupt")
    void wrappedInterrupt(Exception interrupt) {
        GroupConsumer member = join(1, config.withFailurePolicy(skipsNothing));

        assertThrows(
                IllegalStateException.class,
                () -> member.run(record -> {
                    throw new IllegalStateException(new RuntimeException(interrupt));
                }));

        assertTrue(Thread.interrupted());
        assertEquals("0@0", read(member, 1));
    }

    @Test
    @DisplayName("gives no record up because the store of its checkpoints was restored")
    void restoredStore() {
        GroupConsumer member = join(3, config.withFailurePolicy(skipsNothing).withCheckpoints(store));

        IllegalStateException thrown = assertThrows(
                IllegalStateException.class,
                () -> member.run(record -> {
                    once.handle(List.of(record));
                    store.checkpoint = Optional.empty();
                }));

        assertTrue(thrown.getMessage().contains("may have been restored"), thrown.getMessage());
    }

    @Test
    @DisplayName("has one unfinished record in a partition at a time if a store has its checkpoints")
    void storeKeepsOrder() throws Exception {
        append(1, 1);
        GroupConsumer member = join(2, unheard.withParallelism(4).withCheckpoints(store));
        CompletableFuture<Void> acknowledged = new CompletableFuture<>();
        new Thread(() -> member.runProducing(record -> {
                    handled.add(place(record) + (acknowledged.isDone() ? " after" : " before"));
                    return acknowledged;
                }))
                .start();
        assertEquals("0@0 before", handled.take());

        coordinator.assign(grant(0, 7), grant(1, 8));
        try {
            assertEquals("1@0 before", handled.take());
        } finally {
            acknowledged.complete(null);
        }

        assertEquals("0@1 after", handled.take());
    }

    @Test
    @DisplayName("stores no checkpoint beyond an unfinished record if it does not know the store, and names the cure")
    void overtakingCheckpoint() {
        GroupConsumer member = join(2, config.withParallelism(4).withFailurePolicy(skipsNothing));

        IllegalStateException thrown = assertThrows(
                IllegalStateException.class,
                () -> member.run(record -> {
                    if (record.offset() == 0) {
                        slow.await();
                        member.stop();
                    }
                    try {
                        once.handle(List.of(record));
                    } finally {
                        slow.countDown();
                    }
                }));

        assertTrue(thrown.getMessage().contains("withCheckpoints"), thrown.getMessage());
        assertEquals(List.of(0L), store.applied);
    }

    @Test
    @DisplayName("hands a partition over and takes another one while a handler of a third one is slow")
    void slowHandlerThatStays() throws Exception {
        GroupConsumer member = join(1, unheard.withParallelism(4));
        runInBackground(member, this::slowAtFirst);
        assertEquals("0@0", handled.take());

        append(1, 1);
        coordinator.assign(grant(0, 7), grant(1, 8).setCommitted(0));
        assertEquals("1@0", handled.poll(30, TimeUnit.SECONDS));
        coordinator.assign(grant(0, 7));

        cluster.await(() -> coordinator.events.contains("release 1"), "the handover");
        assertEquals(List.of("commit 1@1", "release 1"), coordinator.events);
    }

    @Test
    @DisplayName("goes on with the partition that stays while it waits for a handler of one that it hands over")
    void slowHandlerThatLeaves() throws Exception {
        GroupConsumer member = join(1, unheard.withParallelism(4));
        runInBackground(member, this::slowAtFirst);
        assertEquals("0@0", handled.take());

        append(1, 1);
        coordinator.assign(grant(1, 8).setCommitted(0));
        assertEquals("1@0", handled.poll(30, TimeUnit.SECONDS));
        assertEquals(List.of(), coordinator.events);
        slow.countDown();

        cluster.await(() -> coordinator.events.contains("release 0"), "the handover");
        assertEquals(List.of("commit 0@1", "release 0"), coordinator.events);
    }

    private void slowAtFirst(ConsumedRecord record) throws InterruptedException {
        handled.add(place(record));
        if (place(record).equals("0@0")) {
            slow.await();
        }
    }

    @Test
    @DisplayName("keeps the message of a codec out of its log, since it may quote the record")
    void undecodableRecord() {
        GroupConsumer member = join(1, config.withFailurePolicy(FailurePolicy.skip()));
        Logger logger = (Logger) LoggerFactory.getLogger("io.quorate.client.internal.consumer");
        ListAppender<ILoggingEvent> log = new ListAppender<>();
        log.start();
        logger.addAppender(log);
        logger.setLevel(Level.WARN);
        try {
            member.run(record -> {
                member.stop();
                throw new UndecodableRecordException("it cannot be decoded", new NumberFormatException("card-4111"));
            });
        } finally {
            logger.detachAppender(log);
            logger.setLevel(null);
        }

        assertTrue(log.list.toString().contains("it cannot be decoded"), log.list.toString());
        assertFalse(log.list.toString().contains("card-4111"), log.list.toString());
    }
}
