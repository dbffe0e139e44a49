/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.mutant;

import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.PrimitiveIterator;
import java.util.function.LongFunction;
import java.util.stream.LongStream;

/** Searches for a seed with which a mutant breaks one of its invariants, or a control any. */
final class MutantHunt {
    /** A mutant that one seed in a hundred finds outlives this many once in 20,000 hunts. */
    static final int SEEDS = 1_000;

    /** A bug may break another rule first, by chance. If it keeps doing so, its own invariants do not see it. */
    private static final int OTHER_FAILURES_MAX = 25;

    /**
     * @param seed the one that has found the mutant; empty if none has
     * @param failures of all seeds that were tried
     */
    record Outcome(OptionalLong seed, int tried, List<String> failures) {
        boolean isFound() {
            return seed.isPresent();
        }

        @Override
        public String toString() {
            return (isFound() ? "found" : "not found") + " in " + tried + " seeds " + failures;
        }
    }

    private final Mutant mutant;
    private final ClassLoader loader;

    MutantHunt(Mutant mutant) {
        this.mutant = mutant;
        this.loader = MutantSchema.loaderOf(mutant);
    }

    /** Creates an instance of the named class that runs the mutated code. */
    @SuppressWarnings("unchecked")
    LongFunction<String> load(String className) {
        try {
            Class<?> type = loader.loadClass(className);
            LongFunction<String> runner = (LongFunction<String>)
                    (mutant.plot().isEmpty()
                            ? type.getDeclaredConstructor().newInstance()
                            : type.getDeclaredConstructor(String.class).newInstance(mutant.plot()));
            return seed -> ActiveMutant.with(mutant.id(), () -> runner.apply(seed));
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Tries the seed that has found the mutant before, and then searches. */
    Outcome run(long firstSeed, int seeds) {
        return run(LongStream.concat(KnownSeeds.of(mutant).stream(), range(firstSeed, seeds)));
    }

    /** Tries consecutive seeds. */
    Outcome search(long firstSeed, int seeds) {
        return run(range(firstSeed, seeds));
    }

    private LongStream range(long firstSeed, int seeds) {
        return LongStream.range(
                firstSeed, firstSeed + (long) seeds * mutant.by().seedFactor());
    }

    private Outcome run(LongStream seeds) {
        LongFunction<String> runner = load(mutant.by().className());
        List<String> failures = new ArrayList<>();
        int tried = 0;
        for (PrimitiveIterator.OfLong next = seeds.iterator();
                next.hasNext() && failures.size() < OTHER_FAILURES_MAX; ) {
            long seed = next.nextLong();
            tried++;
            String failure = runner.apply(seed);
            if (!failure.isEmpty()) {
                failures.add("seed " + seed + ": " + failure);
                if (mutant.isControl() || mutant.breaks().contains(failure)) {
                    return new Outcome(OptionalLong.of(seed), tried, failures);
                }
            }
        }
        return new Outcome(OptionalLong.empty(), tried, failures);
    }
}
