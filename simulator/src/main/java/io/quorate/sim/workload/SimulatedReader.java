/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.workload;

import io.quorate.node.api.Marks;
import io.quorate.node.api.NodeApi;
import io.quorate.node.api.ReadConsistency;
import io.quorate.node.api.ReadSession;
import io.quorate.node.api.ReadSink;
import io.quorate.node.api.ReadSpec;
import io.quorate.node.api.Refusal;
import io.quorate.node.api.Refusal.Reason;
import io.quorate.node.api.Result;
import io.quorate.node.api.Slice;
import io.quorate.node.door.access.Actions;
import io.quorate.raft.Prng;
import io.quorate.sim.check.ReadChecker;
import io.quorate.sim.coverage.RareState;
import io.quorate.sim.invariant.Invariant;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Follows one partition from its start, at its own pace and with a fixed consistency. When a read ends, the reader
 * continues at the same offset, perhaps on another node.
 */
public final class SimulatedReader {
    private final String name;
    private final SimulatedPartition partition;
    private final ReadConsistency consistency;
    private final Clients clients;
    private final Prng prng;
    private final ReadChecker checker;
    private @Nullable Sink current;
    private boolean finished;

    SimulatedReader(
            String name, SimulatedPartition partition, ReadConsistency consistency, Clients clients, Prng prng) {
        this.name = name;
        this.partition = partition;
        this.consistency = consistency;
        this.clients = clients;
        this.prng = prng;
        this.checker = new ReadChecker(clients.checker().oracle(partition.groupId()), name, 0);
    }

    public static ReadConsistency drawConsistency(Prng prng) {
        List<ReadConsistency> offered =
                List.of(ReadConsistency.LEADER, ReadConsistency.LINEARIZABLE_ANY_REPLICA, ReadConsistency.LOCAL);
        return offered.get(prng.nextInt(offered.size()));
    }

    void start() {
        open(0);
    }

    void finish() {
        finished = true;
    }

    /** Stops reading and ignores further answers, because the topic is about to be deleted. */
    void abandon() {
        finished = true;
        Sink last = current;
        current = null;
        if (last != null) {
            last.port.send(door -> last.cancel());
        }
    }

    private void open(int node) {
        if (finished) {
            return;
        }
        Sink opening = new Sink(clients.connect(node, prng));
        current = opening;
        opening.port.open(Actions.read(partition.name().topic()), opening::open, opening::onRefused);
        // A reader cannot tell a dead node from one without new records, so it changes nodes regularly.
        clients.time()
                .schedule(
                        (1 + prng.nextInt(4)) * 1_000_000L * clients.options().timeoutMillis(),
                        "reader-patience",
                        () -> moveOn(opening, 0));
    }

    private void moveOn(Sink from, int node) {
        if (from != current) {
            return;
        }
        clients.sightings().met(RareState.READER_MOVED);
        from.port.send(door -> from.cancel());
        current = null;
        clients.backOff(prng, () -> open(node));
    }

    /** The node's side of one read; everything but the constructor runs on the node's loop. */
    private final class Sink implements ReadSink {
        private final ClientPort port;
        /** The end of the acknowledged records when the read was sent. */
        private final long acknowledgedBefore;

        private final long trimmedBefore;

        /** A refusal may come after the repair of the damage that has caused it. */
        private BooleanSupplier hasMetRot = () -> false;

        private @Nullable ReadSession session;
        private int credit = 1 + prng.nextInt(4);
        private boolean ended;

        private Sink(ClientPort port) {
            this.port = port;
            this.acknowledgedBefore = clients.checker().history().acknowledgedUpTo(partition.groupId());
            this.trimmedBefore = clients.checker().oracle(partition.groupId()).trimmedTo();
        }

