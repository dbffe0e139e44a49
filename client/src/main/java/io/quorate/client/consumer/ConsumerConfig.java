/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.consumer;

import static java.util.Objects.requireNonNull;

import io.quorate.client.ReadConsistency;
import io.quorate.client.ReaderConfig;
import io.quorate.client.ReaderConfig.Position;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalInt;

/** The settings of a consumer. Immutable: start with {@link #DEFAULT}, and each {@code with} method returns a copy. */
public final class ConsumerConfig {
    /** When a member of a group commits. */
    public enum CommitMode {
        /** Processed records are committed at intervals, before their partition is handed over, and on close. */
        AFTER_PROCESSING,
        /** Only the application commits records. */
        MANUAL
    }

    public static final ConsumerConfig DEFAULT = new ConsumerConfig(new Values());

    private static final int MAX_PARALLELISM = 4_096;

    /** Changed only before a configuration holds them. */
    private static final class Values {
        private Position start = Position.earliest();
        private Optional<CheckpointSource> checkpoints = Optional.empty();
        private ReadConsistency consistency = ReadConsistency.LEADER;
        private Duration maxStaleness = ReaderConfig.fromStart().maxStaleness();
        private OptionalInt preferredNode = OptionalInt.empty();
        private int maxPollRecords = 500;
        private Gap.Handler gapHandler = gap -> {
            throw new GapException(gap);
        };
        private PartitionListener listener = new PartitionListener() {};
        private CommitMode commitMode = CommitMode.AFTER_PROCESSING;
        private Duration commitInterval = Duration.ofSeconds(1);
        private Duration sessionTimeout = Duration.ofSeconds(10);
        private Duration processingTimeout = Duration.ofMinutes(5);
        private Optional<String> instanceId = Optional.empty();
        private Optional<FailurePolicy> failurePolicy = Optional.empty();
        private int parallelism = 1;

        private Values copy() {
            Values copy = new Values();
            copy.start = start;
            copy.checkpoints = checkpoints;
            copy.consistency = consistency;
            copy.maxStaleness = maxStaleness;
            copy.preferredNode = preferredNode;
            copy.maxPollRecords = maxPollRecords;
            copy.gapHandler = gapHandler;
            copy.listener = listener;
            copy.commitMode = commitMode;
            copy.commitInterval = commitInterval;
            copy.sessionTimeout = sessionTimeout;
            copy.processingTimeout = processingTimeout;
            copy.instanceId = instanceId;
            copy.failurePolicy = failurePolicy;
            copy.parallelism = parallelism;
            return copy;
        }
    }

    private final Values values;

    private ConsumerConfig(Values values) {
        this.values = values;
    }

    /**
     * Where a partition without a commit or checkpoint begins: at earliest (the default), latest or a time. A partition
     * that is added while the consumer runs always begins at its first record. So does every partition without a
     * commit once the group has an offset in its topic. Offset 0 is as earliest, but reports
     * trimmed records as a gap.
     *
     * <p>The first member of a consumer group commits latest or the time for all partitions of a topic at once, while
     * it is opened. It cannot do that for a partition without a leader, or while the group has members that read other
     * topics. It then commits each start when it gets the partition, and another owner would begin at offset 0.
     */
    public ConsumerConfig withStart(Position start) {
        if (start instanceof Position.Offset named && named.offset() != 0) {
            throw new IllegalArgumentException("each partition has its own offsets: use withCheckpoints or seek");
        }
        return with(copy -> copy.start = requireNonNull(start, "start"));
    }

    /**
     * Begins each partition at the application's own checkpoint. The commits of a group then only show its lag.
     *
     * <p>With a {@link CheckpointStore}, the handler gets a record only when the one before it in its partition is
     * finished, because a checkpoint covers all earlier records. Parallel handlers then work on different partitions.
     */
    public ConsumerConfig withCheckpoints(CheckpointSource checkpoints) {
        return with(copy -> copy.checkpoints = Optional.of(checkpoints));
    }

    /** Which replicas may answer. Default: only the leader. SESSION leaves BOUNDED as it is, which keeps the session too. */
    public ConsumerConfig withConsistency(ReadConsistency consistency) {
        if (values.consistency == ReadConsistency.BOUNDED && consistency == ReadConsistency.SESSION) {
            return this;
        }
        return with(copy -> copy.consistency = requireNonNull(consistency, "consistency"));
    }

    /** Reads with {@link ReadConsistency#BOUNDED}, from replicas that are at most this far behind: 100 ms or more. */
    public ConsumerConfig withMaxStaleness(Duration bound) {
        // A consumer's reads follow, so they have the same limits.
        Duration checked = ReaderConfig.fromStart()
                .withFollow(true)
                .withMaxStaleness(bound)
                .maxStaleness();
        return withConsistency(ReadConsistency.BOUNDED).with(copy -> copy.maxStaleness = checked);
    }

    /** The node to read from if it can answer. It needs a consistency other than LEADER. */
    public ConsumerConfig withPreferredNode(int preferredNode) {
        return with(copy -> copy.preferredNode = OptionalInt.of(positive("preferredNode", preferredNode)));
    }

    /** The most records that one poll returns. Default: 500. */
    public ConsumerConfig withMaxPollRecords(int maxPollRecords) {
        return with(copy -> copy.maxPollRecords = positive("maxPollRecords", maxPollRecords));
    }

    /** Decides about gaps. The default throws {@link GapException}. */
    public ConsumerConfig withGapHandler(Gap.Handler gapHandler) {
        return with(copy -> copy.gapHandler = requireNonNull(gapHandler, "gapHandler"));
    }

