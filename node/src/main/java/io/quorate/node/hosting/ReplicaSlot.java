/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.hosting;

import io.quorate.node.api.ClusterView;
import io.quorate.node.group.GroupName;
import io.quorate.node.group.MemberId;
import io.quorate.node.hosting.LocalReplicas.Wanted;
import io.quorate.raft.log.NodeId;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** One replica in {@link LocalReplicas}: the settings from the registry, and its current state. Event loop only. */
final class ReplicaSlot {
    Wanted wanted;
    HostingState state = new HostingState.Opening();

    /** The latest placement in which this node is not a member. */
    int leftAsOf;

    /** The whole group is deleted, not only this node's replica of it. */
    boolean deleted;

    /** The next tenure of this node, which starts when this one is over. */
    Optional<Wanted> next = Optional.empty();

    ReplicaSlot(Wanted wanted) {
        this.wanted = wanted;
        this.leftAsOf = MemberId.tenure(wanted.member());
    }

    /** Empty unless the log is open. */
    Optional<HostedReplica> replica() {
        return state instanceof HostingState.Open open ? Optional.of(open.partition()) : Optional.empty();
    }

    /** Why the log could not be opened; empty if it could, or this is not known yet. */
    String failure() {
        if (state instanceof HostingState.Unusable unusable) {
            return unusable.reason();
        }
        return state instanceof HostingState.Ending ending ? ending.failure() : "";
    }

    /** True if the log is being removed. */
    boolean hasEnded() {
        return state instanceof HostingState.Abandoned || state instanceof HostingState.Ending;
    }

    /** Describes a replica whose log could not be opened. */
    ClusterView.GroupView failedView() {
        List<Integer> voters = new ArrayList<>();
        for (NodeId voter : wanted.target().voters()) {
            voters.add(MemberId.node(voter).value());
        }
        GroupName name = wanted.name();
        return new ClusterView.GroupView(
                name.groupId(),
                name.topic(),
                name.partition(),
                ClusterView.ReplicaRole.FAILED,
                0,
                0,
                0,
                0,
                0,
                voters,
                failure());
    }
}
