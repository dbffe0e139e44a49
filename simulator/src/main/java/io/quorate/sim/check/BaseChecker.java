/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.check;

import static io.quorate.sim.invariant.Violation.require;

import io.quorate.node.replication.base.Manifest;
import io.quorate.node.replication.base.Pack;
import io.quorate.node.replication.group.MemberId;
import io.quorate.raft.log.EntryId;
import io.quorate.raft.log.NodeId;
import io.quorate.sim.invariant.Invariant;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;

/** Checks each base that a replica of one partition takes: what it may have dropped, and when. */
public final class BaseChecker {
    /** The marks of a base; see {@link io.quorate.node.api.Marks}. */
    public record Held(long floor, long sweptOffset, long horizon) {
        public static Held of(Manifest manifest) {
            return new Held(manifest.floor(), manifest.sweptOffset(), manifest.horizon());
        }
    }

    private final GroupOracle oracle;
    private final Map<NodeId, Manifest> held = new TreeMap<>();
    private final Set<NodeId> neededSnapshot = new TreeSet<>();
    private final Map<NodeId, Long> mostSwept = new TreeMap<>();

    /** By swept offset: the voters when the first base reached it. */
    private final NavigableMap<Long, List<NodeId>> votersAtSweep = new TreeMap<>();

    private boolean mayBeTiered;
    private long highestHorizon;
    private long confirmedOffset;

    /** No base may reach beyond this offset. */
    private long compactableBelow;

    private BooleanSupplier recordsAreTooYoung = () -> false;
    private BooleanSupplier tombstonesAreTooYoung = () -> false;

    BaseChecker(GroupOracle oracle) {
        this.oracle = oracle;
    }

    /** Lets the floor rise by packs that drop nothing. */
    public void expectTiering() {
        mayBeTiered = true;
    }

    boolean mayBeTiered() {
        return mayBeTiered;
    }

    /** From now on, the topic may be compacted. */
    public void onMayBeOn() {
        compactableBelow = Long.MAX_VALUE;
    }

    /** Compaction is surely off, and the log ends here. */
    public void onOff(long nextOffset) {
        compactableBelow = Math.min(compactableBelow, nextOffset);
    }

    /** Each says whether its lag is longer than the whole run, by clocks that can be trusted. */
    public void expectLags(BooleanSupplier ofRecords, BooleanSupplier ofTombstones) {
        recordsAreTooYoung = ofRecords;
        tombstonesAreTooYoung = ofTombstones;
    }

    /** The last base that the member has taken. */
    public Manifest manifestOf(NodeId member) {
        return held.getOrDefault(member, Manifest.NONE);
    }

    public Held heldBy(NodeId member) {
        return Held.of(manifestOf(member));
    }

    public long highestHorizon() {
        return highestHorizon;
    }

    void onSnapshotNeeded(NodeId member) {
        neededSnapshot.add(member);
    }

    void onDiskLost(NodeId node) {
        held.keySet().removeIf(member -> MemberId.node(member).equals(node));
    }

    void onBase(NodeId member, Manifest manifest, boolean isNew, List<NodeId> voters) {
        Held base = Held.of(manifest);
        Manifest before = held.getOrDefault(member, Manifest.NONE);
        require(
                base.floor() >= before.floor(),
                Invariant.KEPT_IS_EVERYWHERE,
                "%s of group %d takes %s, but its floor was %d",
                member,
                oracle.groupId(),
                base,
                before.floor());
        if (isNew && !manifest.name().equals(before.name())) {
            checkLastEntry(member, manifest);
        }
        require(
                compactedOffset(manifest) <= (recordsAreTooYoung.getAsBoolean() ? 0 : compactableBelow),
                Invariant.COMPACTS_ONLY_AS_SET,
                "%s of group %d takes %s, but the records are too young, or came after compaction was switched off at offset %d",
                member,
                oracle.groupId(),
                base,
                compactableBelow);
        held.put(member, manifest);
        mostSwept.merge(member, base.sweptOffset(), Math::max);
        if (votersAtSweep.ceilingKey(base.sweptOffset()) == null) {
            votersAtSweep.put(base.sweptOffset(), voters);
        }
        checkSweptEverywhere(base.horizon(), voters);
        manifest.confirmed().forEach(confirmed -> checkSweptEverywhere(confirmed.sweptOffset(), voters));
        require(
                base.horizon() <= highestHorizon || !tombstonesAreTooYoung.getAsBoolean(),
                Invariant.TOMBSTONE_STAYS_ITS_TIME,
                "group %d has %s, but its tombstones are too young",
                oracle.groupId(),
                base);
        highestHorizon = Math.max(highestHorizon, base.horizon());
    }

    private long compactedOffset(Manifest base) {
        if (base.startOffset() == base.floor() && base.packs().isEmpty()) {
            // For a member that has lost its base, the floor rises over trimmed records whatever the settings are.
            return 0;
        }
        return mayBeTiered
                ? base.packs().stream()
                        .filter(pack -> !pack.isVerbatim())
                        .mapToLong(Pack::nextOffset)
                        .reduce(0, Math::max)
                : base.floor();
    }

    private void checkLastEntry(NodeId member, Manifest base) {
        EntryId last = base.lastEntry();
        require(
                last.index() <= oracle.lastIndex()
                        && oracle.committed().get((int) last.index() - 1).id().equals(last)
                        && oracle.committed().get((int) last.index() - 1).nextOffset() >= base.floor()
                        && oracle.lowWatermarkAt(last.index()) >= base.startOffset(),
                Invariant.BASE_FOLLOWS_THE_LOG,
                "%s of group %d takes a base from offset %d to %d, which does not follow from the log up to %s",
                member,
                oracle.groupId(),
                base.startOffset(),
                base.floor(),
                last);
        require(
                oracle.appliedBy(member) >= last.index() || neededSnapshot.contains(member),
                Invariant.BASE_FOLLOWS_THE_LOG,
                "%s of group %d takes a base of %s, but has applied only index %d, and needs no snapshot",
                member,
                oracle.groupId(),
                last,
                oracle.appliedBy(member));
    }

    /** The time of the tombstones below this offset has begun. */
    private void checkSweptEverywhere(long offset, List<NodeId> voters) {
        if (offset <= confirmedOffset) {
            return;
        }
        confirmedOffset = offset;
        Map.Entry<Long, List<NodeId>> sweep = votersAtSweep.ceilingEntry(offset);
        List<NodeId> unswept = voters.stream()
                .filter(voter -> sweep == null || sweep.getValue().contains(voter))
                .filter(voter -> mostSwept.getOrDefault(voter, 0L) < offset)
                .toList();
        require(
                unswept.isEmpty(),
                Invariant.TOMBSTONE_STAYS_ITS_TIME,
                "group %d counts the time of the tombstones below offset %d, but the members %s have had no sweep over them",
                oracle.groupId(),
                offset,
                unswept);
    }
}
