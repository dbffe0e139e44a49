/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.transaction;

import io.quorate.node.api.Refusal;
import io.quorate.node.api.Refusal.Reason;
import io.quorate.sim.invariant.Invariant;
import io.quorate.sim.workload.Clients;
import java.util.List;
import java.util.Map;

/**
 * The things that the transactional clients of a run share.
 *
 * @param leaders the node to try first, by group id; 0 for any
 */
record Shared(Clients clients, Mishaps mishaps, Map<Long, Integer> leaders) {
    private static final List<Reason> INVALID =
            List.of(Reason.INTERNAL, Reason.INVALID_ARGUMENT, Reason.CORRUPT_BATCH, Reason.INVALID_SESSION);

    void requireValid(String request, Refusal refusal) {
        clients.verdict()
                .require(
                        !INVALID.contains(refusal.reason()),
                        Invariant.ANSWER_PLAUSIBLE,
                        () -> request + " is valid, but was refused: " + refusal);
    }
}
