/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.fault;

import io.quorate.raft.Prng;
import io.quorate.sim.scenario.Fault.Kind;
import io.quorate.sim.scenario.SimulationOptions;
import java.util.List;

/** Chooses the faults of the plots in which a majority must keep committing. See {@link ProgressCheck}. */
final class ProgressFaults {
    private static final int FIRST_MILLIS = 1_500;
    private static final int LOOK_AGAIN_MILLIS = 50;
    private static final int CALM_MILLIS_MAX = 500;

    /** Larger than a heartbeat, and smaller than any message with a batch. */
    private static final int SMALL_MESSAGE_BYTES = 130;

    /** A leader waits ten election timeouts for progress, and its successor may have to do the same. */
    private static final int GIVES_WAY_ELECTION_TIMEOUTS = 30;

    /** The least delay of a flush, in thousandths of an election timeout. */
    private static final int SLOW_PERMILLE_MIN = 1_500;

    private static final int SLOW_PERMILLE_MAX = 2_200;
    /** This many slow flushes must fit into the stall timeout. Otherwise no node could lead. */
    private static final int FLUSHES_UNTIL_STALLED = 3;

    private static final int ELECTED_WITHIN_FLUSHES = 25;

    /** Time for the checker to notice a leader that stays. */
    private static final int HANGS_LONGER_MILLIS = 1_000;

    private static final int SHARED_HANG_MILLIS = 1_000;

    private final PlotContext context;
    private final SimulationOptions options;
    private final Prng prng;
    private final int electionMillis;

    ProgressFaults(PlotContext context) {
        this.context = context;
        this.options = context.options();
        this.prng = context.prng();
        this.electionMillis = options.raft().electionTimeoutTicks() * options.tickMillis();
    }

    void narrowPaths() {
        context.after(FIRST_MILLIS, this::narrow);
    }

    /** Injects the fault only once, because a leader waits longer after it has seen a slow commit. */
    private void narrow() {
        List<Integer> leading = context.leaders().get();
        if (leading.isEmpty()) {
            context.after(LOOK_AGAIN_MILLIS, this::narrow);
            return;
        }
        int within = GIVES_WAY_ELECTION_TIMEOUTS * electionMillis;
        int forMillis = within + ProgressCheck.COMMITS_WITHIN_MILLIS;
        context.inject(Kind.NARROW, leading.get(prng.nextInt(leading.size())), SMALL_MESSAGE_BYTES, forMillis, within);
    }

    void hangDisks() {
        context.after(FIRST_MILLIS, this::hangAll);
    }

    /** No leader may give up meanwhile, since no other disk is better. */
    private void hangAll() {
        context.inject(Kind.HANG, 0, SHARED_HANG_MILLIS);
        context.inject(Kind.WRITE, 1);
        context.after(SHARED_HANG_MILLIS + CALM_MILLIS_MAX, this::hang);
    }

    /** The batch makes sure that the disk has work. A node cannot notice the hang of an idle disk. */
    private void hang() {
        List<Integer> leading = context.leaders().get();
        if (leading.isEmpty()) {
            context.after(LOOK_AGAIN_MILLIS, this::hang);
            return;
        }
        int forMillis = options.stallLimitMillis() + HANGS_LONGER_MILLIS;
        context.inject(Kind.HANG, leading.get(prng.nextInt(leading.size())), forMillis);
        context.inject(Kind.WRITE, 1);
        context.after(forMillis + prng.nextInt(CALM_MILLIS_MAX), this::hang);
    }

    void slowDisks() {
        context.after(FIRST_MILLIS, this::slowDown);
    }

    /** Slows all disks down. Then kills one leader, or all nodes, to force elections. */
    private void slowDown() {
        int permille = SLOW_PERMILLE_MIN + prng.nextInt(SLOW_PERMILLE_MAX - SLOW_PERMILLE_MIN);
        int by = electionMillis * permille / 1_000;
        List<Integer> leading = context.leaders().get();
        if (leading.isEmpty()
                || by * FLUSHES_UNTIL_STALLED > options.diskLimits().stallTimeoutTicks() * options.tickMillis()) {
            return;
        }
        int within = ELECTED_WITHIN_FLUSHES * by;
        int forMillis = within + ProgressCheck.COMMITS_WITHIN_MILLIS;
        context.inject(Kind.SLOW_DISKS, by, forMillis, within);
        int only = prng.nextInt(2) == 0 ? 0 : leading.get(prng.nextInt(leading.size()));
        for (int node = 1; node <= options.nodes(); node++) {
            if (only == 0 || only == node) {
                context.inject(Kind.CRASH, node, prng.nextInt(electionMillis), -1);
            }
        }
        context.after(forMillis + prng.nextInt(CALM_MILLIS_MAX), this::slowDown);
    }
}
