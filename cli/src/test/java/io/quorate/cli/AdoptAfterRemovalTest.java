/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.cli.CliUnderTest.Ran;
import io.quorate.cli.base.LoopbackPorts;
import io.quorate.node.config.NodeConfigLoader;
import io.quorate.node.server.QuorateServer;
import io.quorate.node.server.ServerOptions;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Tag("sockets")
@DisplayName("quorate node adopt, on the last node of a cluster that had three,")
@Timeout(120)
class AdoptAfterRemovalTest {
    private static final Duration PATIENCE = Duration.ofMinutes(1);

    @TempDir
    Path directory;

    private final List<Integer> ports = LoopbackPorts.check(List.of(0, 0, 0, 0, 0, 0));

    @Test
    @DisplayName("names --without, as the status of the waiting node does, and lets the node go on with that option")
    void removedNodes() throws InterruptedException {
        try (QuorateServer first = start(1);
                QuorateServer second = start(2);
                QuorateServer third = start(3)) {
            assertTrue(first.awaitReady(PATIENCE) && second.awaitReady(PATIENCE) && third.awaitReady(PATIENCE));
            for (int id = 3; id > 1; id--) {
                String address = address(2 + id);
                repeatUntil("node list", ran -> ran.out().contains(address));
                succeed("node remove " + id);
                repeatUntil(
                        "node list", ran -> ran.exitCode() == 0 && !ran.out().contains(address));
            }
        }

        String warning = succeed("node adopt node-1").err();
        assertTrue(warning.contains("--without 2,3"), warning);
        try (QuorateServer waiting = start(1)) {
            repeatUntil("cluster status", ran -> ran.out().contains("--without 2,3"));
            assertFalse(waiting.awaitReady(Duration.ZERO));
        }

        assertEquals("", succeed("node adopt node-1 --without 2,3").err());
        try (QuorateServer alone = start(1)) {
            assertTrue(alone.awaitReady(PATIENCE));
            succeed("topic create after --replicas 1");
        }
    }

    private void repeatUntil(String command, Predicate<Ran> isDone) {
        for (Ran ran = run(command); !isDone.test(ran); ran = run(command)) {
            assertFalse(Thread.interrupted(), ran.toString());
        }
    }

    private Ran succeed(String command) {
        Ran ran = run(command);
        assertEquals(0, ran.exitCode(), ran::toString);
        return ran;
    }

    private Ran run(String command) {
        return new CliUnderTest(directory, Map.of("QUORATE_BOOTSTRAP", address(3))).run(command.split(" ", -1));
    }

    private String address(int index) {
        return "127.0.0.1:" + ports.get(index);
    }

    private QuorateServer start(int id) {
        List<String> settings = List.of(
                "cluster.id=shrunk",
                "cluster.nodes=1@" + address(0) + ",2@" + address(1) + ",3@" + address(2),
                "node.id=" + id,
                "node.join=false",
                "client.listen=" + address(2 + id),
                "data.dir=" + directory.resolve("node-" + id),
                "log.zero_ahead_bytes=64KiB");
        return QuorateServer.start(
                ServerOptions.of(NodeConfigLoader.load(Optional.empty(), Map.of(), settings), failure -> {}));
    }
}
