/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.hosting;

import io.quorate.node.replication.disk.DiskWatch;
import io.quorate.node.replication.group.RaftFacts;
import io.quorate.node.replication.replica.Replica;
import io.quorate.node.replication.replica.ReplicaPeers;
import io.quorate.raft.FollowerStatus;
import io.quorate.raft.RaftCore;
import io.quorate.raft.log.NodeId;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The state of a replica that runs, at one moment.
 *
 * @param isReadyLeader whether it leads, and has applied the entries of earlier leaders
 * @param isStuck whether it gets entries that this release cannot read
 * @param hasWholeBase whether no damage of its base is known
 * @param uncommittedMillis for how long entries have waited without a commit
 * @param able on a leader: the members that have a fit disk and keep up, which may include this one
 */
public record ReplicaFacts(
        long groupId,
        RaftFacts raft,
        long appliedIndex,
        boolean isReadyLeader,
        boolean isStuck,
        boolean hasWholeBase,
        long uncommittedMillis,
        List<NodeId> able) {
    /** Empty unless the replica runs. */
    public static Optional<ReplicaFacts> of(Replica replica) {
        if (!replica.isRunning()) {
            return Optional.empty();
        }
        RaftCore core = replica.core();
        RaftFacts raft = RaftFacts.of(core);
        DiskWatch disk = replica.context().disk();
        List<NodeId> able = new ArrayList<>();
        if (raft.leads() && disk.isFit(core.self())) {
            able.add(core.self());
        }
        for (FollowerStatus follower : raft.followers()) {
            if (disk.isFit(follower.follower()) && keepsUp(core, follower)) {
                able.add(follower.follower());
            }
        }
        return Optional.of(new ReplicaFacts(
                replica.name().groupId(),
                raft,
                replica.appliedIndex(),
                replica.isReadyLeader(),
                replica.health().isStuck(),
                replica.base().isWhole(),
                (long) core.ticksWithoutCommit() * disk.tickMillis(),
                List.copyOf(able)));
    }

    /** A lag shows only after a second, and a new leader has not watched for so long. */
    private static boolean keepsUp(RaftCore core, FollowerStatus follower) {
        return follower.matchIndex() >= core.commitIndex()
                || follower.replicating() && ReplicaPeers.isCloseBehind(core, follower);
    }
}
