/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.door.quota;

import io.quorate.node.api.Refusal;
import io.quorate.node.api.Refusal.Reason;
import io.quorate.node.cluster.namespace.FairShare;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Keeps users from taking all of one limit of the node. A user may hold three times as much as remains free. So one greedy user
 * leaves a quarter, two leave at least a sixteenth, and no list of active users is needed.
 */
public final class UserShares {

    private final long limit;
    private final String unit;
    private final long retryMillis;
    private final Map<Tenant, Long> held = new LinkedHashMap<>();
    private long used;

    /** @param unit names the resource in a refusal */
    public UserShares(long limit, String unit, long retryMillis) {
        this.limit = limit;
        this.unit = unit;
        this.retryMillis = retryMillis;
    }

    /** Takes the amount, or returns the refusal. A user that holds nothing gets any amount. */
    @SuppressWarnings("ReferenceEquality") // Only the constant stands for nobody.
    public Optional<Refusal> take(Tenant tenant, long amount) {
        if (tenant != Tenant.ANONYMOUS && amount > 0) {
            long own = held.getOrDefault(tenant, 0L);
            if (own > 0 && (own + amount) / FairShare.HELD_PER_FREE > limit - used - amount) {
                String message = "this user has " + own + " " + unit + " on this node, whose limit is " + limit
                        + "; the rest is kept for other users, so use fewer at a time";
                return Optional.of(Refusal.of(Reason.OVERLOADED, message).retryAfter(retryMillis));
            }
            held.put(tenant, own + amount);
        }
        used += amount;
        return Optional.empty();
    }

    public void giveBack(Tenant tenant, long amount) {
        used -= amount;
        held.computeIfPresent(tenant, (same, own) -> own == amount ? null : own - amount);
    }
}
