/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.cluster.coordinator;

import io.quorate.node.api.ClusterView;
import io.quorate.node.api.Refusal;
import io.quorate.node.api.Refusal.Reason;
import io.quorate.node.api.Result;
import io.quorate.node.cluster.coordinator.state.Effect;
import io.quorate.node.cluster.coordinator.state.GroupStateMachine;
import io.quorate.node.replication.group.GroupLog;
import io.quorate.node.replication.group.GroupName;
import io.quorate.node.replication.hosting.HostedReplica;
import io.quorate.node.replication.partition.PartitionRefusals;
import io.quorate.node.replication.replica.Replica;
import io.quorate.node.replication.replica.ReplicaContext;
import io.quorate.node.replication.replica.ReplicaListener;
import io.quorate.raft.RaftCore;
import io.quorate.raft.log.EntryId;
import io.quorate.raft.log.NodeId;
import io.quorate.raft.message.Message;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * This node's replica of one partition of the internal topic. While it leads, it has a {@link Coordinator}. Event loop
 * only.
 */
public final class CoordinatorReplica implements HostedReplica, ReplicaListener {
    private static final long LOADING_RETRY_MILLIS = 20;

    private final GroupSettings settings;
    private final TopicCatalog catalog;
    private final GroupStateMachine machine = new GroupStateMachine(this::onResults);
    private final Replica replica;

    private Optional<Coordinator> coordinator = Optional.empty();
    private boolean trimming;

    /** @param cores creates a core from the recovered log */
    public CoordinatorReplica(
            ReplicaContext sharedContext,
            GroupName name,
            GroupLog log,
            Function<GroupLog, RaftCore> cores,
            GroupSettings settings,
            TopicCatalog catalog) {
        this.settings = settings;
        this.catalog = catalog;
        log.state().ifPresent(machine::restore);
        this.replica = new Replica(sharedContext, name, log, cores, machine, this);
    }

    @Override
    public Replica replica() {
        return replica;
    }

    /** Returns the coordinator if this node serves the partition's groups, and otherwise redirects the client. */
    public Result<Coordinator> coordinator() {
        return coordinator.isPresent() && replica.isReadyLeader()
                ? new Result.Ok<>(coordinator.get())
                : new Result.Refused<>(elsewhere());
    }

    private Refusal elsewhere() {
        if (replica.isRunning() && replica.core().role() == RaftCore.Role.LEADER) {
            return Refusal.of(
                            Reason.NO_LEADER,
                            "the leader of " + replica.name().label() + " is still loading its groups")
                    .retryAfter(LOADING_RETRY_MILLIS);
        }
        Refusal redirect = replica.context()
                .locator()
                .elsewhere(replica.name(), replica.core().membership());
        if (replica.isQuarantined() && replica.otherNodes().isEmpty()) {
            return Refusal.of(
                    Reason.CORRUPT_REPLICA,
                    "the only replica of " + replica.name().label() + " is damaged: " + replica.failure());
        }
        return replica.hasFailed() && redirect.reason() != Reason.NOT_LEADER
                ? PartitionRefusals.replicaFailed(replica.name(), replica.failure())
                : redirect;
    }

    /**
     * A leader serves once it has applied the entries of earlier leaders, and its registry knows every partition that
     * they have used. With an older registry it would leave partitions out of assignments.
     */
    private void beginIfReady() {
        if (coordinator.isEmpty() && replica.isReadyLeader() && catalog.hasHeardOf(machine.newestPartition())) {
            coordinator = Optional.of(new Coordinator(replica, machine, catalog, settings));
            coordinator.get().followTopics();
        }
    }

    private void end() {
        Optional<Coordinator> ended = coordinator;
        coordinator = Optional.empty();
        ended.ifPresent(Coordinator::stop);
    }

    public void onRegistryChanged() {
        replica.run(() -> {
            beginIfReady();
            coordinator.ifPresent(Coordinator::followTopics);
        });
    }

    @Override
    public boolean step(NodeId from, Message message) {
        replica.step(from, message);
        return true;
    }

    @Override
    public void housekeep() {
        replica.housekeep();
        replica.run(() -> {
            coordinator.ifPresent(Coordinator::housekeep);
            trim();
        });
    }

    /** Deletes all segments that snapshots cover. It does not wait for absent followers: their snapshot is small. */
    private void trim() {
        if (!trimming && replica.isRunning() && !replica.isBeingReplaced()) {
            trimming = true;
            replica.trim(Long.MAX_VALUE, deleted -> {
                trimming = false;
                if (deleted) {
                    trim();
                }
            });
        }
    }

    @Override
    public ClusterView.GroupView view() {
        return replica.view(0);
    }

    @Override
    public void stop(Refusal toReaders, Runnable onClosed) {
        end();
        replica.stop(onClosed);
    }

    private void onResults(EntryId entry, List<Result<Effect>> results) {
        coordinator.ifPresent(leading -> leading.onResults(entry, results));
    }

    @Override
    public void onApplied(long appliedIndex) {
        coordinator.ifPresent(Coordinator::onApplied);
        beginIfReady();
    }

    @Override
    public void onRestored() {
        end();
    }

    @Override
    public void onLeading(long term) {
        beginIfReady();
    }

    @Override
    public void onLeadershipLost(long term) {
        end();
    }

    @Override
    public void onFailed() {
        end();
    }
}
