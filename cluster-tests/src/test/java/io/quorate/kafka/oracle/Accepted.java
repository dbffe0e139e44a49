/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.oracle;

import java.util.function.Predicate;

/**
 * A difference that the manual explains.
 *
 * @param row the subject of its row in "Differences from Kafka", without links
 * @param ends whether Kafka and Quorate have different states afterwards, so that the sequence cannot go on
 */
record Accepted(String row, Predicate<Difference> covers, boolean ends) {
    /** Only the answers differ. */
    static Accepted answer(String row, Predicate<Difference> covers) {
        return new Accepted(row, covers, false);
    }

    /** The effects differ too. */
    static Accepted effect(String row, Predicate<Difference> covers) {
        return new Accepted(row, covers, true);
    }
}
