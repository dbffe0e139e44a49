/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.user;

import io.quorate.node.api.Refusal;
import io.quorate.sim.invariant.Invariant;
import io.quorate.sim.machine.SimulatedNode;
import io.quorate.sim.workload.Clients;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/** Checks what only the token of an issuer promises: it ends at its expiry, and does not end with the issuer's outage. */
final class IssuedToken {

    static final long FOREVER = 100_000_000_000_000L;

    private final Clients clients;
    private final long expiresMillis;

    /** The nodes that have let it in, in any of their processes. */
    private final Set<Integer> admittedAt = new TreeSet<>();

    /** By node: when it first served the token although its own cluster time said that the token had expired. */
    private final Map<Integer, Long> expiredSinceMillis = new TreeMap<>();

    private boolean withdrawn;

    IssuedToken(Clients clients, long expiresMillis) {
        this.clients = clients;
        this.expiresMillis = expiresMillis;
    }

    /** The issuer no longer publishes the token's key. */
    void onWithdrawn() {
        withdrawn = true;
    }

    void onAdmitted(SimulatedNode node) {
        admittedAt.add(node.id().value());
    }

    void onUnauthenticated(SimulatedNode node, Refusal refusal) {
        clients.verdict()
                .require(
                        withdrawn
                                || expiresMillis != FOREVER
                                || !admittedAt.contains(node.id().value()),
                        Invariant.LOGINS_SURVIVE_AN_OUTAGE_OF_THE_ISSUER,
                        () -> node.id() + " has let a token in, and now refuses it although its key is published: "
                                + refusal);
    }

    void onServed(SimulatedNode node, long clusterMillis) {
        if (clusterMillis < expiresMillis) {
            expiredSinceMillis.remove(node.id().value());
            return;
        }
        long nowMillis = clients.time().nowMillis();
        long lateMillis =
                nowMillis - expiredSinceMillis.computeIfAbsent(node.id().value(), first -> nowMillis);
        clients.verdict()
                .require(
                        node.clock().measured(lateMillis) <= RightsChecker.LIMIT_MILLIS,
                        Invariant.REVOKED_WITHIN_FIVE_SECONDS,
                        () -> node.id() + " has served an expired token for " + lateMillis + " ms");
    }
}
