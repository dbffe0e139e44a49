/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.soak;

import io.quorate.sim.run.SimulationFailure;
import io.quorate.sim.scenario.Scenario;
import java.util.function.LongFunction;

/** Minimises a failing seed inside a mutant's class loader. See {@link io.quorate.sim.mutant.MutantHunt}. */
public final class MinimiserRun implements LongFunction<String> {
    private static final int RUNS = 150;

    /** Returns {@code invariant>invariant of the replay>faults before>faults after}, the scenario and its timeline. */
    @Override
    public String apply(long seed) {
        SimulationFailure failure = Minimiser.failureOf(Scenario.ofSeed(seed)).orElseThrow();
        SimulationFailure shortest = Minimiser.minimise(failure, RUNS);
        Scenario written = Scenario.parse(shortest.scenario().toText());
        SimulationFailure replayed = Minimiser.failureOf(written).orElseThrow();
        return failure.invariant() + ">" + replayed.invariant() + ">"
                + failure.faults().size() + ">" + replayed.faults().size() + "\n"
                + shortest.scenario().toText() + Replay.describe(written);
    }
}
