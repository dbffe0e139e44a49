/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.testkit.history;

import com.google.common.util.concurrent.Uninterruptibles;
import io.quorate.client.ClientConfig;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import io.quorate.client.ReaderConfig.Position;
import io.quorate.client.consumer.ConsumedRecord;
import io.quorate.client.consumer.Consumer;
import io.quorate.client.consumer.ConsumerConfig;
import io.quorate.client.consumer.ConsumerConfig.CommitMode;
import io.quorate.client.consumer.FailurePolicy;
import io.quorate.client.consumer.GroupConsumer;
import io.quorate.client.consumer.PartitionListener;
import io.quorate.client.consumer.TopicPartition;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;

/** One process of a user: a client, a member, and a thread that uses it as the documentation advises. */
final class Application {
    enum Style {
        RUN,
        RUN_BATCHES,
        POLL,
        /** Its work ends on another thread, as the acknowledgement of a producer does. */
        RUN_PRODUCING;

        boolean takesSingleRecords() {
            return this == RUN || this == RUN_PRODUCING;
        }
    }

    enum Ending {
        STOP,
        CLOSE_MEMBER,
        CLOSE_CLIENT
    }

    /** @param runsAgain whether a run goes on after an exception of its handler. A polling loop never does */
    record Habits(Style style, boolean commitsWhenRevoked, boolean runsAgain) {}

    private static final class Mishap extends RuntimeException {}

    private final Habits habits;
    private final Ledger ledger;
    private final boolean manual;
    private final boolean givesUp;
    private final ExecutorService acknowledgements = Executors.newFixedThreadPool(2);
    private final AtomicBoolean rewinds = new AtomicBoolean();
    private final Semaphore finished = new Semaphore(0);
    private final QuorateClient client;
    private final GroupConsumer member;
    private final List<CompletableFuture<Void>> threads = new ArrayList<>();
    /** The record that counts this down to 0 fails. */
    private final AtomicInteger untilMishap = new AtomicInteger();

    private volatile CountDownLatch obstacle = new CountDownLatch(0);
    private volatile boolean ending;

    Application(
            ClientConfig cluster,
            String group,
            List<String> topics,
            ConsumerConfig config,
            Habits habits,
            Ledger ledger) {
        this.habits = habits;
        this.ledger = ledger;
        this.manual = config.commitMode() == CommitMode.MANUAL;
        this.givesUp = config.failurePolicy()
                .filter(policy -> policy.action() != FailurePolicy.Action.STOP)
                .isPresent();
        this.client = QuorateClient.connect(cluster);
        try {
            this.member = client.consumer(
                    group, topics, config.withGapHandler(ledger::onGap).withListener(new PartitionListener() {
                        @Override
                        public void onRevoked(Consumer consumer, Set<TopicPartition> partitions) {
                            if (habits.commitsWhenRevoked()) {
                                ((GroupConsumer) consumer).commit();
                            }
                        }
                    }));
        } catch (RuntimeException e) {
            client.close();
            throw e;
        }
        spawn(this::work);
    }

    private void work() {
        try (client;
                member) {
            while (!ending) {
                try {
                    consume();
                } catch (Mishap mishap) {
                    if (habits.style() == Style.POLL || !habits.runsAgain()) {
                        return;
                    }
                }
            }
        }
    }

    private void consume() {
        switch (habits.style()) {
            case RUN ->
                member.run(record -> {
                    checkForPoison(record);
                    process(record);
                    if (manual) {
                        member.commitAsync(List.of(record.checkpoint()));
                    }
                });
            case RUN_PRODUCING ->
                member.runProducing(record -> {
                    checkForPoison(record);
                    return CompletableFuture.runAsync(() -> process(record), acknowledgements);
                });
            case RUN_BATCHES -> member.runBatches(this::processAll);
            case POLL -> processAll(member.poll(Duration.ofMillis(20)));
        }
    }

    /** Some records always fail if a policy gives them up. Others give a later one the time to overtake them. */
    private void checkForPoison(ConsumedRecord record) {
        if (givesUp && record.offset() % 7 == 3) {
            throw new Mishap();
        }
        if (record.offset() % 5 == 1) {
            finished.drainPermits();
            boolean unused = Uninterruptibles.tryAcquireUninterruptibly(finished, 5, TimeUnit.MILLISECONDS);
        }
        if (rewinds.getAndSet(false)) {
            member.seek(record.partition(), Position.offset(record.offset()));
        }
    }

    private void processAll(List<ConsumedRecord> records) {
        records.forEach(this::process);
        if (manual && !records.isEmpty()) {
            member.commit();
        }
    }

    private void process(ConsumedRecord record) {
        Uninterruptibles.awaitUninterruptibly(obstacle);
        if (untilMishap.decrementAndGet() == 0) {
            throw new Mishap();
        }
        ledger.onProcessed(record);
        finished.release();
    }

    void failAtRecord(int number) {
        untilMishap.set(number);
    }

    /** The handler of single records seeks back to its next record. */
    void rewind() {
        rewinds.set(true);
    }

    void pauseOrResume() {
        if (member.paused().isEmpty()) {
            member.pause(member.assignment());
        } else {
            member.resume(member.paused());
        }
    }

    /** The handler does not return from its next record until {@link #unblock}. */
    void block() {
        if (obstacle.getCount() == 0) {
            obstacle = new CountDownLatch(1);
        }
    }

    void unblock() {
        obstacle.countDown();
    }

    /** Ends the application from another thread, as a shutdown hook does. */
    void end(Ending how) {
        ending = true;
        spawn(
                switch (how) {
                    case STOP -> member::stop;
                    case CLOSE_MEMBER -> member::close;
                    case CLOSE_CLIENT -> client::close;
                });
    }

    boolean isRunning() {
        return !ending && !threads.get(0).isDone();
    }

    /** Whether waiting would not let the application do more. */
    boolean isAtRest() {
        return threads.get(0).isDone()
                || obstacle.getCount() > 0
                || !member.paused().isEmpty()
                || !ending && member.isCaughtUp();
    }

    /** Fails if the consumer hangs, or has thrown anything that its documentation does not name. */
    void awaitEnd() {
        threads.forEach(thread -> thread.orTimeout(1, TimeUnit.MINUTES).join());
        acknowledgements.shutdown();
    }

    private void spawn(Runnable task) {
        threads.add(CompletableFuture.runAsync(
                () -> {
                    try {
                        task.run();
                    } catch (QuorateException e) {
                        if (e.kind() == QuorateException.Kind.INTERNAL) {
                            throw e;
                        }
                    } catch (IllegalStateException e) {
                        if (!ending || !String.valueOf(e.getMessage()).endsWith("has been closed")) {
                            throw e;
                        }
                    }
                },
                work -> new Thread(work, "application").start()));
    }
}
