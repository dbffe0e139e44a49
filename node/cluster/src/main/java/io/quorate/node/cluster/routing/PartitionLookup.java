/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.cluster.routing;

import io.quorate.node.api.Refusal;
import io.quorate.node.api.Refusal.Reason;
import io.quorate.node.api.Result;
import io.quorate.node.api.SessionRefusals;
import io.quorate.node.api.TopicPartition;
import io.quorate.node.api.TopicSettings;
import io.quorate.node.cluster.metadata.TopicName;
import io.quorate.node.cluster.metadata.TopicState;
import io.quorate.node.cluster.service.NodeContext;
import io.quorate.node.replication.group.GroupName;
import io.quorate.node.replication.partition.PartitionRefusals;
import io.quorate.node.text.ShellWords;
import io.quorate.raft.Membership;
import io.quorate.raft.log.NodeId;
import io.quorate.wire.session.SessionToken;
import java.util.Optional;

/**
 * Finds the partition that a client names in this node's registry. It refuses a request that the partition must not get, and
 * redirects the client if the node has no replica. Event loop only.
 *
 * @param cluster this cluster, as session tokens name it
 */
record PartitionLookup(NodeContext node, RequestGate gate, int cluster) {
    Result<GroupName> forWrite(TopicPartition partition) {
        return find(partition, TopicName.checkChangeable(partition.topic()));
    }

    /** For appends and trims, which a link keeps to itself. */
    Result<GroupName> forChange(TopicPartition partition) {
        Result<GroupName> found = forWrite(partition);
        Optional<Refusal> linked = node.registry().links().whyNotWritable(partition.topic());
        return linked.isPresent() && found instanceof Result.Ok ? new Result.Refused<>(linked.get()) : found;
    }

    /** For the nodes' own records in an internal topic. */
    Result<GroupName> forInternalWrite(TopicPartition partition) {
        return find(partition, Optional.empty());
    }

    Result<GroupName> forRead(TopicPartition partition, SessionToken session) {
        if (!session.fits(cluster)) {
            return new Result.Refused<>(SessionRefusals.otherCluster());
        }
        // The session may have written to a newer topic of this name than the one that this node knows.
        return knowsTopicsOf(session)
                ? find(partition, TopicName.check(partition.topic()))
                : new Result.Refused<>(SessionRefusals.topicNotHeardOf());
    }

    /** Also finds the partition of a coordinator. */
    Result<GroupName> forRepair(TopicPartition partition) {
        return findTopic(partition.topic()).flatMap(topic -> find(partition, Optional.empty()));
    }

    private Result<GroupName> find(TopicPartition partition, Optional<Refusal> badName) {
        Optional<Refusal> refusal = badName.isPresent() ? badName : gate.whyNoRegistry();
        return refusal.isPresent()
                ? new Result.Refused<>(refusal.get())
                : node.registry().findPartition(partition).flatMap(state -> localGroup(partition, state));
    }

    /** Redirects the client if the registry places no replica on this node. */
    private Result<GroupName> localGroup(TopicPartition partition, TopicState.PartitionState state) {
        Optional<Refusal> restoring = node.registry().restores().whyNotServed(partition.topic());
        if (restoring.isPresent()) {
            return new Result.Refused<>(restoring.get());
        }
        GroupName group = new GroupName(state.groupId(), partition.topic(), partition.partition());
        if (state.memberOn(node.self()).isEmpty()) {
            return new Result.Refused<>(node.locator().elsewhere(group, new Membership(state.target())));
        }
        return new Result.Ok<>(group);
    }

    /** Refuses unless the replica is open. */
    Result<GroupName> requireOpen(GroupName name) {
        Optional<Refusal> refusal = node.reports().whyNotOpen(name);
        return refusal.isPresent() ? new Result.Refused<>(refusal.get()) : new Result.Ok<>(name);
    }

    /** Refuses if that node must not lead. */
    Result<NodeId> findPreferredLeader(TopicPartition partition) {
        return node.registry().findPartition(partition).flatMap(state -> {
            NodeId preferred = state.replicas().get(0);
            int id = preferred.value();
            String why = "node " + id + " is drained; `quorate node undrain " + id + "` lets it lead";
            return node.registry().maintenance().isDrained(id)
                    ? new Result.Refused<>(
                            Refusal.of(Reason.CHANGE_REFUSED, why).with("node", id))
                    : new Result.Ok<>(preferred);
        });
    }

    Result<TopicState> findTopic(String topic) {
        // Operators may look at an internal topic even if they may not read its log.
        Optional<Refusal> refusal = TopicName.isInternal(topic) ? gate.whyNoRegistry() : whyNoLookup(topic);
        return refusal.isPresent()
                ? new Result.Refused<>(refusal.get())
                : node.registry().findTopic(topic);
    }

    Result<TopicState> findCompacted(String name) {
        return findTopic(name)
                .flatMap(topic -> topic.settings().isCompacted()
                        ? new Result.Ok<>(topic)
                        : new Result.Refused<>(notCompacted(name, topic.settings())));
    }

    /** A policy that has {@code compact} must stay as it is, since it may have a retention too. */
    private static Refusal notCompacted(String topic, TopicSettings settings) {
        if (!settings.asksForCompaction()) {
            return PartitionRefusals.notCompacted(topic);
        }
        return Refusal.of(
                        Reason.INVALID_ARGUMENT,
                        "topic \"" + topic + "\" has compaction off, so it has no index of its keys; quorate read "
                                + ShellWords.name(topic, "--key KEY --last 1") + " searches it; quorate topic alter "
                                + ShellWords.name(topic, "--set compaction=on")
                                + " compacts it, which deletes all but the last record of each key")
                .with("field", "topic");
    }

    boolean knowsTopicsOf(SessionToken session) {
        return node.registry().hasGiven(session.newestGroupId());
    }

    /** Returns why the topic cannot be looked up in the registry now; empty if it can. */
    Optional<Refusal> whyNoLookup(String topic) {
        Optional<Refusal> badName = TopicName.check(topic);
        return badName.isPresent() ? badName : gate.whyNoRegistry();
    }
}
