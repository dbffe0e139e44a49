/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.warmup;

import io.quorate.logstore.LogStore;
import io.quorate.logstore.LogStoreConfig;
import io.quorate.logstore.StoreIdentity;
import io.quorate.logstore.io.Disk;
import io.quorate.node.api.AppendListener;
import io.quorate.node.api.AppendTarget;
import io.quorate.node.api.Refusal;
import io.quorate.node.api.Refusal.Reason;
import io.quorate.node.api.Result;
import io.quorate.node.replication.disk.DiskLimits;
import io.quorate.node.replication.disk.DiskSpace;
import io.quorate.node.replication.disk.ReadTurns;
import io.quorate.node.replication.group.GroupLog;
import io.quorate.node.replication.group.GroupName;
import io.quorate.node.replication.group.LeaderLocator;
import io.quorate.node.replication.group.ReplicaObserver;
import io.quorate.node.replication.hosting.LeaderBalancer;
import io.quorate.node.replication.partition.PartitionRefusals;
import io.quorate.node.replication.partition.PartitionReplica;
import io.quorate.node.replication.partition.Retention;
import io.quorate.node.replication.repair.NodeRepairs;
import io.quorate.node.replication.repair.ScrubPace;
import io.quorate.node.replication.repair.ScrubSettings;
import io.quorate.node.replication.replica.InflightBudget;
import io.quorate.node.replication.replica.ReplicaContext;
import io.quorate.node.replication.replica.SnapshotBudget;
import io.quorate.node.replication.replica.TailBudget;
import io.quorate.node.replication.replica.TurnScheduler;
import io.quorate.node.seam.GuardedLoop;
import io.quorate.node.seam.PeerMessage;
import io.quorate.node.seam.Transport;
import io.quorate.node.time.ClusterClock;
import io.quorate.raft.Membership;
import io.quorate.raft.Prng;
import io.quorate.raft.RaftConfig;
import io.quorate.raft.RaftCore;
import io.quorate.raft.log.NodeId;
import io.quorate.raft.log.Payload;
import io.quorate.wire.BatchCompressor;
import io.quorate.wire.RecordBatchBuilder;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;

/**
 * Warms up the JVM by running a change of leader in memory. Three replicas of a private group elect a leader, append,
 * hand over with appends under way, and continue after one of them leaves.
 *
 * <p>The first run of that code initialises classes and links call sites. That would block the event loops of the old
 * and the new leader for about 20 ms each. The warm-up pays this cost while no client waits. It has its own loop, logs
 * and messages, and does not touch the node.
 */
public final class LeaderChangeWarmup {
    /** Encodes and decodes a message, as if it went to another node. */
    @FunctionalInterface
    public interface Wire {
        PeerMessage.ForGroup carry(PeerMessage.ForGroup message);
    }

    /**
     * The result of a warm-up.
     *
     * @param acknowledged number of committed batches
     * @param redirected number of batches that were redirected to the new leader
     */
    public record Outcome(int acknowledged, int redirected) {}

    private static final int NODES = 3;
    private static final int BATCHES = 8;
    private static final int TICK_MILLIS = 20;
    /** Time limit of each step, in election timeouts. */
    private static final int STEP_TIMEOUTS = 20;

    private static final int MAX_BATCH_BYTES = 1 << 16;
    private static final RaftConfig RAFT = new RaftConfig(20, 3, 1 << 20, 1 << 20, 16, 1 << 20, 1 << 20);
    private static final LogStoreConfig LOG = new LogStoreConfig(1 << 20, 0, 4096, false);

    private final Wire wire;
    private final WarmupLoop warmupLoop = new WarmupLoop(TICK_MILLIS);
    private final List<WarmupNode> nodes;
    private Optional<Throwable> bug = Optional.empty();
    private int acknowledged;
    private int redirected;

    private LeaderChangeWarmup(Disk disk, Path nowhere, Wire wire) {
        this.wire = wire;
        List<NodeId> members =
                IntStream.rangeClosed(1, NODES).mapToObj(NodeId::new).toList();
        this.nodes = members.stream()
                .map(self -> new WarmupNode(self, new Membership(members), disk, nowhere))
                .toList();
    }

    /**
     * Runs the warm-up on the caller's thread.
     *
     * @param nowhere a path that does not exist on {@code disk}; the warm-up writes nothing there
     * @throws IllegalStateException if a step fails, which points to a bug that real groups would meet too
     */
    public static Outcome play(Disk disk, Path nowhere, Wire wire) {
        LeaderChangeWarmup warmup = new LeaderChangeWarmup(disk, nowhere, wire);
        warmup.play();
        return new Outcome(warmup.acknowledged, warmup.redirected);
    }

    private void play() {
        WarmupNode former = leader();
        append(former);
        await("the batches are acknowledged", () -> acknowledged == BATCHES);

        AppendTarget target = target(former);
        former.balancer.leave(() -> former.hasLeft = true);
        append(target);
        await("appends during the hand-over are redirected", () -> redirected == BATCHES);

        WarmupNode successor = leader();
        append(successor);
        await("the new leader acknowledges appends", () -> acknowledged == 2 * BATCHES);
        await("the former leader leaves", () -> former.hasLeft);

        former.end();
        nodes.forEach(node -> node.partition.disconnected(former.self));
        append(successor);
        await("the two remaining replicas commit appends", () -> acknowledged == 3 * BATCHES);
        nodes.forEach(WarmupNode::end);
        warmupLoop.settle();
    }

    private WarmupNode leader() {
        await("a replica leads", () -> nodes.stream().anyMatch(WarmupNode::leads));
        return nodes.stream().filter(WarmupNode::leads).findFirst().orElseThrow();
    }

