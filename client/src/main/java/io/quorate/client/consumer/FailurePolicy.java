/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.consumer;

import static java.util.Objects.requireNonNull;

import io.quorate.client.internal.net.Durations;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Says what a consumer does with a record whose handler throws: it retries with backoff, and then gives the record up.
 * Immutable: start with {@link #stop}, {@link #skip} or {@link #deadLetter}, and each {@code with} method returns a copy.
 *
 * <p>A member keeps its partitions during a backoff. Attempts are counted in memory, so a new owner of the partition
 * begins at the first one. Each attempt, the listener and the dead letter get the bytes of the log, even if the handler
 * has changed the record's arrays.
 *
 * <p>Some failures say nothing about the record, so they end the run, and the record comes again: an {@link Error}, an
 * interrupt, a refusal of {@link IdempotentHandler}, and a producer that is closed or has stopped at another record.
 * The last three also count as the cause of another exception. Nor is a record given up for an exception that its handler
 * throws while the client closes.
 *
 * <p>A failing record holds up the later records of its partition, or with parallel handlers those of its key. A
 * handover does not wait for a backoff. Close the consumer before the resources that its handler uses, or the policy
 * gives up the records that fail meanwhile. {@link Consumer#poll} ignores the policy.
 */
public final class FailurePolicy {
    /** The fate of a record that is given up. */
    public enum Action {
        STOP,
        SKIP,
        DEAD_LETTER
    }

    /** Hears of records that are skipped or have become dead letters. */
    @FunctionalInterface
    public interface Listener {
        /**
         * Called on the polling thread, before the record can be committed. If this method throws, so does {@code run},
         * and the record comes again.
         *
         * @param cause the last exception; empty if the record has outlived its time to live
         */
        void onGivenUp(ConsumedRecord record, Optional<Exception> cause, int attempts);
    }

    /** Changed only before a policy holds them. */
    private static final class Values {
        private int attempts = 3;
        private Duration firstBackoff = Duration.ofMillis(100);
        private Duration longestBackoff = Duration.ofSeconds(10);
        private Predicate<? super Exception> retried = failure -> true;
        private Optional<Duration> timeToLive = Optional.empty();
        private Listener listener = (record, cause, made) -> {};

        private Values copy() {
            Values copy = new Values();
            copy.attempts = attempts;
            copy.firstBackoff = firstBackoff;
            copy.longestBackoff = longestBackoff;
            copy.retried = retried;
            copy.timeToLive = timeToLive;
            copy.listener = listener;
            return copy;
        }
    }

    private final Action action;
    private final Optional<String> topic;
    private final Values values;

    private FailurePolicy(Action action, Optional<String> topic, Values values) {
        this.action = action;
        this.topic = topic;
        this.values = values;
    }

    /** After the last attempt, {@code run} throws the handler's exception, and the record comes again. */
    public static FailurePolicy stop() {
        return new FailurePolicy(Action.STOP, Optional.empty(), new Values());
    }

    /** After the last attempt, the consumer logs a warning, and the record counts as processed. */
    public static FailurePolicy skip() {
        return new FailurePolicy(Action.SKIP, Optional.empty(), new Values());
    }

    /**
     * After the last attempt, the consumer appends the record to this topic as a {@link DeadLetter}. The record counts
     * as processed when that is acknowledged. If the append fails, {@code run} throws, and the record comes again.
     *
     * <p>The consumer needs the right to write to the topic. The added headers take up to 4 KiB, so give that topic a
     * higher limit for batches than the consumed one. A record with nearly 1,000 headers cannot become a dead letter:
     * reset the group past it. After a crash a record may have two dead letters, or have one although a later attempt
     * has succeeded.
     *
     * @param topic must exist when {@code run} is called
     */
    public static FailurePolicy deadLetter(String topic) {
        if (topic.isBlank()) {
            throw new IllegalArgumentException("the dead-letter topic is blank; name a topic");
        }
        return new FailurePolicy(Action.DEAD_LETTER, Optional.of(topic), new Values());
    }

    /** How often the handler is called for one record at most, the first call included. Default: 3. */
    public FailurePolicy withAttempts(int attempts) {
        if (attempts < 1) {
            throw new IllegalArgumentException("attempts is " + attempts + "; it must be at least 1");
        }
        return with(copy -> copy.attempts = attempts);
    }

    /** The wait before the second attempt. It doubles each time, up to {@code longest}. Default: 100 ms and 10 s. */
    public FailurePolicy withBackoff(Duration first, Duration longest) {
        if (first.isNegative() || longest.compareTo(first) < 0) {
            throw new IllegalArgumentException("the backoff is from " + first + " to " + longest
                    + "; the first must be at least 0, and the longest at least the first");
        }
        return with(copy -> {
            copy.firstBackoff = Durations.clamp(first);
            copy.longestBackoff = Durations.clamp(longest);
        });
    }

    /**
     * Which exceptions are worth a retry. After any other, the record is given up at once. Default: all.
     * An {@link UndecodableRecordException} is never retried. If the predicate throws, the run ends as with {@link #stop}.
     */
    public FailurePolicy withRetryIf(Predicate<? super Exception> retried) {
        return with(copy -> copy.retried = requireNonNull(retried, "retried"));
    }

    /**
     * Gives a record up instead of calling the handler, once its {@link ConsumedRecord#appendTimeMillis} is longer ago
     * than this, both by the cluster's time and by the clock of this machine. Default: records do not expire.
     *
     * @throws IllegalStateException for {@link #stop}, since an expired record would end every run
     */
    public FailurePolicy withTimeToLive(Duration timeToLive) {
        if (action == Action.STOP) {
            throw new IllegalStateException("an expired record would end every run; use skip() or deadLetter(topic)");
        }
        if (timeToLive.compareTo(Duration.ofMillis(1)) < 0) {
            throw new IllegalArgumentException("timeToLive is " + timeToLive + "; it must be at least 1 ms");
        }
        return with(copy -> copy.timeToLive = Optional.of(timeToLive));
    }

    /** Hears of each record that is skipped or has become a dead letter. */
    public FailurePolicy withListener(Listener listener) {
        return with(copy -> copy.listener = requireNonNull(listener, "listener"));
    }

    public Action action() {
        return action;
    }

    public Optional<String> deadLetterTopic() {
        return topic;
    }

    public Optional<Duration> timeToLive() {
        return values.timeToLive;
    }

    public Listener listener() {
        return values.listener;
    }

    /** The wait after this many attempts, of which the last has thrown {@code failure}; empty if no attempt follows. */
    public Optional<Duration> backoffAfter(int attempts, Exception failure) {
        if (attempts >= values.attempts
                || failure instanceof UndecodableRecordException
                || !values.retried.test(failure)) {
            return Optional.empty();
        }
        double doubled = Math.scalb((double) Durations.nanos(values.firstBackoff), attempts - 1);
        return Optional.of(Duration.ofNanos(Math.min((long) doubled, Durations.nanos(values.longestBackoff))));
    }

    private FailurePolicy with(java.util.function.Consumer<Values> change) {
        Values copy = values.copy();
        change.accept(copy);
        return new FailurePolicy(action, topic, copy);
    }
}
