/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.groups;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.node.api.Refusal;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("A group that a link holds")
class HeldGroupErrorsTest {
    @Test
    @DisplayName("refuses joins and commits with the error at which clients pause and keep their coordinator")
    void loading() {
        Refusal held = Refusal.of(Refusal.Reason.TOPIC_LINKED, "held");

        assertEquals(Errors.COORDINATOR_LOAD_IN_PROGRESS, ClassicErrors.of(held));
        assertEquals(Errors.COORDINATOR_LOAD_IN_PROGRESS, OffsetErrors.of(held));
    }
}
