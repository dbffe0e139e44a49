/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.consumer;

import static java.util.Objects.requireNonNull;

import io.quorate.client.QuorateException;
import io.quorate.client.QuorateException.Kind;
import io.quorate.client.ReaderConfig.Position;
import io.quorate.client.consumer.Consumer.ProducingHandler;
import io.quorate.client.consumer.FailurePolicy;
import io.quorate.client.internal.checkpoint.Overtaking;
import io.quorate.client.internal.net.Durations;
import io.quorate.client.internal.sends.Sends;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Takes the records of one run through handler, retries and acknowledgements, which may all end out of order. The polling
 * thread owns all state. Other threads only post their results.
 *
 * <pre>
 * ready ──► in the handler ──► returned ──► its records are acknowledged ─────► finished
 *   ▲            │ throws                                                          ▲
 *   └─ backoff ◄─┴──► given up ──► skipped, or its dead letter is acknowledged ────┘
 * </pre>
 *
 * The next record of a key is ready when this one has returned or is finished. Being given up is not enough: the dead
 * letter may be refused, and a checkpoint of the next record would cover this one. Any other outcome is a failure of the
 * run: the record stays unfinished, and nothing further starts.
 */
final class Dispatcher {
    /** The result of a handler that has produced nothing. */
    static final CompletionStage<Void> NOTHING = CompletableFuture.completedFuture(null);

    private static final Logger LOG = LoggerFactory.getLogger(Dispatcher.class);
    private static final FailurePolicy NO_POLICY = FailurePolicy.stop().withAttempts(1);
    /** How long a handover goes on to start records that lie before finished ones. It fits into the shortest close. */
    private static final long FILL_NANOS = PollingConsumer.GRACE_NANOS / 2;

    /** How often a handover that waits for its records looks at the clock. */
    static final long HANDOVER_TICK_NANOS = FILL_NANOS / 5;

    private static final long WAIT_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** Names the record in the stack trace of the application's own exception. */
    private static final class Place extends Exception {
        private static final long serialVersionUID = 1L;

        Place(Task task) {
            super("at " + task + ", attempt " + task.attempts, null, false, false);
        }
    }

    private final ConsumerParts parts;
    private final Inbox inbox;
    private final FailurePolicy policy;
    private final ProducingHandler<?> handler;
    private final PollLimit limit;
    private final Windows windows;
    private final Optional<DeadLetterWriter> deadLetters;
    private final HandlerThreads threads;
    private final Queue<Runnable> results = new ConcurrentLinkedQueue<>();
    /** The tasks that are in the handler or wait for an acknowledgement, the oldest first. */
    private final Set<Task> underWay = new LinkedHashSet<>();
    /** How many of those are in the handler. */
    private int running;

    /** Whether the polling thread was interrupted. A handler may hide that in an exception of its own. */
    private boolean interrupted;

    private @Nullable Throwable failure;

    Dispatcher(
            ConsumerParts parts,
            Windows windows,
            PollLimit limit,
            Optional<DeadLetterWriter> deadLetters,
            ProducingHandler<?> handler) {
        this.parts = parts;
        this.inbox = parts.inbox();
        this.policy = parts.config().failurePolicy().orElse(NO_POLICY);
        this.handler = handler;
        this.limit = limit;
        this.windows = windows;
        this.deadLetters = deadLetters;
        this.threads = new HandlerThreads(parts.config().parallelism());
    }

    /** Any thread. */
    HandlerThreads threads() {
        return threads;
    }

    /** @param polling whether this is the polling thread. Another one posts the seek ahead of its handler's result */
    void seek(Cursor cursor, Position position, boolean polling) {
        if (polling) {
            windows.seek(cursor, position);
        } else {
            post(() -> windows.seek(cursor, position));
        }
    }

    private void post(Runnable result) {
        results.add(result);
        inbox.wake();
    }

    /** Applies the results that have come in. Returns whether the run may go on. */
    boolean collect() {
        for (Runnable result = results.poll(); result != null; result = results.poll()) {
            guard(result);
        }
        windows.endBackoffs(parts.loop().nanoTime());
        noteOldest();
        return failure == null;
    }

    /** The application's predicate and listener run within a step, and must not keep later results from counting. */
    private void guard(Runnable step) {
        try {
            step.run();
        } catch (RuntimeException | Error e) {
            fail(e);
        }
    }

    private void noteOldest() {
        inbox.setWorkingSince(
                underWay.isEmpty()
                        ? OptionalLong.empty()
                        : OptionalLong.of(underWay.iterator().next().startNanos));
    }

    /** Starts one record, if one is ready and a thread is free. Returns whether it has. */
    boolean startNext() {
        return mayStart() && start(windows.start());
    }

    /** As {@link #startNext}, for a record that lets a partition commit more before it is handed over. */
    boolean startHole() {
        return mayStart() && start(windows.startHole(this::isFilling));
    }

