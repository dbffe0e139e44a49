/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.workload;

import io.quorate.node.api.AppendListener;
import io.quorate.node.api.AppendTarget;
import io.quorate.node.api.NodeApi;
import io.quorate.node.api.Refusal;
import io.quorate.node.api.Refusal.Reason;
import io.quorate.node.api.Result;
import io.quorate.raft.Prng;
import io.quorate.raft.log.Payload;
import io.quorate.sim.check.SentBatch;
import io.quorate.sim.machine.SimulatedNode;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;

/** Writes bursts of batches to a node, faster than the node can replicate them. Each batch is tried once. */
public final class Flood {
    private final List<SimulatedPartition> partitions;
    private final Clients clients;
    private final Prng prng;
    private final Map<Long, BatchMaker> makers = new TreeMap<>();

    public Flood(List<SimulatedPartition> partitions, Clients clients, Prng prng) {
        this.partitions = partitions;
        this.clients = clients;
        this.prng = prng;
    }

    /** Appends the given number of batches at once to each partition that the node leads. */
    public void at(SimulatedNode node, int batches) {
        node.onLoop(api -> partitions.forEach(partition -> append(api, partition, batches)));
    }

    /** On the node's loop. */
    private void append(NodeApi api, SimulatedPartition partition, int batches) {
        if (!(api.openAppend(partition.name(), OptionalLong.empty()) instanceof Result.Ok<AppendTarget> ok)) {
            return;
        }
        BatchMaker maker = makers.computeIfAbsent(
                partition.groupId(),
                groupId -> new BatchMaker(
                        partition.name() + "-flood", groupId, 0, clients.checker(), clients.options(), prng.split()));
        for (int i = 0; i < batches; i++) {
            SentBatch batch = maker.next(clients.time().nowMillis());
            clients.checker().history().onAttempt(batch);
            ok.value().append(Payload.wrap(batch.bytes().toByteArray()), new Answer(batch));
        }
    }

    /** Called on the node's loop. */
    private final class Answer implements AppendListener {
        private final SentBatch batch;

        private Answer(SentBatch batch) {
            this.batch = batch;
        }

        @Override
        public void onCommitted(long baseOffset, long generation, boolean duplicate) {
            clients.verdict().judge(() -> clients.checker().onAcknowledged(batch, baseOffset, generation, duplicate));
        }

        @Override
        public void onRefused(Refusal refusal) {
            clients.count(refusal);
            clients.requireNotGone("a flood of batches", refusal);
            if (refusal.reason() != Reason.LEADERSHIP_LOST) {
                clients.checker().history().onRefused(batch);
            }
        }
    }
}
