/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim;

import io.quorate.sim.run.Simulation;
import io.quorate.sim.run.SimulationReport;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** Keeps the report of each seed, so that the tests of one JVM share its run. */
final class FirstRuns {
    private static final Map<Long, SimulationReport> REPORTS = new ConcurrentHashMap<>();

    private FirstRuns() {}

    static SimulationReport of(long seed) {
        // A run within computeIfAbsent would block other seeds.
        if (!REPORTS.containsKey(seed)) {
            REPORTS.putIfAbsent(seed, Simulation.run(seed));
        }
        return REPORTS.get(seed);
    }
}
