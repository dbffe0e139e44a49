/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.clients;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;

/**
 * Counts the numbered records that were lost, doubled or reordered.
 *
 * @param lost      records that never came, or only with another value
 * @param doubled   further copies of a record
 * @param reordered records whose first copy came after that of a later record in their partition
 */
public record Count(int lost, int doubled, int reordered) {
    public static final Count NONE = new Count(0, 0, 0);

    /** Compares records, in the order in which they came, with the numbers from 0 to {@code sent - 1}. */
    public static Count of(int sent, List<Seen> records) {
        Set<Integer> numbers = new HashSet<>();
        Map<Integer, Integer> highest = new HashMap<>();
        int doubled = 0;
        int reordered = 0;
        for (Seen record : records) {
            if (!record.value().equals(NumberedTopic.valueOf(record.number()))) {
                continue;
            }
            if (!numbers.add(record.number())) {
                doubled++;
            } else if (highest.merge(record.partition(), record.number(), Math::max) > record.number()) {
                reordered++;
            }
        }
        int lost = (int) IntStream.range(0, sent)
                .filter(number -> !numbers.contains(number))
                .count();
        return new Count(lost, doubled, reordered);
    }

    /** For a client that promises each record at least once. */
    public Count withoutDoubled() {
        return new Count(lost, 0, reordered);
    }
}
