/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.groups;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("A subscription of KIP-848")
class ConsumerGroupHeartbeatTest {
    @Test
    @DisplayName("keeps its good topics beside names that no topic can have")
    void impossibleNames() {
        assertEquals(
                List.of("orders"),
                ConsumerGroupHeartbeat.possible(List.of("", "orders", "no topic!", "x".repeat(300))));
    }
}
