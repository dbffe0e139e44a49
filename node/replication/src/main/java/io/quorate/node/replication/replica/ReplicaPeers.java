/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.replica;

import io.quorate.node.replication.group.MemberId;
import io.quorate.raft.FollowerStatus;
import io.quorate.raft.Membership;
import io.quorate.raft.RaftCore;
import io.quorate.raft.TransferResult;
import io.quorate.raft.log.NodeId;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Deals with the other members of a replica's group: it lists and changes them, hands the leadership to one, and tells the core when
 * one is lost. Event loop only.
 */
public final class ReplicaPeers {
    private final Replica replica;

    ReplicaPeers(Replica replica) {
        this.replica = replica;
    }

    /** The nodes of the group's other members. */
    public List<NodeId> otherNodes() {
        return core().membership().others(core().self()).stream()
                .map(MemberId::node)
                .distinct()
                .toList();
    }

    List<NodeId> membersOn(NodeId node) {
        return core().membership().others(core().self()).stream()
                .filter(member -> MemberId.node(member).equals(node))
                .toList();
    }

    /** Takes the next step towards this membership; see {@link RaftCore#changeMembership}. */
    public void changeMembership(Membership wanted) {
        replica.runInput(() -> core().changeMembership(wanted, replica.context().disk()::isFit));
    }

    /** Whether this member leads, and exactly this membership is both current and committed. */
    public boolean hasSettledOn(Membership wanted) {
        return replica.isReadyLeader()
                && core().membership().equals(wanted)
                && core().membershipAt(core().commitIndex()).equals(wanted);
    }

    /** See {@link LeaderFitness#bestFollower}. */
    public Optional<NodeId> bestFollower(Predicate<NodeId> isWanted) {
        return replica.fitness().bestFollower(isWanted);
    }

    /** Whether a hand-over to this follower should succeed. One that fails refuses appends for an election timeout. */
    public boolean canTakeOver(NodeId member) {
        return replica.context().disk().isFit(member)
                && core().followers().stream()
                        .filter(follower -> follower.follower().equals(member))
                        .anyMatch(follower -> follower.replicating() && isCloseBehind(core(), follower));
    }

    /** Writers wait while the target catches up. Under load a healthy follower always lacks some of the tail. */
    public static boolean isCloseBehind(RaftCore core, FollowerStatus follower) {
        return follower.matchIndex() >= Math.min(core.commitIndex(), core.tailStart() - 1);
    }

    /** Hands leadership to another voter; see {@link RaftCore#transferLeadership}. */
    public TransferResult handOver(NodeId target) {
        TransferResult result = replica.answer(
                () -> core().transferLeadership(target), () -> new TransferResult.Refused("the replica has failed"));
        replica.markDirty();
        return result;
    }

    void suspected(NodeId node) {
        replica.onPeerLost(node);
        replica.runInput(() -> membersOn(node)
                .forEach(member -> core().suspected(member, replica.name().groupId())));
    }

    /** Tells the core that a node has been silent for this many ticks. */
    void silent(NodeId node, int silentTicks) {
        replica.onPeerLost(node);
        if (replica.isRunning()) {
            replica.run(() -> {
                membersOn(node).forEach(member -> core().silent(member, silentTicks));
                if (core().hasOutputs()) {
                    replica.markDirty();
                }
            });
        }
    }

    /** The connection to a node broke. */
    public void disconnected(NodeId node) {
        replica.onPeerLost(node);
        replica.context().turns().ticked().expectAbsentFollowers();
        replica.runInput(() -> membersOn(node)
                .forEach(member -> core().disconnected(member, replica.name().groupId())));
    }

    private RaftCore core() {
        return replica.core();
    }
}
