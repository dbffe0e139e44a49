/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.group;

import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Tells whether the session of a member surely lasts. Thread-safe.
 *
 * <p>The coordinator counts a session from the arrival of a heartbeat, the lease from its sending. So the lease ends
 * first, however late the answer is. The polling thread reads the clock itself: after a stop of the process, it may run
 * before any timer does.
 */
final class Lease {
    /** A time on both clocks. The monotonic one stands still while the machine is suspended; the other may be set. */
    record Moment(long nanos, long wallMillis) {
        static Moment now() {
            return new Moment(System.nanoTime(), System.currentTimeMillis());
        }
    }

    /** The lease is shorter than the session by this fraction, since clocks do not run at the same speed. */
    private static final int MARGIN_DIVISOR = 20;

    private volatile @Nullable Moment end;

    void renew(Moment sent, long sessionMillis) {
        long millis = sessionMillis - sessionMillis / MARGIN_DIVISOR;
        end = new Moment(sent.nanos() + TimeUnit.MILLISECONDS.toNanos(millis), sent.wallMillis() + millis);
    }

    boolean holds() {
        return holdsAt(Moment.now());
    }

    boolean holdsAt(Moment now) {
        Moment until = end;
        return until != null && now.nanos() - until.nanos() < 0 && now.wallMillis() < until.wallMillis();
    }
}
