/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.queues.share;

import io.quorate.node.api.Budget;
import io.quorate.node.api.Refusal;
import io.quorate.node.api.Refusal.Reason;
import io.quorate.node.door.quota.Tenant;
import io.quorate.node.door.quota.UserShares;
import java.util.Optional;

/** A limit of this node, of which no user gets all. Event loop only. */
public final class Allowance {
    private static final long RETRY_MILLIS = 1_000;

    private final Budget budget;
    private final UserShares shares;
    private final String unit;

    /** @param unit names the resource in a refusal */
    public Allowance(long limit, String unit) {
        this.budget = new Budget(limit);
        this.shares = new UserShares(limit, unit, RETRY_MILLIS);
        this.unit = unit;
    }

    /** Takes the amount, or returns the refusal. */
    public Optional<Refusal> take(Tenant tenant, long amount) {
        if (!budget.admits(amount)) {
            String message = "this node has " + budget.used() + " " + unit + ", the limit is " + budget.limit()
                    + "; run fewer share consumers, or add nodes";
            return Optional.of(Refusal.of(Reason.OVERLOADED, message).retryAfter(RETRY_MILLIS));
        }
        Optional<Refusal> refusal = shares.take(tenant, amount);
        if (refusal.isEmpty()) {
            budget.take(amount);
        }
        return refusal;
    }

    public void giveBack(Tenant tenant, long amount) {
        budget.giveBack(amount);
        shares.giveBack(tenant, amount);
    }
}
