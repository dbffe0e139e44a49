/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.coverage;

import io.quorate.node.cluster.metadata.MetadataLimits;
import io.quorate.node.replication.group.GroupName;
import io.quorate.raft.Membership;
import io.quorate.raft.Persist;
import io.quorate.raft.RaftEvent;
import io.quorate.raft.log.NodeId;
import io.quorate.raft.message.Message;
import io.quorate.sim.check.ClusterChecker;
import io.quorate.sim.model.DurableImages;
import io.quorate.sim.model.GroupModel;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Detects the {@link RareState}s of replication from messages, events, writes and the model. It never influences the
 * run. Call the {@code before} methods before the model sees a step, and the {@code on} methods after that.
 */
public final class RareStateWatch {
    private final ClusterChecker checker;
    private final Sightings sightings;
    private final MachineSegments segments;
    private final Map<Long, GroupWatch> groups = new TreeMap<>();
    /** The members of the registry whose vote went to a learner. */
    private final Set<NodeId> replaced = new TreeSet<>();

    /** Finds the segments of a log on a machine's disk. */
    public interface MachineSegments {
        /** The first index of the newest segment; 0 if there is none. */
        long newestSegmentOf(NodeId node, long groupId);
    }

    public RareStateWatch(ClusterChecker checker, Sightings sightings, MachineSegments segments) {
        this.checker = checker;
        this.sightings = sightings;
        this.segments = segments;
    }

    /** Empty if the group is unknown or is being deleted. */
    private Optional<GroupWatch> group(long groupId) {
        Optional<GroupModel> model = checker.model(groupId);
        return model.map(found -> groups.computeIfAbsent(groupId, id -> new GroupWatch(found, sightings)));
    }

    public void onSend(NodeId from, NodeId to, long groupId, Message message) {
        group(groupId).ifPresent(group -> group.onSend(from, to, message));
    }

    public void onArrival(NodeId from, NodeId to, long groupId, Message message) {
        group(groupId).ifPresent(group -> group.onArrival(from, to, message));
    }

    public void onRaftEvent(NodeId node, long groupId, RaftEvent event) {
        group(groupId).ifPresent(group -> group.onRaftEvent(node, event));
        if (groupId == GroupName.METADATA.groupId() && event instanceof RaftEvent.MembershipChanged change) {
            onRegistryMembers(change.membership());
        }
    }

    private void onRegistryMembers(Membership members) {
        if (members.isJoint()
                && members.voters().size() == MetadataLimits.VOTERS
                && members.outgoing().size() == MetadataLimits.VOTERS
                && !members.learners().isEmpty()) {
            sightings.met(RareState.REGISTRY_VOTER_REPLACED);
            members.outgoing().stream()
                    .filter(voter -> !members.voters().contains(voter))
                    .forEach(replaced::add);
        } else if (members.learners().stream().anyMatch(replaced::contains)) {
            sightings.met(RareState.REPLACED_VOTER_RETURNED);
        }
    }

    public void beforePersist(NodeId node, long groupId, Persist persist) {
        group(groupId).ifPresent(group -> {
            group.beforePersist(node, persist);
            if (persist.truncateFrom().isPresent()
                    && persist.truncateFrom().getAsLong() < segments.newestSegmentOf(node, groupId)) {
                sightings.met(RareState.TRUNCATED_ACROSS_SEGMENTS);
            }
        });
    }

    public void onPersisted(NodeId node, long groupId) {
        group(groupId).ifPresent(group -> group.onPersisted(node));
    }

    public void beforeOpened(NodeId node, long groupId, Optional<DurableImages.Image> image) {
        group(groupId).ifPresent(group -> image.ifPresent(found -> group.beforeOpened(node, found)));
    }

    public void onCrash(NodeId node) {
        groups.values().forEach(group -> group.onCrash(node));
    }

    public void onPause(NodeId node) {
        if (groups.values().stream().anyMatch(group -> group.isLedBy(node))) {
            sightings.met(RareState.LEADER_PAUSED);
        }
    }

    public void onResume(NodeId node) {
        if (groups.values().stream().anyMatch(group -> group.wasReplaced(node))) {
            sightings.met(RareState.RESUMED_AS_FORMER_LEADER);
        }
    }
}
