/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.raft.Prng;
import io.quorate.sim.coverage.RareState;
import io.quorate.sim.run.Simulation;
import io.quorate.sim.scenario.Plot;
import io.quorate.sim.scenario.Reduction;
import io.quorate.sim.scenario.Scenario;
import io.quorate.sim.scenario.SimulationOptions;
import io.quorate.sim.time.Timeline;
import java.util.EnumSet;
import java.util.Iterator;
import java.util.Map;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Runs each {@link Plot} with a few seeds. */
@Execution(ExecutionMode.CONCURRENT)
@DisplayName("A simulated cluster with a plot")
class PlotTest {
    private static final int SEEDS = 2;

    /** A plot reaches some of its states in only a third of its seeds, and any change of code draws these anew. */
    private static final int SEEDS_MAX = 40;

    /** The rare states that each plot must reach. Random faults would need many more seeds. */
    private static final Map<Plot, Set<RareState>> ARRANGED = Map.ofEntries(
            Map.entry(Plot.OLDER_DISK, EnumSet.of(RareState.OLDER_DIRECTORY_FOUND_OUT, RareState.NODE_READMITTED)),
            Map.entry(
                    Plot.EARLIER_CLUSTER,
                    EnumSet.of(
                            RareState.EARLIER_CLUSTER_FOUND_OUT, RareState.READMISSION_OF_EARLIER_CLUSTER_FOUND_OUT)),
            Map.entry(
                    Plot.GROWN_CLUSTER,
                    EnumSet.of(
                            RareState.CLUSTER_GREW_FROM_ONE_NODE,
                            RareState.GROWN_CLUSTER_SHRANK,
                            RareState.SECOND_CLUSTER_FOUND_OUT,
                            RareState.NODE_READMITTED)),
            Map.entry(Plot.LARGE_MESSAGES_LOST, EnumSet.of(RareState.LEADER_GAVE_WAY)),
            Map.entry(
                    Plot.SHARED_DAMAGE,
                    EnumSet.of(
                            RareState.RECORD_ROTTED_ON_MAJORITY,
                            RareState.RECORD_LOST_EVERYWHERE,
                            RareState.LOSS_ACCEPTED)),
            Map.entry(Plot.SLOW_VOTES, EnumSet.of(RareState.ELECTED_BY_SLOW_VOTES)),
            Map.entry(
                    Plot.CLOSED_CLUSTER,
                    EnumSet.of(
                            RareState.STREAM_REFUSED_WITHOUT_ACCESS,
                            RareState.SESSION_SLOWED_BY_QUOTA,
                            RareState.ACTION_AUDITED,
                            RareState.REFUSAL_AUDITED)),
            Map.entry(Plot.STALLED_LEADER, EnumSet.of(RareState.LEADER_GAVE_UP_FOR_ITS_DISK, RareState.ALL_DISKS_HUNG)),
            Map.entry(
                    Plot.STRANDED_LEADER,
                    EnumSet.of(
                            RareState.SNAPSHOT_OVER_UNCOMMITTED_TAIL,
                            RareState.SNAPSHOT_WITHIN_CONFLICTING_TAIL,
                            RareState.CRASHED_WHILE_REPLACING_LOG)),
            Map.entry(Plot.WRONG_CLOCKS, EnumSet.of(RareState.LED_WITH_WRONG_CLOCK, RareState.FOUND_BY_TRUE_TIME)),
            Map.entry(Plot.DEPOSED_COORDINATOR, EnumSet.of(RareState.PARTITION_LED_BESIDE_DEPOSED_COORDINATOR)),
            Map.entry(Plot.LAGGING_COORDINATOR, EnumSet.of(RareState.TRANSACTION_OPEN_BEYOND_REGISTRY)),
            Map.entry(Plot.LATE_OFFSETS, EnumSet.of(RareState.OFFSETS_ARRIVED_AFTER_ELECTION)),
            Map.entry(Plot.DEPOSED_ARCHIVER, EnumSet.of(RareState.MANIFEST_OF_DEPOSED_LEADER)),
            Map.entry(
                    Plot.LOST_ANSWERS,
                    EnumSet.of(RareState.STARTED_FROM_SNAPSHOT, RareState.DUPLICATE_ACKNOWLEDGED_BY_LATER_LEADER)),
            Map.entry(Plot.NEWEST_BASE_ROTS, EnumSet.of(RareState.BASE_ROTTED)),
            Map.entry(Plot.GAP_IN_ARCHIVE, EnumSet.of(RareState.TIME_IN_GAP_REFUSED)));

    @ParameterizedTest(name = "{0}")
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
    @Tag("simulation")
    @DisplayName("reaches the plot's rare states and keeps every invariant")
    void meetsItsPlot(Plot plot) {
        Iterator<Scenario> fitting = LongStream.iterate(1, seed -> seed + 1)
                .filter(seed -> plot.fits(SimulationOptions.draw(new Prng(seed).split(), Set.of())))
                .mapToObj(seed -> Scenario.ofSeed(seed, plot).with(Reduction.ONE_TOPIC))
                .iterator();

        Coverage.reach(
                ARRANGED.get(plot), SEEDS, SEEDS_MAX, number -> Simulation.run(fitting.next(), new Timeline(false)));
    }

    @Test
    @DisplayName("keeps the plot and the consumer groups when its scenario is written as text and parsed")
    void scenario() {
        Scenario scenario = Scenario.ofSeed(7, Plot.STRANDED_LEADER).withConsumerGroups(true);

        assertEquals(scenario, Scenario.parse(scenario.toText()));
    }
}
