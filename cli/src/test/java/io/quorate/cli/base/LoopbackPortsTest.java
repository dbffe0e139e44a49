/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.base;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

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
}
