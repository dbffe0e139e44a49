/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.recovery;

import io.quorate.node.NodeRuntime;
import io.quorate.node.api.AppendListener;
import io.quorate.node.api.AppendTarget;
import io.quorate.node.api.Breaks;
import io.quorate.node.api.Marks;
import io.quorate.node.api.NodeApi;
import io.quorate.node.api.ReadConsistency;
import io.quorate.node.api.ReadSink;
import io.quorate.node.api.ReadSpec;
import io.quorate.node.api.Refusal;
import io.quorate.node.api.Refusal.Reason;
import io.quorate.node.api.Result;
import io.quorate.node.api.Slice;
import io.quorate.node.api.StoredBatch;
import io.quorate.node.api.TopicPartition;
import io.quorate.raft.Prng;
import io.quorate.raft.log.Payload;
import io.quorate.sim.check.GivenUp;
import io.quorate.sim.invariant.Invariant;
import io.quorate.sim.invariant.Violation;
import io.quorate.sim.machine.UncheckedNode;
import io.quorate.sim.time.NodeClock;
import io.quorate.wire.RecordBatchBuilder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** An idempotent writer and a reader of one partition. They remember what they were told, and check it later. */
final class PartitionClients {
    private static final int VALUE_BYTES_MAX = 600;
    private static final int PAUSES_ONE_IN = 30;

    private final TopicPartition partition;
    private final GivenUp givenUp;
    private final Prng prng;
    private final PartitionHistory history;

    /** The batches that the reader has got, from offset 0 on. */
    private final List<StoredBatch> seen = new ArrayList<>();

    private int lifeOfLastSeen;
    private long horizon;

    /** Whether the reader waits for the next check. By then, its position and the breaks after it may be in the base. */
    private boolean pauses;

    private long acknowledged;
    private long producerId;
    private long sequence;
    private @Nullable Payload pending;

    PartitionClients(TopicPartition partition, GivenUp givenUp, Prng prng) {
        this.givenUp = givenUp;
        this.partition = partition;
        this.prng = prng;
        history = new PartitionHistory(partition);
        producerId = prng.nextLong() | 1;
    }

    TopicPartition partition() {
        return partition;
    }

    boolean isCompacted() {
        return KeyedRecords.isCompacted(partition.topic());
    }

    /** The highest horizon since {@link #readAll} was last called. */
    long horizon() {
        return horizon;
    }

    PartitionHistory history() {
        return history;
    }

    /** Counts the acknowledgements. */
    long acknowledged() {
        return acknowledged;
    }

    /** Sends the pending batch again, or else a new one. Now and then it adds a batch of no producer. */
    void write(NodeApi node) {
        if (node.openAppend(partition, OptionalLong.empty()) instanceof Result.Ok<AppendTarget> leader) {
            Payload batch = pending != null ? pending : batch(producerId, sequence);
            pending = batch;
            send(leader.value(), batch);
            if (prng.nextInt(2) == 0) {
                send(leader.value(), batch(0, 0));
            }
        }
    }

    private Payload batch(long producer, long first) {
        RecordBatchBuilder builder = new RecordBatchBuilder(256);
        String value = prng.nextLong() + ".".repeat(prng.nextInt(VALUE_BYTES_MAX));
        if (isCompacted()) {
            return KeyedRecords.batch(producer, first, value.getBytes(StandardCharsets.UTF_8), prng);
        }
        builder.append(NodeClock.START_MILLIS, null, value.getBytes(StandardCharsets.UTF_8));
        return Payload.wrap(builder.build(producer, 0, first));
    }

    private void send(AppendTarget leader, Payload batch) {
        Runnable appended = history.beforeAppend(batch);
        long sentMoment = givenUp.moment();
        leader.append(batch, new AppendListener() {
            @Override
            public void onCommitted(long offset, long generation, boolean isDuplicate) {
                history.onAcknowledged(offset, isDuplicate ? 0 : generation, batch);
                acknowledged++;
                if (!isDuplicate) {
                    history.onAppended(offset, sentMoment);
                    appended.run();
                }
                if (Objects.equals(batch, pending)) {
                    pending = null;
                    sequence++;
                }
            }

            @Override
            public void onRefused(Refusal refusal) {
                boolean hasLostSequence =
                        refusal.reason() == Reason.OUT_OF_SEQUENCE || refusal.reason() == Reason.UNKNOWN_PRODUCER;
                if (hasLostSequence && Objects.equals(batch, pending)) {
                    pending = null;
                    producerId = prng.nextLong() | 1;
                    sequence = 0;
                }
            }
        });
    }

