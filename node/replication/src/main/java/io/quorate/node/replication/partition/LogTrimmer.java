/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.partition;

import io.quorate.logstore.SegmentInfo;
import io.quorate.node.api.Breaks;
import io.quorate.node.api.Marks;
import io.quorate.node.api.Result;
import io.quorate.node.replication.base.HeldBase;
import io.quorate.node.replication.base.Manifest;
import io.quorate.node.replication.base.Pack;
import io.quorate.node.replication.disk.DiskSpace;
import io.quorate.node.replication.link.LinkRefusals;
import io.quorate.node.replication.replica.Replica;
import io.quorate.node.replication.replica.ReplicaContext;
import io.quorate.node.seam.GuardedLoop;
import io.quorate.node.time.ClusterClock;
import io.quorate.raft.FollowerStatus;
import io.quorate.raft.RaftCore;
import io.quorate.raft.log.EntryId;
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
 * <p>A replica also deletes the segments below the floor of its own base. That takes no command.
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

    /** A segment cannot be deleted while the log ends at this index; 0 if none waits. */
    private long stuckIndex;

    /** When the leader last looked for old records within a pack. */
    private long splitMillis;

    private boolean erases;

    /** A segment that begins after this index is no recycled file; 0 if that is not looked up yet. */
    private long recycledIndex;

    /** An earlier one cannot be sealed while the log ends at this index; 0 if it does not wait. */
    private long unsealedIndex;

    LogTrimmer(ReplicaContext context, PartitionReplica partition, Retention retention) {
        this.self = context.self();
        this.loop = context.loop();
        this.time = context.time();
        this.space = context.disk().space();
        this.electionTimeoutTicks = context.raft().electionTimeoutTicks();
        this.partition = partition;
        this.retention = retention;
    }

    void setRetention(Retention retention) {
        this.retention = retention;
    }

    /** Sets whether deleted segments must leave no copy on the disk. */
    void setErasing(boolean erases) {
        this.erases = erases;
        recycledIndex = 0;
    }

    /** A snapshot may have taken the place of entries of which the journal still has copies. */
    void onLogReplaced() {
        if (erases) {
            partition.replica().store().deleteSpare();
        }
    }

    /** See {@link PartitionReplica#awaitsEntryAfter}. */
    long stuckIndex() {
        long lastIndex = partition.replica().core().lastIndex();
        return stuckIndex == lastIndex || unsealedIndex == lastIndex ? lastIndex : 0;
    }

    /** Call at intervals while the replica runs. */
    void housekeep() {
        sealOldSegment();
        sealRecycledSegment();
        if (partition.replica().isReadyLeader()) {
            applyRetention();
        }
        step();
    }

    /** Each replica seals on its own, because segment boundaries are not replicated. */
    private void sealOldSegment() {
        Replica replica = partition.replica();
        boolean deletesRecords = retention.millis() > 0 || replica.keepFromOffset() > 0;
        if (deletesRecords && replica.isRunning() && !replica.isBeingReplaced()) {
            List<SegmentInfo> segments = replica.store().segments();
            SegmentInfo active = segments.get(segments.size() - 1);
            if (retention.seals(
                    active, replica.upkeep().recordsSinceMillis(active), replica.keepFromOffset(), time.millis())) {
                replica.upkeep().sealSegment();
            }
        }
    }

    /** A recycled file has deleted records behind its entries. Without a record of its own, nothing else would seal it. */
    private void sealRecycledSegment() {
        Replica replica = partition.replica();
        unsealedIndex = 0;
        if (erases && replica.isRunning() && !replica.isBeingReplaced()) {
            List<SegmentInfo> segments = replica.store().segments();
            SegmentInfo active = segments.get(segments.size() - 1);
            recycledIndex = recycledIndex == 0 ? replica.core().lastIndex() + 1 : recycledIndex;
            if (replica.keepFromOffset() > 0
                    && active.baseIndex() <= recycledIndex
                    && active.nextOffset() == active.baseOffset()) {
                if (active.lastIndex() < active.baseIndex()) {
                    unsealedIndex = active.lastIndex();
                } else {
                    replica.upkeep().sealSegment();
                }
            }
        }
    }

    // ---- the leader decides

    /** Trims up to an offset at a client's request. Only while this member leads. */
    void trimTo(long offset, Consumer<Result<Marks>> answer) {
        PartitionStateMachine machine = partition.machine();
        if (partition.followsLink()) {
            answer.accept(new Result.Refused<>(LinkRefusals.linked(partition.name())));
        } else if (offset > machine.nextOffset()) {
            answer.accept(
                    new Result.Refused<>(PartitionRefusals.beyondTail(partition.name(), offset, machine.nextOffset())));
        } else if (offset <= machine.lowWatermark()) {
            answer.accept(new Result.Ok<>(partition.marks()));
        } else {
            propose(offset, answer);
        }
    }

    /** While a link copies the partition, only the source decides which records go. */
    private Retention inEffect() {
        return partition.followsLink() ? Retention.OFF : retention;
    }

    private void applyRetention() {
        PartitionStateMachine machine = partition.machine();
        long applied = partition.replica().appliedIndex();
        if (underWay > 0) {
            return;
        }
        List<SegmentInfo> segments = partition.replica().store().segments();
        Manifest manifest = partition.replica().base().manifest();
        if (segments.size() == 1 && manifest.packs().isEmpty()) {
            return; // Only sealed segments are deleted.
        }
        long earliest = time.earliestMillis();
        List<SegmentInfo> kept = Retention.withPacks(manifest, segments, machine.lowWatermark());
        // Without its base, the leader cannot tell how old the first records are.
        long lowWatermark = partition.replica().baseState().isLostOrAhead()
                ? machine.lowWatermark()
                : Math.min(
                        inEffect().lowWatermark(kept, applied, machine.lowWatermark(), earliest),
                        partition.heldOffset());
        // A gain of one entry may be just the previous trim. Dropping that would take another trim, without end.
        if (lowWatermark > machine.lowWatermark()
                || inEffect().lacksTime(kept, earliest)
                || Retention.keepFromIndex(segments, applied, replicatedIndex(), lowWatermark)
                        > machine.keepFromIndex() + 1) {
            propose(lowWatermark, ignored -> {});
        } else {
            manifest.packsAfter(lowWatermark).stream().findFirst().ifPresent(pack -> split(pack, earliest));
        }
    }

    /** Trims the old records of the first pack. The next sweep removes them from the disk. */
    private void split(Pack pack, long earliest) {
        Replica replica = partition.replica();
        if (!inEffect().splits(pack, earliest)
                || Math.abs(earliest - splitMillis) < retention.segmentMillis()
                || replica.baseState().isLostOrAhead()) {
            return;
        }
        splitMillis = earliest;
        Retention searched = retention;
        if (pack.minAppendMillis() > 0) {
            trimOld(pack, earliest, searched, 0);
        } else {
            // The first records may have lost their time. They are as old as the next one.
            partition
                    .log()
                    .times()
                    .findOffset(
                            1,
                            found ->
                                    found.ifOkOrElse(dated -> trimOld(pack, earliest, searched, dated), refusal -> {}));
        }
    }

    /** @param datedOffset nothing is trimmed unless the record at this offset is old */
    private void trimOld(Pack pack, long earliest, Retention searched, long datedOffset) {
        Replica replica = partition.replica();
        partition.log().times().findOffset(earliest - searched.millis(), found -> {
            if (found instanceof Result.Ok<Long> first
                    && first.value() > Math.max(replica.lowWatermark(), datedOffset)
                    && partition.heldOffset() > replica.lowWatermark()
                    && inEffect().equals(searched)
                    && replica.isReadyLeader()) {
                propose(Math.min(Math.min(first.value(), pack.nextOffset()), partition.heldOffset()), ignored -> {});
            }
        });
    }

    /** Appends a trim that deletes no record. */
    void appendEmptyEntry() {
        if (underWay == 0) {
            propose(partition.machine().lowWatermark(), ignored -> {});
        }
    }

    /** Only while this member leads. */
    Trim commandFor(long lowWatermark) {
        Replica replica = partition.replica();
        long keepFromIndex = Retention.keepFromIndex(
                replica.store().segments(), replica.appliedIndex(), replicatedIndex(), lowWatermark);
        return new Trim(lowWatermark, keepFromIndex);
    }

    private void propose(long lowWatermark, Consumer<Result<Marks>> answer) {
        underWay++;
        partition.proposals().propose(PartitionCodec.encode(commandFor(lowWatermark)), result -> {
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
    void step() {
        Replica replica = partition.replica();
        if (busy || !replica.isRunning() || replica.isBeingReplaced()) {
            return;
        }
        long keepFromIndex = Math.max(partition.machine().keepFromIndex(), firstNeededIndex());
        if (keepFromIndex <= replica.store().firstIndex()) {
            stuckIndex = 0;
            return;
        }
        busy = true;
        replica.upkeep().trim(keepFromIndex, deleted -> {
            busy = false;
            if (deleted) {
                LOG.debug("{}: deleted a segment on {}", partition.name(), self);
                if (erases || replica.keepFromOffset() == partition.machine().nextOffset()) {
                    // The spare file still holds deleted records, and an empty partition may not overwrite it for a
                    // long time.
                    replica.store().deleteSpare();
                }
                loop.execute(this::step);
            } else {
                replica.upkeep().takeSnapshotOfNoRecords();
                coverFirstSegment();
            }
        });
    }

    /** A trim names the end of a leader's segment. A value that must be erased cannot wait for the next trim. */
    private long firstNeededIndex() {
        Replica replica = partition.replica();
        long firstUntrimmed = erases
                ? Retention.keepFromIndex(
                        replica.store().segments(), replica.appliedIndex(), replicatedIndex(), replica.lowWatermark())
                : 0;
        return Math.max(firstUntrimmed, firstUnpackedIndex());
    }

    /** The first index that the base does not stand in for; 0 without a base. */
    private long firstUnpackedIndex() {
        Replica replica = partition.replica();
        HeldBase base = replica.base();
        if (base.floor() == 0 || !base.isWhole() || replica.baseState().isLostOrAhead()) {
            return 0;
        }
        // Readers need each break, and the manifest knows only those before its last entry.
        EntryId last = base.manifest().lastEntry();
        long lastIndex =
                Breaks.lieBetween(last.term(), replica.appliedId().term()) ? last.index() : replica.appliedIndex();
        return Retention.keepFromIndex(replica.store().segments(), lastIndex, replicatedIndex(), base.floor());
    }

    /** A new member gets the trimmed entries that the archive lacks, and skips their snapshots while it catches up. */
    private boolean hasBacklog() {
        Replica replica = partition.replica();
        List<SegmentInfo> segments = replica.store().segments();
        return replica.upkeep().lastDispensableIndex() != Long.MAX_VALUE
                && segments.size() > 2
                && partition.machine().keepFromIndex() >= segments.get(2).baseIndex();
    }

    /** A segment is deleted once two snapshots cover it. The end of the next segment may be a day away. */
    private void coverFirstSegment() {
        Replica replica = partition.replica();
        if (replica.isRunning()
                && !replica.isBeingReplaced()
                && (firstNeededIndex() > replica.store().firstIndex() || hasBacklog())) {
            boolean isCovered =
                    replica.upkeep().cover(replica.store().segments().get(0).lastIndex(), 2);
            stuckIndex = isCovered ? 0 : replica.appliedIndex();
        }
    }
}
