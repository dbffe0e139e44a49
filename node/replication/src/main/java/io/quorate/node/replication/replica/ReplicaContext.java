/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.replica;

import io.quorate.node.api.Budget;
import io.quorate.node.feature.Features;
import io.quorate.node.replication.base.Shelf;
import io.quorate.node.replication.bucket.ArchiveSetup;
import io.quorate.node.replication.bucket.PackCache;
import io.quorate.node.replication.bucket.TieredShelf;
import io.quorate.node.replication.disk.DiskWatch;
import io.quorate.node.replication.disk.GivenUpMarks;
import io.quorate.node.replication.disk.ReadTurns;
import io.quorate.node.replication.group.LeaderLocator;
import io.quorate.node.replication.group.ReplicaObserver;
import io.quorate.node.replication.memory.SnapshotBudget;
import io.quorate.node.replication.memory.TailBudget;
import io.quorate.node.replication.memory.UnflushedBudget;
import io.quorate.node.seam.Clock;
import io.quorate.node.seam.GuardedLoop;
import io.quorate.node.seam.Transport;
import io.quorate.node.time.ClusterClock;
import io.quorate.raft.RaftConfig;
import io.quorate.raft.log.NodeId;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/**
 * The services that all replicas of a node share. Only classes that assemble a replica keep all of them.
 *
 * @param self this node
 * @param loop runs the replicas
 * @param time the cluster's time; replicas never read the wall clock
 * @param raft the limits of every group
 * @param turns drains the replicas
 * @param disk tells whether the disk is fit for a leader
 * @param transport sends messages to other nodes
 * @param readExecutor reads entries that are not in memory
 * @param backgroundExecutor saves snapshots, repairs and scrubs
 * @param locator knows the leader of each group
 * @param budget limits the appends under way
 * @param tails limits the entries in memory
 * @param unflushed limits the entries of followers that wait for the disk
 * @param snapshots limits the snapshots that are being sent to followers
 * @param repairs repairs damaged logs
 * @param observer gets the events of the replicas
 * @param features the formats that all nodes understand, and that may therefore be stored and sent
 * @param readTurns limits how many readers use the disk at once
 * @param givenUp marks the copies that give way to another history
 * @param archive empty unless the node has an archive
 */
public record ReplicaContext(
        NodeId self,
        GuardedLoop loop,
        ClusterClock time,
        RaftConfig raft,
        TurnScheduler turns,
        DiskWatch disk,
        Transport transport,
        Executor readExecutor,
        Executor backgroundExecutor,
        LeaderLocator locator,
        Budget budget,
        TailBudget tails,
        UnflushedBudget unflushed,
        SnapshotBudget snapshots,
        RepairDesk.Maker repairs,
        ReplicaObserver observer,
        Features features,
        ReadTurns readTurns,
        GivenUpMarks givenUp,
        Optional<ArchiveAccess> archive) {

    /**
     * The archive, as the replicas of a node use it.
     *
     * @param turns limits the chunks that are read from the bucket at once
     * @param searches limits the searches that wait for the bucket
     * @param retries limits the bytes of the batches that wait for their originals in the bucket
     */
    public record ArchiveAccess(
            ArchiveSetup setup,
            SegmentUpkeep.Archived archived,
            PackCache cache,
            ReadTurns turns,
            Budget searches,
            Budget retries) {
        private static final int MAX_SEARCHES = 256;
        private static final int MAX_RETRY_BYTES = 4 << 20;

        public ArchiveAccess(ArchiveSetup setup, SegmentUpkeep.Archived archived, Clock clock, int maxBatchBytes) {
            this(
                    setup,
                    archived,
                    new PackCache(setup, clock),
                    new ReadTurns(maxBatchBytes),
                    new Budget(MAX_SEARCHES),
                    new Budget(MAX_RETRY_BYTES));
        }
    }

    /** Adds the packs in the bucket to a group's shelf. Neither the read thread nor the background thread may read those. */
    public Shelf tiered(Shelf local, long groupId) {
        return new TieredShelf(local, groupId, archive.map(ArchiveAccess::cache));
    }
    /** A copy for one replica. Its loop reports bugs to {@code onBug} instead of stopping the node. */
    ReplicaContext ofReplica(Consumer<Throwable> onBug) {
        return new ReplicaContext(
                self,
                loop.ofPart(onBug),
                time,
                raft,
                turns,
                disk,
                transport,
                readExecutor,
                backgroundExecutor,
                locator,
                budget,
                tails,
                unflushed,
                snapshots,
                repairs,
                observer,
                features,
                readTurns,
                givenUp,
                archive);
    }
}
