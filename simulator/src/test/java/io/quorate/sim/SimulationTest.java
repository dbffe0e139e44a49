/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim;

import io.quorate.sim.coverage.RareState;
import io.quorate.sim.coverage.Sightings;
import io.quorate.sim.run.Simulation;
import io.quorate.sim.run.SimulationFailure;
import io.quorate.sim.run.SimulationReport;
import io.quorate.sim.scenario.Scenario;
import io.quorate.sim.soak.Replay;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/**
 * Runs many simulated clusters, each from its own seed.
 *
 * <pre>
 *   the default seeds   mvn -pl simulator -am test -Dtest=SimulationTest -Dsurefire.failIfNoSpecifiedTests=false
 *   replay one seed     ... -Dsim.seed=0x5EED
 *   shorten a failure   ... -Dsim.seed=0x5EED -Dsim.minimise=true
 *   run more seeds      ... -Dsim.seeds=1000 [-Dsim.first=1000000]
 * </pre>
 */
@Execution(ExecutionMode.CONCURRENT)
@DisplayName("A simulated cluster")
class SimulationTest {
    private static final long FIRST_SEED = Long.getLong("sim.first", 1);
    private static final int SEEDS = Integer.getInteger("sim.seeds", 4);
    private static final int SEEDS_OF_SUITE = 200;

    @Test
    @DisplayName("keeps every invariant under random faults, and converges after they end")
    void keepsEveryPromise() throws InterruptedException {
        String seed = System.getProperty("sim.seed");
        if (seed != null) {
            if (Boolean.getBoolean("sim.minimise")) {
                Replay.minimise(Scenario.ofSeed(Long.decode(seed)));
            }
            System.out.println(Simulation.run(Long.decode(seed)));
            return;
        }
        run(SEEDS);
    }

    @Test
    @Tag("simulation")
    @DisplayName("does so with enough seeds to reach the rare states")
    void reachesRareStates() throws InterruptedException {
        run(SEEDS_OF_SUITE);
    }

    private static void run(int seeds) throws InterruptedException {
        Sightings sightings = new Sightings();
        long virtualMillis = 0;
        long events = 0;
        long acknowledged = 0;
        long slowestConvergenceMillis = 0;
        long startNanos = System.nanoTime();
        for (Future<SimulationReport> run : runAll(seeds)) {
            SimulationReport report = resultOf(run);
            sightings.add(report.sightings());
            virtualMillis += report.virtualMillis();
            events += report.events();
            acknowledged += report.acknowledged();
            slowestConvergenceMillis = Math.max(slowestConvergenceMillis, report.convergenceMillis());
        }
        System.out.printf(
                "%d seeds, %d s of virtual time in %d s on %d processors, %d events, %d batches acknowledged, slowest"
                        + " convergence %d ms%n"
                        + "rare states: %s%n",
                seeds,
                virtualMillis / 1000,
                (System.nanoTime() - startNanos) / 1_000_000_000,
                Runtime.getRuntime().availableProcessors(),
                events,
                acknowledged,
                slowestConvergenceMillis,
                sightings);
        Set<RareState> neverMet = EnumSet.allOf(RareState.class);
        neverMet.removeIf(state ->
                seeds < state.surelyMetBy() || state.needsOperator() || state.needsQueues() || state.needsLinks());
        neverMet.removeAll(sightings.counts().keySet());
        Coverage.reach(neverMet, 0, seeds, number -> FirstRuns.of(FIRST_SEED + seeds + number));
    }

    /** Runs the seeds with one thread per processor, since runs share nothing. Returns them in order. */
    private static List<Future<SimulationReport>> runAll(int seeds) throws InterruptedException {
        ExecutorService threads =
                Executors.newFixedThreadPool(Runtime.getRuntime().availableProcessors());
        try {
            List<Callable<SimulationReport>> runs = new ArrayList<>();
            for (long next = FIRST_SEED; next < FIRST_SEED + seeds; next++) {
                long seed = next;
                runs.add(() -> FirstRuns.of(seed));
            }
            return threads.invokeAll(runs);
        } finally {
            threads.shutdown();
        }
    }

    private static SimulationReport resultOf(Future<SimulationReport> run) throws InterruptedException {
        try {
            return run.get();
        } catch (ExecutionException e) {
            throw e.getCause() instanceof SimulationFailure failure
                    ? failure
                    : new AssertionError("the simulator itself failed", e.getCause());
        }
    }
}
