/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.route;

import io.quorate.client.internal.net.ClientLoop;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** The cluster's time, which runs on by the monotonic clock from the last description that named it. Any thread. */
public final class ClusterTime {
    /** @param askedNanos the node has read its time after this moment, so a slow answer makes no clock look wrong */
    private record Reading(long millis, long askedNanos) {}

    private final ClientLoop loop;
    private volatile @Nullable Reading last;

    ClusterTime(ClientLoop loop) {
        this.loop = loop;
    }

    void onDescribed(long nowMillis, long askedNanos) {
        last = new Reading(nowMillis, askedNanos);
    }

    /**
     * Returns whether more than {@code ageMillis} have passed since a time, both by the cluster's time and by this
     * machine's clock. So one wrong clock makes nothing look old. The machine decides alone if no node names a time.
     */
    public boolean isOlder(long timeMillis, long ageMillis) {
        if (System.currentTimeMillis() - timeMillis <= ageMillis) {
            return false;
        }
        Reading known = last;
        return known == null
                || known.millis() + TimeUnit.NANOSECONDS.toMillis(loop.nanoTime() - known.askedNanos()) - timeMillis
                        >= ageMillis;
    }
}
