/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.live;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.node.config.NodeConfigLoader;
import io.quorate.node.server.QuorateServer;
import io.quorate.node.server.ServerOptions;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.DescribeClusterResult;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.Node;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("kafka")
@DisplayName("A cluster whose metadata leader has no Kafka port")
class ClosedKafkaPortsTest {
    private static final Duration START_LIMIT = Duration.ofMinutes(1);

    /** Three for peers, three for clients, and one for Kafka's clients. */
    private final List<Integer> ports = LiveCluster.freePorts(7);

    private final AtomicReference<Throwable> fatal = new AtomicReference<>();

    @TempDir
    Path directory;

    private String address(int at) {
        return "127.0.0.1:" + ports.get(at);
    }

    private QuorateServer start(int id, String... more) {
        List<String> settings = new ArrayList<>(List.of(more));
        settings.add("cluster.id=some-ports");
        settings.add("cluster.nodes=1@" + address(0) + ",2@" + address(1) + ",3@" + address(2));
        settings.add("node.id=" + id);
        settings.add("node.join=false");
        settings.add("data.dir=" + directory.resolve("node-" + id));
        settings.add("client.listen=" + address(2 + id));
        return QuorateServer.start(
                ServerOptions.of(NodeConfigLoader.load(Optional.empty(), Map.of(), settings), fatal::set));
    }

    @Test
    @DisplayName("names the answering node as the controller, which passes administration on")
    void administers() throws Exception {
        try (QuorateServer first = start(1);
                QuorateServer second = start(2)) {
            try (QuorateServer third = start(3)) {
                assertTrue(first.awaitReady(START_LIMIT)
                        && second.awaitReady(START_LIMIT)
                        && third.awaitReady(START_LIMIT));
            }
            try (QuorateServer third = start(3, "kafka.listen=" + address(6));
                    Admin admin = Admin.create(Map.of("bootstrap.servers", address(6)))) {
                assertTrue(third.awaitReady(START_LIMIT));

                admin.createTopics(List.of(new NewTopic("orders", 1, (short) 3)))
                        .all()
                        .get();

                DescribeClusterResult cluster = admin.describeCluster();
                assertNotEquals(
                        3, admin.describeMetadataQuorum().quorumInfo().get().leaderId());
                assertEquals(3, cluster.controller().get().id());
                assertEquals(
                        List.of(3), cluster.nodes().get().stream().map(Node::id).toList());
                assertEquals(Set.of("orders"), admin.listTopics().names().get());
            }
        }
        assertNull(fatal.get());
    }
}
