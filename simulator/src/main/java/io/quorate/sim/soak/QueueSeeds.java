/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.soak;

import io.quorate.sim.fault.FaultActor;
import io.quorate.sim.invariant.Invariant;
import io.quorate.sim.invariant.Violation;
import io.quorate.sim.recovery.OperatorRun;
import io.quorate.sim.recovery.QueueRun;
import io.quorate.sim.run.Simulation;
import io.quorate.sim.run.SimulationFailure;
import io.quorate.sim.run.SimulationReport;
import io.quorate.sim.scenario.Plot;
import io.quorate.sim.scenario.Scenario;
import io.quorate.sim.time.Timeline;
import java.io.PrintWriter;
import java.io.StringWriter;

/** The seeds of a soak in which all have queues. Most are a {@link QueueRun}, because the other runs cost many times as much. */
public final class QueueSeeds {
    /** A prime, so that each process of a soak gets its share of each kind. */
    private static final int CYCLE = 101;

    private QueueSeeds() {}

    /** @throws Violation at the first broken promise */
    public static SimulationReport run(long seed, Timeline timeline) {
        try {
            return switch (Math.floorMod(seed, CYCLE)) {
                case 0, 10 -> OperatorRun.runWithQueues(seed, timeline);
                case 20 ->
                    Simulation.run(
                            Scenario.ofSeed(seed, Plot.NONE).withDrawnFeatures().withQueues(true), timeline);
                default -> QueueRun.run(seed, timeline);
            };
        } catch (SimulationFailure failure) {
            throw new Violation(failure.invariant(), failure.detail(), failure);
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
        return timeline.render(FaultActor.NODES_MAX, Integer.MAX_VALUE) + outcome;
    }
}
