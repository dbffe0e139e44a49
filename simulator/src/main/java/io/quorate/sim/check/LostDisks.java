/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.check;

import static io.quorate.sim.invariant.Violation.require;

import io.quorate.node.replication.group.MemberId;
import io.quorate.raft.log.NodeId;
import io.quorate.sim.invariant.Invariant;
import io.quorate.sim.model.DurableImages;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Checks promise P10 by tracking the members whose disk was lost. Their last durable state still counts, but they must
 * never act again. Their node returns with new member ids, and only after an operator has readmitted it.
 */
final class LostDisks implements DurableImages {
    private record Member(long groupId, NodeId id) {
        NodeId node() {
            return MemberId.node(id);
        }
    }

    private final DurableImages disks;
    private final Map<Member, Optional<Image>> lost = new HashMap<>();
    /** The members that were opened since their node last lost its disk. */
    private final Set<Member> opened = new HashSet<>();
    /** For each node that has ever lost its disk: whether an operator has asked to readmit it. */
    private final Map<NodeId, Boolean> readmitted = new HashMap<>();

    /** @param disks the disks that the machines have now */
    LostDisks(DurableImages disks) {
        this.disks = disks;
    }

    @Override
    public Optional<Image> of(NodeId member, long groupId) {
        Optional<Image> last = lost.get(new Member(groupId, member));
        return last != null ? last : disks.of(member, groupId);
    }

    /** Saves the member's last durable state. Must be called before the disk is replaced. */
    void onLost(NodeId member, long groupId) {
        lost.computeIfAbsent(new Member(groupId, member), any -> disks.of(member, groupId));
    }

    /** Notes that the node has lost its disk. */
    void onLost(NodeId node) {
        readmitted.putIfAbsent(node, false);
        opened.removeIf(member -> member.node().equals(node));
    }

    /** An operator asks for the node to be readmitted. */
    void onReadmissionAsked(NodeId node) {
        readmitted.replace(node, true);
    }

    void onOpened(NodeId member, long groupId) {
        requireMemory(member, groupId);
        opened.add(new Member(groupId, member));
    }

    /** Checks that the member may act: its disk was not lost, and its node needs no readmission. */
    void requireMemory(NodeId member, long groupId) {
        if (readmitted.isEmpty()) {
            return;
        }
        require(
                !lost.containsKey(new Member(groupId, member)),
                Invariant.VOTES_ONLY_WITH_ITS_MEMORY,
                "%s acts in group %d again, but the disk with its votes and entries was lost",
                member,
                groupId);
        require(
                readmitted.getOrDefault(MemberId.node(member), true),
                Invariant.VOTES_ONLY_WITH_ITS_MEMORY,
                "%s acts in group %d, but its node has lost its disk and was not readmitted",
                member,
                groupId);
    }

    /** Whether the member has its log or is catching up: its node never lost a disk, or opened it after the loss. */
    boolean isThere(NodeId member, long groupId) {
        return !readmitted.containsKey(MemberId.node(member)) || opened.contains(new Member(groupId, member));
    }
}
