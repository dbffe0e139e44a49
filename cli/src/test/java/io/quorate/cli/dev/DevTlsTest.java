/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.dev;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.cli.base.CliException;
import io.quorate.cli.cluster.ClusterProbe;
import io.quorate.cli.local.DevKeys;
import io.quorate.cli.local.DevState;
import io.quorate.cli.local.ProcessRef;
import io.quorate.node.config.NodeConfig;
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
@DisplayName("A dev cluster with TLS")
@Timeout(120)
class DevTlsTest {
    @TempDir
    Path home;

    private Optional<DevKeys> prepare(boolean tls) {
        StartOptions options = new StartOptions();
        options.nodes = 1;
        options.tls = tls;
        return DevTls.prepare(home, "dev-1", options);
    }

    @Test
    @DisplayName("lets the dev verbs in: as administrator at the client port, and as a node at the peer port")
    void verbs() throws Exception {
        DevPlan plan = new DevPlan(
                "dev-1",
                DevPlan.members(1, 0, 0, 0),
                Map.of("unsafe.fault_injection", "true", "log.zero_ahead_bytes", "0"),
                prepare(true));
        DevPlan.Member member = plan.member(1);
        ProcessRef process = ProcessRef.of(ProcessHandle.current());
        new DevState(
                        "dev-1",
                        process,
                        List.of(new DevState.Node(1, member.clientAddress(), member.peerAddress(), process)),
                        plan.keys())
                .write(home);
        DevState state = DevState.readIfPresent(home).orElseThrow();
        NodeConfig config = NodeConfigLoader.load(Optional.of(plan.writeConfig(home, member)), Map.of(), List.of());

        try (QuorateServer server = QuorateServer.start(ServerOptions.of(config, failure -> {}));
                ClusterProbe probe = RunningDevVerb.probe(state)) {
            assertTrue(server.awaitReady(Duration.ofMinutes(1)));
            assertEquals(
                    "require",
                    probe.answers(state.clientAddresses(), Duration.ofMinutes(1))
                            .get(1)
                            .getSecurity()
                            .getTlsMode());
            assertEquals(List.of(), Isolation.set(new DevDirectory(home), state, 1));
        }
    }

    @Test
    @DisplayName("keeps its authority and password at the next start, also without the option")
    void restart() throws Exception {
        DevKeys keys = prepare(true).orElseThrow();
        String before = Files.readString(keys.authority()) + Files.readString(keys.adminFile());

        assertEquals(Optional.of(keys), prepare(false));
        assertEquals(before, Files.readString(keys.authority()) + Files.readString(keys.adminFile()));
    }

    @Test
    @DisplayName("is not made from the data of an open cluster")
    void plainData() throws Exception {
        Files.createDirectory(home.resolve("node-1"));

        assertEquals(
                "OTHER_CLUSTER",
                assertThrows(CliException.class, () -> prepare(true)).reason());
        assertEquals(Optional.empty(), prepare(false));
    }
}
