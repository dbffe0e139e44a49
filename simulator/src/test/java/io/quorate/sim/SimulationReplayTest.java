/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.sim.run.Simulation;
import io.quorate.sim.run.SimulationReport;
import io.quorate.sim.scenario.Scenario;
import io.quorate.sim.soak.Soak;
import io.quorate.sim.time.Timeline;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks that a seed always gives the same run, in the same JVM and in another one. */
@Execution(ExecutionMode.CONCURRENT)
@DisplayName("A simulated run")
@Tag("simulation")
class SimulationReplayTest {
    @ParameterizedTest(name = "seed {0}")
    @ValueSource(longs = {1, 2, 3, 4, 5, 6, 7, 8, 9, 10})
    @DisplayName("is the same, event for event, when its seed is run again")
    void replays(long seed) {
        SimulationReport first = FirstRuns.of(seed);
        SimulationReport again = Simulation.run(seed);

        assertEquals(Long.toHexString(first.traceHash()), Long.toHexString(again.traceHash()));
        assertEquals(first.events(), again.events());
    }

    /** Another JVM has different hash codes, so this finds code that depends on the order of a hash set. */
    @Test
    @DisplayName("RF-00 is the same in another JVM")
    void replaysElsewhere() throws IOException, InterruptedException {
        List<String> expected = Stream.of("11", "12", "13")
                .map(seed -> FirstRuns.of(Long.decode(seed)).toString())
                .toList();

        Process process = Soak.startJvm(SimulationMain.class, 3, "11", "12", "13");
        List<String> elsewhere = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8)
                .lines()
                .toList();

        assertEquals(0, process.waitFor());
        assertEquals(expected, elsewhere);
    }

    @Test
    @DisplayName("ignores the faults of a node that a reduction has removed")
    void leavesOut() {
        Scenario scenario = Scenario.parse("""
                seed 1
                without NO_NODE_CHURN NO_RACES
                fault 500000000 SWAP_DISKS node=1 peer=8 down=100 operator=100
                fault 600000000 ROT node=8 where=1 sector=0
                """);

        assertTrue(Simulation.run(scenario, new Timeline(false)).acknowledged() > 0);
    }

    @Test
    @DisplayName("differs from the run of another seed")
    void differs() {
        assertNotEquals(FirstRuns.of(1).traceHash(), FirstRuns.of(2).traceHash());
    }
}
