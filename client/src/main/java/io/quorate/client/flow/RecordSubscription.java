/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.flow;

import static java.util.Objects.requireNonNull;
import static java.util.concurrent.TimeUnit.NANOSECONDS;

import io.quorate.client.QuorateException;
import io.quorate.client.QuorateException.Kind;
import io.quorate.client.QuorateException.Outcome;
import io.quorate.client.consumer.Checkpoint;
import io.quorate.client.consumer.ConsumedRecord;
import io.quorate.client.consumer.Consumer;
import io.quorate.client.consumer.ConsumerConfig;
import io.quorate.client.consumer.ConsumerConfig.CommitMode;
import io.quorate.client.consumer.GroupConsumer;
import io.quorate.client.consumer.PartitionListener;
import io.quorate.client.consumer.Progress;
import io.quorate.client.consumer.TopicPartition;
import io.quorate.client.internal.net.Durations;
import io.quorate.client.internal.net.Futures;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Flow;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Polls one consumer for one subscriber. Only its own thread calls the subscriber, so signals never overlap or nest.
 * Other threads note demand, acknowledgements and the end. The numbers of rules are those of Reactive Streams 1.0.4.
 *
 * <p>The thread polls at every tick, so that the member stays in its group and hands partitions over. While the
 * subscriber takes no further records, it polls with all partitions paused.
 */
final class RecordSubscription implements Flow.Subscription {
    private static final Logger LOG = LoggerFactory.getLogger(RecordSubscription.class);
    private static final long LONGEST_TICK_NANOS = 100_000_000;
    /** After these refusals of a commit, the member has lost the partition, or its next poll throws. */
    private static final Set<Kind> LOST = Set.of(Kind.NOT_OWNER, Kind.UNKNOWN_MEMBER, Kind.MEMBER_FENCED);

    private enum State {
        RUNNING,
        CANCELLED,
        FAILED,
        COMPLETED
    }

    private final ConsumerConfig config;
    private final Function<ConsumerConfig, Consumer> opener;
    private final long tickNanos;
    private final long handoverNanos;

    /** Guards the fields of this block. Nobody holds it while the application's code runs. */
    private final Object lock = new Object();
    /** The records that are polled and not emitted. They come from one poll. */
    private final Queue<ConsumedRecord> polled = new ArrayDeque<>();
    /** For the partitions that the member owns. A new ownership gets a new entry, so old acknowledgements miss it. */
    private final Map<TopicPartition, Unacknowledged> emitted = new HashMap<>();

    private State state = State.RUNNING;
    private @Nullable Throwable failure;
    private long demand;
    /** The sum of the sizes in {@link #emitted}. */
    private int unacknowledged;

    // The subscription's thread only.
    private final Set<TopicPartition> paused = new HashSet<>();
    private Flow.@Nullable Subscriber<? super Delivery> subscriber;
    private boolean pausing;
    private long polledNanos;
    private long committedNanos;
    private CompletableFuture<?> commit = CompletableFuture.completedFuture(null);
    /** When the member last had room for a further unacknowledged record, or has warned that it has none. */
    private long roomNanos;

    private volatile @Nullable Thread thread;
    private volatile @Nullable Consumer opened;
    private volatile @Nullable RuntimeException closeFailure;

    RecordSubscription(
            Flow.Subscriber<? super Delivery> subscriber,
            ConsumerConfig config,
            Function<ConsumerConfig, Consumer> opener) {
        this.subscriber = subscriber;
        this.config = config;
        this.opener = opener;
        long processingNanos = Durations.nanos(config.processingTimeout());
        this.tickNanos = Math.min(LONGEST_TICK_NANOS, processingNanos / 4);
        this.handoverNanos = Math.min(Durations.nanos(config.sessionTimeout()), processingNanos / 2);
    }

    // ---- any thread

    void start(Runnable onEnd) {
        Thread own = new Thread(
                () -> {
                    try {
                        run();
                    } finally {
                        onEnd.run();
                    }
                },
                "quorate-client-publisher");
        // Otherwise that would depend on the thread that subscribes.
        own.setDaemon(false);
        thread = own;
        own.start();
    }

