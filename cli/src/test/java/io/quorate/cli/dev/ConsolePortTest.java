/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.dev;

import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.cli.base.LoopbackPorts;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("sockets")
@DisplayName("The port of a dev cluster's console")
class ConsolePortTest {
    @Test
    @DisplayName("is another one if the usual port is in use, and takes connections before its server has started")
    void inUse() {
        ConsolePort first = new ConsolePort(0);

        ConsolePort second = new ConsolePort(first.port());

        assertNotEquals(first.port(), second.port());
        assertTrue(LoopbackPorts.isListening(second.port()));
    }
}
