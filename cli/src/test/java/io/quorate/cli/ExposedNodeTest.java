/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.cli.CliUnderTest.Ran;
import io.quorate.cli.base.LoopbackPorts;
import io.quorate.node.config.ConfigException;
import io.quorate.node.server.QuorateServer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("sockets")
@DisplayName("A node that listens beyond loopback without TLS and logins")
class ExposedNodeTest {
    @Test
    @DisplayName("does not start unless an open cluster is allowed, and leaves no data")
    void refused(@TempDir Path directory) {
        ConfigException refusal = assertThrows(
                ConfigException.class, () -> OneNode.start(directory, Map.of("QUORATE_METRICS_LISTEN", "0.0.0.0:1")));

        assertTrue(refusal.getMessage().contains("security.allow_open"), refusal::getMessage);
        assertFalse(Files.exists(directory.resolve("node-1")));
    }

    @Test
    @DisplayName("gets both warnings from cluster status and explain, and counts as healthy")
    void warnings(@TempDir Path directory) throws Exception {
        // Of all ports, that of the metrics gives other machines the least.
        String everywhere = "0.0.0.0:" + LoopbackPorts.check(List.of(0)).get(0);
        try (QuorateServer server = OneNode.start(
                directory, Map.of("QUORATE_METRICS_LISTEN", everywhere, "QUORATE_SECURITY_ALLOW_OPEN", "true"))) {
            Map<String, String> variables = Map.of("QUORATE_BOOTSTRAP", server.clientAddress());
            new CliUnderTest(directory, variables).run("topic", "create", "orders", "--partitions", "1");
            // An append waits for the leader.
            new CliUnderTest(directory, variables).withInput("hello\n").run("append", "orders");

            for (String verb : List.of("cluster status", "explain orders")) {
                Ran ran = new CliUnderTest(directory, variables).run(verb.split(" "));

                assertEquals(0, ran.exitCode(), ran::toString);
                assertEquals(
                        2,
                        ran.out()
                                .lines()
                                .filter(line -> line.startsWith("warning: node 1: listens beyond loopback"))
                                .count(),
                        ran::toString);
                assertTrue(ran.out().contains("docs/guides/tls.md") && ran.out().contains("no login"), ran::toString);
            }
        }
    }
}
