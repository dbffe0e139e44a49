/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.cli.CliUnderTest.Ran;
import io.quorate.cli.base.LoopbackPorts;
import io.quorate.cli.base.Pause;
import io.quorate.node.config.NodeConfigLoader;
import io.quorate.node.server.QuorateServer;
import io.quorate.node.server.ServerOptions;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("sockets")
@DisplayName("The founder of a cluster that has grown from one node")
class SecondClusterTest {
    private static final Duration PATIENCE = Duration.ofMinutes(2);

    @TempDir
    Path directory;

    /** The ports for peers of nodes 1 and 2, then those for clients. */
    private final List<Integer> ports = LoopbackPorts.check(List.of(0, 0, 0, 0));

    private String address(int port) {
        return "127.0.0.1:" + ports.get(port);
    }

    private QuorateServer start(int node) {
        return QuorateServer.start(ServerOptions.of(
                NodeConfigLoader.load(
                        Optional.empty(),
                        Map.of(),
                        List.of(
                                "cluster.id=grown",
                                "cluster.nodes=1@" + address(0) + (node == 1 ? "" : ",2@" + address(1)),
                                "node.id=" + node,
                                "node.join=" + (node > 1),
                                "client.listen=" + address(1 + node),
                                "data.dir=" + directory.resolve("node-" + node),
                                "log.zero_ahead_bytes=64KiB")),
                failure -> {}));
    }

    private Ran run(String... arguments) {
        return new CliUnderTest(directory, Map.of("QUORATE_BOOTSTRAP", address(2))).run(arguments);
    }

    private Ran runUntilItSays(String text, String... arguments) {
        long deadline = System.nanoTime() + PATIENCE.toNanos();
        Ran ran = run(arguments);
        while (!ran.out().contains(text)) {
            assertTrue(System.nanoTime() < deadline, ran::toString);
            Pause.millis(50);
            ran = run(arguments);
        }
        return ran;
    }

    @Test
    @DisplayName(
            "is told to complete cluster.nodes, and its health says why it stops after it has founded a second one")
    @SuppressWarnings("try") // Node 2 only has to run.
    void toldAndStopped() throws Exception {
        try (QuorateServer founder = start(1)) {
            assertTrue(founder.awaitReady(PATIENCE));
            Ran added = run("node", "add", "2=" + address(1));
            assertEquals(0, added.exitCode(), added::toString);
            try (QuorateServer second = start(2)) {
                assertTrue(second.awaitReady(PATIENCE));
                runUntilItSays("warning: node 1: cluster.nodes lacks nodes [2]", "cluster", "status");
                runUntilItSays("set node.join to true, or add them there", "cluster", "status");
                assertEquals(0, run("security", "status").exitCode(), "the warning is not about security");
            }
        }
        Files.move(directory.resolve("node-1"), directory.resolve("lost"));

        try (QuorateServer founder = start(1)) {
            assertTrue(founder.awaitReady(PATIENCE));
            try (QuorateServer second = start(2)) {
                Ran health = runUntilItSays("may have founded a second cluster", "health", address(2));

                assertEquals(3, health.exitCode());
            }
        }
    }
}
