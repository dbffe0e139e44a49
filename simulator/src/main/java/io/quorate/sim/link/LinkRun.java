/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.link;

import io.quorate.raft.Prng;
import io.quorate.sim.recovery.UncheckedCluster;
import io.quorate.sim.run.SimulationReport;
import io.quorate.sim.scenario.SimulationOptions;
import io.quorate.sim.time.Timeline;
import java.util.List;
import java.util.Set;

/** A short run with one link. Faults follow each other closely, and the operator runs any command at any time. */
public final class LinkRun {
    private LinkRun() {}

    /**
     * Moves from a model of Kafka.
     *
     * @throws Violation at the first broken promise
     */
    public static SimulationReport move(long seed, Timeline timeline) {
        UncheckedCluster cluster = drawCluster(seed, 6, timeline);
        long calmMillis = new Move(new Region(cluster)).run();
        return report(seed, calmMillis, List.of(cluster));
    }

    /**
     * Switches between two clusters.
     *
     * @throws Violation at the first broken promise
     */
    public static SimulationReport switchOver(long seed, Timeline timeline) {
        UncheckedCluster first = drawCluster(seed, 2, timeline);
        UncheckedCluster second = first.beside("second", first.oneIn(2) ? 1 : 3);
        long calmMillis = new Switch(new Region(first), new Region(second)).run();
        return report(seed, calmMillis, List.of(first, second));
    }

    /**
     * Loses a source whose workers finish jobs.
     *
     * @throws Violation at the first broken promise
     */
    public static SimulationReport failOver(long seed, Timeline timeline) {
        UncheckedCluster first = drawCluster(seed, 2, timeline);
        UncheckedCluster second = first.beside("second", first.oneIn(2) ? 1 : 3);
        long calmMillis = new Failover(new Region(first), new Region(second)).run();
        return report(seed, calmMillis, List.of(first, second));
    }

    /** @param singleOneIn how rarely the cluster has only one node, which costs far less */
    private static UncheckedCluster drawCluster(long seed, int singleOneIn, Timeline timeline) {
        Prng prng = new Prng(seed);
        int nodes = prng.nextInt(singleOneIn) == 0 ? 1 : 3;
        return new UncheckedCluster(
                prng,
                SimulationOptions.draw(prng.split(), Set.of()).frugal(prng),
                nodes,
                nodes,
                prng.nextInt(4) == 0,
                timeline);
    }

    private static SimulationReport report(long seed, long calmMillis, List<UncheckedCluster> clusters) {
        UncheckedCluster first = clusters.get(0);
        return new SimulationReport(
                seed,
                first.trace.value(),
                clusters.stream().mapToLong(UncheckedCluster::events).sum(),
                first.runMillis(),
                clusters.stream().mapToLong(each -> each.network.messagesSent()).sum(),
                0,
                0,
                first.time.nowMillis() - calmMillis,
                first.sightings);
    }
}
