/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.group;

import java.util.OptionalLong;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;

/**
 * The pauses in a search for a coordinator. They are short for the first second, in which most elections end. Then they
 * grow with the time, and not with the attempts: an overloaded node answers slowly, so it would get relief last.
 */
final class SearchPace {
    private static final long EAGER_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long MIN_NANOS = TimeUnit.MILLISECONDS.toNanos(40);
    private static final long MAX_NANOS = TimeUnit.SECONDS.toNanos(1);

    private OptionalLong sinceNanos = OptionalLong.empty();

    /** The pause is drawn from the upper half of its range, so that members spread out. */
    long nextNanos(long nowNanos) {
        sinceNanos = OptionalLong.of(sinceNanos.orElse(nowNanos));
        long overdueNanos = Math.max(0, nowNanos - sinceNanos.getAsLong() - EAGER_NANOS);
        long range = Math.min(MAX_NANOS, MIN_NANOS + overdueNanos / 3);
        return ThreadLocalRandom.current().nextLong(range / 2, range + 1);
    }

    void reset() {
        sinceNanos = OptionalLong.empty();
    }
}
