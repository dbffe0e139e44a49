/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.mutant;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongFunction;

/** Searches for seeds that expose a mutant. Each hunt tries consecutive seeds until one fails. */
final class MutantHunt {
    /** The distance between the first seeds of two hunts. */
    private static final long SEEDS_APART = 1_000_000;

    private final Mutant mutant;
    private final ClassLoader loader;
    private final LongFunction<String> runner;
    private final List<Integer> seedsUntilKilled = new ArrayList<>();
    private final Map<String, Integer> fired = new TreeMap<>();
    private int survivedHunts;

    MutantHunt(Mutant mutant) {
        this.mutant = mutant;
        this.loader = new MutantClassLoader(MutantCompiler.compile(mutant));
        this.runner = load(mutant.by().className());
    }

    /** Creates an instance of the named class in a class loader with the mutated code. */
    @SuppressWarnings("unchecked")
    LongFunction<String> load(String className) {
        try {
            Class<?> runner = loader.loadClass(className);
            return (LongFunction<String>)
                    (mutant.plot().isEmpty()
                            ? runner.getDeclaredConstructor().newInstance()
                            : runner.getDeclaredConstructor(String.class).newInstance(mutant.plot()));
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(e);
        }
    }

    /**
     * @param hunts the number of hunts; they stop after the first one that finds nothing
     * @param seeds the most seeds that one hunt tries
     */
    MutantHunt run(int hunts, int seeds) {
        for (int hunt = 0; hunt < hunts && survivedHunts == 0; hunt++) {
            hunt(1 + hunt * SEEDS_APART, seeds);
        }
        return this;
    }

    private void hunt(long firstSeed, int seeds) {
        for (int tried = 1; tried <= seeds; tried++) {
            String outcome = runner.apply(firstSeed + tried - 1);
            if (!outcome.isEmpty()) {
                seedsUntilKilled.add(tried);
                fired.merge(outcome, 1, Integer::sum);
                return;
            }
        }
        survivedHunts++;
    }

    Mutant mutant() {
        return mutant;
    }

    boolean isKilled() {
        return survivedHunts == 0;
    }

    /** How often each invariant ended a hunt. */
    Map<String, Integer> fired() {
        return fired;
    }

    /** Whether each hunt ended with an invariant that the mutant is known to break. */
    boolean isKilledByItsInvariants() {
        return isKilled() && mutant.breaks().containsAll(fired.keySet());
    }

    /** The seed that failed in the first hunt. */
    long killingSeed() {
        return seedsUntilKilled.get(0);
    }

    int medianSeeds() {
        return seedsUntilKilled.stream().sorted().toList().get(seedsUntilKilled.size() / 2);
    }

    int worstSeeds() {
        return seedsUntilKilled.stream().mapToInt(Integer::intValue).max().orElseThrow();
    }
}
