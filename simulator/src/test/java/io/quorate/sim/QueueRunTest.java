/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.sim.coverage.RareState;
import io.quorate.sim.run.SimulationReport;
import io.quorate.sim.soak.QueueSeeds;
import io.quorate.sim.time.Timeline;
import java.util.EnumSet;
import java.util.Set;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** {@code -Dqueues.seed=7} prints the timeline of one seed. */
@DisplayName("A simulated cluster with queues")
class QueueRunTest {
    private static final int SEEDS_OF_SUITE = 60;

    @Test
    @DisplayName("keeps its promises to workers under faults, and does the same again from the same seed")
    void repeats() {
        long seed = Long.getLong("queues.seed", 1);
        if (System.getProperty("queues.seed") != null) {
            System.out.println(QueueSeeds.describe(seed));
        }
        assertEquals(run(seed).traceHash(), run(seed).traceHash());
    }

    @Test
    @Tag("simulation")
    @DisplayName("keeps them with enough seeds to reach the rare states")
    void reachesRareStates() {
        Set<RareState> states = EnumSet.allOf(RareState.class);
        states.removeIf(state -> !state.needsQueues() || state.surelyMetBy() > SEEDS_OF_SUITE);

        Coverage.reach(states, SEEDS_OF_SUITE, 4 * SEEDS_OF_SUITE, number -> run(1 + number));
    }

    private static SimulationReport run(long seed) {
        return assertDoesNotThrow(() -> QueueSeeds.run(seed, new Timeline(false)), "-Dqueues.seed=" + seed);
    }
}
