/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.cli.base.LoopbackPorts;
import io.quorate.cli.base.Pause;
import io.quorate.cli.cluster.ClusterProbe;
import io.quorate.client.ClientConfig;
import io.quorate.node.config.NodeConfigLoader;
import io.quorate.node.feature.Feature;
import io.quorate.node.server.QuorateServer;
import io.quorate.node.server.ServerOptions;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.Callable;

/**
 * Starts a cluster of one node in this process, on free ports. A stopped server keeps 16 MiB or more outside the heap until it is
 * collected, so a test that has it in a static field clears that field.
 */
public final class OneNode {
    private OneNode() {}

    static QuorateServer start(Path directory) throws InterruptedException {
        return start(directory, Map.of());
    }

    public static QuorateServer start(Path directory, Map<String, String> environment) throws InterruptedException {
        return start(directory, environment, LoopbackPorts.check(List.of(0, 0)));
    }

    /** A node is ready a moment before its features are on. */
    static void awaitFeature(ClientConfig config, Feature feature) {
        try (ClusterProbe probe = new ClusterProbe(config)) {
            while (probe.ask(config.bootstrap(), Duration.ofMinutes(2)).values().stream()
                    .noneMatch(view -> view.getFeatureLevel() >= feature.level())) {
                Pause.millis(20);
            }
        }
    }

    /** Each call starts the node again, with the same data and ports. */
    static Callable<QuorateServer> restartable(Path directory) {
        List<Integer> ports = LoopbackPorts.check(List.of(0, 0));
        return () -> start(directory, Map.of(), ports);
    }

    private static QuorateServer start(Path directory, Map<String, String> environment, List<Integer> ports)
            throws InterruptedException {
        Map<String, String> variables = new TreeMap<>(environment);
        variables.putIfAbsent("QUORATE_CLUSTER_ID", "verbs");
        QuorateServer server = QuorateServer.start(ServerOptions.of(
                NodeConfigLoader.load(
                        Optional.empty(),
                        variables,
                        List.of(
                                "cluster.nodes=1@127.0.0.1:" + ports.get(0),
                                "node.id=1",
                                "node.join=false",
                                "client.listen=127.0.0.1:" + ports.get(1),
                                "data.dir=" + directory.resolve("node-1"),
                                "log.zero_ahead_bytes=64KiB")),
                failure -> {}));
        assertTrue(server.awaitReady(Duration.ofMinutes(2)));
        return server;
    }
}
