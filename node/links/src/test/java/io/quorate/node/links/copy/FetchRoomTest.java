/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.links.copy;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("The room for fetches")
class FetchRoomTest {
    private final FetchRoom room = new FetchRoom(100);
    private final List<String> served = new ArrayList<>();

    /** A link that always wants another fetch. */
    private Runnable greedy(String link) {
        return new Runnable() {
            @Override
            public void run() {
                while (room.take(100, this)) {
                    served.add(link);
                }
            }
        };
    }

    @Test
    @DisplayName("serves busy links in turn")
    void inTurn() {
        List.of("a", "b", "c").forEach(link -> greedy(link).run());

        for (int fetch = 0; fetch < 5; fetch++) {
            room.giveBack(100);
        }

        assertEquals(List.of("a", "b", "c", "a", "b", "c"), served);
    }

    @Test
    @DisplayName("admits a large fetch beside a small one, and then no other")
    void largeFetch() {
        assertTrue(room.take(1, () -> {}));

        assertTrue(room.take(1_000, () -> {}));
        assertFalse(room.take(1, () -> {}));
    }
}
