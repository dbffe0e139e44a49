/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.producer;

import io.quorate.client.Admin.TopicInfo;
import io.quorate.client.AppendResult;
import io.quorate.client.LogRecord;
import io.quorate.client.Producer;
import io.quorate.client.ProducerConfig;
import io.quorate.client.QuorateException;
import io.quorate.client.QuorateException.Kind;
import io.quorate.client.QuorateException.Outcome;
import io.quorate.client.internal.net.ClientLoop;
import io.quorate.client.internal.net.Durations;
import io.quorate.client.internal.net.Futures;
import io.quorate.client.internal.net.LoopTasks;
import io.quorate.client.internal.route.Cluster;
import io.quorate.client.internal.route.TopicWatch;
import io.quorate.client.internal.sends.Failures;
import io.quorate.client.internal.sends.SendFuture;
import io.quorate.client.internal.sends.Sends;
import io.quorate.client.internal.session.AppendSessions;
import io.quorate.v1.Topic;
import io.quorate.wire.Partitioner;
import io.quorate.wire.RecordHeader;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.StringJoiner;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A producer. It chooses the partition of records with a key, limits the memory, and follows changes of the topic. One
 * {@link PartitionSender} per partition does the rest.
 */
public final class BatchingProducer implements Producer, TopicWatch.Observer {
    /** When keys move to another partition, their new records wait at most this long for the earlier ones. */
    private static final long LONGEST_HOLD_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final Cluster cluster;
    private final ClientLoop loop;
    private final LoopTasks tasks;
    private final String topic;
    private final ProducerConfig config;
    private final ProducerScope scope;
    private final BufferBudget budget;
    /** The failures that no caller has seen. A flush or the close reports them. */
    private final Failures unseen = new Failures();
    /** The group id of partition 0, which distinguishes this topic from another one of its name. */
    private final long groupId;

    private final Consumer<BatchingProducer> onClosed;
    private final Intake intake;
    private final KeylessRecords keyless;
    /** Indexed by partition. An element is null until its partition gets a record. Copied on every change. */
    private volatile @Nullable PartitionSender[] senders = {};

    private final AtomicBoolean closing = new AtomicBoolean();
    /** Completed when the producer has ended: a readable list of the records that were not acknowledged. */
    private final CompletableFuture<String> ended = new CompletableFuture<>();

    private volatile boolean closed;

    /** @param onClosed called when it has been closed */
    public BatchingProducer(
            Cluster cluster,
            AppendSessions sessions,
            TopicInfo description,
            ProducerConfig config,
            BatchFormat format,
            int maxBatchBytes,
            Optional<TransactionalId> transactionalId,
            Consumer<BatchingProducer> onClosed) {
        this.cluster = cluster;
        this.loop = cluster.loop();
        // No caller waits for these tasks: the senders have their own.
        this.tasks = new LoopTasks(loop, bug -> {});
        this.topic = description.name();
        this.config = config;
        this.groupId = description.partitions().get(0).groupId();
        this.onClosed = onClosed;
        this.budget = new BufferBudget(config.maxBufferedBytes());
        FirstFailure firstFailure = new FirstFailure(config);
        this.scope = new ProducerScope(
                cluster,
                sessions,
                topic,
                config,
                new BatchLimit(maxBatchBytes),
                format,
                new KeySpread(description.partitions().size()),
                budget,
                new DeliveryReports(cluster, topic, budget, firstFailure, unseen),
                firstFailure,
                new Beat(tasks, config.deliveryTimeout()),
                transactionalId);
        this.intake = new Intake(scope, this::sendSoon);
        this.keyless = new KeylessRecords(scope, this::sender);
    }

    ClientLoop loop() {
        return loop;
    }

    /** The memory that its records take now. */
    public long bufferedBytes() {
        return budget.used();
    }

    /** The number of partitions, as far as this producer knows. */
    public int partitions() {
        return scope.spread().partitions();
    }

    /** Begins to observe the topic. Loop only. */
    public void start() {
        cluster.watch(topic).add(this);
    }

    @Override
    public CompletableFuture<AppendResult> send(LogRecord record) {
        return withFuture(callback -> send(config.partition(), record, callback));
    }

