/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.live;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@DisplayName("The checker of the group trial")
class TrialHistoryTest {
    private static final String FIRST_OWNER = """
            processed 0 1 0 10
            committed 0 1 0 11
            processed 0 1 1 20
            processed 0 1 2 30
            """;

    /** A second owner processes the rest of five records. */
    private static TrialHistory.Counts check(boolean killed, long from, long nanos) {
        TrialHistory history = new TrialHistory();
        history.add("a", killed ? List.of(new TrialHistory.Outage(12, Long.MAX_VALUE)) : List.of(), FIRST_OWNER);
        LongStream.range(from, 5)
                .forEach(offset -> history.add("b", List.of(), "processed 0 2 " + offset + " " + nanos + "\n"));
        return history.check(List.of(5L));
    }

    @Test
    @DisplayName("counts the records between a commit and a kill")
    void counts() {
        assertEquals(new TrialHistory.Counts(5, 2, 2, 0), check(true, 1, 40));
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource({
        "records were skipped, true, 4, 40",
        "a commit was lost, true, 0, 40",
        "work was repeated, false, 2, 40",
        "two owners, true, 1, 15",
        "two owners, false, 3, 25"
    })
    @DisplayName("finds each violation:")
    void finds(String violation, boolean killed, long from, long nanos) {
        String message = assertThrows(AssertionError.class, () -> check(killed, from, nanos))
                .getMessage();
        assertTrue(message.startsWith(violation), message);
    }
}
