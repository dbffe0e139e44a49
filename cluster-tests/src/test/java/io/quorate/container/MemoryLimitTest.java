/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.container;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.Admin;
import io.quorate.client.QuorateClient;
import io.quorate.live.Await;
import io.quorate.live.PausingReaders;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;

/**
 * Tests promise P9 with the shipped image and Docker's limit of memory. Node 1 gets more readers and writers than its
 * budgets hold. Meanwhile it follows the busy partitions of node 2, and keeps records for node 3, which is frozen. While
 * node 2 is frozen too, nothing commits, so the appends pile up however fast the machine is.
 *
 * <p>A property such as {@code -DQUORATE_THREADS_IO_LOOPS=4} becomes a variable of the nodes.
 */
@DisplayName("Nodes in containers with a limit of memory")
@EnabledIfSystemProperty(named = "memory.gib", matches = "\\d+", disabledReason = "takes long; -Dmemory.gib=1 runs it")
@Timeout(1_200)
class MemoryLimitTest {
    private static final String TOPIC = "surge";

    /** Each node leads a third of them. Their tails exceed its budget. */
    private static final int PARTITIONS = 72;

    private static final int READERS = 2_000;
    private static final int WRITERS = 400;
    private static final Duration LIMIT = Duration.ofMinutes(2);

    /** While both followers are frozen, node 1 may also lose its leaderships. */
    private static final Set<String> REFUSALS = Set.of(
            PausingReaders.OVERLOADED,
            "NO_QUORUM, with a time to try again",
            "NO_LEADER, with a time to try again",
            "NOT_LEADER");

    private final long limitMib = 1024L * Integer.getInteger("memory.gib", 1);
    private final long heapMib = Math.max(384, Math.min(8192, limitMib / 4));

    @Test
    @DisplayName("survive paused readers and a surge of writers, stay within their bound, and work afterwards")
    void pausedReadersAndSurge() throws Exception {
        try (ContainerCluster cluster = new ContainerCluster(NodeImage.require())) {
            cluster.limit(limitMib << 20, variables());
            cluster.start();
            String chosen = cluster.log(1).lines().findFirst().orElseThrow();
            System.out.println(chosen);
            assertTrue(chosen.contains("the container's limit is " + limitMib + "MiB"), chosen);
            try (QuorateClient client = QuorateClient.connect(cluster.bootstrapUri())) {
                long acknowledgedMib = overload(cluster, client.admin().createTopic(TOPIC, PARTITIONS, 3));
                await(cluster, "node 3 has caught up", () -> storedMib(cluster, 3) >= acknowledgedMib);
                client.admin().createTopic("later", 1, 3);
                try (NumberedWorkload workload = new NumberedWorkload(client, "later")) {
                    workload.awaitProgress(LIMIT);
                    workload.stop(LIMIT);
                    workload.verify();
                }
            }

            // The bound in docs/guides/operations.md.
            long directMib = Math.max(heapMib, Math.min(640, limitMib - 704));
            long boundMib = heapMib + directMib + 192 + (chosen.endsWith("G1") ? heapMib / 10 : 0);
            for (int node = 1; node <= ContainerCluster.NODES; node++) {
                long residentMib = cluster.mostResidentMib(node);
                System.out.printf("node %d had %d MiB at most; its bound is %d MiB%n", node, residentMib, boundMib);
                assertTrue(residentMib <= boundMib, "node " + node + " had " + residentMib + " MiB");
                assertFalse(cluster.log(node).matches("(?s).*OutOf\\w*Memory.*"), cluster.log(node));
            }
        }
    }

    /** Returns how many MiB were acknowledged. */
    private long overload(ContainerCluster cluster, Admin.TopicInfo topic) {
        List<Integer> own = ledBy(1, topic);
        try (Surge writers = new Surge(cluster.port(1), TOPIC);
                Surge followed = new Surge(cluster.port(2), TOPIC)) {
            try {
                cluster.pause(3);
                writers.add(own.size(), own);
                followed.add(8, ledBy(2, topic));
                await(cluster, "there is a backlog", () -> writers.acknowledgedMib() >= 4L * own.size());
                try (PausingReaders readers = new PausingReaders("127.0.0.1:" + cluster.port(1), TOPIC, own, READERS)) {
                    await(cluster, "a reader is refused", readers::anyIsOverloaded);
                    // Only partitions with readers keep long tails.
                    long fullMib = writers.acknowledgedMib() + 16L * own.size();
                    await(cluster, "the tails are full", () -> writers.acknowledgedMib() >= fullMib);

                    cluster.pause(2);
                    writers.add(WRITERS, own);
                    await(cluster, "a writer is refused", () -> writers.wasRefused("appends under way"));
                    cluster.unpause(2);
                    cluster.unpause(3);

                    long goalMib = writers.acknowledgedMib() + WRITERS;
                    await(cluster, "the surge gets through", () -> writers.acknowledgedMib() >= goalMib);
                    writers.stop();
                    followed.stop();
                    await(cluster, "the surge has ended", writers::isIdle);
                    readers.goOn(REFUSALS, Duration.ofSeconds(30));
                    assertFalse(writers.wasRefused("direct buffer memory"), "node 1 ran out of direct memory");
                }
            } finally {
                System.out.println("node 1: " + writers + "\nnode 2: " + followed);
            }
            return writers.acknowledgedMib() + followed.acknowledgedMib();
        }
    }

    private static List<Integer> ledBy(int node, Admin.TopicInfo topic) {
        return topic.partitions().stream()
                .filter(partition -> partition.replicas().get(0) == node)
                .map(Admin.PartitionInfo::partition)
                .toList();
    }

    private static long storedMib(ContainerCluster cluster, int node) {
        try (RawNode replica = new RawNode(cluster.port(node))) {
            return replica.committedRecords(TOPIC) / Surge.RECORDS_PER_APPEND;
        }
    }

    /** Fails at once if a node ends meanwhile. */
    private static void await(ContainerCluster cluster, String what, BooleanSupplier condition) {
        Await.slowly(what, LIMIT, () -> {
            cluster.assertAllRun();
            return condition.getAsBoolean();
        });
        System.out.println(Instant.now() + " " + what);
    }

    private static Map<String, String> variables() {
        // Node 1 must go on leading while its followers are frozen: for 10 s.
        Map<String, String> variables =
                new TreeMap<>(Map.of("QUORATE_RAFT_TICK_MS", "100", "QUORATE_RAFT_ELECTION_TIMEOUT_TICKS", "100"));
        System.getProperties().stringPropertyNames().stream()
                .filter(name -> name.startsWith("QUORATE_"))
                .forEach(name -> variables.put(name, System.getProperty(name)));
        return variables;
    }
}
