/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.mutant;

import io.quorate.sim.fault.ElectionStorm;
import io.quorate.sim.invariant.Violation;
import io.quorate.sim.link.LinkRun;
import io.quorate.sim.recovery.GreedyTeam;
import io.quorate.sim.recovery.MoveToSickNode;
import io.quorate.sim.recovery.OperatorRun;
import io.quorate.sim.recovery.ProducerCrowd;
import io.quorate.sim.recovery.QueueRun;
import io.quorate.sim.run.Simulation;
import io.quorate.sim.run.SimulationFailure;
import io.quorate.sim.scenario.Plot;
import io.quorate.sim.scenario.Scenario;
import io.quorate.sim.scenario.Trait;
import io.quorate.sim.time.Timeline;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.function.LongFunction;
import java.util.function.LongPredicate;
import java.util.function.Predicate;

/** Picks and runs seeds in a mutant's class loader. It takes and returns text, because the caller cannot use those classes. */
public final class SeedRun implements LongFunction<String>, LongPredicate {
    private static final int STORM_GROUPS = 600;

    private final Harness harness;
    private final Plot plot;
    private final boolean drawsAll;
    private final Set<Trait> traits = EnumSet.noneOf(Trait.class);

    private record Run(Predicate<Set<Trait>> has, Runnable start) {
        static Run of(Scenario scenario) {
            return new Run(
                    traits -> Simulation.has(scenario, traits), () -> Simulation.run(scenario, new Timeline(false)));
        }

        static Run ofOperator(long seed, boolean compacts, boolean transacts, boolean archives) {
            return new Run(
                    traits -> OperatorRun.has(seed, compacts, transacts, archives, traits),
                    () -> OperatorRun.run(seed, compacts, transacts, archives, new Timeline(false)));
        }
    }

    /** The arguments are those of a {@link Mutant}. */
    public SeedRun(String harness, String plot, List<String> traits) {
        this.harness = Harness.valueOf(harness);
        this.plot = plot.isEmpty() ? Plot.NONE : Plot.valueOf(plot);
        this.drawsAll = plot.isEmpty() && traits.isEmpty();
        traits.forEach(name -> this.traits.add(Trait.valueOf(name)));
    }

    /** Whether the seed has the traits. */
    @Override
    public boolean test(long seed) {
        return traits.isEmpty() || runOf(seed).has().test(traits);
    }

    /** Returns the broken invariant with a colon and details, the exception if the simulator failed, or "" if the run passed. */
    @Override
    public String apply(long seed) {
        try {
            runOf(seed).start().run();
            return "";
        } catch (SimulationFailure failure) {
            return failure.detail();
        } catch (Violation violation) {
            return String.valueOf(violation.getMessage());
        } catch (RuntimeException | Error unexpected) {
            return unexpected.toString();
        }
    }

    private Run runOf(long seed) {
        Scenario plain = Scenario.ofSeed(seed, plot);
        Scenario drawn = drawsAll ? Scenario.ofSeed(seed).withQueues(false) : plain;
        return switch (harness) {
            case CLUSTER -> Run.of(drawn);
            case CONSUMERS -> Run.of(drawn.withConsumerGroups(true));
            case COMPACTION -> Run.of(plain.withCompaction(true));
            case TRANSACTIONS -> Run.of(plain.withTransactions(true));
            case COMPACTED_TRANSACTIONS -> Run.of(plain.withCompaction(true).withTransactions(true));
            case ARCHIVE -> Run.of(plain.withArchive(true));
            case ARCHIVED_COMPACTION -> Run.of(plain.withArchive(true).withCompaction(true));
            case ARCHIVED_TRANSACTIONS -> Run.of(plain.withArchive(true).withTransactions(true));
            case OPERATOR -> Run.ofOperator(seed, true, false, false);
            case OPERATOR_ARCHIVE -> Run.ofOperator(seed, false, false, true);
            case OPERATOR_TRANSACTIONS ->
                Run.ofOperator(seed, OperatorRun.drawsCompaction(seed), true, OperatorRun.drawsArchive(seed));
            case QUEUES -> new Run(Set::isEmpty, () -> QueueRun.run(seed, new Timeline(false)));
            case LINK_MOVE -> new Run(Set::isEmpty, () -> LinkRun.move(seed, new Timeline(false)));
            case LINK_SWITCH -> new Run(Set::isEmpty, () -> LinkRun.switchOver(seed, new Timeline(false)));
            case LINK_FAILOVER -> new Run(Set::isEmpty, () -> LinkRun.failOver(seed, new Timeline(false)));
            case STORM -> new Run(Set::isEmpty, () -> ElectionStorm.run(seed, STORM_GROUPS));
            case CROWD -> new Run(Set::isEmpty, () -> ProducerCrowd.run(seed));
            case TEAMS -> new Run(Set::isEmpty, () -> GreedyTeam.run(seed));
            case MOVE -> new Run(Set::isEmpty, () -> MoveToSickNode.run(seed));
            case CORE, STORE -> throw new IllegalArgumentException(harness + " has a runner of its own");
        };
    }
}
