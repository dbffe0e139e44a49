/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.live;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.node.config.NodeConfigLoader;
import io.quorate.node.server.QuorateServer;
import io.quorate.node.server.ServerOptions;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * Runs nodes of a {@link LiveCluster} with this build, on their own data and ports, but in the test's JVM. There they share
 * loaded and compiled code, so a start costs a fraction. {@code -Dnode.log=INFO} shows their logs.
 */
final class UpgradedNodes implements AutoCloseable {
    private final Map<Integer, QuorateServer> running = new TreeMap<>();
    private final List<Throwable> failures = new CopyOnWriteArrayList<>();

    /** @param settings more of them, as KEY=VALUE */
    void start(LiveCluster.Node node, String... settings) {
        var config = NodeConfigLoader.load(Optional.empty(), node.environment(), List.of(settings));
        running.put(node.id(), QuorateServer.start(ServerOptions.of(config, failures::add)));
    }

    /** Stops the node as SIGTERM does, whether it runs here or as a process. */
    void stop(LiveCluster.Node node) {
        QuorateServer server = running.remove(node.id());
        if (server == null) {
            node.process().terminate();
            assertEquals(0, node.process().awaitExit(Await.HANG), node::log);
        } else {
            server.close();
            assertNoneHasFailed();
        }
    }

    /** Stops the nodes that run here, without time for requests. */
    void stopAll() {
        running.values().forEach(server -> server.stop(Duration.ZERO));
        running.clear();
        assertNoneHasFailed();
    }

    private void assertNoneHasFailed() {
        if (!failures.isEmpty()) {
            throw new AssertionError("a node could not continue", failures.get(0));
        }
    }

    @Override
    public void close() {
        stopAll();
    }
}
