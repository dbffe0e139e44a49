/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.metadata;

import io.quorate.node.api.Refusal;
import io.quorate.node.api.Refusal.Reason;
import io.quorate.node.api.SecurityMode;
import io.quorate.node.feature.Feature;
import io.quorate.node.security.AccessChange;
import io.quorate.raft.log.NodeId;
import java.util.List;
import java.util.Optional;

/** Checks that all nodes can follow a change of users or rights, before the leader proposes it. */
final class AccessConditions {
    private static final long LEVEL_RETRY_MILLIS = 100;

    private AccessConditions() {}

    static Optional<Refusal> whyNotNow(AccessChange change, MetadataStateMachine registry, Peers peers) {
        List<NodeId> members = registry.nodes().values().stream()
                .filter(NodeRecord::isMember)
                .map(NodeRecord::node)
                .toList();
        if (!registry.features().isOn(Feature.SECURITY)) {
            Refusal refusal = Refusal.of(
                    Reason.FEATURE_NOT_ENABLED,
                    "users, rights and quotas need feature level " + Feature.SECURITY.level()
                            + ", the cluster is at level " + registry.featureLevel()
                            + "; start every node with a release that has them");
            // A new cluster raises its level a moment after it is ready.
            boolean soon =
                    members.stream().allMatch(node -> peers.featureLevel(node).orElse(0) >= Feature.SECURITY.level());
            return Optional.of(soon ? refusal.retryAfter(LEVEL_RETRY_MILLIS) : refusal);
        }
        boolean closes = change instanceof AccessChange.SetMode set
                && set.mode() == SecurityMode.ON
                && registry.access().mode() != SecurityMode.ON;
        return closes
                ? members.stream().filter(node -> !peers.isUp(node)).findFirst().map(AccessConditions::mayStayOpen)
                : Optional.empty();
    }

    /** A node that was cut off before the first user was created does not know that it has to stop serving. */
    private static Refusal mayStayOpen(NodeId node) {
        return Refusal.of(
                        Reason.CHANGE_REFUSED,
                        "node " + node.value() + " is not in contact and might stay open;"
                                + " start it or remove it, then switch security on")
                .with("node", node.value());
    }
}
