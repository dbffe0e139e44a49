/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.partition;

import io.quorate.logstore.SegmentInfo;
import io.quorate.node.api.Marks;
import io.quorate.node.api.Result;
import io.quorate.node.replication.disk.DiskSpace;
import io.quorate.node.replication.replica.Replica;
import io.quorate.node.seam.GuardedLoop;
import io.quorate.node.time.ClusterClock;
import io.quorate.raft.FollowerStatus;
import io.quorate.raft.RaftCore;
import io.quorate.raft.log.NodeId;
import java.util.List;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Trims a partition's log. The leader decides where the log starts, and every replica deletes its older segments.
 *
 * <pre>
 *   leader:        retention or an operator ──► Trim(low-water mark, first index to keep) in the log
 *   each replica:  applies it ──► refuses reads below the mark ──► deletes segments that snapshots cover, one by one
 * </pre>
 *
 * <p>The read thread deletes the segments. So earlier reads are finished by then, and later reads know the new start. A
 * follower that lags delays the deletion of a few segments, but not the low-water mark. A follower that has long been
 * silent delays nothing, and gets a snapshot when it returns. Event loop only.
 */
final class LogTrimmer {
    private static final Logger LOG = LoggerFactory.getLogger(LogTrimmer.class);

    /** How long segments are kept for a silent follower, in election timeouts. */
    private static final int SILENT_ELECTION_TIMEOUTS = 10;

    private final NodeId self;
    private final GuardedLoop loop;
    private final ClusterClock time;
    private final DiskSpace space;
    private final int electionTimeoutTicks;
    private final PartitionReplica partition;
    private Retention retention;
    /** How many trims this leader has proposed and not answered yet. */
    private int underWay;

    private boolean busy;

    LogTrimmer(
            NodeId self,
            GuardedLoop loop,
            ClusterClock time,
            DiskSpace space,
            int electionTimeoutTicks,
            PartitionReplica partition,
            Retention retention) {
        this.self = self;
        this.loop = loop;
        this.time = time;
        this.space = space;
        this.electionTimeoutTicks = electionTimeoutTicks;
        this.partition = partition;
        this.retention = retention;
    }

    void setRetention(Retention retention) {
        this.retention = retention;
    }

    /** Call at intervals while the replica runs. */
    void housekeep() {
        sealOldSegment();
        if (partition.replica().isReadyLeader()) {
            applyRetention();
        }
        step();
    }

    /** Each replica seals on its own, because segment boundaries are not replicated. */
    private void sealOldSegment() {
        Replica replica = partition.replica();
        boolean deletesRecords = retention.millis() > 0 || partition.machine().lowWatermark() > 0;
        if (deletesRecords && replica.isRunning() && !replica.isBeingReplaced()) {
            List<SegmentInfo> segments = replica.store().segments();
            if (retention.seals(
                    segments.get(segments.size() - 1),
                    replica.upkeep().recordsSinceMillis(),
                    partition.machine().lowWatermark(),
                    time.millis())) {
                replica.upkeep().sealSegment();
            }
        }
    }

    // ---- the leader decides

    /** Trims up to an offset at a client's request. Only while this member leads. */
    void trimTo(long offset, Consumer<Result<Marks>> answer) {
        PartitionStateMachine machine = partition.machine();
        if (offset > machine.nextOffset()) {
            answer.accept(
                    new Result.Refused<>(PartitionRefusals.beyondTail(partition.name(), offset, machine.nextOffset())));
        } else if (offset <= machine.lowWatermark()) {
            answer.accept(new Result.Ok<>(partition.marks()));
        } else {
            propose(offset, answer);
        }
    }

    private void applyRetention() {
        PartitionStateMachine machine = partition.machine();
        long applied = partition.replica().appliedIndex();
        if (underWay > 0) {
            return;
        }
        List<SegmentInfo> segments = partition.replica().store().segments();
        if (segments.size() == 1) {
            return; // Only sealed segments are deleted.
        }
        long earliest = time.earliestMillis();
        long lowWatermark = retention.lowWatermark(segments, applied, machine.lowWatermark(), earliest);
        // A gain of one entry may be just the previous trim. Dropping that would take another trim, without end.
        if (lowWatermark > machine.lowWatermark()
                || retention.lacksTime(segments, earliest)
                || Retention.keepFromIndex(segments, applied, replicatedIndex(), lowWatermark)
                        > machine.keepFromIndex() + 1) {
            propose(lowWatermark, ignored -> {});
        }
    }

    private void propose(long lowWatermark, Consumer<Result<Marks>> answer) {
        Replica replica = partition.replica();
        long keepFromIndex = Retention.keepFromIndex(
                replica.store().segments(), replica.appliedIndex(), replicatedIndex(), lowWatermark);
        underWay++;
        partition.proposals().propose(PartitionCodec.encode(new Trim(lowWatermark, keepFromIndex)), result -> {
            underWay--;
            answer.accept(result.map(applied -> partition.marks()));
            if (result instanceof Result.Ok) {
                step();
            }
        });
    }

    /**
     * The last index that is durable on all followers that the trim waits for. It does not wait for followers that have
     * long been silent; they get a snapshot later. If this disk is full, it waits for no follower.
     */
    private long replicatedIndex() {
        RaftCore core = partition.replica().core();
        long least = core.durableIndex();
        if (space.isFull()) {
            return least;
        }
        int patienceTicks = SILENT_ELECTION_TIMEOUTS * electionTimeoutTicks;
        for (FollowerStatus follower : core.followers()) {
            if (follower.silentTicks() < patienceTicks) {
                least = Math.min(least, follower.matchIndex());
            }
        }
        return least;
    }

    // ---- every replica follows

    /** Deletes the next trimmed segment, if there is one. */
    private void step() {
        Replica replica = partition.replica();
        long keepFromIndex = partition.machine().keepFromIndex();
        if (busy
                || !replica.isRunning()
                || replica.isBeingReplaced()
                || keepFromIndex <= replica.store().firstIndex()) {
            return;
        }
        busy = true;
        replica.trim(keepFromIndex, deleted -> {
            busy = false;
            if (deleted) {
                LOG.debug("{}: deleted a segment on {}", partition.name(), self);
                if (partition.machine().lowWatermark() == partition.machine().nextOffset()) {
                    // The spare file still holds deleted records, and an empty partition may not overwrite it for a
                    // long time.
                    replica.store().deleteSpare();
                }
                loop.execute(this::step);
            } else {
                replica.upkeep().takeSnapshotOfNoRecords();
            }
        });
    }
}