    /** Lets the reader go on at any replica. */
    void read(NodeApi node) {
        pauses |= isCompacted() && !seen.isEmpty() && prng.nextInt(PAUSES_ONE_IN) == 0;
        if (pauses) {
            return;
        }
        int before = seen.size();
        read(node, position(), 0, ReadConsistency.LOCAL, result -> {
            if (result instanceof Result.Ok<List<StoredBatch>> more && seen.size() == before) {
                onSeen(more.value());
            }
        });
    }

    void onSeen(List<StoredBatch> batches) {
        if (seen.addAll(batches)) {
            lifeOfLastSeen = history.life();
        }
    }

    /** Where the reader goes on. */
    private ReadSpec.From position() {
        StoredBatch last = seen.isEmpty() ? null : seen.get(seen.size() - 1);
        return last == null
                ? new ReadSpec.From.Earliest()
                : new ReadSpec.From.Offset(last.nextOffset(), last.generation());
    }

    /** @param maxRecords 0 for all */
    void read(
            NodeApi node,
            ReadSpec.From from,
            long maxRecords,
            ReadConsistency consistency,
            Consumer<Result<List<StoredBatch>>> answer) {
        List<StoredBatch> all = new ArrayList<>();
        ReadSink sink = new ReadSink() {
            @Override
            public boolean isReady() {
                return true;
            }

            @Override
            public void onSlice(Slice slice) {
                slice.batches().forEach(history::onRead);
                all.addAll(slice.batches());
                horizon = Math.max(horizon, slice.marks().horizon());
            }

            @Override
            public void onCaughtUp(Marks marks) {
                // The read does not follow.
            }

            @Override
            public void onEnd(Marks marks) {
                answer.accept(new Result.Ok<>(all));
            }

            @Override
            public void onRefused(Refusal refusal) {
                answer.accept(new Result.Refused<>(refusal));
            }
        };
        node.read(partition, new ReadSpec(from, OptionalLong.empty(), maxRecords, false, consistency), sink)
                .ifOkOrElse(session -> {}, sink::onRefused);
    }

    /** Returns the whole log, as the first of these nodes serves it. */
    List<StoredBatch> readAll(UncheckedCluster cluster, List<UncheckedNode> nodes) {
        horizon = 0;
        Result<List<StoredBatch>> all = ask(cluster, nodes, new ReadSpec.From.Earliest());
        if (all instanceof Result.Ok<List<StoredBatch>> log) {
            return log.value();
        }
        throw Violation.of(Invariant.CONVERGENCE, "%s cannot be read: %s", partition, all);
    }

    /** Each replica must serve all that is promised. Returns the log of the last one. */
    List<StoredBatch> checkReplicas(UncheckedCluster cluster) {
        SortedMap<Long, Payload> promised = history.promised();
        List<StoredBatch> log = List.of();
        for (UncheckedNode holder : cluster.holdersOf(partition)) {
            log = readAll(cluster, List.of(holder));
            history.checkKept(promised, log, horizon);
            checkMarkers(log);
        }
        return log;
    }

    /** A marker counts as the record at its offset, so it may stand only where the operator has accepted a loss. */
    void checkMarkers(List<StoredBatch> log) {
        log.stream()
                .filter(KeyedRecords::isLoss)
                .forEach(marker -> Violation.require(
                        givenUp.mayHaveLostAll(partition.groupId(), marker.baseOffset(), marker.nextOffset()),
                        Invariant.GIVEN_UP_ONLY_WHEN_LOST,
                        "%s has empty records from offset %d to %d, and nobody has accepted the loss of all of them",
                        partition,
                        marker.baseOffset(),
                        marker.nextOffset() - 1));
    }

    /** Returns the first linearizable answer that is about the position, and not about the replica. */
    private Result<List<StoredBatch>> ask(UncheckedCluster cluster, List<UncheckedNode> nodes, ReadSpec.From from) {
        List<Result<List<StoredBatch>>> answers = new ArrayList<>();
        // Reads share a slow bucket, so each further one would hold up the first.
        List<NodeRuntime> reading = new ArrayList<>();
        Consumer<NodeRuntime> readOnce = runtime -> {
            if (reading.contains(runtime)) {
                return;
            }
            reading.add(runtime);
            read(runtime.api(), from, 0, ReadConsistency.LINEARIZABLE_ANY_REPLICA, answer -> {
                reading.remove(runtime);
                if (answer instanceof Result.Ok
                        || Stream.of(Reason.HISTORY_CHANGED, Reason.BEYOND_TAIL, Reason.TRIMMED)
                                .anyMatch(answer::isRefusedAs)) {
                    answers.add(answer);
                }
            });
        };
        cluster.await(
                "a read of " + partition + " at "
                        + nodes.stream().map(UncheckedNode::id).toList(),
                () -> {
                    nodes.forEach(node -> node.onLoop(readOnce));
                    cluster.pass(UncheckedCluster.STEP_MILLIS);
                    return !answers.isEmpty();
                });
        return answers.get(0);
    }

