/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.sim.coverage.RareState;
import io.quorate.sim.run.SimulationReport;
import io.quorate.sim.soak.LinkSeeds;
import io.quorate.sim.time.Timeline;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** {@code -Dlinks.seed=7} prints the timeline of one seed. */
@DisplayName("A simulated link")
class LinkRunTest {
    private static final int SEEDS_OF_SUITE = 100;

    @Test
    @DisplayName("keeps its promises under faults with either source, and does the same again from the same seed")
    void repeats() {
        Long asked = Long.getLong("links.seed");
        if (asked != null) {
            System.out.println(LinkSeeds.describe(asked));
        }
        // The first has a model of Kafka, the second has two clusters, and the third loses a source with jobs.
        for (long seed : asked == null ? List.of(1L, 0L, 10L) : List.of(asked)) {
            assertEquals(run(seed).traceHash(), run(seed).traceHash());
        }
    }

    @Test
    @Tag("simulation")
    @DisplayName("keeps them with enough seeds to reach the rare states")
    void reachesRareStates() {
        Set<RareState> states = EnumSet.allOf(RareState.class);
        states.removeIf(state -> !state.needsLinks() || state.surelyMetBy() > SEEDS_OF_SUITE);
        Coverage.reach(states, SEEDS_OF_SUITE, 4 * SEEDS_OF_SUITE, number -> run(1 + number));
    }

    private static SimulationReport run(long seed) {
        return assertDoesNotThrow(() -> LinkSeeds.run(seed, new Timeline(false)), "-Dlinks.seed=" + seed);
    }
}
