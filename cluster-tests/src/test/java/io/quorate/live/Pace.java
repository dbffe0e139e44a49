/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.live;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/** Keeps the rate of a load. It waits for times, but no assertion depends on them. */
public final class Pace {
    private final int ratePerSecond;
    private final long beginNanos = System.nanoTime();

    /** @param ratePerSecond 0: everything is due at once */
    public Pace(int ratePerSecond) {
        this.ratePerSecond = ratePerSecond;
    }

    /** Waits until the record with this number is due. */
    public void await(long number) {
        if (ratePerSecond > 0) {
            long due = beginNanos + number * TimeUnit.SECONDS.toNanos(1) / ratePerSecond;
            for (long early = due - System.nanoTime(); early > 0; early = due - System.nanoTime()) {
                LockSupport.parkNanos(early);
            }
        }
    }
}
