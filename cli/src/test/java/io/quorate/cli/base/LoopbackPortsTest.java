/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.base;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

@Tag("sockets")
@DisplayName("A wish for a loopback port")
class LoopbackPortsTest {
    @Test
    @DisplayName("gets another port while that one is in use, and that port afterwards")
    void taken() throws IOException {
        List<Integer> wish;
        try (ServerSocket other = new ServerSocket(0, 1, InetAddress.getByName(LoopbackPorts.HOST))) {
            wish = List.of(other.getLocalPort());

            assertNotEquals(wish, LoopbackPorts.check(List.of(), wish));
        }
        assertEquals(wish, LoopbackPorts.check(List.of(), wish));
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    @DisplayName("for any free port gets one that only a server can take, also after that server has restarted")
    void reserved() throws IOException {
        InetSocketAddress address = new InetSocketAddress(
                InetAddress.getByName(LoopbackPorts.HOST),
                LoopbackPorts.check(List.of(0)).get(0));

        for (int start = 0; start < 2; start++) {
            try (Socket outgoing = new Socket()) {
                outgoing.setReuseAddress(false);
                assertThrows(BindException.class, () -> outgoing.bind(address));
            }
            assertFalse(LoopbackPorts.isListening(address.getPort()));
            try (ServerSocket server = new ServerSocket()) {
                server.bind(address);
                assertTrue(LoopbackPorts.isListening(address.getPort()));
            }
        }
    }
}