    @Override
    public void request(long count) {
        if (count <= 0) {
            fail(new IllegalArgumentException(
                    "the subscriber has requested " + count + " records; rule 3.9 demands a positive number"));
            return;
        }
        synchronized (lock) {
            demand = demand + count < 0 ? Long.MAX_VALUE : demand + count;
            lock.notifyAll();
        }
    }

    @Override
    public void cancel() {
        end(State.CANCELLED, null);
    }

    void complete() {
        end(State.COMPLETED, null);
    }

    void fail(Throwable error) {
        end(State.FAILED, error);
    }

    private void end(State last, @Nullable Throwable error) {
        synchronized (lock) {
            if (state == State.RUNNING) {
                state = last;
                failure = error;
                lock.notifyAll();
            }
        }
        Consumer consumer = opened;
        if (consumer != null) {
            consumer.stop();
        }
    }

    private void acknowledge(TopicPartition partition, Unacknowledged owned, Unacknowledged.Entry entry) {
        synchronized (lock) {
            if (owned.equals(emitted.get(partition))) {
                int before = owned.size();
                owned.acknowledge(entry);
                unacknowledged -= before - owned.size();
                lock.notifyAll();
            }
        }
    }

    boolean isCurrentThread() {
        return Thread.currentThread().equals(thread);
    }

    /** Returns the reason why the consumer was not closed properly, if there is one. */
    Optional<RuntimeException> awaitEnd() {
        Thread own = requireNonNull(thread);
        try {
            NANOSECONDS.timedJoin(own, Durations.nanos(config.processingTimeout()) + 2 * handoverNanos);
        } catch (InterruptedException e) {
            return Optional.of(Futures.interrupted(e));
        }
        if (own.isAlive()) {
            String text = "the publisher was closed while its subscriber or its last commit was still running;"
                    + " if the subscriber does not hang, raise processingTimeout";
            return Optional.of(new QuorateException("DEADLINE_EXCEEDED", text, false, Outcome.UNKNOWN, null));
        }
        return Optional.ofNullable(closeFailure);
    }

    // ---- the subscription's thread

    private void run() {
        signal(target -> target.onSubscribe(this));
        try {
            if (state() == State.RUNNING) {
                Consumer consumer =
                        opener.apply(config.withCommitMode(CommitMode.MANUAL).withListener(new Handovers()));
                opened = consumer;
                polledNanos = committedNanos = roomNanos = System.nanoTime();
                while (state() == State.RUNNING) {
                    step(consumer);
                }
            }
        } catch (RuntimeException | Error e) {
            fail(e);
        }
        if (state() == State.COMPLETED) {
            // First, so that a subscriber that collects records can finish and acknowledge them.
            signal(Flow.Subscriber::onComplete);
        }
        closeConsumer();
        if (state() == State.FAILED) {
            // Last, so that a subscriber that subscribes again finds the commit.
            signal(target -> target.onError(requireNonNull(failure)));
        }
        // Rule 3.13.
        subscriber = null;
    }

    private State state() {
        synchronized (lock) {
            return state;
        }
    }

    private void signal(java.util.function.Consumer<Flow.Subscriber<? super Delivery>> call) {
        try {
            if (subscriber != null) {
                call.accept(subscriber);
            }
        } catch (RuntimeException | Error e) {
            // Rule 2.13.
            LOG.error("a subscriber has thrown, which cancels its subscription; unacknowledged records come again", e);
            subscriber = null;
            cancel();
        }
    }

    private void step(Consumer consumer) {
        long now = System.nanoTime();
        if (consumer instanceof GroupConsumer member) {
            commitIfDue(member, now);
        }
        boolean wanted;
        ConsumedRecord next;
        synchronized (lock) {
            wanted = wantsRecords();
            next = polled.peek();
        }
        if (wanted && next == null) {
            fetch(consumer, now);
        } else if (now - polledNanos >= tickNanos) {
            pollPaused(consumer, now);
        } else if (wanted && next != null && isOwned(consumer, next)) {
            emit(consumer instanceof GroupConsumer);
        } else {
            // If a record is wanted, the lease has ended. No signal announces its renewal.
            await(() -> state != State.RUNNING || (!wanted && wantsRecords()), polledNanos + tickNanos);
        }
    }

