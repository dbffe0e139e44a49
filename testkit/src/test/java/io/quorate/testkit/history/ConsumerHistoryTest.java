/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.testkit.history;

import java.util.stream.LongStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

@DisplayName("The Java consumer, with real nodes")
class ConsumerHistoryTest {
    static LongStream seeds() {
        long first = Long.getLong("history.seed", 1);
        return LongStream.range(first, first + Long.getLong("history.seeds", 2));
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    @Timeout(300)
    @DisplayName("commits past no record that was neither processed nor dead-lettered, unless the application was told")
    void skipsNothing(long seed) {
        try (History history = new History(seed)) {
            try {
                history.play();
            } catch (AssertionError | RuntimeException failure) {
                throw new AssertionError(
                        "-Dhistory.seed=" + seed + ": " + failure + ", after:\n" + history.story(), failure);
            }
        }
    }
}
