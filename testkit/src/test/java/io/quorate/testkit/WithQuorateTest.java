/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.testkit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.QuorateClient;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("sockets")
@DisplayName("@WithQuorate")
@WithQuorate(settings = "limits.max_batch_bytes=64KiB")
class WithQuorateTest {
    private static final List<TestCluster> OWN_CLUSTERS = new ArrayList<>();

    private final TestCluster shared;

    WithQuorateTest(TestCluster shared) {
        this.shared = shared;
    }

    @AfterAll
    static void ownClustersAreClosed() {
        OWN_CLUSTERS.forEach(cluster -> assertFalse(Files.exists(cluster.directory())));
    }

    @Test
    @DisplayName("gives a client of a cluster with its settings")
    void settings(QuorateClient client) {
        assertEquals(64 << 10, client.admin().describeCluster().maxBatchBytes());
    }

    @RepeatedTest(2)
    @DisplayName("ends the faults of one test before the next")
    void restored(TestCluster cluster) {
        assertSame(shared, cluster);
        assertTrue(cluster.node(1).isUp());
        cluster.node(1).kill();
    }

    @Test
    @WithQuorate
    @DisplayName("on a method gives the test a cluster of its own")
    void own(TestCluster cluster) {
        assertNotEquals(shared.uri(), cluster.uri());
        OWN_CLUSTERS.add(cluster);
    }

    @Nested
    @DisplayName("around a nested class")
    class Inner {
        @Test
        @DisplayName("shares its cluster with that class")
        void nested(TestCluster cluster) {
            assertSame(shared, cluster);
        }
    }
}
