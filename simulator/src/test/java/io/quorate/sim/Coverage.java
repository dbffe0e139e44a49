/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.sim.coverage.RareState;
import io.quorate.sim.coverage.Sightings;
import io.quorate.sim.run.SimulationReport;
import java.util.Collection;
import java.util.EnumSet;
import java.util.Set;
import java.util.function.IntFunction;

/** Repeats a test with other seeds until it has met its rare states, since each change of the code draws those anew. */
final class Coverage {
    private Coverage() {}

    /**
     * Fails at the first run that breaks an invariant, or if the most runs have not met all states.
     *
     * @param run gets the numbers from 0 on
     */
    static void reach(Collection<RareState> states, int least, int most, IntFunction<SimulationReport> run) {
        Set<RareState> missing = EnumSet.noneOf(RareState.class);
        missing.addAll(states);
        Sightings met = new Sightings();
        for (int number = 0; number < least || (number < most && !missing.isEmpty()); number++) {
            met.add(run.apply(number).sightings());
            missing.removeAll(met.counts().keySet());
        }
        assertTrue(missing.isEmpty(), () -> "no run reached " + missing + ", but only " + met);
    }
}
