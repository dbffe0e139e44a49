/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.mutant;

import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.PrimitiveIterator;
import java.util.function.LongFunction;
import java.util.function.LongPredicate;
import java.util.stream.LongStream;

/** Searches for a seed with which a mutant breaks one of its invariants, or a control any. */
final class MutantHunt {
    /** A mutant that one seed in a hundred finds outlives this many once in 20,000 hunts. */
    static final int SEEDS = 1_000;

    /** A hunt looks for its traits among this many seeds. */
    static final long CANDIDATES = 10_000_000;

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
        LongFunction<String> runner = (LongFunction<String>) create(className);
        return seed -> ActiveMutant.with(mutant.id(), () -> runner.apply(seed));
    }

    private Object create(String className) {
        try {
            Class<?> type = loader.loadClass(className);
            return className.equals(SeedRun.class.getName())
                    ? type.getConstructor(String.class, String.class, List.class)
                            .newInstance(mutant.by().name(), mutant.plot(), mutant.traits())
                    : type.getConstructor().newInstance();
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Tries the seed that has found the mutant before, and then searches. */
    Outcome run(long firstSeed, int seeds) {
        OptionalLong known = KnownSeeds.of(mutant);
        return run(
                LongStream.concat(known.stream(), from(firstSeed).filter(seed -> !known.equals(OptionalLong.of(seed)))),
                seeds);
    }

    /** Tries the next seeds that have the mutant's traits. */
    Outcome search(long firstSeed, int seeds) {
        return run(from(firstSeed), seeds);
    }

    private static LongStream from(long firstSeed) {
        return LongStream.range(firstSeed, firstSeed + CANDIDATES);
    }

    private Outcome run(LongStream candidates, int most) {
        LongPredicate hasTraits = mutant.traits().isEmpty()
                ? seed -> true
                : (LongPredicate) create(mutant.by().className());
        LongStream seeds =
                candidates.filter(hasTraits).limit((long) most * mutant.by().seedFactor());
        LongFunction<String> runner = load(mutant.by().className());
        List<String> failures = new ArrayList<>();
        int tried = 0;
        for (PrimitiveIterator.OfLong next = seeds.iterator();
                next.hasNext() && failures.size() < OTHER_FAILURES_MAX; ) {
            long seed = next.nextLong();
            tried++;
            String failure = runner.apply(seed);
            if (!failure.isEmpty()) {
                String invariant = failure.split(":", 2)[0];
                boolean isExpected = mutant.breaks().contains(invariant);
                failures.add("seed " + seed + ": " + (isExpected ? invariant : failure));
                if (mutant.isControl() || isExpected) {
                    return new Outcome(OptionalLong.of(seed), tried, failures);
                }
            }
        }
        return new Outcome(OptionalLong.empty(), tried, failures);
    }
}
