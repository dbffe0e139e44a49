/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.cluster.report;

import io.quorate.internal.v1.LedGroup;
import io.quorate.internal.v1.NodeReport;
import io.quorate.node.api.ClusterView.FollowerView;
import io.quorate.node.replication.group.MemberId;
import io.quorate.node.replication.hosting.LeaderBalancer;
import io.quorate.node.replication.replica.Replica;
import io.quorate.node.seam.GuardedLoop;
import io.quorate.raft.FollowerStatus;
import io.quorate.raft.RaftCore;
import io.quorate.raft.log.NodeId;
import java.util.List;

/** Reports which replicas run on this node, and which members could carry the groups that it leads. Event loop only. */
final class Majorities {
    private final Sources node;
    private final NodeReport.Builder report;

    private Majorities(Sources node, NodeReport.Builder report) {
        this.node = node;
        this.report = report;
    }

    static void addTo(NodeReport.Builder report, GuardedLoop loop, Sources node, Runnable then) {
        Majorities majorities = new Majorities(node, report);
        report.setStopping(node.stopping().getAsBoolean());
        majorities.add(node.metadata().replica());
        Slices.each(
                loop,
                node.replicas().groupIds(),
                groupId -> node.replicas().replica(groupId).ifPresent(majorities::add),
                then);
    }

    private void add(Replica replica) {
        if (!replica.isRunning()) {
            return;
        }
        report.addRunningGroupIds(replica.name().groupId());
        if (!replica.isReadyLeader()) {
            return;
        }
        RaftCore core = replica.core();
        LedGroup.Builder group = report.addLedGroupsBuilder()
                .setGroupId(replica.name().groupId())
                .setGeneration(core.term());
        core.membership().voters().forEach(voter -> group.addVoters(voter.value()));
        core.membership().outgoing().forEach(voter -> group.addOutgoing(voter.value()));
        if (replica.context().disk().isFit(core.self())) {
            group.addCurrent(core.self().value());
        }
        List<Integer> lagging = node.withLag().apply(replica.view(0)).followers().stream()
                .filter(follower -> follower.laggingMillis().isPresent())
                .map(FollowerView::nodeId)
                .toList();
        for (FollowerStatus follower : core.followers()) {
            NodeId host = MemberId.node(follower.follower());
            if (node.peers().takesPart(host)
                    && replica.context().disk().isFit(follower.follower())
                    && !lagging.contains(host.value())
                    && keepsUp(core, follower)) {
                group.addCurrent(follower.follower().value());
            }
        }
    }

    /** A lag shows only after a second, and a new leader has not watched for so long. */
    private static boolean keepsUp(RaftCore core, FollowerStatus follower) {
        return follower.matchIndex() >= core.commitIndex()
                || follower.replicating() && LeaderBalancer.isCloseBehind(core, follower);
    }
}
