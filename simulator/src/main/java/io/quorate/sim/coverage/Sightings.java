/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.coverage;

import java.util.Collections;
import java.util.EnumMap;
import java.util.Map;

/** Counts how often each rare state was reached. */
public final class Sightings {
    private final Map<RareState, Long> counts = new EnumMap<>(RareState.class);

    public void met(RareState state) {
        counts.merge(state, 1L, Long::sum);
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
