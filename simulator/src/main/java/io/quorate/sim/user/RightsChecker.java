/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.user;

import io.quorate.node.cluster.security.Operation;
import io.quorate.sim.coverage.RareState;
import io.quorate.sim.invariant.Invariant;
import io.quorate.sim.machine.SimulatedNode;
import io.quorate.sim.workload.Clients;
import java.util.function.Supplier;

/** Checks that nodes take and deliver records only with the right, or within five seconds after its end. */
final class RightsChecker {
    static final long LIMIT_MILLIS = 5_000;

    private final Clients clients;

    RightsChecker(Clients clients) {
        this.clients = clients;
    }

    /** The node has just accepted a batch of the user, or has delivered records to it. */
    void onServed(SimulatedNode node, SimulatedUser user, SimulatedUser.Key key, Operation operation) {
        long untilMillis = Math.min(
                user.rule(operation).untilMillis(),
                Math.min(user.standing().untilMillis(), key.validity().untilMillis()));
        Supplier<String> served = () -> node.id() + " lets " + user.name() + " " + operation.label();
        clients.verdict()
                .require(
                        untilMillis != Validity.NEVER,
                        Invariant.SERVED_ONLY_WITH_THE_RIGHT,
                        () -> served.get() + ", which it never had the right to");
        long lateMillis = clients.time().nowMillis() - untilMillis;
        if (lateMillis > 0) {
            clients.sightings().met(RareState.SERVED_BY_REVOKED_RIGHT);
            // A node can measure the five seconds only with its own clock.
            clients.verdict()
                    .require(
                            node.clock().measured(lateMillis) <= LIMIT_MILLIS,
                            Invariant.REVOKED_WITHIN_FIVE_SECONDS,
                            () -> served.get() + ", " + lateMillis + " ms after the revocation was acknowledged");
        }
    }
}
