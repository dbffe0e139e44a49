/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.benchmarks.links;

import java.util.BitSet;

/** Counts the numbered records of a copy. A repeated record never stands in for a lost one. */
final class Arrivals {
    private final BitSet seen = new BitSet();
    private int repeated;

    /** Returns whether the record is new. */
    boolean add(int number) {
        boolean isNew = !seen.get(number);
        seen.set(number);
        repeated += isNew ? 0 : 1;
        return isNew;
    }

    boolean hasAllBelow(int number) {
        return seen.nextClearBit(0) >= number;
    }

    int repeated() {
        return repeated;
    }
}
