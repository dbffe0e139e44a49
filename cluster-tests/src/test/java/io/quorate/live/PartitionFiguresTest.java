/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.live;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.LogRecord;
import io.quorate.client.Producer;
import io.quorate.client.ProducerConfig;
import io.quorate.client.QuorateClient;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Measures thousands of partitions with three replicas each, on three node processes of this Linux machine.
 *
 * <pre>
 *   mvn -pl cluster-tests -am test -Dtest=PartitionFiguresTest -Dsurefire.failIfNoSpecifiedTests=false \\
 *       -Dpartitions=10000 [-Dpartitions.flushDelayMs=3] [-Dpartitions.recordBytes=16384] [-Dpartitions.restSeconds=15]
 * </pre>
 *
 * <p>The delay needs a C compiler. With {@code recordBytes}, every partition gets one record of that size.
 */
@DisplayName("Thousands of partitions on real processes")
@EnabledIfSystemProperty(
        named = "partitions",
        matches = "[0-9]+",
        disabledReason = "takes long; -Dpartitions=10000 runs it")
class PartitionFiguresTest {
    private static final int PARTITIONS = Integer.getInteger("partitions", 0);
    private static final int FLUSH_DELAY_MILLIS = Integer.getInteger("partitions.flushDelayMs", 0);
    private static final int RECORD_BYTES = Integer.getInteger("partitions.recordBytes", 0);
    private static final int REST_SECONDS = Integer.getInteger("partitions.restSeconds", 15);
    private static final Map<String, String> DEFAULT_SIZES =
            Map.of("QUORATE_LOG_SEGMENT_BYTES", "128MiB", "QUORATE_LOG_ZERO_AHEAD_BYTES", "16MiB");

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    @Test
    @DisplayName("are measured while they are created, are idle, lose a node and get it back")
    void measure() throws IOException, InterruptedException {
        try (LiveCluster cluster = LiveCluster.start(directory, 3, DEFAULT_SIZES, launcher());
                QuorateClient client = cluster.connect(Duration.ofSeconds(30))) {
            if (FLUSH_DELAY_MILLIS > 0) {
                checkFlushDelay(client);
            }
            ManyPartitions partitions = new ManyPartitions(client, PARTITIONS);
            createAndRest(cluster, partitions);
            killAndRestart(cluster.node(3), partitions);
            time("one node stopped in order", () -> {
                cluster.node(2).process().terminate();
                assertEquals(0, cluster.node(2).process().awaitExit(LiveCluster.START_LIMIT));
            });
            cluster.nodes().forEach(node -> node.process().kill());
            time("all nodes started, all replicas serve", () -> {
                cluster.nodes().forEach(LiveCluster.Node::start);
                cluster.nodes().forEach(partitions::awaitServing);
            });
            time("one record appended to each partition", () -> partitions.appendToEach(1));
        }
    }

    private static void createAndRest(LiveCluster cluster, ManyPartitions partitions)
            throws IOException, InterruptedException {
        LiveCluster.Node node = cluster.node(1);
        long emptyHeapBytes = NodeUsage.heapBytes(node);
        printHandles("without partitions", node);
        time(PARTITIONS + " partitions created, all have leaders", () -> {
            partitions.create();
            partitions.await("there are leaders", partition -> partition.leaderId() != 0);
        });
        if (RECORD_BYTES > 0) {
            time(RECORD_BYTES + " bytes appended to each partition", () -> partitions.appendToEach(RECORD_BYTES));
        }
        awaitPreferredLeaders(partitions);
        NodeUsage.printCpu("right afterwards", cluster, () -> new Pace(1).await(REST_SECONDS));
        NodeUsage.printCpu("idle", cluster, () -> new Pace(1).await(REST_SECONDS));
        printHandles("idle", node);
        System.out.printf(
                "node 1 per replica: %d bytes of heap, %d bytes of disk with the node's own files%n",
                (NodeUsage.heapBytes(node) - emptyHeapBytes) / PARTITIONS, NodeUsage.diskBytes(node) / PARTITIONS);
        // The collection for the measurement may have stopped the node long enough to cause elections.
        cluster.nodes().forEach(partitions::awaitServing);
        awaitPreferredLeaders(partitions);
    }

    private static void killAndRestart(LiveCluster.Node victim, ManyPartitions partitions) {
        time("one node killed, all have leaders", () -> {
            victim.process().kill();
            partitions.await(
                    "the others lead", partition -> partition.leaderId() != 0 && partition.leaderId() != victim.id());
        });
        time("that node started, all its replicas serve", () -> {
            victim.start();
            partitions.awaitServing(victim);
        });
        time("its leaderships are back", () -> awaitPreferredLeaders(partitions));
    }

    private static void awaitPreferredLeaders(ManyPartitions partitions) {
        partitions.await(
                "the preferred nodes lead",
                partition -> partition.leaderId() == partition.replicas().get(0));
    }

    private List<String> launcher() throws IOException {
        String shipped = ShippedLauncher.in(directory).toString();
        return FLUSH_DELAY_MILLIS == 0 ? List.of(shipped) : SlowFlushes.around(shipped, FLUSH_DELAY_MILLIS, directory);
    }

    /** The loader ignores a library that it cannot preload, and the figures would then be those of a fast disk. */
    private static void checkFlushDelay(QuorateClient client) {
        client.admin().createTopic("probe", 1, 3);
        long leastNanos = Long.MAX_VALUE;
        try (Producer producer = client.producer("probe", ProducerConfig.DEFAULT)) {
            for (int record = 0; record < 200; record++) {
                long begin = System.nanoTime();
                producer.send(LogRecord.of(new byte[1])).join();
                leastNanos = Math.min(leastNanos, System.nanoTime() - begin);
            }
        }
        client.admin().deleteTopic("probe");
        assertTrue(leastNanos >= TimeUnit.MILLISECONDS.toNanos(FLUSH_DELAY_MILLIS), "every flush is delayed");
    }

    private static void printHandles(String state, LiveCluster.Node node) throws IOException {
        System.out.printf(
                "node %d %s: %d open files, %d threads%n",
                node.id(), state, NodeUsage.openFiles(node), NodeUsage.threads(node));
    }

    private static void time(String what, Runnable step) {
        long begin = System.nanoTime();
        step.run();
        System.out.printf("%s: %d ms%n", what, TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - begin));
    }
}