    /** A stopped producer throws here. A caller that ignores its futures would otherwise lose all further records. */
    CompletableFuture<AppendResult> withFuture(Consumer<Callback> send) {
        return SendFuture.of(loop, unseen, callback -> {
            // Checked as a part of the send, so that the consumer whose handler sends learns of the refusal.
            checkOpen();
            scope.firstFailure().throwIfStopped();
            send.accept(callback);
        });
    }

    @Override
    public void send(LogRecord record, Callback callback) {
        Sends.include(watched -> send(config.partition(), record, watched), callback);
    }

    /** @param partition must exist; empty lets the record's key decide */
    public void send(OptionalInt partition, LogRecord record, Callback callback) {
        checkOpen();
        try {
            add(partition, record, callback);
        } catch (QuorateException e) {
            refuse(callback, 1, e);
        }
    }

    private void add(OptionalInt partition, LogRecord record, Callback callback) {
        byte[] key = record.key().orElse(null);
        List<RecordHeader> headers = Intake.headers(record);
        long reserved = intake.measure(key, record.value(), headers);
        int partitions = scope.spread().partitions();
        PartitionSender sender = senderOf(partition, key, partitions);
        boolean shared = partitions > 1 && partition.isEmpty();
        intake.reserve(reserved, shared && sender != null ? sender.accumulator() : null);
        if (partitions != scope.spread().partitions()) {
            // The topic has grown while this thread waited for room.
            partitions = scope.spread().partitions();
            sender = senderOf(partition, key, partitions);
        }
        long timestamp = Intake.timestamp(record);
        try {
            if (sender == null) {
                if (keyless.accumulator()
                        .append(PendingBatch.ANYWHERE, timestamp, null, record.value(), headers, callback, reserved)) {
                    keyless.wake();
                }
            } else if (sender.accumulator()
                    .append(partitions, timestamp, key, record.value(), headers, callback, reserved)) {
                sender.wake();
            }
        } catch (IllegalStateException e) {
            budget.release(reserved);
            throw e;
        }
    }

    /** Null if the record may go to any partition. */
    private @Nullable PartitionSender senderOf(OptionalInt partition, byte @Nullable [] key, int partitions) {
        // With one partition there is one order for all records, with and without a key.
        if (partitions == 1 || partition.isPresent()) {
            return sender(partition.orElse(0));
        }
        return key == null ? null : sender(Partitioner.partition(key, partitions));
    }

    /** Sends records to the configured partition, as one batch. The callback hears the result of the first record. */
    void sendWhole(List<LogRecord> records, OptionalLong expectedNextOffset, Callback callback) {
        checkOpen();
        PartitionSender sender = sender(config.partition().orElseThrow());
        try {
            sender.accumulator().append(intake.whole(records, expectedNextOffset, callback));
            sender.wake();
        } catch (QuorateException e) {
            refuse(callback, records.size(), e);
        }
    }

    /** The buffer is full, so no batch may wait for more records. */
    private void sendSoon() {
        if (keyless.accumulator().sendSoon()) {
            keyless.wake();
        }
        for (PartitionSender sender : senders) {
            if (sender != null && sender.accumulator().sendSoon()) {
                sender.wake();
            }
        }
    }

    /** An interrupt is for the calling thread. Every other refusal goes to the callback. */
    private void refuse(Callback callback, int records, QuorateException refusal) {
        if (refusal.kind() == Kind.INTERRUPTED) {
            throw refusal;
        }
        scope.firstFailure().onRefused(refusal);
        tasks.execute(() -> scope.reports().refuse(callback, records, refusal));
    }

    PartitionSender sender(int partition) {
        PartitionSender[] all = senders;
        return partition < all.length && all[partition] != null ? all[partition] : newSender(partition);
    }

    private synchronized PartitionSender newSender(int partition) {
        int length = Math.max(partition + 1, scope.spread().partitions());
        PartitionSender[] all = Arrays.copyOf(senders, Math.max(senders.length, length));
        if (all[partition] == null) {
            all[partition] = new PartitionSender(scope, partition, keyless);
            senders = all;
            if (closed) {
                // close() ran at the same time, and may have missed this sender.
                all[partition].accumulator().close();
            }
        }
        return all[partition];
    }

    private List<PartitionSender> started() {
        return Arrays.stream(senders).filter(Objects::nonNull).toList();
    }

