/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim;

import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.sim.coverage.RareState;
import io.quorate.sim.coverage.Sightings;
import io.quorate.sim.invariant.Violation;
import io.quorate.sim.recovery.OperatorRun;
import io.quorate.sim.run.SimulationReport;
import io.quorate.sim.time.Timeline;
import java.util.EnumSet;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;

/** {@code -Doperator.seeds=1000} runs this many seeds, from {@code -Doperator.first} on. A single seed prints its timeline. {@code -Doperator.transactions=true} gives all seeds transactions. */
@DisplayName("A simulated cluster whose operator runs any command at any time")
class OperatorRunTest {
    private static final long FIRST = Long.getLong("operator.first", 1);
    private static final int SEEDS = Integer.getInteger("operator.seeds", 1);
    private static final boolean TRANSACTS = Boolean.getBoolean("operator.transactions");
    private static final int SEEDS_OF_SUITE = 60;

    @Test
    @EnabledIfSystemProperty(named = "operator.seeds", matches = ".+")
    @DisplayName("keeps one history, tells its readers of each break, states its health truly, and serves again")
    void keepsEveryPromise() {
        if (SEEDS == 1) {
            System.out.println(OperatorRun.describe(FIRST, TRANSACTS));
        }
        runAll(SEEDS);
    }

    @Test
    @Tag("simulation")
    @DisplayName("does so with enough seeds to reach the rare states")
    void reachesRareStates() {
        runAll(SEEDS_OF_SUITE);
    }

    @Test
    @Tag("simulation")
    @DisplayName("does the same again from the same seed")
    void repeats() {
        assertEquals(run(FIRST).traceHash(), run(FIRST).traceHash());
    }

    private static void runAll(int seeds) {
        Sightings sightings = new Sightings();

        assertAll(LongStream.range(FIRST, FIRST + seeds)
                .mapToObj(seed -> () -> sightings.add(run(seed).sightings())));

        Set<RareState> neverMet = EnumSet.allOf(RareState.class);
        neverMet.removeIf(state -> seeds < state.surelyMetBy() || !state.needsOperator());
        neverMet.removeAll(sightings.counts().keySet());
        Coverage.reach(neverMet, 0, 2 * seeds, number -> run(FIRST + seeds + number));
    }

    private static SimulationReport run(long seed) {
        try {
            return TRANSACTS
                    ? OperatorRun.runWithTransactions(seed, new Timeline(false))
                    : OperatorRun.run(seed, new Timeline(false));
        } catch (Violation broken) {
            throw new AssertionError(
                    "-Doperator.first=" + seed + " -Doperator.seeds=1: " + broken.getMessage(), broken);
        }
    }
}