    /**
     * Checks the answer that the reader gets at its position, and lets it start again from the first record.
     *
     * @return whether it was told that history has changed
     */
    boolean checkReader(UncheckedCluster cluster, List<StoredBatch> log) {
        Result<List<StoredBatch>> resumed = ask(cluster, cluster.nodes, position());
        boolean isWarned = resumed.isRefusedAs(Reason.HISTORY_CHANGED);
        long generation = cluster.nodes.stream()
                .flatMap(node -> node.replica(partition.groupId()).stream())
                .mapToLong(replica -> replica.raft().term())
                .reduce(0, Math::max);
        checkWarning(isWarned, log, generation);
        seen.clear();
        pauses = false;
        return isWarned;
    }

    /** @param generation the highest of any replica */
    void checkWarning(boolean isWarned, List<StoredBatch> log, long generation) {
        NavigableMap<Long, StoredBatch> stored = new TreeMap<>();
        log.forEach(entry -> stored.put(entry.baseOffset(), entry));
        long firstStored = log.isEmpty() ? 0 : log.get(0).baseOffset();
        long first = isCompacted() ? Math.min(firstStored, history.trimmedBelow()) : firstStored;
        // An empty record in the place of a damaged one says by itself what has happened.
        boolean hasLost = seen.stream()
                .filter(entry -> entry.baseOffset() >= first && !mayBeCompacted(entry, stored))
                .anyMatch(entry -> Optional.ofNullable(stored.get(entry.baseOffset()))
                        .filter(now -> now.payload().equals(entry.payload())
                                || KeyedRecords.isLoss(now)
                                || KeyedRecords.isLoss(entry))
                        .isEmpty());
        Violation.require(
                isWarned ? mayBeWarned(log, first, generation) : !hasLost,
                Invariant.READER_IS_WARNED,
                "a reader of %s at %s %s",
                partition,
                position(),
                isWarned ? "is warned without a reason" : "crosses a break unwarned");
    }

    /**
     * The product compares only the offset and the generation of the reader's last record with its log. A base knows its
     * breaks, so compaction hides nothing. The product warns about a kept record in one case: a later break is trimmed,
     * and nothing tells any more on which side of it the reader was.
     *
     * <p>A needless warning passes only where a reader cannot tell it from these:
     *
     * <ul>
     *   <li>The log begins exactly at the break, or compaction has removed all records before that. The break's own entry
     *       may or may not be trimmed then.
     *   <li>A break or a loss has left the record in doubt, and a trim or compaction has removed all that would show its
     *       fate.
     * </ul>
     *
     * @param first no trim has removed a record from this offset on
     */
    private boolean mayBeWarned(List<StoredBatch> log, long first, long generation) {
        if (seen.isEmpty() || !Breaks.lieBetween(0, generation)) {
            return false;
        }
        StoredBatch last = seen.get(seen.size() - 1);
        // By Raft's log matching, such a log has had all that the reader has seen.
        if (log.stream()
                .anyMatch(
                        entry -> entry.generation() == last.generation() && entry.nextOffset() >= last.nextOffset())) {
            return false;
        }
        boolean isBreakTrimmed = last.nextOffset() <= first
                && Breaks.lieBetween(last.generation(), log.get(0).generation());
        return isBreakTrimmed || mayBeLost(last);
    }

    private boolean mayBeLost(StoredBatch last) {
        long sentMoment = history.sentMoment(last.baseOffset());
        return (lifeOfLastSeen != history.life() && !history.hasInSameGeneration(last))
                || (givenUp.mayHaveLostSince(partition.groupId(), sentMoment)
                        && givenUp.mayHaveLostAt(partition.groupId(), last.nextOffset() - 1));
    }

    /** The record is gone, and the one before its place does not show that another history has given its offset again. */
    private static boolean mayBeCompacted(StoredBatch entry, NavigableMap<Long, StoredBatch> stored) {
        Map.Entry<Long, StoredBatch> before = stored.floorEntry(entry.baseOffset());
        return !KeyedRecords.isLoss(entry)
                && KeyedRecords.sharedKeyOf(entry.payload()).isPresent()
                && (before == null
                        || (before.getKey() < entry.baseOffset()
                                && before.getValue().generation() <= entry.generation()));
    }
}