    private boolean isFilling(Window window) {
        return window.claim().state() == Claim.State.REVOKED
                && window.nanosInHandover(parts.loop().nanoTime()) < FILL_NANOS;
    }

    /** Whether a partition that the consumer is to give up has to wait for its records. */
    boolean isBusyWith(Claim claim) {
        return windows.of(claim)
                .filter(window -> (isFilling(window) && window.hasHole())
                        || underWay.stream()
                                .anyMatch(task -> task.window == window && (task.inHandler || !isLost(task))))
                .isPresent();
    }

    /** Forgets the partitions that the consumer has given up. */
    void dropClosed() {
        underWay.removeIf(task -> task.window.cursor().isClosed());
        noteOldest();
        windows.dropClosed();
    }

    private boolean mayStart() {
        return failure == null && running < parts.config().parallelism();
    }

    private boolean start(@Nullable Task task) {
        if (task == null) {
            return false;
        }
        if (hasExpired(task)) {
            guard(() -> expire(task));
            return true;
        }
        task.attempts++;
        task.inHandler = true;
        begin(task);
        threads.execute(() -> call(task));
        running++;
        return true;
    }

    /** The expired records that follow go along. One round trip for each dead letter would never clear a backlog. */
    private void expire(Task first) {
        giveUp(first, Optional.empty());
        if (deadLetters.isPresent() && !parts.finishesInOrder()) {
            for (Task task = first.next;
                    task != null && hasExpired(task) && task.window.startEarly(task);
                    task = task.next) {
                giveUp(task, Optional.empty());
            }
        }
    }

    private boolean hasExpired(Task task) {
        long appended = task.record.appendTimeMillis();
        Optional<Duration> timeToLive = policy.timeToLive();
        // A node that names no append time sends 0.
        return timeToLive.isPresent()
                && appended > 0
                && parts.cluster().time().isOlder(appended, Durations.millis(timeToLive.get()));
    }

    private void begin(Task task) {
        task.startNanos = parts.loop().nanoTime();
        underWay.add(task);
        noteOldest();
    }

    /** On a handler's thread. */
    private void call(Task task) {
        // Read once: the task belongs to the polling thread again as soon as its result is posted.
        boolean overtakes = task.overtakes;
        if (overtakes) {
            Overtaking.begin();
        }
        Sends sends = Sends.watch();
        try {
            CompletionStage<?> produced = handler.handle(task.restored());
            post(() -> onReturned(task, produced, sends));
        } catch (Throwable thrown) {
            if (!(thrown instanceof InterruptedException) && Causes.includeInterrupt(thrown)) {
                // The handler has taken the interrupt from the thread, and the caller of run may not look for it.
                Thread.currentThread().interrupt();
            }
            boolean byInterrupt = Thread.currentThread().isInterrupted() || thrown instanceof InterruptedException;
            post(() -> onThrown(task, thrown, byInterrupt));
        } finally {
            sends.end();
            if (overtakes) {
                Overtaking.end();
            }
        }
    }

    @SuppressWarnings("ReferenceEquality") // only the constant is known to be complete
    private void onReturned(Task task, CompletionStage<?> produced, Sends sends) {
        leaveHandler(task);
        requireNonNull(produced, "the handler has returned null; return a completed future if it sends nothing");
        if (produced == NOTHING && sends.haveSucceeded()) {
            windows.finish(task);
            return;
        }
        if (!parts.finishesInOrder()) {
            windows.release(task);
        }
        await(
                task,
                produced.thenCompose(_ -> sends.result()),
                () -> windows.finish(task),
                error -> onNotAcknowledged(task, error));
    }

    private void await(Task task, CompletionStage<?> stage, Runnable onDone, Consumer<Throwable> onError) {
        begin(task);
        stage.whenComplete((result, error) -> post(() -> {
            // Otherwise the partition was lost meanwhile.
            if (underWay.contains(task)) {
                end(task);
                if (error == null) {
                    onDone.run();
                } else {
                    Throwable cause = error instanceof CompletionException ? error.getCause() : null;
                    onError.accept(cause == null ? error : cause);
                }
            }
        }));
    }

    private void leaveHandler(Task task) {
        running--;
        task.inHandler = false;
        end(task);
    }

    private void end(Task task) {
        underWay.remove(task);
        limit.onHandled(task.window.claim(), task.record, parts.loop().nanoTime() - task.startNanos);
    }

    /** No retry follows, since the handler may have got later records of the key. */
    private void onNotAcknowledged(Task task, Throwable error) {
        if (error instanceof QuorateException refusal
                && (refusal.kind() == Kind.RECORD_TOO_LARGE || refusal.kind() == Kind.INVALID_ARGUMENT)
                && !Causes.hitEveryRecord(refusal)) {
            giveUp(task, Optional.of(refusal));
        } else {
            // Not the fault of this record: an outage would make the policy give up one record after the other.
            boolean checked = error instanceof Exception && !(error instanceof RuntimeException);
            failAt(task, checked ? new CompletionException(error) : error);
        }
    }

