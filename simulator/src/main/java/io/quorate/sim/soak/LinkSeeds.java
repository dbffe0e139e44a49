/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.soak;

import io.quorate.sim.invariant.Invariant;
import io.quorate.sim.invariant.Violation;
import io.quorate.sim.link.LinkRun;
import io.quorate.sim.run.SimulationReport;
import io.quorate.sim.time.Timeline;
import java.io.PrintWriter;
import java.io.StringWriter;

/** The seeds of a soak in which all have a link. */
public final class LinkSeeds {
    /** One seed of so many has two clusters. It is odd, so that each of two processes gets its share. */
    private static final int CYCLE = 3;

    /** One seed of so many loses a source with jobs. It is odd too. */
    private static final int FAILOVER_CYCLE = 11;

    private static final int LANES = 6;

    private LinkSeeds() {}

    /** @throws Violation at the first broken promise */
    public static SimulationReport run(long seed, Timeline timeline) {
        try {
            if (seed % FAILOVER_CYCLE == FAILOVER_CYCLE - 1) {
                return LinkRun.failOver(seed, timeline);
            }
            return seed % CYCLE == 0 ? LinkRun.switchOver(seed, timeline) : LinkRun.move(seed, timeline);
        } catch (RuntimeException bug) {
            throw new Violation(Invariant.NODE_STAYS_UP, "a start or a checker failed with " + bug, bug);
        }
    }

    /** Runs a seed, and returns its timeline and its report or failure. */
    public static String describe(long seed) {
        Timeline timeline = new Timeline(true);
        StringWriter outcome = new StringWriter();
        try {
            outcome.write(run(seed, timeline).toString());
        } catch (Violation violation) {
            violation.printStackTrace(new PrintWriter(outcome));
        }
        return timeline.render(LANES, Integer.MAX_VALUE) + outcome;
    }
}
