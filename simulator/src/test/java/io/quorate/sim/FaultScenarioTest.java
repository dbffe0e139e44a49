/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.raft.Prng;
import io.quorate.sim.coverage.RareState;
import io.quorate.sim.fault.FaultActor;
import io.quorate.sim.invariant.Invariant;
import io.quorate.sim.run.Simulation;
import io.quorate.sim.run.SimulationFailure;
import io.quorate.sim.run.SimulationReport;
import io.quorate.sim.scenario.Fault;
import io.quorate.sim.scenario.Fault.Kind;
import io.quorate.sim.scenario.Reduction;
import io.quorate.sim.scenario.Scenario;
import io.quorate.sim.scenario.SimulationOptions;
import io.quorate.sim.time.Timeline;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.LongStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Scripts of failures that have cost other systems data or availability. Each runs on simulated clusters with clients,
 * which must keep all invariants and converge. The numbers refer to the list in {@code docs/internals/testing.md}.
 */
@Execution(ExecutionMode.CONCURRENT)
@DisplayName("A simulated cluster")
@Tag("simulation")
class FaultScenarioTest {
    private static final int SEEDS = Integer.getInteger("scenario.seeds", 3);
    private static final int SEEDS_MAX = 16;
    private static final int FAULTY_MILLIS = 4_000;
    /** From this time on, a topic exists and its clients are busy. */
    private static final int BUSY_MILLIS = 1_000;

    private static final Map<Long, Boolean> IS_BUSY_IN_TIME = new ConcurrentHashMap<>();

    private final List<Fault> script = new ArrayList<>();

    /** Counts the seeds with so many nodes that are busy in time. In the others, a script would meet no record. */
    private static long seed(int nodes, int number) {
        return LongStream.iterate(1, seed -> seed + 1)
                .filter(seed -> optionsOf(seed).nodes() == nodes)
                .filter(seed -> IS_BUSY_IN_TIME.computeIfAbsent(seed, FaultScenarioTest::isBusyInTime))
                .skip(number)
                .findFirst()
                .orElseThrow();
    }

    private static boolean isBusyInTime(long seed) {
        return Simulation.leadsPartitionAt(scenario(seed, List.of()), BUSY_MILLIS);
    }

    private static Scenario scenario(long seed, List<Fault> faults) {
        return new Scenario(
                seed,
                Set.of(Reduction.NO_TOPIC_CHURN, Reduction.NO_NODE_CHURN, Reduction.NO_RACES),
                OptionalInt.of(FAULTY_MILLIS),
                Optional.of(faults));
    }

    private static SimulationOptions optionsOf(long seed) {
        return SimulationOptions.draw(new Prng(seed).split(), EnumSet.noneOf(Reduction.class));
    }

    private void at(int millis, Kind kind, long... arguments) {
        script.add(Fault.of(1_000_000L * millis, kind, arguments));
    }

    /** Runs the script with several seeds whose clusters have the given number of nodes. */
    private void runOn(int nodes, RareState... states) {
        Coverage.reach(List.of(states), SEEDS, SEEDS_MAX, number -> run(seed(nodes, number)));
    }

    /** The rows of a table differ only in the step at which the power fails, so they share the seeds among them. */
    private void runRow(int row, RareState... states) {
        Coverage.reach(List.of(states), 1, SEEDS_MAX, number -> run(seed(3, row % SEEDS + number)));
    }

    private SimulationReport run(long seed) {
        script.sort(Comparator.comparingLong(Fault::atNanos));
        return Simulation.run(scenario(seed, script), new Timeline(false));
    }

    @ParameterizedTest(name = "after {0} operations")
    @ValueSource(ints = {0, 1, 2, 3, 4, 5, 6, 7})
    @DisplayName("RF-02 power fails between and inside the writes of a vote: no node votes twice")
    void votes(int operations) {
        for (int millis = BUSY_MILLIS; millis < FAULTY_MILLIS; millis += 500) {
            int node = 1 + millis / 500 % 3;
            // The others campaign when a leader crashes, and lose power while they write their votes.
            at(millis, Kind.CRASH, node, 100, -1);
            at(millis + 1, Kind.DISK_CRASH, 1 + node % 3, operations, 50, -1);
        }

        runRow(operations, RareState.NODE_CRASHED_AMID_DISK_OPERATIONS);
    }

