/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.testkit.history;

import com.google.common.util.concurrent.Uninterruptibles;
import io.quorate.client.ClientConfig;
import io.quorate.client.LogRecord;
import io.quorate.client.Producer;
import io.quorate.client.ProducerConfig;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import io.quorate.client.QuorateException.Kind;
import io.quorate.client.ReadConsistency;
import io.quorate.client.ReaderConfig.Position;
import io.quorate.client.codec.RecordCodec;
import io.quorate.client.consumer.ConsumedRecord;
import io.quorate.client.consumer.ConsumerConfig.CommitMode;
import io.quorate.client.consumer.GroupConsumer;
import io.quorate.client.consumer.IdempotentHandler;
import io.quorate.client.transaction.Transaction;
import io.quorate.client.transaction.TransactionalProducer;
import io.quorate.testkit.history.Setup.Habit;
import io.quorate.testkit.history.Setup.Style;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;

/** One process of a user: a client, a member, and a thread that uses it as the documentation advises. */
final class Application {
    /** The topic to which handlers send their records on. It refuses the large ones. */
    static final String OUTPUT = "output";

    /** The topic in which transactions name each record of their input. */
    static final String COPIES = "copies";

    /** A handler that blocks for long loses its transaction. */
    private static final Duration TRANSACTION_TIMEOUT = Duration.ofSeconds(2);

    enum Ending {
        STOP,
        CLOSE_MEMBER,
        CLOSE_CLIENT
    }

    /** A failure of the record in whose handler it is thrown. */
    static final class Mishap extends RuntimeException {}

    /** Wraps an {@link InterruptedException}, as many handlers do. */
    private static final class Shutdown extends RuntimeException {
        Shutdown(InterruptedException cause) {
            super(cause);
        }
    }

    private final Setup setup;
    private final Ledger ledger;
    private final boolean manual;
    private final Optional<IdempotentHandler<List<ConsumedRecord>>> once;
    private final AtomicBoolean interrupts = new AtomicBoolean();
    private final ExecutorService acknowledgements = Executors.newFixedThreadPool(2);
    private final AtomicBoolean rewinds = new AtomicBoolean();
    private final Semaphore finished = new Semaphore(0);
    private final QuorateClient client;
    private final GroupConsumer member;
    private final Optional<TransactionalProducer> copier;
    private final List<CompletableFuture<Void>> threads = new ArrayList<>();
    /** The record that counts this down to 0 fails. */
    private final AtomicInteger untilMishap = new AtomicInteger();

    private volatile CountDownLatch obstacle = new CountDownLatch(0);
    private volatile boolean ending;
    private volatile Thread polling = Thread.currentThread();
    /** Whether the polling thread was interrupted, which must end the application. */
    private volatile boolean interrupted;

    Application(ClientConfig cluster, Group group, List<String> topics, Setup setup) {
        this.setup = setup;
        this.ledger = group.ledger();
        this.manual = setup.config().commitMode() == CommitMode.MANUAL;
        this.once = group.database()
                .map(database -> new IdempotentHandler<>(database, (transaction, record) -> {
                    work(record);
                    transaction.add(record);
                }));
        this.client = QuorateClient.connect(cluster);
        try {
            this.copier = Optional.of(UUID.randomUUID().toString())
                    .filter(id -> group.transacts())
                    .map(id -> client.transactionalProducer(id, ProducerConfig.DEFAULT, TRANSACTION_TIMEOUT));
            this.member = client.consumer(group.name(), topics, setup.config());
        } catch (RuntimeException e) {
            client.close();
            throw e;
        }
        spawn(this::live);
    }

    private void live() {
        polling = Thread.currentThread();
        try (client;
                member) {
            while (!ending) {
                try {
                    copier.ifPresentOrElse(this::copy, this::consume);
                } catch (Mishap mishap) {
                    if (setup.style() == Style.POLL || !setup.has(Habit.RUNS_AGAIN) || interrupted) {
                        return;
                    }
                }
            }
        }
    }

    private void consume() {
        switch (setup.style()) {
            case RUN -> {
                try (Producer output = openOutput()) {
                    member.run(record -> handle(record, output));
                }
            }
            case RUN_PRODUCING -> {
                try (Producer output = openOutput()) {
                    member.runProducing(record -> {
                        begin(record);
                        return send(record, output).thenRunAsync(() -> apply(List.of(record)), acknowledgements);
                    });
                }
            }
            case RUN_BATCHES -> member.runBatches(this::handleAll);
            case POLL -> handleAll(member.poll(Duration.ofMillis(20)));
        }
    }

    private void copy(TransactionalProducer producer) {
        if (setup.style() == Style.RUN) {
            member.run(record -> transact(producer, transaction -> copyAll(List.of(record), transaction)));
        } else if (setup.style() == Style.RUN_BATCHES) {
            member.runBatches(records -> transact(producer, transaction -> copyAll(records, transaction)));
        } else if (setup.has(Habit.POLLS_IN_TRANSACTION)) {
            transact(producer, transaction -> {
                copyAll(member.poll(Duration.ofMillis(20)), transaction);
                copyAll(member.poll(Duration.ofMillis(20)), transaction);
            });
        } else {
            List<ConsumedRecord> records = member.poll(Duration.ofMillis(20));
            transact(producer, transaction -> copyAll(records, transaction));
        }
    }

    private void transact(TransactionalProducer producer, TransactionalProducer.Work<RuntimeException> work) {
        try {
            producer.transact(member, work);
        } catch (QuorateException aborted) {
            if (!aborted.isTransient()) {
                throw aborted;
            }
        }
    }

