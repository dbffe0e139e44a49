/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.mutant;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Queue;
import java.util.StringJoiner;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Stream;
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
 *   -Dmutants.hunts=5             hunts per mutant; the first begins with its known seed
 *   -Dmutants.seeds=1000          most seeds per hunt; multiplied for the small harnesses
 *   -Dmutants.first=1             the seed at which the search begins
 *   -Dmutants.control-seeds=100   seeds per control, multiplied likewise; at least as many as the longest hunt took
 *   -Dmutants.remember=true       writes down the seeds that find the mutants; see {@link KnownSeeds}
 * </pre>
 */
@DisplayName("The table of mutants")
class MutantTableTest {
    private static final int HUNTS = Integer.getInteger("mutants.hunts", 5);
    private static final int SEEDS = Integer.getInteger("mutants.seeds", MutantHunt.SEEDS);
    private static final long FIRST_SEED = Long.getLong("mutants.first", 1);
    private static final int CONTROL_SEEDS = Integer.getInteger("mutants.control-seeds", 100);
    private static final boolean REMEMBERS = Boolean.getBoolean("mutants.remember");

    /** By harness: the most seeds that a hunt has needed so far, divided by its factor. */
    private final Map<Harness, Integer> worst = new ConcurrentHashMap<>();

    private final Queue<String> flaws = new ConcurrentLinkedQueue<>();

    @Test
    @EnabledIfSystemProperty(named = "mutants", matches = ".+", disabledReason = "takes long; -Dmutants=all runs it")
    @DisplayName("is correct: each mutant breaks one of its invariants, and no control breaks any")
    void hunts() throws InterruptedException, ExecutionException {
        String wanted = System.getProperty("mutants");
        List<Mutant> mutants = wanted.equals("all")
                ? Mutant.all()
                : Stream.of(wanted.split(",", -1)).map(Mutant::named).toList();

        // Controls run last, because their number of seeds depends on the longest hunt.
        hunt(mutants.stream().filter(mutant -> !mutant.isControl()).toList());
        hunt(mutants.stream().filter(Mutant::isControl).toList());

        assertEquals(List.of(), List.copyOf(flaws));
    }

    /** Hunts one mutant per processor. */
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
        ThreadMXBean threads = ManagementFactory.getThreadMXBean();
        long start = threads.getCurrentThreadCpuTime();
        String outcome = mutant.isApplicable() ? hunt(mutant) : "not applicable yet: needs " + mutant.needs();
        System.out.printf(
                Locale.ROOT,
                "%s: %s, %d s of processor time%n",
                mutant,
                outcome,
                (threads.getCurrentThreadCpuTime() - start) / 1_000_000_000);
    }

    private String hunt(Mutant mutant) {
        MutantHunt hunt = new MutantHunt(mutant);
        if (mutant.isControl()) {
            int seeds = Math.max(CONTROL_SEEDS, worst.getOrDefault(mutant.by(), 0));
            return judge(mutant, hunt.search(FIRST_SEED, seeds));
        }
        StringJoiner outcomes = new StringJoiner("; ");
        for (int number = 0; number < HUNTS; number++) {
            MutantHunt.Outcome outcome = number == 0
                    ? hunt.run(FIRST_SEED, SEEDS)
                    : hunt.search(FIRST_SEED + number * MutantHunt.CANDIDATES, SEEDS);
            outcomes.add(judge(mutant, outcome));
            if (!outcome.isFound()) {
                break;
            }
            worst.merge(mutant.by(), 1 + (outcome.tried() - 1) / mutant.by().seedFactor(), Math::max);
            if (REMEMBERS && number == 0) {
                KnownSeeds.remember(mutant, outcome.seed().orElseThrow());
            }
        }
        return outcomes + (MutantSchema.has(mutant) ? "" : ", in a program of its own");
    }

    private String judge(Mutant mutant, MutantHunt.Outcome outcome) {
        if (outcome.isFound() != mutant.isControl()) {
            return outcome.toString();
        }
        return flaw(mutant, (mutant.isControl() ? "FLAGGED, " : "SURVIVED, ") + outcome);
    }

    private String flaw(Mutant mutant, String flaw) {
        flaws.add(mutant + " " + flaw);
        return flaw;
    }
}
