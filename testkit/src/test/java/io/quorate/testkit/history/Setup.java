/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.testkit.history;

import io.quorate.client.ReadConsistency;
import io.quorate.client.consumer.Consumer;
import io.quorate.client.consumer.ConsumerConfig;
import io.quorate.client.consumer.ConsumerConfig.CommitMode;
import io.quorate.client.consumer.FailurePolicy;
import io.quorate.client.consumer.GroupConsumer;
import io.quorate.client.consumer.PartitionListener;
import io.quorate.client.consumer.TopicPartition;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;

/** The options of one member, and the way in which its application uses it. */
record Setup(ConsumerConfig config, Style style, Set<Habit> habits) {
    static final String DEAD = "dead";
    static final Duration SHORT_PROCESSING = Duration.ofMillis(300);

    enum Style {
        RUN,
        RUN_BATCHES,
        POLL,
        /** It sends each record on, and its work ends on another thread. */
        RUN_PRODUCING;

        boolean takesSingleRecords() {
            return this == RUN || this == RUN_PRODUCING;
        }
    }

    enum Habit {
        /** A run goes on after an exception of its handler. A polling loop never does. */
        RUNS_AGAIN,
        /** The handler changes the arrays of its records. */
        CHANGES_ARRAYS,
        /** The producer of its output stops at a failure. */
        STOPS_AT_FAILURE,
        /** The handler of {@code run} sends each record on, and waits for the acknowledgement. */
        AWAITS_OUTPUT,
        /** A polling loop with transactions polls twice within each. */
        POLLS_IN_TRANSACTION
    }

    private static final PartitionListener COMMITS_WHEN_REVOKED = new PartitionListener() {
        @Override
        public void onRevoked(Consumer consumer, Set<TopicPartition> partitions) {
            ((GroupConsumer) consumer).commit();
        }
    };

    /** A member that nothing keeps from reading to the end. */
    static Setup healthy(Group group) {
        ConsumerConfig config =
                group.database().map(basis(group)::withCheckpoints).orElse(basis(group));
        return new Setup(config, group.transacts() ? Style.RUN_BATCHES : Style.RUN, Set.of());
    }

    private static ConsumerConfig basis(Group group) {
        return ConsumerConfig.DEFAULT
                .withStart(group.start().get())
                .withGapHandler(gap -> {
                    group.ledger().onGap(gap);
                    group.database().ifPresent(database -> database.onGap(gap));
                })
                .withCommitInterval(Duration.ofMillis(20))
                .withSessionTimeout(Duration.ofSeconds(1));
    }

    static Setup draw(SplittableRandom random, Group group) {
        Style style = oneOf(
                random,
                Style.RUN,
                group.transacts() ? Style.POLL : Style.RUN,
                group.transacts() ? Style.RUN_BATCHES : Style.RUN,
                group.transacts() ? Style.POLL : Style.RUN_PRODUCING,
                group.transacts() ? Style.POLL : Style.RUN_PRODUCING,
                Style.RUN_BATCHES,
                Style.POLL);
        ConsumerConfig config = withFreshness(random, basis(group))
                .withCommitMode(oneOf(random, CommitMode.values()))
                .withMaxPollRecords(oneOf(random, 1, 4, 500))
                .withProcessingTimeout(oneOf(random, SHORT_PROCESSING, Duration.ofMinutes(5)));
        config = random.nextInt(4) == 0 ? config.withInstanceId("static") : config;
        config = random.nextBoolean() ? config.withListener(COMMITS_WHEN_REVOKED) : config;
        // An application that stores its checkpoints after the handler has returned must name its store.
        if (group.database().isPresent() && (random.nextInt(3) > 0 || style == Style.RUN_PRODUCING)) {
            config = config.withCheckpoints(group.database().get());
        }
        if (style.takesSingleRecords() && !group.transacts()) {
            config = config.withParallelism(oneOf(random, 1, 4));
            config = policy(random, group).map(config::withFailurePolicy).orElse(config);
        }
        Set<Habit> habits = EnumSet.allOf(Habit.class);
        habits.removeIf(habit -> random.nextBoolean());
        return new Setup(config, style, habits);
    }

    private static ConsumerConfig withFreshness(SplittableRandom random, ConsumerConfig config) {
        ReadConsistency level = oneOf(random, ReadConsistency.values());
        ConsumerConfig fresh = level == ReadConsistency.BOUNDED
                ? config.withMaxStaleness(Duration.ofMillis(oneOf(random, 500, 5_000)))
                : config.withConsistency(level);
        return level != ReadConsistency.LEADER && level != ReadConsistency.READ_UNCOMMITTED && random.nextBoolean()
                ? fresh.withPreferredNode(1 + random.nextInt(3))
                : fresh;
    }

    private static Optional<FailurePolicy> policy(SplittableRandom random, Group group) {
        if (random.nextInt(6) == 0) {
            return Optional.empty();
        }
        FailurePolicy skip = FailurePolicy.skip()
                .withListener((record, cause, attempts) -> group.ledger().onSkipped(record, cause));
        FailurePolicy letters = FailurePolicy.deadLetter(DEAD);
        FailurePolicy policy = oneOf(random, FailurePolicy.stop(), skip, skip, letters, letters, letters)
                .withAttempts(oneOf(random, 1, 3))
                .withBackoff(Duration.ofMillis(oneOf(random, 0, 15)), Duration.ofMillis(15));
        policy = random.nextBoolean() ? policy.withRetryIf(Application.Mishap.class::isInstance) : policy;
        boolean expires = policy.action() != FailurePolicy.Action.STOP && random.nextInt(5) == 0;
        return Optional.of(expires ? policy.withTimeToLive(Duration.ofSeconds(1)) : policy);
    }

    @SafeVarargs
    private static <T> T oneOf(SplittableRandom random, T... choices) {
        return choices[random.nextInt(choices.length)];
    }

    boolean has(Habit habit) {
        return habits.contains(habit);
    }

    boolean givesUp() {
        return config.failurePolicy()
                .filter(policy -> policy.action() != FailurePolicy.Action.STOP)
                .isPresent();
    }

    @Override
    public String toString() {
        return List.of(
                        style,
                        habits,
                        config.commitMode(),
                        config.consistency(),
                        config.instanceId().orElse("dynamic"),
                        config.parallelism() + " handlers",
                        config.checkpoints().isPresent() ? "checkpoints" : "no checkpoints",
                        config.listener().equals(COMMITS_WHEN_REVOKED) ? "a listener" : "no listener",
                        config.processingTimeout(),
                        config.failurePolicy().map(policy -> policy.action() + " " + policy.timeToLive()))
                .toString();
    }
}