    /** Hears which partitions the consumer gets and gives up. */
    public ConsumerConfig withListener(PartitionListener listener) {
        return with(copy -> copy.listener = requireNonNull(listener, "listener"));
    }

    /** In a group: whether the consumer commits by itself, which is the default. */
    public ConsumerConfig withCommitMode(CommitMode commitMode) {
        return with(copy -> copy.commitMode = requireNonNull(commitMode, "commitMode"));
    }

    /** In a group: how often the consumer commits processed records by itself. Default: 1 s. */
    public ConsumerConfig withCommitInterval(Duration commitInterval) {
        return with(copy -> copy.commitInterval = positive("commitInterval", commitInterval));
    }

    /** In a group: a member that is silent for this long loses its partitions. Default: 10 s. */
    public ConsumerConfig withSessionTimeout(Duration sessionTimeout) {
        return with(copy -> copy.sessionTimeout = positive("sessionTimeout", sessionTimeout));
    }

    /**
     * In a group: the longest time between two polls, or in one call of a handler. After it the member leaves, and
     * joins again with its next poll, which returns half as many records. If one record takes too long twice, the poll
     * throws. Default: 5 minutes.
     */
    public ConsumerConfig withProcessingTimeout(Duration processingTimeout) {
        return with(copy -> copy.processingTimeout = positive("processingTimeout", processingTimeout));
    }

    /**
     * In a group: makes the member static. Its partitions wait for a process with the same id until the session ends,
     * also after {@code close}, so a restart moves nothing.
     *
     * <p>If two processes run with one id, the older one finishes its records and hands its partitions over. Its poll
     * then throws MEMBER_FENCED. So does that of a process that wakes up from a hang after another has taken over its
     * id.
     */
    public ConsumerConfig withInstanceId(String instanceId) {
        if (instanceId.isBlank()) {
            throw new IllegalArgumentException("instanceId is blank; name the instance, or leave the setting out");
        }
        return with(copy -> copy.instanceId = Optional.of(instanceId));
    }

    /**
     * Says what {@link Consumer#run} and {@link Consumer#runProducing} do when the handler throws. Default: they throw
     * the exception at once.
     */
    public ConsumerConfig withFailurePolicy(FailurePolicy failurePolicy) {
        return with(copy -> copy.failurePolicy = Optional.of(failurePolicy));
    }

    /**
     * How many threads call the handler of {@link Consumer#run} or {@link Consumer#runProducing}. The records of one key
     * in one partition are handled one after the other, in order; records without a key in any order. Default: 1, which
     * handles each partition in order on the calling thread.
     *
     * <p>At most 4,096. When a topic gets more partitions, the old and new records of a key that has moved may be
     * handled at the same time. The partition listener is called while no handler runs, and the gap handler when the
     * earlier records of its partition are finished.
     *
     * <p>A handover waits for the running handlers of its partitions; {@code stop} and {@code close} wait for all. For
     * half a second the member still starts waiting records that lie before finished ones, so that it can commit more.
     * The next owner repeats the finished records that could not be committed.
     *
     * <p>A partition is read up to 10,000 records beyond its first unfinished one, and all unfinished records together
     * take up to 32 MiB. One poll may exceed each limit. These rules also hold for a single handler with a failure
     * policy, and for {@code runProducing}.
     *
     * <p>A checkpoint covers all earlier records of its partition. So parallel handlers may store checkpoints only with
     * a {@link CheckpointStore} in {@link #withCheckpoints}.
     */
    public ConsumerConfig withParallelism(int parallelism) {
        if (parallelism > MAX_PARALLELISM) {
            throw new IllegalArgumentException("parallelism is " + parallelism + "; it must be at most "
                    + MAX_PARALLELISM + ", since each handler takes a thread. Start further members instead");
        }
        return with(copy -> copy.parallelism = positive("parallelism", parallelism));
    }

    public Position start() {
        return values.start;
    }

    public Optional<CheckpointSource> checkpoints() {
        return values.checkpoints;
    }

    public ReadConsistency consistency() {
        return values.consistency;
    }

    public Duration maxStaleness() {
        return values.maxStaleness;
    }

    public OptionalInt preferredNode() {
        return values.preferredNode;
    }

    public int maxPollRecords() {
        return values.maxPollRecords;
    }

    public Gap.Handler gapHandler() {
        return values.gapHandler;
    }

    public PartitionListener listener() {
        return values.listener;
    }

    public CommitMode commitMode() {
        return values.commitMode;
    }

    public Duration commitInterval() {
        return values.commitInterval;
    }

    public Duration sessionTimeout() {
        return values.sessionTimeout;
    }

    public Duration processingTimeout() {
        return values.processingTimeout;
    }

    public Optional<String> instanceId() {
        return values.instanceId;
    }

    public Optional<FailurePolicy> failurePolicy() {
        return values.failurePolicy;
    }

    public int parallelism() {
        return values.parallelism;
    }

    private ConsumerConfig with(java.util.function.Consumer<Values> change) {
        Values copy = values.copy();
        change.accept(copy);
        return new ConsumerConfig(copy);
    }

    private static int positive(String name, int value) {
        if (value <= 0) {
            throw new IllegalArgumentException(name + " is " + value + "; it must be more than 0");
        }
        return value;
    }

    private static Duration positive(String name, Duration value) {
        if (value.compareTo(Duration.ofMillis(1)) < 0) {
            throw new IllegalArgumentException(name + " is " + value + "; it must be at least 1 ms");
        }
        return value;
    }
}
