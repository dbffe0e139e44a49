/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.mutant;

import io.quorate.sim.PlotRun;
import io.quorate.sim.fault.ElectionStorm;
import io.quorate.sim.invariant.Violation;
import io.quorate.sim.recovery.GreedyTeam;
import io.quorate.sim.recovery.MoveToSickNode;
import io.quorate.sim.recovery.OperatorRun;
import io.quorate.sim.recovery.ProducerCrowd;
import io.quorate.sim.run.Simulation;
import io.quorate.sim.run.SimulationFailure;
import io.quorate.sim.scenario.Plot;
import io.quorate.sim.scenario.Scenario;
import io.quorate.sim.time.Timeline;
import java.util.function.LongFunction;

/** Runs one seed in a mutant's class loader. The result is text, because the caller cannot use those classes. */
public final class SeedRun implements LongFunction<String> {
    private final String plot;

    /** Lets each seed draw its plot. */
    public SeedRun() {
        this("");
    }

    /** @param plot the name of the plot of all runs; empty: each seed decides */
    public SeedRun(String plot) {
        this.plot = plot;
    }

    /** Returns the name of the broken invariant, the exception if the simulator failed, or "" if the run passed. */
    @Override
    public String apply(long seed) {
        return outcomeOf(() -> PlotRun.run(seed, plot));
    }

    /** Gives every seed consumer groups. */
    public static final class WithConsumerGroups implements LongFunction<String> {
        @Override
        public String apply(long seed) {
            return outcomeOf(() -> Simulation.run(Scenario.ofSeed(seed).withConsumerGroups(true), new Timeline(false)));
        }
    }

    /** Gives every seed a compacted topic. */
    public static final class WithCompaction implements LongFunction<String> {
        private final Plot plot;

        public WithCompaction() {
            this(Plot.NONE.name());
        }

        public WithCompaction(String plot) {
            this.plot = Plot.valueOf(plot);
        }

        @Override
        public String apply(long seed) {
            return outcomeOf(
                    () -> Simulation.run(Scenario.ofSeed(seed, plot).withCompaction(true), new Timeline(false)));
        }
    }

    /** Gives every seed transactions. */
    public static final class WithTransactions implements LongFunction<String> {
        @Override
        public String apply(long seed) {
            return outcomeOf(
                    () -> Simulation.run(Scenario.ofSeed(seed, Plot.NONE).withTransactions(true), new Timeline(false)));
        }
    }

    /** Gives every seed transactions on a compacted topic. */
    public static final class WithCompactedTransactions implements LongFunction<String> {
        @Override
        public String apply(long seed) {
            Scenario compacted = Scenario.ofSeed(seed, Plot.NONE).withCompaction(true);
            return outcomeOf(() -> Simulation.run(compacted.withTransactions(true), new Timeline(false)));
        }
    }

    /** Gives every seed an archive. */
    public static final class WithArchive implements LongFunction<String> {
        @Override
        public String apply(long seed) {
            return outcomeOf(() -> Simulation.run(archived(seed), new Timeline(false)));
        }
    }

    /** Gives every seed an archive and a compacted topic. */
    public static final class WithArchivedCompaction implements LongFunction<String> {
        @Override
        public String apply(long seed) {
            return outcomeOf(() -> Simulation.run(archived(seed).withCompaction(true), new Timeline(false)));
        }
    }

    /** Gives every seed an archive and transactions. */
    public static final class WithArchivedTransactions implements LongFunction<String> {
        private final Plot plot;

        public WithArchivedTransactions() {
            this(Plot.NONE.name());
        }

        public WithArchivedTransactions(String plot) {
            this.plot = Plot.valueOf(plot);
        }

        @Override
        public String apply(long seed) {
            Scenario archived = Scenario.ofSeed(seed, plot).withArchive(true);
            return outcomeOf(() -> Simulation.run(archived.withTransactions(true), new Timeline(false)));
        }
    }

    private static Scenario archived(long seed) {
        return Scenario.ofSeed(seed, Plot.NONE).withArchive(true);
    }

    /** Runs an {@link OperatorRun} with an archive. */
    public static final class WithOperatorAndArchive implements LongFunction<String> {
        @Override
        public String apply(long seed) {
            return outcomeOf(() -> OperatorRun.run(seed, false, false, true, new Timeline(false)));
        }
    }

    /** Runs an {@link OperatorRun} with compacted topics. */
    public static final class WithOperator implements LongFunction<String> {
        @Override
        public String apply(long seed) {
            return outcomeOf(() -> OperatorRun.run(seed, true, false, false, new Timeline(false)));
        }
    }

    /** Runs an {@link OperatorRun} with transactions. */
    public static final class WithOperatorAndTransactions implements LongFunction<String> {
        @Override
        public String apply(long seed) {
            return outcomeOf(() -> OperatorRun.runWithTransactions(seed, new Timeline(false)));
        }
    }

    /** Runs an {@link ElectionStorm}. */
    public static final class Storm implements LongFunction<String> {
        private static final int GROUPS = 600;

        @Override
        public String apply(long seed) {
            return outcomeOf(() -> ElectionStorm.run(seed, GROUPS));
        }
    }

    /** Runs a {@link ProducerCrowd}. */
    public static final class Crowd implements LongFunction<String> {
        @Override
        public String apply(long seed) {
            return outcomeOf(() -> ProducerCrowd.run(seed));
        }
    }

    /** Runs a {@link GreedyTeam}. */
    public static final class Teams implements LongFunction<String> {
        @Override
        public String apply(long seed) {
            return outcomeOf(() -> GreedyTeam.run(seed));
        }
    }

    /** Runs a {@link MoveToSickNode}. */
    public static final class Move implements LongFunction<String> {
        @Override
        public String apply(long seed) {
            return outcomeOf(() -> MoveToSickNode.run(seed));
        }
    }

    private static String outcomeOf(Runnable run) {
        try {
            run.run();
            return "";
        } catch (SimulationFailure failure) {
            return failure.invariant().name();
        } catch (Violation violation) {
            return violation.invariant().name();
        } catch (RuntimeException | Error unexpected) {
            return unexpected.toString();
        }
    }
}
