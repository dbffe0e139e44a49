/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.raft;

import static io.quorate.raft.CoreFixture.CONFIG;
import static io.quorate.raft.CoreFixture.ELECTION_TIMEOUT;
import static io.quorate.raft.CoreFixture.HEARTBEAT;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@DisplayName("The time until a campaign")
class ElectionTimerTest {
    private static final int ENOUGH_SEEDS = 500;

    private static int ticksLeft(ElectionTimer timer) {
        int ticks = 1;
        while (!timer.expiresOnTick()) {
            ticks++;
        }
        return ticks;
    }

    /** All times that occur after {@code start}, over many seeds. */
    private static TreeSet<Integer> times(Consumer<ElectionTimer> start) {
        TreeSet<Integer> times = new TreeSet<>();
        for (int seed = 0; seed < ENOUGH_SEEDS; seed++) {
            ElectionTimer timer = new ElectionTimer(CONFIG, new Prng(seed));
            start.accept(timer);
            times.add(ticksLeft(timer));
        }
        return times;
    }

    private static TreeSet<Integer> from(int first, int last) {
        return IntStream.rangeClosed(first, last).boxed().collect(Collectors.toCollection(TreeSet::new));
    }

    @Test
    @DisplayName("is normally drawn from [T, 2T) ticks, again at each restart")
    void normal() {
        assertEquals(from(ELECTION_TIMEOUT, 2 * ELECTION_TIMEOUT - 1), times(timer -> {}));
        assertEquals(from(ELECTION_TIMEOUT, 2 * ELECTION_TIMEOUT - 1), times(timer -> {
            timer.expireSoon();
            timer.restart();
            assertEquals(ElectionTimer.NORMAL, timer.earlyCampaign());
        }));
    }

    @Test
    @DisplayName("is 2 to 8 ticks in a new group, whose first campaign is an early one")
    void fresh() {
        assertEquals(from(2, 8), times(timer -> {
            timer.restartForFreshGroup();
            assertEquals(1, timer.earlyCampaign());
        }));
    }

    @Test
    @DisplayName("is one tick for an only voter, whose campaign is not an early one")
    void onlyVoter() {
        assertEquals(from(1, 1), times(timer -> {
            timer.expireSoon();
            timer.restartForOnlyVoter();
            assertEquals(ElectionTimer.NORMAL, timer.earlyCampaign());
        }));
    }

    @Test
    @DisplayName(
            "is at most two heartbeat intervals after the connection to the leader broke, and never longer than before")
    void expiresSoon() {
        assertEquals(from(1, 1), times(timer -> {
            timer.expireNext();
            assertEquals(1, timer.earlyCampaign());
        }));
        assertEquals(from(2, 2 * HEARTBEAT), times(timer -> {
            timer.expireSoon();
            assertEquals(1, timer.earlyCampaign());
        }));
        assertEquals(from(1, 1), times(timer -> {
            timer.restartForOnlyVoter();
            timer.expireSoon();
        }));
    }

    @ParameterizedTest(name = "campaign {0}: {1} to {2} ticks, then {3}")
    @DisplayName("is drawn from a wider range after each early campaign, up to T, and is normal after the third")
    @CsvSource({"1, 2, 5, 2", "2, 2, 9, 3", "3, 2, 10, 0", "0, 10, 19, 0"})
    void campaigns(int earlyCampaign, int first, int last, int next) {
        assertEquals(from(first, last), times(timer -> {
            timer.restartForCampaign(earlyCampaign);
            assertEquals(earlyCampaign == ElectionTimer.NORMAL ? ElectionTimer.NORMAL : 1, timer.earlyCampaign());
        }));
        assertEquals(next, ElectionTimer.earlyCampaignAfter(earlyCampaign));
    }

    @Test
    @DisplayName("is drawn anew when an early timer backs off; a normal timer runs on")
    void backsOff() {
        assertEquals(from(ELECTION_TIMEOUT, 2 * ELECTION_TIMEOUT - 1), times(timer -> {
            timer.expireSoon();
            timer.backOff();
            assertEquals(ElectionTimer.NORMAL, timer.earlyCampaign());
        }));
        assertEquals(from(1, 1), times(timer -> {
            timer.restartForOnlyVoter();
            timer.backOff();
        }));
    }

    @Test
    @DisplayName("is shorter by ticks that passed uncounted, but ends with the next counted tick at the earliest")
    void elapses() {
        assertEquals(from(ELECTION_TIMEOUT - 4, 2 * ELECTION_TIMEOUT - 5), times(timer -> timer.elapse(4)));
        assertEquals(from(1, 1), times(timer -> timer.elapse(5 * ELECTION_TIMEOUT)));
    }

    @Test
    @DisplayName("stays over until the timer is restarted")
    void stays() {
        ElectionTimer timer = new ElectionTimer(CONFIG, new Prng(1));
        timer.restartForOnlyVoter();
        assertTrue(timer.expiresOnTick());
        assertTrue(timer.expiresOnTick());
        timer.restart();
        assertFalse(timer.expiresOnTick());
    }
}
