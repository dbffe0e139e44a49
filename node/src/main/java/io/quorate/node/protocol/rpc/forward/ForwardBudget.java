/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.protocol.rpc.forward;

import io.quorate.node.api.Refusal;
import io.quorate.node.api.Refusal.Reason;

/** Limits one resource that all forwarded calls of a node share. Event loop only. */
final class ForwardBudget {
    private static final long RETRY_MILLIS = 100;

    private final long limit;
    private final String unit;
    private long used;

    /** @param unit names the resource in a refusal */
    ForwardBudget(long limit, String unit) {
        this.limit = limit;
        this.unit = unit;
    }

    /** Takes the amount if it fits. Any amount fits into an unused budget, so that the largest request can pass. */
    boolean take(long amount) {
        if (used > 0 && used + amount > limit) {
            return false;
        }
        used += amount;
        return true;
    }

    void giveBack(long amount) {
        used -= amount;
    }

    Refusal refusal(Refusal notLeader) {
        return new Refusal(
                Reason.OVERLOADED,
                notLeader.message() + "; this node passes on at most " + limit + " " + unit + " at a time, and has "
                        + used + "; send again, or ask the leader",
                notLeader.metadata(),
                RETRY_MILLIS);
    }
}
