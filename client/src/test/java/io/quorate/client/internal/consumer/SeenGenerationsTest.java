/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.consumer;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("The generations that a consumer has seen")
class SeenGenerationsTest {
    private final SeenGenerations seen = new SeenGenerations();

    private List<Long> beforeOffsetsUpTo(long last) {
        return LongStream.rangeClosed(0, last).map(seen::before).boxed().toList();
    }

    @Test
    @DisplayName("are unknown before the start, in a gap and beyond the last record")
    void unknown() {
        seen.restart(2, 5);
        seen.note(2, 3, 6);
        seen.note(4, 6, 6);

        assertEquals(List.of(0L, 0L, 5L, 6L, 0L, 6L, 6L, 0L), beforeOffsetsUpTo(7));
    }

    @Test
    @DisplayName("are those of the new records if offsets are fetched again after a break")
    void fetchedAgain() {
        seen.restart(0, 0);
        seen.note(0, 4, 5);
        seen.note(2, 3, 1_000_006);

        assertEquals(List.of(0L, 5L, 5L, 1_000_006L, 0L), beforeOffsetsUpTo(4));
    }
}
