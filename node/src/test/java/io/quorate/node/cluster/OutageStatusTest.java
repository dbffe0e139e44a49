/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.node.api.TopicPartition;
import io.quorate.v1.ClusterStatus;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("The status of a cluster in an outage")
class OutageStatusTest {
    private final InspectedCluster nodes = new InspectedCluster();
    private final VirtualCluster cluster = nodes.cluster;

    private ClusterStatus statusWithout(int... killed) {
        new VirtualGroup(cluster, "billing")
                .commit(new TopicPartition("orders", 0), 0)
                .value();
        cluster.awaitLastingLeaders();
        for (int node : killed) {
            cluster.node(node).kill();
        }
        cluster.run(8_000);
        return nodes.<ClusterStatus>ask(nodes.inspector::status).value();
    }

    private static void assertBegins(String beginning, ClusterStatus status) {
        assertTrue(status.getSentence().startsWith(beginning), status.getSentence());
    }

    @Test
    @DisplayName("begins with the topics that take no writes, and names and counts those of users before internal ones")
    void lostMajority() {
        cluster.create("orders", 6, 3, 0).value();
        List.of("a", "b", "c", "d", "e").forEach(cluster::topic);

        ClusterStatus status = statusWithout(2, 3);

        assertBegins(
                "unavailable: 6 of 6 topics take no writes: orders, a, b, c, d and 1 more; groups cannot commit;"
                        + " topics cannot be created or changed; node 2 is down",
                status);
        assertEquals(List.of("a/0", "b/0", "c/0", "d/0"), status.getFindings(0).getPartitionsList());
        assertEquals(11, status.getUserPartitions().getUnavailable());
        assertTrue(status.getPartitions().getUnavailable() > 11);
    }

    @Test
    @DisplayName("says how much of a topic is affected, and leaves out what still works")
    void partOfTopic() {
        cluster.create("orders", 3, 3, 0).value();
        cluster.create("clicks", 3, 1, 0).value();

        assertBegins(
                "unavailable: 1 of 2 topics takes no writes: clicks (1 of 3 partitions); node 3 is down",
                statusWithout(3));
    }
}
