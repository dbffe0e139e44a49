/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.user;

/** The time until which a rule, a credential or a user was valid, judging by the administrator's requests and answers. */
final class Validity {
    static final long NEVER = Long.MIN_VALUE;

    private long untilMillis = NEVER;

    /** The grant may take effect from now on, whatever its answer is. */
    void onGrantSent() {
        untilMillis = Long.MAX_VALUE;
    }

    void onRevocationAcknowledged(long nowMillis) {
        untilMillis = nowMillis;
    }

    long untilMillis() {
        return untilMillis;
    }
}
