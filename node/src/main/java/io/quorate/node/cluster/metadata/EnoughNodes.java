/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.cluster.metadata;

import io.quorate.node.api.Refusal;
import io.quorate.node.api.Refusal.Reason;
import io.quorate.node.text.ShellWords;
import io.quorate.raft.log.NodeId;
import java.util.Collection;
import java.util.List;
import java.util.Optional;

/**
 * The rule that the cluster keeps a node, and one for each replica of a partition. The leader checks it before it
 * proposes a change. The registry checks it again, because another change may have come first.
 *
 * <p>The registry also refuses a change that would give a node more replicas than it can hold.
 */
final class EnoughNodes {
    private EnoughNodes() {}

    static Optional<Refusal> forReplicas(int replicationFactor, int nodes) {
        if (replicationFactor <= nodes) {
            return Optional.empty();
        }
        String message =
                "a replication factor of " + replicationFactor + " needs as many nodes, the cluster has " + nodes;
        return Optional.of(refusal(message, nodes, replicationFactor));
    }

    /** Like {@link #forReplicas}, for the number that a client has asked for. */
    static Optional<Refusal> forRequest(int replicationFactor, int nodes) {
        int replicas = MetadataLimits.replicasFor(replicationFactor);
        if (replicas == replicationFactor || replicas <= nodes) {
            return forReplicas(replicas, nodes);
        }
        String message = "a replication factor of " + replicationFactor + " is rounded up to " + replicas
                + " and needs as many nodes, the cluster has " + nodes + "; ask for "
                + MetadataLimits.largestReplicationFactor(nodes) + ", or add nodes";
        return Optional.of(refusal(message, nodes, replicas));
    }

    /** @param rest how many nodes stay */
    static Optional<Refusal> without(NodeId node, int rest, Collection<TopicState> topics) {
        Optional<TopicState> tooWide = topics.stream()
                .filter(topic -> !topic.isInternal() && topic.replicationFactor() > rest)
                .findFirst();
        if (tooWide.isEmpty() && rest > 0) {
            return Optional.empty();
        }
        String why = tooWide.map(topic -> "topic \"" + topic.name() + "\" has " + topic.replicationFactor()
                        + " replicas of each partition")
                .orElse("it is the last one");
        String fewer = tooWide.filter(topic -> rest > 0)
                .map(topic -> ", or keep fewer replicas: `quorate topic alter "
                        + ShellWords.name(topic.name(), "--replicas " + MetadataLimits.largestReplicationFactor(rest))
                        + "`")
                .orElse("");
        return Optional.of(refusal(
                "without node " + node.value() + " there are " + rest + " nodes, but " + why + "; add a node first"
                        + fewer,
                rest,
                tooWide.map(TopicState::replicationFactor).orElse(1)));
    }

    /** For new partitions. The nodes of a small zone get more than their share. */
    static Optional<Refusal> toHold(List<List<NodeId>> placements, NodeLoads loads) {
        NodeLoads added = NodeLoads.of(placements);
        return placements.stream()
                .flatMap(List::stream)
                .filter(node -> loads.replicas(node) + added.replicas(node) > MetadataLimits.MAX_REPLICAS_PER_NODE)
                .findFirst()
                .map(node -> Refusal.of(
                                Reason.NOT_ENOUGH_NODES,
                                "node " + node.value() + " would hold " + (loads.replicas(node) + added.replicas(node))
                                        + " replicas, and the limit is " + MetadataLimits.MAX_REPLICAS_PER_NODE
                                        + "; add nodes to its zone, and run `quorate rebalance`")
                        .with("node", node.value()));
    }

    /** For replicas that the leader will place later. */
    static Optional<Refusal> toShare(Collection<TopicState> topics, long moreReplicas, int nodes) {
        long replicas = moreReplicas
                + topics.stream()
                        .mapToLong(topic -> (long) topic.partitions().size() * topic.replicationFactor())
                        .sum();
        return replicas <= (long) nodes * MetadataLimits.MAX_REPLICAS_PER_NODE
                ? Optional.empty()
                : Optional.of(Refusal.of(
                                Reason.NOT_ENOUGH_NODES,
                                nodes + " nodes would hold " + replicas + " replicas, and the limit is "
                                        + MetadataLimits.MAX_REPLICAS_PER_NODE + " per node; add a node first")
                        .with("nodes", nodes));
    }

    private static Refusal refusal(String message, int nodes, int replicationFactor) {
        return Refusal.of(Reason.NOT_ENOUGH_NODES, message)
                .with("nodes", nodes)
                .with("replication_factor", replicationFactor);
    }
}
