/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.partition;

import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import io.quorate.logstore.LogStore;
import io.quorate.logstore.LogStoreConfig;
import io.quorate.logstore.StoreIdentity;
import io.quorate.logstore.sim.SimulatedDisk;
import io.quorate.node.api.Budget;
import io.quorate.node.api.Marks;
import io.quorate.node.api.ReadConsistency;
import io.quorate.node.api.ReadSink;
import io.quorate.node.api.ReadSpec;
import io.quorate.node.api.Refusal;
import io.quorate.node.api.Slice;
import io.quorate.node.api.TopicSetting;
import io.quorate.node.api.TopicSettings;
import io.quorate.node.feature.Features;
import io.quorate.node.replication.disk.DiskLimits;
import io.quorate.node.replication.disk.DiskSpace;
import io.quorate.node.replication.disk.GivenUpMarks;
import io.quorate.node.replication.disk.ReadTurns;
import io.quorate.node.replication.group.GroupLog;
import io.quorate.node.replication.group.GroupName;
import io.quorate.node.replication.group.ReplicaObserver;
import io.quorate.node.replication.memory.SnapshotBudget;
import io.quorate.node.replication.memory.TailBudget;
import io.quorate.node.replication.memory.UnflushedBudget;
import io.quorate.node.replication.replica.ReplicaContext;
import io.quorate.node.replication.replica.TurnScheduler;
import io.quorate.node.replication.transaction.NoCoordinators;
import io.quorate.node.seam.Clock;
import io.quorate.node.seam.GuardedLoop;
import io.quorate.node.testing.QueuedLoop;
import io.quorate.node.time.ClusterClock;
import io.quorate.raft.Membership;
import io.quorate.raft.Prng;
import io.quorate.raft.RaftConfig;
import io.quorate.raft.RaftCore;
import io.quorate.raft.log.NodeId;
import java.lang.ref.Reference;
import java.lang.ref.WeakReference;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("A partition without writers")
class PartitionReadsTest {
    private static final NodeId SELF = new NodeId(1);
    private static final Path DATA = Path.of("/data");
    private static final RaftConfig RAFT = new RaftConfig(10, 2, 1000, 1000, 8, 1000, 0);

    private final QueuedLoop queue = new QueuedLoop(new Clock() {
        @Override
        public long nanoTime() {
            return 0;
        }

        @Override
        public long currentTimeMillis() {
            return 0;
        }
    });

    @Test
    @DisplayName("frees a reader that is cancelled while it waits for new records")
    void freesCancelledReader() {
        PartitionReplica partition = emptyFollower();

        WeakReference<ReadSink> sink = followAndCancel(partition);
        try {
            System.gc();

            assertNull(sink.get(), "the partition still refers to the reader's sink");
        } finally {
            Reference.reachabilityFence(partition);
        }
    }

    private WeakReference<ReadSink> followAndCancel(PartitionReplica partition) {
        Sink sink = new Sink();
        ReadSpec follow =
                new ReadSpec(new ReadSpec.From.Latest(), OptionalLong.empty(), 0, true, ReadConsistency.LOCAL);
        partition
                .read(follow, sink)
                .ifOkOrElse(
                        session -> {
                            queue.runAll();
                            assertTrue(sink.caughtUp);
                            session.cancel();
                        },
                        sink::onRefused);
        return new WeakReference<>(sink);
    }

    /** The replica gets no ticks or messages, so it needs neither a transport nor a leader locator. */
    private PartitionReplica emptyFollower() {
        SimulatedDisk disk = new SimulatedDisk(1);
        GuardedLoop loop = queue.guarded();
        TurnScheduler turns = new TurnScheduler(loop, queue, 1 << 20);
        DiskLimits limits = new DiskLimits(20, 0, 0, 100);
        DiskSpace space = new DiskSpace(SELF, loop, queue, disk, DATA, limits, ReplicaObserver.NONE);
        ReplicaContext context = new ReplicaContext(
                SELF,
                loop,
                ClusterClock.alone(loop.clock()),
                RAFT,
                turns,
                turns.watchDisk(SELF, () -> 0, limits, 20, space, ReplicaObserver.NONE),
                null,
                queue,
                queue,
                null,
                new Budget(1000),
                new TailBudget(1000),
                new UnflushedBudget(loop, 1000),
                new SnapshotBudget(),
                (shared, replica) -> null,
                ReplicaObserver.NONE,
                Features.NONE,
                new ReadTurns(1 << 20),
                new GivenUpMarks(disk, DATA),
                Optional.empty());
        LogStore store =
                LogStore.inMemory(disk, DATA, new StoreIdentity("test", 1, 7), new LogStoreConfig(4096, 0, 256, false));
        Membership members = new Membership(List.of(SELF, new NodeId(2), new NodeId(3)));
        return new PartitionReplica(
                context,
                new GroupName(7, "t", 0),
                GroupLog.of(store),
                log -> new RaftCore(RAFT, SELF, log.membershipHistory(members), store.recovered(), new Prng(1)),
                PartitionLog::new,
                new NoCoordinators(),
                ByteLimits.NONE,
                partition -> 0,
                BreakLosses.NONE,
                TopicSettings.DEFAULT.with(TopicSetting.MAX_BATCH_BYTES, 1000L));
    }

    private static final class Sink implements ReadSink {
        boolean caughtUp;

        @Override
        public boolean isReady() {
            return true;
        }

        @Override
        public void onSlice(Slice slice) {}

        @Override
        public void onCaughtUp(Marks marks) {
            caughtUp = true;
        }

        @Override
        public void onEnd(Marks marks) {}

        @Override
        public void onRefused(Refusal refusal) {
            fail(refusal.message());
        }
    }
}