    private static AppendTarget target(WarmupNode leader) {
        if (leader.partition.openAppend(OptionalLong.empty()) instanceof Result.Ok<AppendTarget> opened) {
            return opened.value();
        }
        throw new IllegalStateException(leader.self + " leads but refuses appends");
    }

    private void append(WarmupNode leader) {
        append(target(leader));
    }

    private void append(AppendTarget target) {
        for (int i = 0; i < BATCHES; i++) {
            target.append(batch(), new AppendListener() {
                @Override
                public void onCommitted(long baseOffset, long generation, boolean duplicate) {
                    acknowledged++;
                }

                @Override
                public void onRefused(Refusal refusal) {
                    redirected++;
                }
            });
        }
    }

    private static Payload batch() {
        RecordBatchBuilder batch = RecordBatchBuilder.version2(MAX_BATCH_BYTES / 64, BatchCompressor.NONE);
        batch.append(0, null, new byte[] {1});
        return Payload.wrap(batch.build(0, 0, 0));
    }

    private void await(String what, BooleanSupplier condition) {
        warmupLoop.settle();
        for (int tick = 0; !condition.getAsBoolean() && tick < STEP_TIMEOUTS * RAFT.electionTimeoutTicks(); tick++) {
            warmupLoop.tick();
            nodes.forEach(WarmupNode::tick);
            warmupLoop.settle();
        }
        if (bug.isPresent() || !condition.getAsBoolean()) {
            throw new IllegalStateException("the warm-up failed while waiting until " + what, bug.orElse(null));
        }
    }

    /** A simulated node that has only its replica of the group. */
    private final class WarmupNode implements Transport, LeaderLocator {
        private final NodeId self;
        private final GuardedLoop loop = new GuardedLoop(warmupLoop, failure -> bug = Optional.of(failure));
        private final TurnScheduler turns = new TurnScheduler(loop, warmupLoop);
        private final PartitionReplica partition;
        private final LeaderBalancer balancer;
        private boolean hasLeft;
        private boolean ended;

        private WarmupNode(NodeId self, Membership members, Disk disk, Path nowhere) {
            this.self = self;
            DiskLimits limits = new DiskLimits(Integer.MAX_VALUE, 0, 0, 1);
            DiskSpace space = new DiskSpace(self, loop, warmupLoop, disk, nowhere, limits, ReplicaObserver.NONE);
            ReplicaContext context = new ReplicaContext(
                    self,
                    loop,
                    ClusterClock.alone(loop.clock()),
                    RAFT,
                    turns,
                    turns.watchDisk(self, limits, TICK_MILLIS, space, ReplicaObserver.NONE),
                    this,
                    warmupLoop,
                    warmupLoop,
                    this,
                    new InflightBudget(Long.MAX_VALUE),
                    new TailBudget(Long.MAX_VALUE),
                    new SnapshotBudget(),
                    new NodeRepairs(new ScrubPace(loop.clock(), ScrubSettings.DEFAULT)),
                    ReplicaObserver.NONE,
                    feature -> true,
                    new ReadTurns(MAX_BATCH_BYTES));
            LogStore store = LogStore.inMemory(
                    disk,
                    nowhere.resolve(self.toString()),
                    new StoreIdentity("rehearsal", self.value(), GroupName.WARMUP.groupId()),
                    LOG);
            partition = new PartitionReplica(
                    context,
                    GroupName.WARMUP,
                    GroupLog.of(store),
                    log -> new RaftCore(
                            RAFT,
                            self,
                            log.membershipHistory(members),
                            log.store().recovered(),
                            new Prng(self.value())),
                    MAX_BATCH_BYTES,
                    Retention.FOR_EVER);
            balancer = new LeaderBalancer(
                    self,
                    loop,
                    context.disk(),
                    RAFT.electionTimeoutTicks(),
                    () -> List.of(new LeaderBalancer.Member(partition.replica(), Optional.empty())),
                    () -> 0);
        }

        private boolean leads() {
            return !ended && partition.replica().isReadyLeader();
        }

        private void tick() {
            if (!ended) {
                turns.ticked().tick();
                balancer.tick();
            }
        }

        private void end() {
            if (!ended) {
                ended = true;
                partition.stop(PartitionRefusals.shuttingDown(), () -> {});
            }
        }

        private void receive(PeerMessage.ForGroup message, NodeId from) {
            if (!ended) {
                partition.step(from, message.message());
            }
        }

        @Override
        public void send(NodeId to, PeerMessage message) {
            if (message instanceof PeerMessage.ForGroup forGroup) {
                PeerMessage.ForGroup arrived = wire.carry(forGroup);
                nodes.get(to.value() - 1).loop.execute(() -> nodes.get(to.value() - 1)
                        .receive(arrived, self));
            }
        }

        @Override
        public void start(Receiver receiver) {}

        @Override
        public void reach(NodeId peer, String address) {}

        @Override
        public void forget(NodeId peer) {}

        @Override
        public void close() {}

        @Override
        public Refusal elsewhere(GroupName group, Membership voters) {
            return Refusal.of(Reason.NOT_LEADER, self + " does not lead").with("generation", 0);
        }

        @Override
        public Optional<Refusal> noQuorum(GroupName group, Membership voters) {
            return Optional.empty();
        }

        @Override
        public Optional<NodeId> leaderOf(GroupName group) {
            return partition.replica().core().leader();
        }

        @Override
        public void observed(GroupName group, long generation, Optional<NodeId> leader) {}

        @Override
        public void withdrawn(GroupName group) {}
    }
}
