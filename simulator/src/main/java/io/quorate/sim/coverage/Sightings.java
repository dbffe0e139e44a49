/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.coverage;

import io.quorate.sim.scenario.Trait;
import java.util.Collections;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.Map;
import java.util.Set;

/** Counts how often each rare state was reached, and notes the traits that the actors of a run have drawn. */
public final class Sightings {
    private final Set<Trait> traits = EnumSet.noneOf(Trait.class);
    private final Map<RareState, Long> counts = new EnumMap<>(RareState.class);

    public void met(RareState state) {
        counts.merge(state, 1L, Long::sum);
    }

    /** Call it before the run begins. */
    public void drew(Trait trait, boolean isDrawn) {
        if (isDrawn) {
            traits.add(trait);
        }
    }

    public boolean has(Trait trait) {
        return traits.contains(trait);
    }

    public void add(Sightings others) {
        others.counts.forEach((state, count) -> counts.merge(state, count, Long::sum));
    }

    /** The counts of the states that were reached at least once. */
    public Map<RareState, Long> counts() {
        return Collections.unmodifiableMap(counts);
    }

    @Override
    public String toString() {
        return counts.toString();
    }
}
