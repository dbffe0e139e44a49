/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.fault;

import io.quorate.raft.Prng;
import io.quorate.sim.scenario.Fault.Kind;

/** Chooses the faults of the plots in which a machine gets an outdated data directory. See {@link Backups}. */
final class BackupFaults {
    private static final int FIRST_MILLIS = 1_200;
    private static final int DOWN_MILLIS_MAX = 200;
    /** Time for a node to start and catch up, and for its peers to record the start. */
    private static final int SETTLED_MILLIS = 900;

    private static final int WRITE_MILLIS = 300;
    private static final int BATCHES_MAX = 30;
    private static final int OPERATOR_MILLIS_MAX = 500;
    private static final int UNTIL_NEXT_MILLIS = 2_500;

    private final PlotContext context;
    private final Prng prng;
    private final int nodes;

    BackupFaults(PlotContext context) {
        this.context = context;
        this.prng = context.prng();
        this.nodes = context.options().nodes();
    }

    /**
     * Restores a node from a backup that lacks entries which the node has acknowledged.
     *
     * <pre>
     *   node   backed up ── starts ── acknowledges ──────────► killed ── its backup ──►
     *   away                          down ───────────────────────────── starts ──────►
     *   third                         acknowledges ──────────► mostly killed ─────────► starts, later
     * </pre>
     */
    void older() {
        context.after(FIRST_MILLIS, this::backUp);
    }

    private void backUp() {
        int node = prng.nextInt(nodes);
        context.inject(Kind.BACK_UP, 1 + node, prng.nextInt(2), prng.nextInt(2), prng.nextInt(DOWN_MILLIS_MAX));
        context.after(SETTLED_MILLIS, () -> forget(node));
    }

    private void forget(int node) {
        int away = (node + 1 + prng.nextInt(nodes - 1)) % nodes;
        if (prng.nextInt(4) > 0) {
            context.inject(Kind.CRASH, 1 + away, 2 * WRITE_MILLIS, -1);
        }
        context.after(WRITE_MILLIS, () -> context.inject(Kind.WRITE, 1 + prng.nextInt(BATCHES_MAX)));
        context.after(2 * WRITE_MILLIS, () -> {
            context.inject(Kind.RESTORE, 1 + node, prng.nextInt(DOWN_MILLIS_MAX), prng.nextInt(OPERATOR_MILLIS_MAX));
            for (int other = 0; other < nodes; other++) {
                if (other != node && other != away && prng.nextInt(4) > 0) {
                    context.inject(Kind.CRASH, 1 + other, SETTLED_MILLIS, -1);
                }
            }
        });
        context.after(UNTIL_NEXT_MILLIS, this::backUp);
    }

    void earlier() {
        context.after(FIRST_MILLIS, () -> {
            context.inject(
                    Kind.EARLIER_CLUSTER,
                    1 + prng.nextInt(nodes),
                    prng.nextInt(DOWN_MILLIS_MAX),
                    prng.nextInt(OPERATOR_MILLIS_MAX));
            context.after(UNTIL_NEXT_MILLIS, this::earlier);
        });
    }
}
