/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.clients;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("The count of numbered records")
class CountTest {
    private static Seen seen(int partition, int number) {
        return new Seen(partition, 0, number, NumberedTopic.valueOf(number));
    }

    @Test
    @DisplayName("finds nothing wrong when only partitions overtake each other")
    void partitions() {
        assertEquals(Count.NONE, Count.of(3, List.of(seen(1, 1), seen(0, 0), seen(1, 2))));
    }

    @Test
    @DisplayName("tells a missing, a changed, a repeated and a late record apart")
    void faults() {
        List<Seen> records = List.of(seen(0, 0), seen(0, 2), seen(0, 1), seen(0, 0), new Seen(0, 0, 3, "other"));

        assertEquals(new Count(2, 1, 1), Count.of(5, records));
    }
}
