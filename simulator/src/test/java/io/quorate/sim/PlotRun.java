/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim;

import io.quorate.sim.run.Simulation;
import io.quorate.sim.run.SimulationFailure;
import io.quorate.sim.run.SimulationReport;
import io.quorate.sim.scenario.Plot;
import io.quorate.sim.scenario.Scenario;
import io.quorate.sim.time.Timeline;

/** Runs a seed with a chosen plot. */
public final class PlotRun {
    private PlotRun() {}

    /**
     * Throws a {@link SimulationFailure} as {@link Simulation#run(long)} does.
     *
     * @param plot the name of the plot; empty: the seed decides
     */
    public static SimulationReport run(long seed, String plot) {
        Scenario scenario = plot.isEmpty() ? Scenario.ofSeed(seed) : Scenario.ofSeed(seed, Plot.valueOf(plot));
        return Simulation.run(scenario, new Timeline(false));
    }
}
