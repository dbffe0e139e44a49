/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.transaction;

import io.quorate.node.api.AppendListener;
import io.quorate.node.api.NodeApi;
import io.quorate.node.api.Refusal;
import io.quorate.node.api.Refusal.Reason;
import io.quorate.node.api.TopicPartition;
import io.quorate.node.api.TransactionRef;
import io.quorate.node.door.access.Actions;
import io.quorate.raft.Prng;
import io.quorate.sim.check.SentBatch;
import io.quorate.sim.workload.ClientPort;
import io.quorate.sim.workload.Clients;
import java.util.ArrayDeque;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Sends some batches of a transaction to one partition, all at once, and repeats those that are not acknowledged. */
final class Appends {
    private static final int GIVES_UP_ONE_IN = 20;
    private static final int IMPATIENCE_MILLIS_MAX = 10;

    private final TopicPartition partition;
    private final TransactionRef transaction;
    private final ArrayDeque<SentBatch> outstanding;
    private final Shared shared;
    private final Clients clients;
    private final Prng prng;
    private final Consumer<Boolean> then;

    /** Only the answers on this connection count; null between two. */
    private @Nullable ClientPort current;

    /** @param then gets whether all batches are acknowledged. Otherwise some may still be appended */
    Appends(
            TopicPartition partition,
            TransactionRef transaction,
            List<SentBatch> batches,
            Shared shared,
            Prng prng,
            Consumer<Boolean> then) {
        this.partition = partition;
        this.transaction = transaction;
        this.outstanding = new ArrayDeque<>(batches);
        this.shared = shared;
        this.clients = shared.clients();
        this.prng = prng;
        this.then = then;
    }

    void start() {
        ClientPort port = clients.connect(shared.leaders().getOrDefault(partition.groupId(), 0), prng);
        current = port;
        List<SentBatch> batches = List.copyOf(outstanding);
        shared.mishaps()
                .send(
                        port,
                        () -> port.open(
                                Actions.append(partition.topic()),
                                api -> append(port, api, batches),
                                refusal -> onRefused(port, refusal)),
                        () -> retry(port, prng.nextInt(3) == 0 ? 0 : port.nodeId()));
        if (prng.nextInt(GIVES_UP_ONE_IN) == 0) {
            // The abort then races with the partition's question to the coordinator.
            clients.after(prng.nextInt(IMPATIENCE_MILLIS_MAX), "writer-gives-up", () -> {
                if (port == current) {
                    end(false);
                }
            });
        }
    }

    /** On the node's loop. */
    private void append(ClientPort port, NodeApi api, List<SentBatch> batches) {
        api.openAppend(partition, OptionalLong.empty(), transaction)
                .ifOkOrElse(
                        target -> batches.forEach(batch -> {
                            clients.checker().history().onAttempt(batch);
                            target.append(batch.copy(!transaction.enlists()), new Answer(port, batch));
                        }),
                        refusal -> onRefused(port, refusal));
    }

    /** Checks an answer at once, on the node's loop. */
    private final class Answer implements AppendListener {
        private final ClientPort port;
        private final SentBatch batch;

        Answer(ClientPort port, SentBatch batch) {
            this.port = port;
            this.batch = batch;
        }

        @Override
        public void onCommitted(long baseOffset, long generation, boolean duplicate) {
            clients.verdict().judge(() -> clients.checker().onAcknowledged(batch, baseOffset, generation, duplicate));
            port.reply(() -> {
                if (port == current && outstanding.remove(batch) && outstanding.isEmpty()) {
                    shared.leaders().put(partition.groupId(), port.nodeId());
                    end(true);
                }
            });
        }

        @Override
        public void onRefused(Refusal refusal) {
            if (refusal.reason() != Reason.LEADERSHIP_LOST) {
                clients.checker().history().onRefused(batch);
            }
            Appends.this.onRefused(port, refusal);
        }
    }

    private void onRefused(ClientPort port, Refusal refusal) {
        shared.requireValid("an append to " + partition, refusal);
        port.reply(() -> {
            if (refusal.retryMayHelp(true)) {
                retry(port, Clients.leaderNamedBy(refusal));
            } else if (port == current) {
                end(false);
            }
        });
    }

    private void retry(ClientPort failed, int node) {
        if (failed != current) {
            return;
        }
        shared.leaders().put(partition.groupId(), node);
        if (prng.nextInt(GIVES_UP_ONE_IN) == 0) {
            end(false);
        } else {
            current = null;
            clients.backOff(prng, this::start);
        }
    }

    private void end(boolean isAcknowledged) {
        current = null;
        then.accept(isAcknowledged);
    }
}
