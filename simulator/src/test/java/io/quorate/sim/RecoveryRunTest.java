/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim;

import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.sim.recovery.RecoveryRun;
import io.quorate.sim.recovery.RecoveryRun.Sighting;
import java.util.EnumSet;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** {@code -Dquorate.recovery.seeds=100} runs more seeds, from {@code -Dquorate.recovery.first} on. */
@Tag("simulation")
@DisplayName("A simulated cluster that loses its majority")
class RecoveryRunTest {
    private static final long SEEDS_OF_EACH_BUILD = 6;
    private static final long SEEDS_THAT_MEET_ALL = 100;
    private static final long FIRST = Long.getLong("quorate.recovery.first", 1);
    private static final long SEEDS = Long.getLong("quorate.recovery.seeds", SEEDS_OF_EACH_BUILD);
    private static final Set<Sighting> MET_BY_EACH_BUILD = EnumSet.of(
            Sighting.SAFE_RECORD,
            Sighting.DOUBTED_RECORD,
            Sighting.WARNED_READER,
            Sighting.OLD_NODE,
            Sighting.INTACT_LOG_KEPT,
            Sighting.LONGER_LOG_KEPT);

    @Test
    @DisplayName("keeps what the plan has promised, warns its readers, and stops the old nodes")
    void seeds() {
        Set<Sighting> met = EnumSet.noneOf(Sighting.class);

        assertAll(LongStream.range(FIRST, FIRST + SEEDS).mapToObj(seed -> () -> met.addAll(run(seed))));

        if (SEEDS >= SEEDS_THAT_MEET_ALL) {
            assertEquals(EnumSet.allOf(Sighting.class), met);
        } else if (SEEDS >= SEEDS_OF_EACH_BUILD) {
            // Each change of the code draws the states anew, so further seeds may be needed.
            for (long more = SEEDS; more < SEEDS_THAT_MEET_ALL && !met.containsAll(MET_BY_EACH_BUILD); more++) {
                met.addAll(run(FIRST + more));
            }
            assertTrue(met.containsAll(MET_BY_EACH_BUILD), met::toString);
        }
    }

    private static Set<Sighting> run(long seed) {
        try {
            return RecoveryRun.run(seed);
        } catch (RuntimeException | AssertionError broken) {
            throw new AssertionError(
                    "-Dquorate.recovery.first=" + seed + " -Dquorate.recovery.seeds=1: " + broken, broken);
        }
    }
}
