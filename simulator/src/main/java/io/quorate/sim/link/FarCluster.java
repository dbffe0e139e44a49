/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.link;

import io.quorate.node.links.source.QuorateSource;
import io.quorate.node.replication.group.GroupName;
import io.quorate.sim.recovery.UncheckedCluster;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/** The source of a link, as the nodes of the other cluster reach it. */
record FarCluster(UncheckedCluster other, long oneWayMillis, BooleanSupplier reachable)
        implements QuorateSource.Remote {
    @Override
    public String clusterId() {
        return other.clusterId;
    }

    @Override
    public boolean isReachable() {
        return reachable.getAsBoolean();
    }

    @Override
    public int registryLeader() {
        return other.leaderOf(GroupName.METADATA.groupId())
                .map(leader -> other.nodeOf(leader.raft().self()).id())
                .orElse(0);
    }

    @Override
    public boolean enter(int id, Consumer<QuorateSource.Node> task) {
        if (id == 0 || !other.nodes.get(id - 1).isUp()) {
            return false;
        }
        other.nodes
                .get(id - 1)
                .onLoop(runtime -> task.accept(
                        new QuorateSource.Node(runtime.api(), runtime.security().state())));
        return true;
    }
}
