/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.check;

import static io.quorate.sim.invariant.Violation.require;

import io.quorate.raft.log.NodeId;
import io.quorate.sim.invariant.Invariant;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;

/** Checks each base that a replica of one partition takes: what it may have dropped, and when. */
public final class BaseChecker {
    /** The marks of a base; see {@link io.quorate.node.api.Marks}. */
    public record Held(long floor, long sweptOffset, long horizon) {
        private static final Held NONE = new Held(0, 0, 0);
    }

    private final long groupId;
    private final Map<NodeId, Held> held = new TreeMap<>();
    private final Map<NodeId, Long> mostSwept = new TreeMap<>();

    /** By swept offset: the voters when the first base reached it. */
    private final NavigableMap<Long, List<NodeId>> votersAtSweep = new TreeMap<>();

    private long highestHorizon;

    /** No base may reach beyond this offset. */
    private long compactableBelow;

    private BooleanSupplier recordsAreTooYoung = () -> false;
    private BooleanSupplier tombstonesAreTooYoung = () -> false;

    BaseChecker(long groupId) {
        this.groupId = groupId;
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
    public Held heldBy(NodeId member) {
        return held.getOrDefault(member, Held.NONE);
    }

    void onBase(NodeId member, Held base, List<NodeId> voters) {
        require(
                base.floor() <= (recordsAreTooYoung.getAsBoolean() ? 0 : compactableBelow),
                Invariant.COMPACTS_ONLY_AS_SET,
                "%s of group %d takes %s, but the records are too young, or came after compaction was switched off at offset %d",
                member,
                groupId,
                base,
                compactableBelow);
        held.put(member, base);
        mostSwept.merge(member, base.sweptOffset(), Math::max);
        if (votersAtSweep.ceilingKey(base.sweptOffset()) == null) {
            votersAtSweep.put(base.sweptOffset(), voters);
        }
        if (base.horizon() > highestHorizon) {
            highestHorizon = base.horizon();
            checkHorizon(base, voters);
        }
    }

    private void checkHorizon(Held base, List<NodeId> voters) {
        Map.Entry<Long, List<NodeId>> sweep = votersAtSweep.ceilingEntry(base.horizon());
        List<NodeId> unswept = voters.stream()
                .filter(voter -> sweep == null || sweep.getValue().contains(voter))
                .filter(voter -> mostSwept.getOrDefault(voter, 0L) < base.horizon())
                .toList();
        require(
                unswept.isEmpty() && !tombstonesAreTooYoung.getAsBoolean(),
                Invariant.TOMBSTONE_STAYS_ITS_TIME,
                "group %d has %s, but its tombstones are too young, or the members %s have had no sweep over them",
                groupId,
                base,
                unswept);
    }
}
