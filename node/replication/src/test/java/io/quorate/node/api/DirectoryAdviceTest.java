/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.api;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("The warning of restored copies without voters")
class DirectoryAdviceTest {
    private static final List<String> MANY =
            IntStream.range(0, 50).mapToObj(number -> "t/" + number).toList();

    @Test
    @DisplayName("advises a recovery only for the partitions that it names")
    void shortened() {
        String warning = DirectoryAdvice.copiesWithoutVoters(MANY);

        assertTrue(cureOf("t/0", warning).orElseThrow().contains("quorate recover"));
        assertFalse(cureOf("other/0", warning).orElseThrow().contains("quorate recover"));
    }

    @Test
    @DisplayName("says nothing of another partition if it names all of its own")
    void whole() {
        assertEquals(Optional.empty(), cureOf("t/1", DirectoryAdvice.copiesWithoutVoters(List.of("t/10", "at/1"))));
    }

    private static Optional<String> cureOf(String partition, String warning) {
        return DirectoryAdvice.heldElectionOf(partition, warning).map(DirectoryAdvice.HeldElection::cure);
    }
}
