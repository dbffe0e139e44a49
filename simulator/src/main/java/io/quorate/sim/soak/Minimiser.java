/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.soak;

import io.quorate.sim.invariant.Invariant;
import io.quorate.sim.run.Simulation;
import io.quorate.sim.run.SimulationFailure;
import io.quorate.sim.scenario.Fault;
import io.quorate.sim.scenario.Plot;
import io.quorate.sim.scenario.Reduction;
import io.quorate.sim.scenario.Scenario;
import io.quorate.sim.time.Timeline;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Shortens a failing run while it still breaks the same invariant. It first tries each {@link Reduction}, then drops
 * faults, then shortens the time.
 */
final class Minimiser {
    private static final int FAULTY_MILLIS_MIN = 100;

    private final Invariant invariant;
    private int runsLeft;
    private SimulationFailure shortest;

    /** @param runs the maximum number of runs to try */
    private Minimiser(SimulationFailure failure, int runs) {
        this.invariant = failure.invariant();
        this.shortest = failure;
        this.runsLeft = runs;
    }

    /** Returns the failure of the shortest scenario found, or the given failure if nothing can be left out. */
    static SimulationFailure minimise(SimulationFailure failure, int runs) {
        Minimiser minimiser = new Minimiser(failure, runs);
        minimiser.reduce();
        // Turn the faults into a script, so that dropping one does not change the others.
        minimiser.attempt(minimiser.shortest.scenario().withFaults(minimiser.shortest.faults()));
        minimiser.dropFaults();
        minimiser.reduce();
        minimiser.shorten();
        minimiser.dropFaults();
        return minimiser.shortest;
    }

    /** Runs the candidate. If it breaks the same invariant, keeps it as the shortest and returns true. */
    private boolean attempt(Scenario candidate) {
        if (runsLeft == 0) {
            return false;
        }
        runsLeft--;
        Optional<SimulationFailure> failure = failureOf(candidate);
        if (failure.isPresent() && failure.get().invariant() == invariant) {
            shortest = failure.get();
            return true;
        }
        return false;
    }

    static Optional<SimulationFailure> failureOf(Scenario scenario) {
        try {
            Simulation.run(scenario, new Timeline(false));
            return Optional.empty();
        } catch (SimulationFailure failure) {
            return Optional.of(failure);
        }
    }

    private void reduce() {
        if (shortest.scenario().plot() != Plot.NONE) {
            attempt(shortest.scenario().withPlot(Plot.NONE));
        }
        if (shortest.scenario().hasConsumerGroups()) {
            attempt(shortest.scenario().withConsumerGroups(false));
        }
        if (shortest.scenario().hasCompaction()) {
            attempt(shortest.scenario().withCompaction(false));
        }
        if (shortest.scenario().hasTransactions()) {
            attempt(shortest.scenario().withTransactions(false));
        }
        if (shortest.scenario().hasArchive()) {
            attempt(shortest.scenario().withArchive(false));
        }
        if (shortest.scenario().hasQueues()) {
            attempt(shortest.scenario().withQueues(false));
        }
        for (Reduction reduction : Reduction.values()) {
            if (!shortest.scenario().reductions().contains(reduction)) {
                attempt(shortest.scenario().with(reduction));
            }
        }
    }

    /** Tries to drop ever smaller parts of the script, down to single faults. */
    private void dropFaults() {
        if (shortest.scenario().faults().isEmpty()) {
            return;
        }
        for (int part = Math.max(1, scripted().size() / 2); part >= 1; part /= 2) {
            for (int from = 0; from < scripted().size(); ) {
                List<Fault> fewer = new ArrayList<>(scripted());
                fewer.subList(from, Math.min(fewer.size(), from + part)).clear();
                if (!attempt(shortest.scenario().withFaults(fewer))) {
                    from += part;
                }
            }
        }
    }

    private List<Fault> scripted() {
        return shortest.scenario().faults().orElseThrow();
    }

    private void shorten() {
        boolean shorter = true;
        int millis = (int) (shortest.virtualNanos() / 1_000_000) + 1;
        while (shorter && millis >= FAULTY_MILLIS_MIN) {
            shorter = attempt(shortest.scenario().withFaultyMillis(millis));
            millis = millis * 3 / 4;
        }
    }
}
