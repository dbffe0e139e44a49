/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.archive;

import io.quorate.raft.Prng;
import io.quorate.sim.machine.SimulatedBucket;
import io.quorate.sim.time.VirtualTime;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Takes the bucket away from one node or from all, again and again. */
public final class Outages {
    private static final int PAUSE_MILLIS_MAX = 4_000;

    /** A cluster may be off for hours. */
    private static final int OUTAGES_MAX = 20;

    private static final List<Integer> OUTAGE_MILLIS_MAX = List.of(0, 0, 500, 1_500, 5_000);

    private final SimulatedBucket bucket;
    private final VirtualTime time;
    private final int nodes;
    private final Prng prng;
    private final int outageMillisMax;
    private int outages;
    private VirtualTime.@Nullable Event next;

    public Outages(SimulatedBucket bucket, VirtualTime time, int nodes, Prng prng) {
        this.bucket = bucket;
        this.time = time;
        this.nodes = nodes;
        this.prng = prng;
        this.outageMillisMax = OUTAGE_MILLIS_MAX.get(prng.nextInt(OUTAGE_MILLIS_MAX.size()));
    }

    /** Also lets single calls be slow and fail. */
    public void start() {
        stop();
        bucket.setCalm(false);
        if (outageMillisMax > 0 && outages++ < OUTAGES_MAX) {
            after(PAUSE_MILLIS_MAX, () -> {
                bucket.beginOutage(prng.nextInt(2) == 0 ? SimulatedBucket.ALL : 1 + prng.nextInt(nodes));
                after(outageMillisMax, this::start);
            });
        }
    }

    public void stop() {
        if (next != null) {
            next.cancel();
        }
        bucket.endOutages();
        bucket.setCalm(true);
    }

    private void after(int millisMax, Runnable step) {
        next = time.schedule(1_000_000L * prng.nextInt(millisMax), "bucket-outage", step);
    }
}
