/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.soak;

import io.quorate.sim.run.Simulation;
import io.quorate.sim.run.SimulationFailure;
import io.quorate.sim.scenario.Scenario;
import io.quorate.sim.time.Timeline;

/** Runs a failing scenario again, to show how it fails. */
public final class Replay {
    private static final int MINIMISER_RUNS = 400;
    private static final int TIMELINE_LINES = 200;

    private Replay() {}

    /** Prints the shortest form of a failing scenario and returns it as text. Empty if the scenario passes. */
    public static String minimise(Scenario scenario) {
        return Minimiser.failureOf(scenario)
                .map(failure -> Minimiser.minimise(failure, MINIMISER_RUNS))
                .map(shortest -> {
                    String text = "# " + shortest.invariant() + " after "
                            + shortest.virtualNanos() / 1_000_000 + " ms, " + shortest.nodes() + " nodes\n"
                            + shortest.scenario().toText();
                    System.out.println(text);
                    System.out.println(describe(shortest.scenario()));
                    return text;
                })
                .orElse("");
    }

    /** Runs the scenario. Returns its timeline if it fails, else its report. */
    public static String describe(Scenario scenario) {
        Timeline timeline = new Timeline(true);
        try {
            return Simulation.run(scenario, timeline).toString();
        } catch (SimulationFailure failure) {
            return timeline.render(failure.nodes(), TIMELINE_LINES);
        }
    }
}
