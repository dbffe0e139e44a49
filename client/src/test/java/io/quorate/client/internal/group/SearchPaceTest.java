/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.group;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("The pauses in a search for a coordinator")
class SearchPaceTest {
    private final SearchPace pace = new SearchPace();

    private void assertPause(long atMillis, long longestMillis) {
        long millis = NANOSECONDS.toMillis(pace.nextNanos(MILLISECONDS.toNanos(atMillis)));
        assertTrue(longestMillis / 2 <= millis && millis <= longestMillis, millis + " ms");
    }

    @Test
    @DisplayName("are short for a second, grow up to a second, and are short again after a success")
    void growth() {
        assertPause(0, 40);
        assertPause(1_000, 40);
        assertPause(1_900, 340);
        assertPause(60_000, 1_000);
        pace.reset();
        assertPause(61_000, 40);
    }
}
