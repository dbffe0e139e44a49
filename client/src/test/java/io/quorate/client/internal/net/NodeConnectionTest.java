/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.net;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.ClientConfig;
import io.quorate.client.ClientMetrics;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("A connection to a node")
class NodeConnectionTest {
    private static final Failure REFUSED = Failure.local("UNAVAILABLE", "Connection refused: 127.0.0.1:7400");
    private static final Failure TOO_LATE = Failure.local("DEADLINE_EXCEEDED", "no answer in 3 ms");

    private final ClientLoop loop = new ClientLoop();
    private final NodeConnection node = new NodeConnection(
            loop,
            new Dialer(ClientConfig.of("127.0.0.1")),
            HostAndPort.parse("127.0.0.1:7400"),
            new Backoff(Duration.ofMillis(5), Duration.ofMillis(50)),
            ClientMetrics.NONE);

    @AfterEach
    void close() {
        loop.shutdown();
    }

    private void fails(Failure failure) {
        node.failed(node.epoch(), failure);
    }

    @Test
    @DisplayName("says that the answer is missing until its first call has ended")
    void firstCall() {
        assertEquals("no answer yet", node.lastError());
    }

    @Test
    @DisplayName("still names the refusal after later calls have timed out")
    void lateCallHidesNothing() {
        fails(REFUSED);
        fails(TOO_LATE);
        fails(TOO_LATE);

        assertEquals("no answer in 3 ms; before that: Connection refused: 127.0.0.1:7400", node.lastError());
    }

    @Test
    @DisplayName("names the timeout alone if the node answered after the last refusal")
    void hangs() {
        fails(REFUSED);
        node.succeeded(node.epoch());
        fails(TOO_LATE);

        assertEquals("no answer in 3 ms", node.lastError());
    }

    @Test
    @DisplayName("is unavailable after a failure, and available after an answer")
    void leftAlone() {
        assertTrue(node.isAvailable());

        fails(REFUSED);
        assertTrue(node.hasFailed());

        node.succeeded(node.epoch());
        assertFalse(node.hasFailed());
        assertEquals("answers", node.lastError());
    }
}