    @ParameterizedTest(name = "after {0} operations")
    @ValueSource(ints = {0, 1, 2, 3, 5, 8, 13, 21, 34})
    @DisplayName("RF-04 a node loses power at any step of its disk's work: it keeps all acknowledged entries")
    void powerFailsAnywhere(int operations) {
        for (int millis = BUSY_MILLIS; millis < FAULTY_MILLIS; millis += 300) {
            at(millis, Kind.DISK_CRASH, 1 + millis / 300 % 3, operations, 50, operations % 8);
        }

        runRow(operations, RareState.NODE_CRASHED_AMID_DISK_OPERATIONS, RareState.NODE_CRASHED_WHILE_RECOVERING);
    }

    @ParameterizedTest(name = "{0} nodes")
    @ValueSource(ints = {1, 3, 5})
    @DisplayName("RF-05 all nodes lose power at one instant, with flushes under way: nothing acknowledged is lost")
    void blackouts(int nodes) {
        for (int millis = BUSY_MILLIS; millis < FAULTY_MILLIS; millis += 700) {
            for (int node = 1; node <= nodes; node++) {
                // Stay down long enough for nodes with little disk work to lose their power too.
                at(millis, Kind.DISK_CRASH, node, node - 1, 300 + 20 * node, -1);
            }
        }

        runOn(nodes, RareState.ALL_NODES_DOWN);
    }

    @Test
    @DisplayName("RF-07 each node is paused in turn while others lead: a resumed node serves no stale read")
    void pauses() {
        for (int millis = BUSY_MILLIS; millis < FAULTY_MILLIS; millis += 450) {
            at(millis, Kind.PAUSE, 1 + millis / 450 % 3, 1_200);
        }

        runOn(3, RareState.NODE_PAUSED, RareState.LEADER_CHANGED);
    }

    @ParameterizedTest(name = "{0} nodes")
    @ValueSource(ints = {3, 5})
    @DisplayName("RF-16 links between pairs of nodes are cut in turn, in one or both directions: appends continue")
    void pairsCut(int nodes) {
        int millis = BUSY_MILLIS;
        for (int a = 1; a <= nodes; a++) {
            int b = 1 + a % nodes;
            at(millis, Kind.CUT, FaultActor.link(a, b) | FaultActor.link(b, a), a % 2, 500);
            at(millis + 250, Kind.CUT, FaultActor.link(b, a), 0, 500);
            millis += 550;
        }

        runOn(nodes, RareState.LINK_CUT);
    }

    @Test
    @DisplayName("RF-17 a node's links flap at the rate of the election timeout: the cluster recovers")
    void flaps() {
        for (int millis = BUSY_MILLIS; millis < FAULTY_MILLIS; millis += 120) {
            int node = 1 + millis / 1_200 % 3;
            long links = 0;
            for (int peer = 1; peer <= 3; peer++) {
                links |= peer == node ? 0 : FaultActor.link(node, peer) | FaultActor.link(peer, node);
            }
            at(millis, Kind.CUT, links, millis / 120 % 2, 60);
        }

        runOn(3, RareState.LINK_CUT);
    }

    @Test
    @DisplayName("RF-18 nodes transfer their leaderships to peers that are slow, paused, cut off or dead")
    void handsOver() {
        for (int millis = BUSY_MILLIS; millis < FAULTY_MILLIS; millis += 900) {
            int node = 1 + millis / 900 % 3;
            int target = 1 + node % 3;
            at(millis, Kind.PAUSE, target, 300);
            at(millis + 5, Kind.STOP, node, 100, -1);
            at(millis + 300, Kind.CUT, FaultActor.link(target, node), 0, 300);
            at(millis + 310, Kind.STOP, target, 50, -1);
            at(millis + 600, Kind.STOP, node, 50, -1);
            at(millis + 601, Kind.CRASH, target, 50, -1);
        }

        runOn(3, RareState.NODE_STOPPED);
    }

    @Test
    @DisplayName("RF-19 a follower is slow again and again: its window fills, it falls behind and catches up")
    void slowFollower() {
        for (int millis = BUSY_MILLIS; millis < FAULTY_MILLIS; millis += 400) {
            at(millis, Kind.HANG, 3, 250);
            at(millis + 200, Kind.RESET, 3, 1 + millis / 400 % 2);
            at(millis + 300, Kind.PAUSE, 3, 80);
        }

        runOn(3, RareState.NODE_PAUSED);
    }

