/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.door.access;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.node.cluster.security.Operation;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("The refusal for a missing right")
class RightTest {
    @Test
    @DisplayName("says that retention needs it, only if it is the right to delete a topic")
    void retention() {
        String text = refusal(Right.topic(Operation.DELETE, "orders"));

        assertTrue(text.startsWith("user \"alice\" may not delete topic \"orders\"; "), text);
        assertTrue(text.contains("to change its retention"), text);
        assertFalse(refusal(Right.topic(Operation.ALTER, "orders")).contains("retention"));
        assertFalse(refusal(Right.group(Operation.DELETE, "orders")).contains("retention"));
    }

    private static String refusal(Right right) {
        return right.refusalFor("alice").message();
    }
}
