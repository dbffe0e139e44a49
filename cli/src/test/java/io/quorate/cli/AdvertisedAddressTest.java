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
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Tag("sockets")
@DisplayName("If a node advertises an address at which nothing listens")
@Timeout(120)
class AdvertisedAddressTest {
    @TempDir
    Path directory;

    private final List<Integer> ports = LoopbackPorts.check(List.of(0, 0, 0, 0, 0, 0));

    private String address(int index) {
        return "127.0.0.1:" + ports.get(index);
    }

    private QuorateServer start(int id) {
        List<String> settings = List.of(
                "cluster.id=advertised",
                "cluster.nodes=1@" + address(0) + ",2@" + address(1),
                "node.id=" + id,
                "node.join=false",
                "client.listen=" + address(1 + id),
                "client.advertise=" + address(3 + id),
                "data.dir=" + directory.resolve("node-" + id),
                "log.zero_ahead_bytes=64KiB");
        return QuorateServer.start(
                ServerOptions.of(NodeConfigLoader.load(Optional.empty(), Map.of(), settings), failure -> {}));
    }

    @Test
    @DisplayName(
            "the verbs that ask every node name the address, the error and client.advertise, and work with --forward")
    void named() throws Exception {
        try (QuorateServer first = start(1);
                QuorateServer second = start(2)) {
            assertTrue(first.awaitReady(Duration.ofMinutes(1)) && second.awaitReady(Duration.ofMinutes(1)));
            CliUnderTest cli = new CliUnderTest(directory, Map.of("QUORATE_BOOTSTRAP", address(2)));
            // A node can be ready a moment before its peer's status brings that address.
            while (!cli.run("node", "list").out().contains(address(5))) {
                assertFalse(Thread.interrupted(), "the test's time is over");
            }

            for (String verb : List.of("cluster status", "node list", "security status", "events")) {
                Ran ran = cli.run(verb.split(" ", -1));

                assertTrue(ran.err().contains("client.advertise, " + address(5) + ": "), verb + ": " + ran);
                assertTrue(ran.err().contains("--forward"), verb + ": " + ran);
            }

            // Each node leads one partition.
            Ran created = cli.run("topic", "create", "t", "--partitions", "2", "--replicas", "1", "--forward");
            assertEquals(0, created.exitCode(), created.toString());
            Path lines = Files.writeString(directory.resolve("lines"), "far\n");
            for (String partition : List.of("t/0", "t/1")) {
                Ran appended = cli.run("append", partition, lines.toString(), "--forward");
                assertEquals(0, appended.exitCode(), appended.toString());
                assertEquals("far\n", cli.run("read", partition, "--forward").out());
            }
            for (String verb : List.of("cluster status", "node list", "security status", "events", "explain t")) {
                Ran ran = cli.run((verb + " --forward").split(" ", -1));

                assertFalse(ran.toString().matches("(?s).*(cannot be reached|silent|not answer).*"), verb + ": " + ran);
            }
        }
    }
}
