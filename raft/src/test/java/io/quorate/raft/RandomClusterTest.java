/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.raft;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.EnumMap;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Many {@link RandomSchedule}s. A failure names its seed; {@code -Draft.seed=N} runs that one alone, and
 * {@code -Draft.seeds=N} runs this many of each size, beginning with {@code -Draft.first=N}.
 */
class RandomClusterTest {
    /** Fewer schedules need not meet all that is rare. */
    private static final int ENOUGH = 500;

    private static final Map<RareMoment, Integer> MET = new EnumMap<>(RareMoment.class);
    private static int groups;

    @AfterAll
    static void allThatIsRareWasMet() {
        for (RareMoment moment : RareMoment.values()) {
            assertTrue(groups < ENOUGH || MET.containsKey(moment), moment + " in none of " + groups + ": " + MET);
        }
    }

    @ParameterizedTest(name = "{0} members")
    @ValueSource(ints = {1, 3, 5})
    @DisplayName("figure 3 holds at every step of a random schedule, and a healed group makes progress")
    void safetyThenLiveness(int members) {
        run(members, Integer.getInteger("raft.seeds", 50));
    }

    @ParameterizedTest(name = "{0} members")
    @ValueSource(ints = {3, 5})
    @Tag("simulation")
    @DisplayName("both hold with enough schedules to meet all that is rare")
    void rareMoments(int members) {
        run(members, ENOUGH / 2);
    }

    private static void run(int members, int count) {
        Long only = Long.getLong("raft.seed");
        long quiescentTicks = 0;
        int seeds = only != null ? 1 : count;
        long first = Long.getLong("raft.first", 1000L * members);
        for (int i = 0; i < seeds; i++) {
            long seed = only != null ? only : first + i;
            try {
                RandomSchedule schedule = new RandomSchedule(members, seed);
                schedule.run();
                quiescentTicks += schedule.quiescentTicks();
                schedule.met().keySet().forEach(moment -> MET.merge(moment, 1, Integer::sum));
                groups += members > 1 ? 1 : 0;
            } catch (Throwable failure) {
                throw new AssertionError(
                        members + " members, -Draft.seed=" + seed + ": " + failure.getMessage(), failure);
            }
        }
        assertTrue(only != null || quiescentTicks > seeds, "hardly anybody ever rests: " + quiescentTicks);
    }
}