    private boolean wantsRecords() {
        return demand > 0 && unacknowledged < RecordPublisher.MAX_UNACKNOWLEDGED;
    }

    private static boolean isOwned(Consumer consumer, ConsumedRecord record) {
        return !(consumer instanceof GroupConsumer member)
                || member.fencingToken(record.partition()).equals(OptionalLong.of(record.fencingToken()));
    }

    private void fetch(Consumer consumer, long now) {
        if (pausing) {
            pausing = false;
            consumer.resume(paused);
            paused.clear();
        }
        if (!poll(consumer, tickNanos)) {
            // The poll returns early and empty while the client closes.
            await(() -> state != State.RUNNING, now + tickNanos);
        }
    }

    private void pollPaused(Consumer consumer, long now) {
        if (!pausing) {
            pausing = true;
            pause(consumer, consumer.assignment());
        }
        poll(consumer, 0);
        warnIfStuck(now);
    }

    /** Leaves out the partitions that the application's listener has paused, so that they stay paused. */
    private void pause(Consumer consumer, Set<TopicPartition> partitions) {
        Set<TopicPartition> running = new HashSet<>(partitions);
        running.removeAll(consumer.paused());
        paused.addAll(running);
        consumer.pause(running);
    }

    private boolean poll(Consumer consumer, long timeoutNanos) {
        List<ConsumedRecord> records = consumer.poll(Duration.ofNanos(timeoutNanos));
        polledNanos = System.nanoTime();
        synchronized (lock) {
            return polled.addAll(records);
        }
    }

    private void emit(boolean inGroup) {
        Delivery delivery;
        synchronized (lock) {
            ConsumedRecord record = polled.poll();
            if (record == null || state != State.RUNNING) {
                return;
            }
            if (demand != Long.MAX_VALUE) {
                demand--;
            }
            delivery = new Delivery(record, inGroup ? track(record) : () -> {});
        }
        roomNanos = polledNanos;
        signal(target -> target.onNext(delivery));
    }

    private Runnable track(ConsumedRecord record) {
        TopicPartition partition = record.partition();
        Unacknowledged owned = emitted.computeIfAbsent(partition, first -> new Unacknowledged());
        Unacknowledged.Entry entry = owned.add(record.checkpoint());
        unacknowledged++;
        return () -> acknowledge(partition, owned, entry);
    }

    private void warnIfStuck(long now) {
        Map<TopicPartition, Long> first = new HashMap<>();
        synchronized (lock) {
            if (unacknowledged < RecordPublisher.MAX_UNACKNOWLEDGED || now - roomNanos < handoverNanos) {
                return;
            }
            emitted.forEach((partition, owned) -> {
                if (owned.size() > 0) {
                    first.put(partition, owned.firstOffset());
                }
            });
        }
        roomNanos = now;
        LOG.warn("the publisher emits no further record until its subscriber acknowledges these offsets: {}", first);
    }

    private void commitIfDue(GroupConsumer member, long now) {
        if (now - committedNanos < Durations.nanos(config.commitInterval()) || !commit.isDone()) {
            return;
        }
        committedNanos = now;
        member.progress().forEach(this::passEnd);
        commit = commitAsync(member, member.assignment());
    }

    /** Aborted records at the end of a log get no acknowledgement. The commit passes them, so that the lag becomes 0. */
    private void passEnd(TopicPartition partition, Progress progress) {
        long position = progress.position().orElse(0);
        synchronized (lock) {
            boolean areEmitted =
                    polled.isEmpty() || !polled.element().partition().equals(partition);
            if (areEmitted && position > 0 && progress.lag().orElse(1) == 0) {
                emitted.computeIfAbsent(partition, first -> new Unacknowledged())
                        .passTo(new Checkpoint(partition, 0, position));
            }
        }
    }

