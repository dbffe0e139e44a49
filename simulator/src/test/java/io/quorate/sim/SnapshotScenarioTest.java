/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim;

import io.quorate.raft.Prng;
import io.quorate.sim.coverage.RareState;
import io.quorate.sim.fault.FaultActor;
import io.quorate.sim.run.Simulation;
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
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Scripts in which a replica is away until its peers have deleted entries that it lacks. See {@link FaultScenarioTest}.
 * The chosen seeds have trimming clients, small segments, and leaders that wait only briefly for a silent replica.
 */
@Execution(ExecutionMode.CONCURRENT)
@Tag("simulation")
@DisplayName("A simulated cluster whose logs are trimmed")
class SnapshotScenarioTest {
    private static final int SEEDS = 3;
    private static final int SEEDS_MAX = 16;
    private static final int FAULTY_MILLIS = 9_000;
    private static final int BUSY_MILLIS = 1_000;
    private static final int AWAY_MILLIS = 1_500;
    private static final int ROUND_MILLIS = 2_000;

    private final List<Fault> script = new ArrayList<>();

    private static long seed(int number) {
        return LongStream.iterate(1, seed -> seed + 1)
                .filter(SnapshotScenarioTest::trimsSoon)
                .skip(number)
                .findFirst()
                .orElseThrow();
    }

    private static boolean trimsSoon(long seed) {
        SimulationOptions options = SimulationOptions.draw(new Prng(seed).split(), EnumSet.noneOf(Reduction.class));
        int patienceMillis = 10 * options.raft().electionTimeoutTicks() * options.tickMillis();
        return options.nodes() == 3
                && options.workload().trimMillis() > 0
                && options.housekeepingMillis() < 1_000
                && options.logStore().segmentBytes() <= 8 << 10
                && options.maxInflightBytes() > 4 << 10
                && patienceMillis <= 1_200;
    }

    private void at(int millis, Kind kind, long... arguments) {
        script.add(Fault.of(1_000_000L * millis, kind, arguments));
    }

    private void run(RareState... states) {
        Coverage.reach(List.of(states), SEEDS, SEEDS_MAX, this::runSeed);
    }

    /** The rows of a table share the seeds among them. The log store's SnapshotTest covers every single step. */
    private void runRow(int row, RareState... states) {
        Coverage.reach(List.of(states), 1, SEEDS_MAX, number -> runSeed(row % SEEDS + number));
    }

    private SimulationReport runSeed(int number) {
        script.sort(Comparator.comparingLong(Fault::atNanos));
        Scenario scenario = new Scenario(
                seed(number),
                Set.of(Reduction.NO_TOPIC_CHURN, Reduction.NO_NODE_CHURN, Reduction.NO_RACES),
                OptionalInt.of(FAULTY_MILLIS),
                Optional.of(script));
        return Simulation.run(scenario, new Timeline(false));
    }

    private static long linksOf(int node) {
        long links = 0;
        for (int peer = 1; peer <= 3; peer++) {
            links |= peer == node ? 0 : FaultActor.link(node, peer) | FaultActor.link(peer, node);
        }
        return links;
    }

    @Test
    @DisplayName("RF-20 old and new snapshots arrive between appends, at replicas with shorter or longer logs")
    void installsBesideAppends() {
        for (int millis = BUSY_MILLIS; millis < FAULTY_MILLIS; millis += ROUND_MILLIS) {
            int node = 1 + millis / ROUND_MILLIS % 3;
            at(millis, Kind.CUT, linksOf(node), millis / ROUND_MILLIS % 2, AWAY_MILLIS);
            // The node reconnects only briefly. So pieces are lost, or arrive after its log has changed.
            for (int moment = 20; moment < 500; moment += 60) {
                at(millis + AWAY_MILLIS + moment, Kind.CUT, linksOf(node), moment / 60 % 2, 30);
            }
        }

        run(RareState.SNAPSHOT_INSTALLED);
    }

    @ParameterizedTest(name = "after {0} operations")
    @ValueSource(ints = {0, 1, 2, 3, 5, 8, 13, 21, 34})
    @DisplayName("RF-21 power fails at any step of installing a snapshot: either the old or the new log survives")
    void powerFails(int operations) {
        for (int millis = BUSY_MILLIS; millis < FAULTY_MILLIS; millis += ROUND_MILLIS) {
            int node = 1 + millis / ROUND_MILLIS % 3;
            at(millis, Kind.CUT, linksOf(node), 0, AWAY_MILLIS);
            for (int again = 0; again < 4; again++) {
                at(
                        millis + AWAY_MILLIS + 5 + 110 * again,
                        Kind.DISK_CRASH,
                        node,
                        operations + again,
                        30,
                        operations % 8);
            }
        }

        runRow(operations, RareState.SNAPSHOT_INSTALLED, RareState.NODE_CRASHED_AMID_DISK_OPERATIONS);
    }

    @Test
    @DisplayName("RF-22 leaders change while they send the same snapshot: it is installed from their pieces")
    void changingLeaders() {
        for (int millis = BUSY_MILLIS; millis < FAULTY_MILLIS; millis += ROUND_MILLIS) {
            int node = 1 + millis / ROUND_MILLIS % 3;
            at(millis, Kind.CUT, linksOf(node), 0, AWAY_MILLIS);
            for (int moment = 10; moment < 500; moment += 70) {
                at(millis + AWAY_MILLIS + moment, Kind.RESET_ALL, 1 + (node + moment / 70 % 2) % 3);
            }
        }

        run(RareState.SNAPSHOT_INSTALLED, RareState.LEADER_CHANGED);
    }

    @Test
    @DisplayName("RF-23 a replica leads soon after it installed a snapshot: it recognises the producers' retries")
    void leadsAfterwards() {
        for (int millis = BUSY_MILLIS; millis < FAULTY_MILLIS; millis += ROUND_MILLIS) {
            int node = 1 + millis / ROUND_MILLIS % 3;
            at(millis, Kind.CRASH, node, AWAY_MILLIS, -1);
            at(millis + AWAY_MILLIS + 250, Kind.CRASH, 1 + node % 3, 150, -1);
            at(millis + AWAY_MILLIS + 450, Kind.CRASH, 1 + (node + 1) % 3, 150, -1);
        }

        run(RareState.SNAPSHOT_INSTALLED, RareState.DUPLICATE_ACKNOWLEDGED);
    }

    @Test
    @DisplayName("RF-24 logs are repeatedly trimmed while a follower needs them: it still catches up")
    void trimmedUnderway() {
        for (int millis = BUSY_MILLIS; millis < FAULTY_MILLIS; millis += 400) {
            at(millis, Kind.PAUSE, 3, 250);
            at(millis + 300, Kind.HANG, 3, 80);
        }
        at(3_000, Kind.CUT, linksOf(3), 0, AWAY_MILLIS);
        at(6_000, Kind.CUT, linksOf(3), 1, AWAY_MILLIS);

        run(RareState.SNAPSHOT_INSTALLED, RareState.SEGMENTS_DELETED);
    }
}
