/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.route;

import io.quorate.client.internal.net.Failure;
import io.quorate.client.internal.net.NodeConnection;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;

/**
 * Finds the leader of a partition. Loop only.
 *
 * <p>A node is tried at once when it is first named as the leader of a generation, so a redirection or an election
 * costs no pause. If it has already failed in this generation, it is tried again only after the pause.
 */
public final class LeaderRoute extends PartitionRoute {
    private final Set<NodeConnection> tried = new HashSet<>();
    private long triedGroupId;
    private long triedGeneration = -1;

    public LeaderRoute(Cluster cluster, String topic, int partition, Owner owner) {
        super(cluster, topic, partition, owner);
    }

    @Override
    Optional<Cluster.Target> choose(long groupId) {
        Optional<Cluster.Target> known = cluster.leader(topic, partition);
        if (known.isEmpty() || groupId > 0 && known.get().groupId() != groupId) {
            return Optional.empty();
        }
        Cluster.Target leader = known.get();
        if (leader.groupId() != triedGroupId || leader.generation() > triedGeneration) {
            triedGroupId = leader.groupId();
            triedGeneration = leader.generation();
            tried.clear();
        }
        return tried.add(leader.node()) || mayRepeat() ? known : Optional.empty();
    }

    @Override
    void onFailed(Cluster.Target leader, Failure failure) {
        // An overloaded leader still leads. So does one with a full disk, unless another node takes over.
        // A denial, a link or a fault of the archive says nothing about the leader, which other users of this client
        // still
        // need.
        if (!failure.isBackPressure() && !failure.isDenial() && !failure.isSameEverywhere()) {
            cluster.leaderFailed(topic, partition, leader, failure);
        }
    }

    @Override
    void onProgress() {
        tried.clear();
        triedGeneration = -1;
    }

    @Override
    boolean lacksAddress() {
        return cluster.lacksAddressOfLeader(topic, partition);
    }

    @Override
    public boolean mayBeElsewhere(Failure refusal) {
        return false;
    }

    @Override
    public String goal() {
        return "leader";
    }
}
