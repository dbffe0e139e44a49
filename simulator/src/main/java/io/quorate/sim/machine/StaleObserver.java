/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.machine;

import io.quorate.logstore.Damage;
import io.quorate.node.replication.group.GroupName;
import io.quorate.node.replication.group.ReplicaObserver;
import io.quorate.raft.Membership;
import io.quorate.raft.RaftEvent;
import io.quorate.raft.log.NodeId;
import io.quorate.sim.invariant.Invariant;
import io.quorate.sim.invariant.Violation;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Observes a process that runs on a stale data directory. Only its peers can tell it that the directory is stale. Until
 * then it may open its replicas, but it must never become leader. Only a founder on an empty directory cannot know
 * better: it leads a second cluster until it meets the first.
 */
final class StaleObserver implements ReplicaObserver {
    private final NodeId id;
    private final SimulatedNode.World world;
    private final MachineDisk disk;
    private final Optional<Runnable> onLeader;

    /** Partitions with one replica have nobody to ask, so they may lead until a peer has told the node. */
    private final Set<Long> unreplicated = new HashSet<>();

    private final Consumer<Throwable> onThrown;

    /**
     * @param onLeader called when the process leads a group; empty if it must not
     * @param onThrown receives the error that ended a replica
     */
    StaleObserver(
            NodeId id,
            SimulatedNode.World world,
            MachineDisk disk,
            Optional<Runnable> onLeader,
            Consumer<Throwable> onThrown) {
        this.onLeader = onLeader;
        this.id = id;
        this.world = world;
        this.disk = disk;
        this.onThrown = onThrown;
    }

    @Override
    public void onOpened(long groupId, NodeId member, Membership membership) {
        if (groupId != GroupName.METADATA.groupId() && membership.electorates().equals(List.of(List.of(member)))) {
            unreplicated.add(groupId);
        }
    }

    @Override
    public void onRaftEvent(long groupId, RaftEvent event) {
        world.trace().fold(event.toString());
        if (world.timeline().isKept()) {
            world.timeline().note(world.time().nowNanos(), id.value(), "(stale) g" + groupId + " " + event);
        }
        if (event instanceof RaftEvent.BecameLeader && onLeader.isPresent()) {
            onLeader.get().run();
        } else if (event instanceof RaftEvent.BecameLeader && !unreplicated.contains(groupId)) {
            world.verdict()
                    .found(new Violation(
                            Invariant.VOTES_ONLY_WITH_ITS_MEMORY,
                            id + " leads group " + groupId + " on a stale data directory"));
        }
    }

    @Override
    public void onQuarantined(long groupId, NodeId member, Damage damage) {
        if (!disk.hasRottenLog(groupId)) {
            world.verdict()
                    .found(new Violation(
                            Invariant.FORCED_IS_RECOVERABLE, id + " found damage in its backup: " + damage));
        }
    }

    @Override
    public void onFailed(long groupId, Throwable cause) {
        onThrown.accept(cause);
    }
}