    private CompletableFuture<?> commitAsync(GroupConsumer member, Set<TopicPartition> partitions) {
        return member.commitAsync(processed(partitions)).whenComplete((nothing, error) -> {
            Throwable cause = error instanceof CompletionException ? error.getCause() : error;
            if (cause instanceof QuorateException refusal && isPassing(refusal)) {
                LOG.warn("a commit has failed, and the member goes on: {}", refusal.getMessage());
            } else if (cause != null) {
                fail(cause);
            }
        });
    }

    private List<Checkpoint> processed(Collection<TopicPartition> partitions) {
        synchronized (lock) {
            return partitions.stream()
                    .map(emitted::get)
                    .filter(Objects::nonNull)
                    .flatMap(owned -> owned.processed().stream())
                    .toList();
        }
    }

    private void await(BooleanSupplier condition, long deadlineNanos) {
        synchronized (lock) {
            long left;
            while (!condition.getAsBoolean() && (left = deadlineNanos - System.nanoTime()) > 0) {
                try {
                    NANOSECONDS.timedWait(lock, left);
                } catch (InterruptedException e) {
                    throw Futures.interrupted(e);
                }
            }
        }
    }

    private void closeConsumer() {
        Consumer consumer = opened;
        opened = null;
        try {
            if (consumer != null) {
                consumer.close();
            }
        } catch (RuntimeException e) {
            LOG.warn("the consumer of a subscription was not closed properly: {}", e.toString());
            closeFailure = e;
        }
    }

    /** Runs within a poll, or on the thread that closes the consumer or its client. */
    private final class Handovers implements PartitionListener {
        @Override
        public void onAssigned(Consumer consumer, Set<TopicPartition> partitions) {
            config.listener().onAssigned(withoutCommits(consumer), partitions);
            if (pausing) {
                pause(consumer, partitions);
            }
        }

        @Override
        public void onRevoked(Consumer consumer, Set<TopicPartition> partitions) {
            try {
                dropPolled(partitions);
                // The client's close has a time limit of its own.
                if (isCurrentThread()) {
                    await(() -> isAbandoned() || areAcknowledged(partitions), System.nanoTime() + handoverNanos);
                }
                config.listener().onRevoked(withoutCommits(consumer), partitions);
                if (consumer instanceof GroupConsumer member) {
                    commitLast(member, partitions);
                }
            } finally {
                forget(partitions);
            }
        }

        private void commitLast(GroupConsumer member, Set<TopicPartition> partitions) {
            if (isCurrentThread() && state() == State.RUNNING) {
                // The member releases the partitions after this commit. A wait would count against the processing
                // timeout.
                commit = commitAsync(member, partitions);
            } else {
                member.commit(processed(partitions));
            }
        }

        @Override
        public void onLost(Consumer consumer, Set<TopicPartition> partitions) {
            dropPolled(partitions);
            forget(partitions);
            config.listener().onLost(withoutCommits(consumer), partitions);
        }

        private boolean isAbandoned() {
            return state == State.CANCELLED || state == State.FAILED;
        }

        private boolean areAcknowledged(Set<TopicPartition> partitions) {
            return partitions.stream().map(emitted::get).allMatch(owned -> owned == null || owned.size() == 0);
        }

        private void dropPolled(Set<TopicPartition> partitions) {
            synchronized (lock) {
                polled.removeIf(record -> partitions.contains(record.partition()));
            }
        }

        private void forget(Set<TopicPartition> partitions) {
            synchronized (lock) {
                emitted.keySet().removeAll(partitions);
                unacknowledged =
                        emitted.values().stream().mapToInt(Unacknowledged::size).sum();
            }
        }
    }

    private static boolean isPassing(QuorateException refusal) {
        return refusal.isTransient() || LOST.contains(refusal.kind());
    }

    /** Hides that the consumer is a member, because its {@code commit()} would cover unacknowledged records. */
    private static Consumer withoutCommits(Consumer consumer) {
        Class<?>[] shown = {Consumer.class};
        return (Consumer) Proxy.newProxyInstance(Consumer.class.getClassLoader(), shown, (proxy, method, arguments) -> {
            try {
                return method.invoke(consumer, arguments);
            } catch (InvocationTargetException e) {
                throw e.getCause();
            }
        });
    }
}
