/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.mutant;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;

/**
 * Hunts all mutants. That takes long, so it runs only on request. Some bugs have no mutant, because random runs hardly
 * ever meet them. These tests show them instead:
 *
 * <ul>
 *   <li>{@code LeaderTest}: a leader sends entries from its disk which have left its log
 *   <li>{@code ConditionalAppendTest}: a leader reports a conflict before a majority has confirmed it
 * </ul>
 *
 * <pre>
 *   -Dmutants=all                 or a list of ids, separated by commas
 *   -Dmutants.hunts=5             hunts per mutant
 *   -Dmutants.seeds=300           most seeds per hunt; multiplied by 20 for the small harnesses
 *   -Dmutants.control-seeds=100   seeds per control, multiplied likewise; at least as many as the longest hunt took
 * </pre>
 */
@DisplayName("The table of mutants")
class MutantTableTest {
    private static final int HUNTS = Integer.getInteger("mutants.hunts", 5);
    private static final int SEEDS = Integer.getInteger("mutants.seeds", 300);
    private static final int CONTROL_SEEDS = Integer.getInteger("mutants.control-seeds", 100);
    /** A small harness gets this many times more seeds, because its runs are faster. */
    private static final int SMALL_HARNESS = 20;

    /** By harness: the most seeds that a hunt has needed so far. */
    private final Map<Harness, Integer> worst = new ConcurrentHashMap<>();

    private final Queue<String> flaws = new ConcurrentLinkedQueue<>();

    @Test
    @EnabledIfSystemProperty(named = "mutants", matches = ".+", disabledReason = "takes long; -Dmutants=all runs it")
    @DisplayName("is correct: each mutant breaks one of its invariants, and no control breaks any")
    void hunts() throws InterruptedException, ExecutionException {
        String wanted = System.getProperty("mutants");
        List<Mutant> mutants = Mutant.all().stream()
                .filter(mutant ->
                        wanted.equals("all") || List.of(wanted.split(",")).contains(mutant.id()))
                .toList();

        // Controls run last, because their number of seeds depends on the longest hunt.
        hunt(mutants.stream().filter(mutant -> !mutant.isControl()).toList());
        hunt(mutants.stream().filter(Mutant::isControl).toList());

        assertEquals(List.of(), List.copyOf(flaws));
    }

    /** Hunts one mutant per processor. Their class loaders keep them apart. */
    private void hunt(List<Mutant> mutants) throws InterruptedException, ExecutionException {
        ExecutorService processors =
                Executors.newFixedThreadPool(Runtime.getRuntime().availableProcessors());
        try {
            for (Future<?> done : processors.invokeAll(mutants.stream()
                    .map(mutant -> Executors.callable(() -> report(mutant)))
                    .toList())) {
                done.get();
            }
        } finally {
            processors.shutdownNow();
        }
    }

    private void report(Mutant mutant) {
        long start = System.nanoTime();
        String outcome = mutant.isApplicable() ? hunt(mutant) : "not applicable yet: needs " + mutant.needs();
        System.out.printf(Locale.ROOT, "%s: %s, %d s%n", mutant, outcome, (System.nanoTime() - start) / 1_000_000_000);
    }

    private String hunt(Mutant mutant) {
        MutantHunt hunt = new MutantHunt(mutant);
        int times = EnumSet.of(Harness.STORM, Harness.CORE, Harness.STORE).contains(mutant.by()) ? SMALL_HARNESS : 1;
        if (mutant.isControl()) {
            int seeds = Math.max(CONTROL_SEEDS * times, worst.getOrDefault(mutant.by(), 0));
            hunt.run(1, seeds);
            if (hunt.isKilled()) {
                flaws.add(mutant + " was flagged as " + hunt.fired());
                return "FLAGGED as " + hunt.fired();
            }
            return "clean over " + seeds + " seeds";
        }
        hunt.run(HUNTS, SEEDS * times);
        if (!hunt.isKilled()) {
            flaws.add(mutant + " survived");
            return "SURVIVED " + SEEDS * times + " seeds";
        }
        worst.merge(mutant.by(), hunt.worstSeeds(), Math::max);
        if (!hunt.isKilledByItsInvariants()) {
            flaws.add(mutant + " should break " + mutant.breaks() + " and ended with " + hunt.fired());
        }
        return "found by " + hunt.fired() + " after " + hunt.medianSeeds() + " seeds in the median, "
                + hunt.worstSeeds() + " at most";
    }
}
