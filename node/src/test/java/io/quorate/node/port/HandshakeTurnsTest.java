/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.port;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.node.testing.TimedLoop;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("The steps of handshakes")
class HandshakeTurnsTest {
    @Test
    @DisplayName("run one in a turn of the loop, and not for closed connections")
    void onePerTurn() {
        TimedLoop loop = new TimedLoop();
        HandshakeTurns turns = new HandshakeTurns(loop, Runnable::run);
        List<Integer> ran = new ArrayList<>();
        Runnable closed = () -> ran.add(2);

        turns.add(() -> ran.add(1));
        turns.add(closed);
        turns.add(() -> ran.add(3));
        turns.cancel(closed);

        loop.runAll();
        assertEquals(List.of(1), ran);
        loop.pass(Duration.ofMillis(1));
        assertEquals(List.of(1, 3), ran);
    }
}
