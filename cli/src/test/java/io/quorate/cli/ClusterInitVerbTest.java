/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.cli.CliUnderTest.Ran;
import io.quorate.cli.base.ExitCode;
import io.quorate.cli.base.LoopbackPorts;
import io.quorate.node.config.NodeConfigLoader;
import io.quorate.node.server.QuorateServer;
import io.quorate.node.server.ServerOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("sockets")
@DisplayName("quorate cluster init")
class ClusterInitVerbTest {
    private static final Duration PATIENCE = Duration.ofMinutes(2);

    @TempDir
    Path directory;

    private final List<Integer> ports = LoopbackPorts.check(List.of(0, 0));
    private final String address = "127.0.0.1:" + ports.get(1);

    private QuorateServer startSample(Map<String, String> environment) {
        return QuorateServer.start(ServerOptions.of(
                NodeConfigLoader.load(
                        Optional.of(Path.of("../deploy/release/quorate.yaml")),
                        environment,
                        List.of(
                                "cluster.nodes=1@127.0.0.1:" + ports.get(0),
                                "client.listen=" + address,
                                "data.dir=" + directory.resolve("the data"),
                                "log.zero_ahead_bytes=64KiB")),
                failure -> {}));
    }

    private CliUnderTest cli() {
        return new CliUnderTest(directory, Map.of("QUORATE_BOOTSTRAP", address));
    }

    @Test
    @DisplayName("is named by a waiting node with the sample configuration, founds its cluster, and can be repeated")
    void whileWaiting() throws InterruptedException {
        try (QuorateServer node = startSample(Map.of())) {
            Ran health = cli().run("health", address);
            assertEquals(3, health.exitCode(), health::toString);
            String hint = health.out().substring(health.out().indexOf("only for a new cluster"));

            assertTrue(cli().follow(hint).out().contains("may found a new cluster"));

            assertTrue(node.awaitReady(PATIENCE));
            Ran again = cli().follow(hint);
            assertEquals(0, again.exitCode());
            assertTrue(again.out().contains("belongs to a cluster already"), again::toString);
        }
    }

    @Test
    @DisplayName("founds a closed cluster in a private directory before the node's first start, without a login")
    void secured() throws IOException, InterruptedException {
        Path admin = Files.writeString(directory.resolve("admin"), "admin:correct horse battery");
        cli().run("cert", "init", "my-cluster");
        cli().run("cert", "node", "1");
        String authority = directory.resolve("certs/ca.crt").toString();
        Map<String, String> secured = Map.of(
                "QUORATE_AUTH_ADMIN_FILE", admin.toString(),
                "QUORATE_TLS_CERT_FILE", directory.resolve("certs/node-1.crt").toString(),
                "QUORATE_TLS_KEY_FILE", directory.resolve("certs/node-1.key").toString(),
                "QUORATE_TLS_CA_FILE", authority);

        assertEquals(0, cli().run("cluster", "init", "the data").exitCode());

        try (QuorateServer node = startSample(secured)) {
            assertTrue(node.awaitReady(PATIENCE));
            Ran stranger = cli().run("topic", "create", "t", "--ca-file", authority);
            assertEquals(ExitCode.DENIED, stranger.exitCode(), stranger::toString);
            assertFalse(stranger.err().contains("TLS_FAILED"), stranger::toString);
        }
        assertEquals(
                PosixFilePermissions.fromString("rwx------"),
                Files.getPosixFilePermissions(directory.resolve("the data")));
    }

    @Test
    @DisplayName("lets a single node go on that has lost its file of known peers")
    void lostMembers() throws IOException, InterruptedException {
        cli().run("cluster", "init", "the data");
        try (QuorateServer node = startSample(Map.of())) {
            assertTrue(node.awaitReady(PATIENCE));
            assertEquals(0, cli().run("topic", "create", "kept").exitCode());
        }
        Files.delete(directory.resolve("the data/MEMBERS"));
        String refusal = assertThrows(RuntimeException.class, () -> startSample(Map.of()))
                .getMessage();

        cli().follow(refusal.substring(refusal.indexOf("never had a peer")));

        try (QuorateServer node = startSample(Map.of())) {
            assertTrue(node.awaitReady(PATIENCE));
            assertEquals(0, cli().run("topic", "describe", "kept").exitCode());
        }
        assertFalse(Files.exists(directory.resolve("the data/FOUNDER")));
    }

    @Test
    @DisplayName("refuses the configuration file in place of the directory")
    void file() throws IOException {
        Files.writeString(directory.resolve("quorate.yaml"), "");

        Ran ran = cli().run("cluster", "init", "quorate.yaml");

        assertEquals(ExitCode.USAGE, ran.exitCode());
        assertTrue(ran.err().contains("name the data.dir"), ran.err());
    }
}