    private void copyAll(List<ConsumedRecord> records, Transaction transaction) {
        for (ConsumedRecord record : records) {
            receive(record);
            transaction.send(
                    COPIES, RecordCodec.TEXT.encode(Long.toString(record.groupId()), Long.toString(record.offset())));
            apply(List.of(record));
        }
    }

    private Producer openOutput() {
        return client.producer(OUTPUT, ProducerConfig.DEFAULT.withStopAtFailure(setup.has(Habit.STOPS_AT_FAILURE)));
    }

    private void handle(ConsumedRecord record, Producer output) {
        begin(record);
        if (setup.has(Habit.AWAITS_OUTPUT)) {
            send(record, output).join();
        }
        apply(List.of(record));
        if (manual) {
            member.commitAsync(List.of(record.checkpoint()));
        }
    }

    private void handleAll(List<ConsumedRecord> records) {
        records.forEach(this::receive);
        apply(records);
        if (manual && !records.isEmpty()) {
            member.commit();
        }
    }

    private void receive(ConsumedRecord record) {
        ledger.require(Contents.areIntact(record), record, "came to the handler with other bytes than the log has");
        ledger.require(
                setup.config().consistency() == ReadConsistency.READ_UNCOMMITTED
                        || !ledger.isAborted(record.groupId(), record.offset()),
                record,
                "is of an aborted transaction");
        ledger.require(!interrupted || !polling.equals(Thread.currentThread()), record, "came after an interrupt");
        if (setup.has(Habit.CHANGES_ARRAYS)) {
            Contents.scramble(record);
        }
        if (interrupts.getAndSet(false)) {
            interrupted = true;
            polling.interrupt();
            try {
                new CountDownLatch(1).await();
            } catch (InterruptedException e) {
                throw new Shutdown(e);
            }
        }
    }

    /** Some records always fail if a policy gives them up. Others give a later one the time to overtake them. */
    private void begin(ConsumedRecord record) {
        receive(record);
        if (setup.givesUp() && Contents.isPoison(record.offset())) {
            throw mishapAt(record);
        }
        if (record.offset() % 5 == 1) {
            finished.drainPermits();
            boolean _ = Uninterruptibles.tryAcquireUninterruptibly(finished, 5, TimeUnit.MILLISECONDS);
        }
        if (rewinds.getAndSet(false)) {
            member.seek(record.partition(), Position.offset(record.offset()));
        }
    }

    /** The output of a large record is refused if a policy gives the record up. */
    private CompletableFuture<?> send(ConsumedRecord record, Producer output) {
        boolean refused = setup.givesUp() && Contents.isLarge(record.offset());
        if (refused) {
            ledger.onOwnFailure(record);
        }
        return output.send(LogRecord.of(refused ? record.value() : new byte[1]));
    }

    private void apply(List<ConsumedRecord> records) {
        if (once.isEmpty()) {
            for (ConsumedRecord record : records) {
                work(record);
                ledger.onProcessed(record);
            }
            return;
        }
        try {
            once.get().handle(records);
        } catch (RuntimeException e) {
            throw e;
        } catch (Exception checked) {
            throw new AssertionError(checked);
        }
    }

    private void work(ConsumedRecord record) {
        Uninterruptibles.awaitUninterruptibly(obstacle);
        if (untilMishap.decrementAndGet() == 0) {
            throw mishapAt(record);
        }
        finished.release();
    }

    private Mishap mishapAt(ConsumedRecord record) {
        ledger.onOwnFailure(record);
        return new Mishap();
    }

    /** The polling thread is interrupted while the handler has its next record, as by {@code shutdownNow}. */
    void interrupt() {
        interrupts.set(true);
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

    /** Whether a blocked handler has cost the member its partitions, if it ever does. */
    boolean hasLeftIfImpatient() {
        return !setup.config().processingTimeout().equals(Setup.SHORT_PROCESSING)
                || member.assignment().stream()
                        .allMatch(partition -> member.fencingToken(partition).isEmpty());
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
                    } catch (RuntimeException e) {
                        if (!isDocumented(e)) {
                            throw e;
                        }
                    }
                },
                work -> new Thread(work, "application").start()));
    }

    private boolean isDocumented(Throwable thrown) {
        if (thrown instanceof CompletionException && thrown.getCause() != null) {
            return isDocumented(thrown.getCause());
        }
        if (thrown instanceof QuorateException refusal) {
            // A member outlives the deletion of its topics.
            return refusal.kind() != Kind.INTERNAL && refusal.kind() != Kind.UNKNOWN_TOPIC;
        }
        String message = String.valueOf(thrown.getMessage());
        boolean storesOutOfOrder = once.isPresent()
                && setup.config().parallelism() > 1
                && setup.config().checkpoints().isEmpty();
        // The group's commit may be ahead of the store after a gap, a reset or a record that was given up.
        boolean mayBeAhead = once.isPresent() && setup.config().checkpoints().isEmpty();
        return thrown instanceof Shutdown
                || (thrown instanceof IllegalStateException && mayBeAhead && message.contains("skipped on purpose"))
                || (thrown instanceof IllegalStateException && message.contains("the topic was just created again"))
                || (thrown instanceof IllegalStateException
                        && once.isPresent()
                        && message.contains("If the topic was created anew"))
                || (thrown instanceof IllegalStateException && ending && message.endsWith("has been closed"))
                || (thrown instanceof IllegalStateException && storesOutOfOrder && message.contains("withCheckpoints"));
    }
}
