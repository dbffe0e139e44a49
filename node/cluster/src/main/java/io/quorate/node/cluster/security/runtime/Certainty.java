/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.cluster.security.runtime;

import io.quorate.node.api.Refusal;
import io.quorate.node.api.Refusal.Reason;
import io.quorate.raft.log.NodeId;
import java.util.Optional;

/** How far a node can rely on its copy of the users and rights. Only a current node serves clients. */
enum Certainty {
    NOT_ADMITTED("it is not admitted to the cluster yet; its log says why"),
    NOT_CONFIRMED("it has not learnt the users and rights since its start; that needs a majority of the voters"),
    AWAITS_ADMINISTRATOR(
            "the first administrator does not exist yet; it is created a moment after all nodes run a release that has users"),
    OPEN("it listens beyond loopback, but security is not on; restart the nodes with security.allow_open: true,"
            + " and keep that until 'quorate security enable' (docs/guides/security.md#secure-a-running-cluster)"),
    STALE("it cannot confirm that its users and rights are current; that needs a majority of the voters"),
    CURRENT("");

    private static final long RETRY_MILLIS = 100;

    private final String cause;

    Certainty(String cause) {
        this.cause = cause;
    }

    /** The reason makes a client try again, also at other nodes. */
    Optional<Refusal> refusal(NodeId node) {
        return this == CURRENT
                ? Optional.empty()
                : Optional.of(Refusal.of(Reason.NO_LEADER, "node " + node.value() + " refuses clients: " + cause)
                        .retryAfter(RETRY_MILLIS));
    }
}