    private void onThrown(Task task, Throwable thrown, boolean byInterrupt) {
        leaveHandler(task);
        if (byInterrupt || interrupted || Causes.hitEveryRecord(thrown) || !(thrown instanceof Exception cause)) {
            failAt(task, thrown);
            return;
        }
        if (policy.action() != FailurePolicy.Action.STOP && parts.cluster().isClosing()) {
            // A client that closes refuses the handler's calls, which says nothing about the record.
            LOG.warn(
                    "the handler has failed at {} while the client closes; it comes again: {}", task, cause.toString());
            return;
        }
        Optional<Duration> backoff;
        try {
            backoff = policy.backoffAfter(task.attempts, cause);
        } catch (RuntimeException inPredicate) {
            // The handler's exception must not get lost. The predicate may also have thrown that very one.
            if (!inPredicate.equals(cause)) {
                cause.addSuppressed(inPredicate);
            }
            failAt(task, cause);
            return;
        }
        if (backoff.isEmpty()) {
            giveUp(task, Optional.of(cause));
            return;
        }
        if (task.attempts == 1) {
            LOG.warn("the handler has failed at {}, and the consumer retries: {}", task, cause.toString());
        }
        windows.backOff(task, parts.loop().nanoTime() + Durations.nanos(backoff.get()));
    }

    /** @param cause empty if the record has expired */
    private void giveUp(Task task, Optional<Exception> cause) {
        if (policy.action() == FailurePolicy.Action.STOP) {
            failAt(task, cause.orElseThrow());
        } else if (task.window.claim().state() == Claim.State.LOST) {
            LOG.debug("{} is left to the next owner of its partition", task);
        } else if (deadLetters.isEmpty()) {
            onGivenUp(task, cause, "is skipped");
        } else {
            DeadLetterWriter writer = deadLetters.get();
            await(
                    task,
                    writer.send(task, cause),
                    () -> onGivenUp(task, cause, "has become a dead letter"),
                    error -> fail(writer.refused(task, cause, error)));
        }
    }

    private void onGivenUp(Task task, Optional<Exception> cause, String fate) {
        policy.listener().onGivenUp(task.restored(), cause, task.attempts);
        LOG.warn(
                "{} {} after {} attempts: {}",
                task,
                fate,
                task.attempts,
                cause.map(Causes::describeForLog).orElse(DeadLetterWriter.EXPIRED));
        windows.finish(task);
    }

    private void failAt(Task task, Throwable thrown) {
        if (failure == null) {
            thrown.addSuppressed(new Place(task));
        }
        fail(thrown);
    }

    private void fail(Throwable thrown) {
        if (failure == null) {
            failure = thrown;
        } else {
            LOG.debug(
                    "a further failure while the run ends; its record comes again: {}", Causes.describeForLog(thrown));
        }
    }

    /**
     * Waits until no handler runs and all acknowledgements are there, except those of lost partitions. After an interrupt
     * it interrupts the handlers, and waits only for them.
     *
     * @param leaving the partitions whose next owner should find no finished record beyond the commit
     */
    void settle(Predicate<Window> leaving) {
        long fillUntil = parts.loop().nanoTime() + FILL_NANOS;
        inbox.setBusySince(OptionalLong.empty());
        while (true) {
            collect();
            if (Thread.interrupted()) {
                interrupted = true;
                threads.interrupt();
            }
            boolean fills = !interrupted && fillUntil - parts.loop().nanoTime() > 0;
            if (fills && mayStart() && start(windows.startHole(leaving))) {
                continue;
            }
            if (running == 0 && (interrupted || underWay.stream().allMatch(Dispatcher::isLost))) {
                break;
            }
            try {
                inbox.turns().awaitWake(WAIT_NANOS);
            } catch (QuorateException interrupt) {
                // The thread is still interrupted, which the next round notices.
            }
        }
        inbox.setBusySince(OptionalLong.of(parts.loop().nanoTime()));
        underWay.clear();
        noteOldest();
        // The waits may have used up a wake that was meant for the caller.
        inbox.wake();
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    private static boolean isLost(Task task) {
        return task.window.claim().state() == Claim.State.LOST;
    }

    /** Ends the run. The records that are unfinished then come again. */
    void close() {
        try {
            settle(window -> true);
        } finally {
            windows.takeBackAll();
            threads.close();
            deadLetters.ifPresent(DeadLetterWriter::close);
        }
    }

    /** @param <E> the checked exception of the handler, which is the only source of checked ones */
    @SuppressWarnings("unchecked")
    <E extends Exception> void throwFailure() throws E {
        if (failure instanceof Error error) {
            throw error;
        }
        if (failure instanceof Exception exception) {
            throw (E) exception;
        }
        if (failure != null) {
            throw new CompletionException(failure);
        }
    }
}