    @ParameterizedTest(name = "after {0} operations")
    @ValueSource(ints = {0, 1, 2, 3, 4, 6, 8, 11})
    @DisplayName("RF-25 a deposed leader's log is truncated across segments, and the power fails at any step")
    void truncations(int operations) {
        for (int millis = BUSY_MILLIS; millis < FAULTY_MILLIS; millis += 800) {
            int node = 1 + millis / 800 % 3;
            long links = 0;
            for (int peer = 1; peer <= 3; peer++) {
                links |= peer == node ? 0 : FaultActor.link(node, peer);
            }
            // Clients reach the node, but its peers do not hear it. So its new entries will be truncated.
            at(millis, Kind.CUT, links, 0, 600);
            at(millis + 620, Kind.DISK_CRASH, node, operations, 20, operations % 5);
        }

        runRow(operations, RareState.LOG_TRUNCATED, RareState.NODE_CRASHED_AMID_DISK_OPERATIONS);
    }

    @Test
    @DisplayName("RF-28 nodes keep restarting before they learn the commit index: nothing is served too early")
    void restarts() {
        for (int millis = BUSY_MILLIS; millis < FAULTY_MILLIS; millis += 150) {
            at(millis, Kind.CRASH, 1 + millis / 150 % 3, 40, -1);
        }

        runOn(3, RareState.NODE_CRASHED);
    }

    @Test
    @DisplayName("RF-29 producers retry across elections, restarts and broken connections: no duplicates")
    void retries() {
        for (int millis = BUSY_MILLIS; millis < FAULTY_MILLIS; millis += 350) {
            int node = 1 + millis / 350 % 5;
            at(millis, Kind.RESET_ALL, node);
            at(millis + 100, Kind.CRASH, node, 150, -1);
        }

        // A duplicate needs a fault between a commit and its answer, which the few crashes seldom hit.
        for (int millis = BUSY_MILLIS; millis < FAULTY_MILLIS; millis += 30) {
            at(millis, Kind.RESET_ALL, 1 + millis / 30 % 5);
        }

        runOn(5, RareState.DUPLICATE_ACKNOWLEDGED);
    }

    @Test
    @DisplayName("RF-32 leaderships are lost and regained at once: no append crosses into another generation")
    void regainsLeadership() {
        for (int millis = BUSY_MILLIS; millis < FAULTY_MILLIS; millis += 200) {
            at(millis, Kind.RESET_ALL, 1 + millis / 200 % 3);
        }

        runOn(3, RareState.LEADER_CHANGED, RareState.APPEND_OF_EARLIER_LEADERSHIP_ARRIVED);
    }

    @Test
    @DisplayName("RF-33 the disks of all nodes hang in turn, but the network works: other leaders take over")
    void hangs() {
        for (int millis = BUSY_MILLIS; millis < FAULTY_MILLIS; millis += 1_000) {
            at(millis, Kind.HANG, 1 + millis / 1_000 % 3, 4_000);
        }

        runOn(3, RareState.DISK_STALLED, RareState.LEADER_GAVE_UP_FOR_ITS_DISK);
    }

    @Test
    @DisplayName("RF-33 all disks hang together, twice: no leader gives up in favour of a disk that hangs too")
    void sharedStall() {
        at(BUSY_MILLIS, Kind.HANG, 0, 1_400);
        at(BUSY_MILLIS + 1_500, Kind.HANG, 0, 1_400);

        runOn(3, RareState.DISK_STALLED);
    }

    @Test
    @DisplayName("RF-08 clocks drift more than leases allow: the checkers detect a cut-off leader's stale reads")
    void clocksBeyondTheirBounds() {
        for (int millis = BUSY_MILLIS; millis < FAULTY_MILLIS; millis += 1_000) {
            int node = 1 + millis / 1_000 % 3;
            long links = 0;
            for (int peer = 1; peer <= 3; peer++) {
                links |= peer == node ? 0 : FaultActor.link(node, peer) | FaultActor.link(peer, node);
            }
            // The slow clock stretches the node's lease. Clients reach the node, but its peers do not.
            at(millis, Kind.CLOCK_RATE, node, 20);
            at(millis + 1, Kind.CUT, links, 0, 900);
            at(millis + 950, Kind.CLOCK_RATE, node, 1_000);
        }
        List<Invariant> broken = new ArrayList<>();

        LongStream.iterate(1, seed -> seed + 1)
                .filter(seed ->
                        optionsOf(seed).nodes() == 3 && optionsOf(seed).raft().leaseTicks() > 0)
                .limit(3 * SEEDS_MAX)
                .takeWhile(seed -> broken.isEmpty())
                .forEach(seed -> {
                    try {
                        run(seed);
                    } catch (SimulationFailure failure) {
                        broken.add(failure.invariant());
                    }
                });

        assertEquals(List.of(Invariant.READS_SEE_ACKNOWLEDGED), broken);
    }
}