    @Override
    public void onDescribed(Topic description) {
        boolean same = description.getPartitionsCount() > 0
                && description.getPartitions(0).getGroupId() == groupId;
        if (!same) {
            return;
        }
        int maxBatchBytes = description.getConfig().getMaxBatchBytes();
        int limit = maxBatchBytes > 0 ? maxBatchBytes : cluster.maxBatchBytes();
        if (limit > 0) {
            scope.limit().set(limit);
        }
        if (description.getPartitionsCount() > scope.spread().partitions()) {
            spreadOver(description.getPartitionsCount());
        }
        started().forEach(PartitionSender::probe);
    }

    private void spreadOver(int partitions) {
        int before = scope.spread().partitions();
        scope.spread().grow(partitions);
        Flush earlier = new Flush();
        started().forEach(sender -> sender.await(earlier, before));
        earlier.end();
        earlier.done().thenRun(() -> settle(partitions));
        // One partition that accepts nothing must not hold up all the others.
        tasks.schedule(LONGEST_HOLD_NANOS, () -> settle(partitions));
    }

    private void settle(int partitions) {
        scope.spread().settle(partitions);
        started().forEach(PartitionSender::pump);
    }

    @Override
    public void flush() {
        checkOpen();
        loop.await(flushAll());
        throwUnseen();
    }

    private Optional<QuorateException> takeUnseen() {
        return unseen.take("to topic '" + topic + "'");
    }

    private void throwUnseen() {
        Optional<QuorateException> failure = takeUnseen();
        if (failure.isPresent()) {
            throw failure.get();
        }
    }

    private CompletableFuture<Void> flushAll() {
        return loop.call(() -> {
                    Flush flush = new Flush();
                    keyless.await(flush);
                    started().forEach(sender -> sender.await(flush, Integer.MAX_VALUE));
                    flush.end();
                    keyless.wake();
                    started().forEach(PartitionSender::wake);
                    return flush.done();
                })
                .thenCompose(done -> done);
    }

    private void checkOpen() {
        if (closed) {
            throw Closed.exception();
        }
    }

    @Override
    public void close(Duration timeout) {
        loop.checkNotCurrent();
        if (closing.getAndSet(true)) {
            // Another thread is closing it, or has done so and got the exception about missing records.
            Futures.await(ended, Durations.nanos(timeout));
            return;
        }
        long deadlineNanos = loop.nanoTime() + Durations.nanos(timeout);
        closed = true;
        keyless.accumulator().close();
        started().forEach(sender -> sender.accumulator().close());
        budget.close();
        try {
            Futures.await(flushAll(), Durations.nanos(timeout));
        } finally {
            // Also after an interrupted flush: every record must get its result.
            settleAll(deadlineNanos);
            onClosed.accept(this);
        }
        String leftovers = ended.join();
        if (!leftovers.isEmpty()) {
            QuorateException late = new QuorateException(
                    "DEADLINE_EXCEEDED",
                    "closed after " + Durations.millis(timeout) + " ms; not acknowledged: " + leftovers
                            + ". Their callbacks say what is known of each",
                    true,
                    Outcome.UNKNOWN,
                    null);
            takeUnseen().ifPresent(late::addSuppressed);
            throw late;
        }
        throwUnseen();
    }

    private void settleAll(long deadlineNanos) {
        try {
            loop.finishUnlessBlocked(deadlineNanos, this::stop);
        } catch (IllegalStateException clientClosed) {
            if (!ended.isDone()) {
                throw clientClosed;
            }
            // The client was closed meanwhile, which has ended this producer too.
        }
    }

    /** Stops sending. The remaining records fail. Loop only. */
    public void stop() {
        closed = true;
        budget.close();
        scope.beat().stop();
        cluster.watch(topic).remove(this);
        StringJoiner leftovers = new StringJoiner(", ");
        addLeftover(leftovers, keyless.close(), topic);
        for (PartitionSender sender : started()) {
            addLeftover(leftovers, sender.close(), topic + "/" + sender.partition());
        }
        ended.complete(leftovers.toString());
    }

    private static void addLeftover(StringJoiner leftovers, long records, String where) {
        if (records > 0) {
            leftovers.add(records + " records of " + where);
        }
    }

    @Override
    public void close() {
        close(config.deliveryTimeout());
    }
}
