/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.cluster.metadata;

import io.quorate.node.api.Refusal;
import io.quorate.node.api.Refusal.Reason;
import io.quorate.node.text.ShellWords;
import io.quorate.raft.log.NodeId;
import java.util.Collection;
import java.util.Optional;

/**
 * The rule that the cluster keeps a node, and one for each replica of a partition. The leader checks it before it
 * proposes a change. The registry checks it again, because another change may have come first.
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

    private static Refusal refusal(String message, int nodes, int replicationFactor) {
        return Refusal.of(Reason.NOT_ENOUGH_NODES, message)
                .with("nodes", nodes)
                .with("replication_factor", replicationFactor);
    }
}
