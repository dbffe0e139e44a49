/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.wire;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.kafka.ManualLoop;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("The memory of requests")
class RequestMemoryTest {
    private static final int MIB = 1 << 20;

    private final ManualLoop loop = new ManualLoop();
    private final RequestMemory memory = new RequestMemory(4 * MIB, loop);

    /** A connection that wants memory for one frame. */
    private final class Client {
        private final RequestMemory.Account account = memory.open(this::ask, why -> disconnect());
        private final int bytes;
        private boolean granted;
        private boolean closed;

        private Client(int bytes) {
            this.bytes = bytes;
            ask();
        }

        private void ask() {
            granted = granted || account.tryTake(bytes);
        }

        private void disconnect() {
            closed = true;
            account.close();
        }
    }

    private List<Client> clients(int count, int bytes) {
        return Stream.generate(() -> new Client(bytes)).limit(count).toList();
    }

    @Test
    @DisplayName("exceeds its limit by one frame at most, however many clients send")
    void bounded() {
        List<Client> all = clients(4000, MIB);

        assertEquals(5, all.stream().filter(client -> client.granted).count());
        assertEquals(5 * MIB, memory.usedBytes());
    }

    @Test
    @DisplayName("lets a small request pass when it is full")
    void small() {
        clients(6, MIB);

        assertTrue(new Client(RequestMemory.FREE_BYTES).granted);
    }

    @Test
    @DisplayName("goes to a waiting client when a request is answered")
    void handsOn() {
        List<Client> all = clients(6, MIB);

        all.get(4).account.finish(MIB);
        loop.advance(Duration.ZERO);

        assertTrue(all.get(5).granted);
    }

    @Test
    @DisplayName("is taken from clients that get nowhere, but only while others wait")
    void stalled() {
        List<Client> stalled = clients(5, MIB);
        loop.advance(Duration.ofMinutes(1));
        assertFalse(stalled.stream().anyMatch(client -> client.closed));

        Client late = new Client(MIB);
        loop.advance(Duration.ofSeconds(1));

        assertEquals(2, stalled.stream().filter(client -> client.closed).count());
        assertTrue(late.granted);
        assertEquals(4 * MIB, memory.usedBytes());
    }

    @Test
    @DisplayName("stays with long polls while larger holders, which came later, can make room")
    void largestFirst() {
        List<Client> polls = clients(10, 2 * RequestMemory.FREE_BYTES);
        loop.advance(Duration.ofMinutes(1));

        List<Client> large = clients(100, MIB);
        loop.advance(Duration.ofSeconds(2));
        assertFalse(large.stream().anyMatch(client -> client.closed));
        loop.advance(Duration.ofSeconds(2));

        assertTrue(large.get(0).closed);
        assertTrue(large.get(4).granted);
        assertFalse(polls.stream().anyMatch(client -> client.closed));
    }

    @Test
    @DisplayName("refuses a small frame that becomes a large request when the limit is exceeded by half")
    void inflated() {
        clients(5, MIB);
        Client small = new Client(100);

        assertThrows(BadFrameException.class, () -> small.account.charge(2 * MIB));
    }
}
