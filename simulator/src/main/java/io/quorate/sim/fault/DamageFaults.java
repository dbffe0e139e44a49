/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.fault;

import io.quorate.raft.Prng;
import io.quorate.sim.scenario.Fault.Kind;

/** Chooses the faults of the plot in which the same record rots on most disks. See {@link SharedDamage}. */
final class DamageFaults {
    private static final int FIRST_MILLIS = 1_500;
    private static final int BATCHES_MAX = 30;
    private static final int WRITTEN_MILLIS = 300;
    private static final int OPERATOR_MILLIS_MAX = 1_000;
    private static final int DOWN_MILLIS_MAX = 200;

    private final PlotContext context;
    private final Prng prng;

    DamageFaults(PlotContext context) {
        this.context = context;
        this.prng = context.prng();
    }

    /** Damages a record. Usually all nodes restart then and find the damage at once. Otherwise a read finds it. */
    void start() {
        context.after(FIRST_MILLIS, () -> context.inject(Kind.WRITE, 2 + prng.nextInt(BATCHES_MAX)));
        context.after(FIRST_MILLIS + WRITTEN_MILLIS, () -> {
            context.inject(Kind.ROT_RECORD, prng.nextLong(), prng.nextInt(2), prng.nextInt(OPERATOR_MILLIS_MAX));
            if (prng.nextInt(4) > 0) {
                for (int node = 1; node <= context.options().nodes(); node++) {
                    context.inject(Kind.CRASH, node, prng.nextInt(DOWN_MILLIS_MAX), -1);
                }
            }
        });
    }
}
