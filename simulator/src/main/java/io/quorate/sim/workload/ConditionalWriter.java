/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.workload;

import io.quorate.node.api.AppendListener;
import io.quorate.node.api.AppendTarget;
import io.quorate.node.api.NodeApi;
import io.quorate.node.api.Refusal;
import io.quorate.node.api.Refusal.Reason;
import io.quorate.node.api.Result;
import io.quorate.node.door.access.Actions;
import io.quorate.raft.Prng;
import io.quorate.raft.log.Payload;
import io.quorate.sim.check.GroupOracle;
import io.quorate.sim.check.SentBatch;
import io.quorate.sim.coverage.RareState;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * An idempotent writer that appends only at the end of the log as it knows it, and so races all other writers. It
 * repeats one batch until it gets a success or a conflict. Each attempt draws its version of the batch format.
 *
 * <p>The writer is impatient: it also asks the node that decided its last batch, and keeps listening after a timeout. So
 * attempts reach deposed leaders, and arrive after their sequence was used again.
 */
final class ConditionalWriter {
    private static final int BATCHES = 40;
    private static final int PAUSE_MILLIS_MAX = 600;

    /** Few batches win the race, so a fault would hardly ever hit the answer to one. */
    private static final int LOST_ANSWER_ONE_IN = 3;

    private final String name;
    private final SimulatedPartition partition;
    private final Clients clients;
    private final Prng prng;
    private final BatchMaker batches;

    private int toMake = BATCHES;
    private int lastLeader;
    private long knownEnd;
    private @Nullable SentBatch undecided;

    ConditionalWriter(String name, SimulatedPartition partition, Clients clients, Prng prng) {
        this.name = name;
        this.partition = partition;
        this.clients = clients;
        this.prng = prng;
        this.batches = new BatchMaker(
                name,
                partition.groupId(),
                (prng.nextLong() >>> 1) | 1,
                clients.checker(),
                clients.options(),
                prng.split());
    }

    void start() {
        if (toMake > 0) {
            toMake--;
            undecided = batches.next(clients.time().nowMillis());
            undecided.expectOffset(knownEnd);
            attempt(undecided, lastLeader);
        }
    }

    /** Makes no more batches, but repeats the last one until it is decided. */
    void finish() {
        toMake = 0;
    }

    boolean isDone() {
        return toMake == 0 && undecided == null;
    }

    private void attempt(SentBatch batch, int node) {
        if (batch != undecided) {
            return;
        }
        Attempt attempt = send(batch, node);
        attempt.mayRetry = true;
        clients.timeout(() -> attempt.retry(0));
        if (node != lastLeader) {
            send(batch, lastLeader);
        }
    }

    private Attempt send(SentBatch batch, int node) {
        Attempt attempt = new Attempt(clients.connect(node, prng), batch, prng.nextInt(2) == 0);
        clients.checker().history().onAttempt(batch);
        attempt.port.open(Actions.append(partition.name().topic()), attempt::append, attempt::onRefused);
        return attempt;
    }

    private void onDecided(Attempt attempt, boolean appended, long end) {
        if (attempt.batch != undecided) {
            return;
        }
        if (!appended) {
            batches.takeBack(attempt.batch);
        }
        lastLeader = attempt.port.node().id().value();
        knownEnd = end;
        undecided = null;
        // Without a pause the next batch has a chance to win; with one it mostly loses.
        long pauseMillis = prng.nextInt(2) == 0 ? 0 : prng.nextInt(PAUSE_MILLIS_MAX);
        clients.time().schedule(1_000_000L * pauseMillis, "conditional-pause", this::start);
    }

    /** One request. All but {@link #retry} runs on the node's loop. */
    private final class Attempt implements AppendListener {
        private final GroupOracle log = clients.checker().oracle(partition.groupId());
        private final ClientPort port;
        private final SentBatch batch;
        private final boolean asVersion2;
        private long endBefore;
        private boolean mayRetry;

        Attempt(ClientPort port, SentBatch batch, boolean asVersion2) {
            this.port = port;
            this.batch = batch;
            this.asVersion2 = asVersion2;
        }

        void retry(int node) {
            if (mayRetry) {
                mayRetry = false;
                clients.backOff(prng, () -> attempt(batch, node));
            }
        }

        void append(NodeApi api) {
            endBefore = log.nextOffset();
            Result<AppendTarget> result = api.openAppend(partition.name(), OptionalLong.empty());
            if (result instanceof Result.Ok<AppendTarget> ok) {
                ok.value().append(batch.copy(asVersion2), OptionalLong.empty(), batch.expectedOffset(), this);
            } else if (result instanceof Result.Refused<AppendTarget> refused) {
                onRefused(refused.refusal());
            }
        }

        @Override
        public void onCommitted(long baseOffset, long generation, boolean duplicate) {
            clients.verdict().judge(() -> {
                clients.checker().onAcknowledged(batch, baseOffset, generation, duplicate);
                if (duplicate) {
                    sightDuplicate(
                            log.records().get(log.recordsPosition(baseOffset)).payload());
                }
            });
            if (!duplicate && prng.nextInt(LOST_ANSWER_ONE_IN) == 0) {
                port.reply(() -> retry(port.nodeId()));
            } else {
                port.reply(() -> onDecided(this, true, baseOffset + batch.recordCount()));
            }
        }

        private void sightDuplicate(Payload stored) {
            clients.sightings().met(RareState.CONDITIONAL_RETRY_ACKNOWLEDGED);
            if (!stored.equals(batch.copy(asVersion2))) {
                clients.sightings().met(RareState.DUPLICATE_IN_OTHER_VERSION);
            }
        }

        @Override
        public void onRefused(Refusal refusal) {
            clients.requireNotGone(name, refusal);
            if (refusal.reason() != Reason.LEADERSHIP_LOST) {
                clients.checker().history().onRefused(batch, refusal);
            }
            if (refusal.reason() == Reason.OFFSET_CONFLICT) {
                onConflict(Long.parseLong(refusal.metadata().getOrDefault("next_offset", "-1")));
            } else {
                port.reply(() -> retry(Clients.leaderNamedBy(refusal)));
            }
        }

        private void onConflict(long actual) {
            clients.sightings().met(RareState.APPEND_REFUSED_AS_CONFLICT);
            clients.verdict()
                    .judge(() -> clients.checker().history().onConflict(batch, actual, endBefore, log.nextOffset()));
            port.reply(() -> onDecided(this, false, actual));
        }
    }

    @Override
    public String toString() {
        return name + " (waiting for " + undecided + ")";
    }
}
