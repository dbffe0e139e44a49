/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.recovery;

import io.quorate.node.api.AppendListener;
import io.quorate.node.api.AppendTarget;
import io.quorate.node.api.Marks;
import io.quorate.node.api.NodeApi;
import io.quorate.node.api.ReadConsistency;
import io.quorate.node.api.ReadSink;
import io.quorate.node.api.ReadSpec;
import io.quorate.node.api.Refusal;
import io.quorate.node.api.Refusal.Reason;
import io.quorate.node.api.Result;
import io.quorate.node.api.TopicPartition;
import io.quorate.node.cluster.recovery.Plan;
import io.quorate.node.replication.partition.LossMarker;
import io.quorate.raft.Prng;
import io.quorate.raft.log.LogEntry;
import io.quorate.raft.log.Payload;
import io.quorate.sim.invariant.Invariant;
import io.quorate.sim.invariant.Violation;
import io.quorate.sim.time.NodeClock;
import io.quorate.wire.RecordBatchBuilder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** An idempotent writer and a reader of one partition. They remember what they were told, and check it later. */
final class PartitionClients {
    private static final int VALUE_BYTES_MAX = 600;

    private final TopicPartition partition;
    private final Prng prng;
    /** By base offset. */
    private final SortedMap<Long, Payload> acknowledged = new TreeMap<>();
    /** The batches that the reader has got, from offset 0 on. */
    private final List<LogEntry> seen = new ArrayList<>();

    private long producerId;
    private long sequence;
    private @Nullable Payload pending;

    PartitionClients(TopicPartition partition, Prng prng) {
        this.partition = partition;
        this.prng = prng;
        producerId = prng.nextLong() | 1;
    }

    TopicPartition partition() {
        return partition;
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
        builder.append(NodeClock.START_MILLIS, null, value.getBytes(StandardCharsets.UTF_8));
        return Payload.wrap(builder.build(producer, 0, first));
    }

    private void send(AppendTarget leader, Payload batch) {
        leader.append(batch, new AppendListener() {
            @Override
            public void onCommitted(long offset, long generation, boolean isDuplicate) {
                Payload earlier = acknowledged.put(offset, batch);
                Violation.require(
                        earlier == null || earlier.equals(batch),
                        Invariant.PLAN_IS_TRUE,
                        "%s has acknowledged two batches at offset %d",
                        partition,
                        offset);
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
        int before = seen.size();
        read(node, position(), ReadConsistency.LOCAL, result -> {
            if (result instanceof Result.Ok<List<LogEntry>> more && seen.size() == before) {
                seen.addAll(more.value());
            }
        });
    }

    /** Where the reader goes on. */
    ReadSpec.From position() {
        LogEntry last = seen.isEmpty() ? null : seen.get(seen.size() - 1);
        return last == null ? new ReadSpec.From.Offset(0) : new ReadSpec.From.Offset(last.nextOffset(), last.term());
    }

    void read(NodeApi node, ReadSpec.From from, ReadConsistency consistency, Consumer<Result<List<LogEntry>>> answer) {
        List<LogEntry> all = new ArrayList<>();
        ReadSink sink = new ReadSink() {
            @Override
            public boolean isReady() {
                return true;
            }

            @Override
            public void onEntries(List<LogEntry> entries, Marks marks) {
                all.addAll(entries);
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
        node.read(partition, new ReadSpec(from, OptionalLong.empty(), 0, false, consistency), sink)
                .ifOkOrElse(session -> {}, sink::onRefused);
    }

    /** Forgets the acknowledgements for which the plan does not vouch. Returns their number. */
    int giveUp(Plan.Group planned) {
        if (planned.verdict() == Plan.Verdict.COMPLETE) {
            return 0;
        }
        SortedMap<Long, Payload> doubted = acknowledged.tailMap(planned.safeOffset());
        int count = doubted.size();
        doubted.clear();
        return count;
    }

    /** Returns the number of acknowledged batches, all of which the log has. */
    int checkAcknowledged(List<LogEntry> log) {
        Map<Long, Payload> stored = new TreeMap<>();
        log.forEach(entry -> stored.put(entry.baseOffset(), entry.payload()));
        acknowledged.forEach((offset, batch) -> Violation.require(
                Objects.equals(batch, stored.get(offset)),
                Invariant.PLAN_IS_TRUE,
                "%s lacks the record that was acknowledged at offset %d",
                partition,
                offset));
        return acknowledged.size();
    }

    /**
     * Checks the answer that the reader has got at its position, and lets it start again from the first record.
     *
     * @return whether it was told that history has changed
     */
    boolean checkReader(List<LogEntry> log, Result<List<LogEntry>> resumed) {
        boolean isWarned = resumed instanceof Result.Refused<?> refused
                && refused.refusal().reason() == Reason.HISTORY_CHANGED;
        Map<Long, LogEntry> stored = new TreeMap<>();
        log.forEach(entry -> stored.put(entry.baseOffset(), entry));
        // An empty record in the place of a damaged one says by itself what has happened.
        boolean hasLost = seen.stream().anyMatch(entry -> Optional.ofNullable(stored.get(entry.baseOffset()))
                .filter(now -> now.payload().equals(entry.payload()) || LossMarker.isOne(now))
                .isEmpty());
        boolean isUnchanged = seen.stream().allMatch(entry -> entry.equals(stored.get(entry.baseOffset())));
        Violation.require(
                isWarned ? !isUnchanged : !hasLost,
                Invariant.READER_IS_WARNED,
                "a reader of %s at %s %s",
                partition,
                position(),
                isWarned ? "is warned without a reason" : "crosses a break unwarned");
        seen.clear();
        return isWarned;
    }
}