        private void judgeEnd(Marks marks) {
            if (this != current) {
                return;
            }
            clients.verdict().judge(() -> {
                if (consistency.isLinearizable()) {
                    checker.onLinearizableEnd(marks.highWatermark(), acknowledgedBefore);
                } else {
                    checker.onHighWatermark(marks.highWatermark());
                }
            });
        }

        private void open(NodeApi api) {
            if (this != current) {
                return;
            }
            hasMetRot = port.node().disk().watchForRot(partition.groupId());
            ReadSpec spec = new ReadSpec(
                    new ReadSpec.From.Offset(checker.position()),
                    OptionalLong.empty(),
                    0,
                    prng.nextInt(4) > 0,
                    consistency);
            Result<ReadSession> result = api.read(partition.name(), spec, this);
            if (result instanceof Result.Ok<ReadSession> ok) {
                session = ok.value();
            } else if (result instanceof Result.Refused<ReadSession> refused) {
                onRefused(refused.refusal());
            }
        }

        private void cancel() {
            if (session != null && !ended) {
                ended = true;
                session.cancel();
            }
        }

        @Override
        public boolean isReady() {
            return credit > 0;
        }

        @Override
        public void onSlice(Slice slice) {
            requireActive();
            if (this != current) {
                return;
            }
            clients.verdict()
                    .require(
                            !consistency.isLinearizable()
                                    || slice.batches().isEmpty()
                                    || slice.batches().get(0).nextOffset() > trimmedBefore,
                            Invariant.READS_ARE_COMMITTED_PREFIX,
                            () -> name + " was given " + slice.batches().get(0) + " after a trim to " + trimmedBefore);
            clients.verdict().judge(() -> checker.onSlice(slice));
            judgeEnd(slice.marks());
            credit--;
            if (credit <= 0) {
                port.reply(() -> port.send(door -> refill()));
            }
        }

        private void refill() {
            credit = 1 + prng.nextInt(4);
            if (session != null && !ended) {
                session.resume();
            }
        }

        @Override
        public void onCaughtUp(Marks marks) {
            requireActive();
            judgeEnd(marks);
        }

        @Override
        public void onEnd(Marks marks) {
            requireActive();
            ended = true;
            judgeEnd(marks);
            if (consistency.isLinearizable() && this == current) {
                // The read must have delivered all records that were acknowledged before it was sent.
                clients.verdict().judge(() -> checker.onLinearizableEnd(checker.position(), acknowledgedBefore));
            }
            port.reply(() -> moveOn(this, 0));
        }

        @Override
        public void onRefused(Refusal refusal) {
            requireActive();
            ended = true;
            if (this == current) {
                clients.requireNotGone(name, refusal);
            }
            clients.verdict()
                    .require(
                            (!consistency.isLinearizable() || refusal.reason() != Reason.BEYOND_TAIL)
                                    && (refusal.reason() != Reason.CORRUPT_REPLICA || hasMetRot.getAsBoolean())
                                    && (refusal.reason() != Reason.ARCHIVE_UNAVAILABLE
                                            || port.node()
                                                    .bucket()
                                                    .orElseThrow()
                                                    .isInTrouble())
                                    && refusal.reason() != Reason.INTERNAL
                                    && refusal.reason() != Reason.INVALID_ARGUMENT,
                            Invariant.ANSWER_PLAUSIBLE,
                            () -> name + " sent a valid request, but was refused: " + refusal);
            if (this == current && refusal.reason() == Reason.TRIMMED) {
                clients.sightings().met(RareState.READER_OVERTAKEN_BY_TRIM);
                long lowWatermark = Long.parseLong(refusal.metadata().get("low_watermark"));
                clients.verdict().judge(() -> checker.onTrimmed(lowWatermark));
            }
            port.reply(() -> moveOn(this, Clients.leaderNamedBy(refusal)));
        }

        private void requireActive() {
            clients.verdict()
                    .require(
                            !ended,
                            Invariant.ANSWER_PLAUSIBLE,
                            () -> name + " got a callback after its read has ended");
        }
    }
}
