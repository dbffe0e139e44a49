/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.live;

import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.Any;
import com.google.rpc.ErrorInfo;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.grpc.protobuf.StatusProto;
import io.quorate.client.Admin.NodeAnswer;
import io.quorate.client.Admin.PartitionInfo;
import io.quorate.client.LogRecord;
import io.quorate.client.Producer;
import io.quorate.client.ProducerConfig;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import io.quorate.v1.AppendRequest;
import io.quorate.v1.AppendResponse;
import io.quorate.v1.LogServiceGrpc;
import io.quorate.v1.PlainRecord;
import io.quorate.v1.PlainRecords;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Kills, freezes and restarts real processes while the Java client writes. */
@DisplayName("A cluster of three processes")
@Timeout(value = 120, unit = TimeUnit.SECONDS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class FailoverLiveTest {
    private static final Logger LOG = LoggerFactory.getLogger(FailoverLiveTest.class);
    private static final int KILLS = 5;
    private static final long RECORDS_LEAST = 100_000;
    private static final long RECORDS_PER_STEP = 5_000;
    private static final String FROZEN = "frozen";
    private static final String RESTARTED = "restarted";

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private static Path sharedDirectory;

    private static LiveCluster shared;

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    /** The cluster of the tests with a tag. It starts only if one of them runs. */
    private static LiveCluster shared() {
        if (shared == null) {
            shared = LiveCluster.start(sharedDirectory, 3);
        }
        return shared;
    }

    @AfterAll
    static void stop() {
        if (shared != null) {
            shared.close();
        }
    }

    /** Has no tag, so that the README's test command kills real leaders. */
    @Test
    @Order(0)
    @DisplayName("holds every acknowledged record once and in order, though its leaders are killed again and again")
    void killedLeaders() throws Exception {
        try (LiveCluster cluster = LiveCluster.start(directory, 3);
                QuorateClient client = cluster.connect()) {
            PartitionInfo led = cluster.createTopic(client, "orders");
            try (NumberedLoad load = new NumberedLoad(client, "orders", 0)) {
                load.awaitProgress("before anything happens", RECORDS_PER_STEP);
                for (int kill = 1; kill <= KILLS; kill++) {
                    LiveCluster.Node victim = cluster.node(led.leaderId());
                    victim.process().kill();
                    led = cluster.awaitLeader(client, "orders", 0, led.generation() + 1);
                    load.awaitProgress("after kill " + kill, RECORDS_PER_STEP);
                    victim.start();
                }
                Await.until(
                        RECORDS_LEAST + " records are acknowledged",
                        LiveCluster.FAILOVER_LIMIT,
                        () -> load.acknowledged() >= RECORDS_LEAST);

                load.finish();

                load.verify(0);
            }
        }
    }

    @Test
    @Tag("scenarios")
    @Order(2)
    @DisplayName("replaces a frozen leader, and fences it when it wakes up")
    void pausedLeader() throws Exception {
        LiveCluster cluster = shared();
        try (QuorateClient client = cluster.connect()) {
            PartitionInfo former = cluster.createTopic(client, FROZEN);
            LiveCluster.Node paused = cluster.node(former.leaderId());
            ManagedChannel channel = Grpc.newChannelBuilder(paused.clientAddress(), InsecureChannelCredentials.create())
                    .build();
            try (NumberedLoad load = NumberedLoad.inSteps(client, FROZEN, 0)) {
                load.awaitProgress("before anything happens", RECORDS_PER_STEP);

                paused.process().pause();
                PartitionInfo successor = cluster.awaitLeader(client, FROZEN, 0, former.generation() + 1);
                load.awaitProgress("without the stopped leader", RECORDS_PER_STEP);
                paused.process().resume();

                Await.until("the former leader refuses its generation as FENCED", LiveCluster.FAILOVER_LIMIT, () -> {
                    return reasonOfRefusedAppend(channel, former.generation()).equals("FENCED");
                });
                load.finish();
                load.verify(0);
                assertTrue(successor.generation() > former.generation());
            } finally {
                channel.shutdownNow();
            }
        }
    }

    /** Appends in a past generation and returns the reason of the refusal. An acknowledgement fails the test. */
    private static String reasonOfRefusedAppend(ManagedChannel channel, long generation) throws IOException {
        AppendRequest request = AppendRequest.newBuilder()
                .setTopic(FROZEN)
                .setGeneration(generation)
                .setRecords(PlainRecords.newBuilder().addRecords(PlainRecord.getDefaultInstance()))
                .build();
        try {
            AppendResponse answer = LogServiceGrpc.newBlockingStub(channel)
                    .withDeadlineAfter(2, TimeUnit.SECONDS)
                    .append(request);
            throw new AssertionError("acknowledged in generation " + generation + ": " + answer);
        } catch (StatusRuntimeException refused) {
            for (Any detail : StatusProto.fromThrowable(refused).getDetailsList()) {
                if (detail.is(ErrorInfo.class)) {
                    return detail.unpack(ErrorInfo.class).getReason();
                }
            }
            return refused.getStatus().getCode().name();
        }
    }

    @Test
    @Tag("scenarios")
    @Order(3) // It leaves a node dead.
    @DisplayName("refuses appends within their deadline when two nodes are down, names them, and recovers")
    void noQuorum() {
        LiveCluster cluster = shared();
        try (QuorateClient client = cluster.connect()) {
            // The advice names the nodes in the order of the replicas.
            String others = cluster.createTopic(client, "orders").replicas().stream()
                    .filter(node -> node != 1)
                    .map(String::valueOf)
                    .collect(Collectors.joining(" and "));
            cluster.node(2).process().kill();
            cluster.node(3).process().kill();

            QuorateException refused = failureOf(client);
            QuorateProcess.Outcome status = cluster.quorate("cluster", "status");
            QuorateProcess.Outcome explained = cluster.quorate("explain", "orders/0");

            assertAll(
                    () -> assertTrue(refused.isTransient(), refused.toString()),
                    () -> assertEquals(3, status.exitCode(), status.toString()),
                    () -> assertTrue(status.output().contains("node 2 is down"), status.toString()),
                    () -> assertTrue(status.output().contains("node 3 is down"), status.toString()),
                    () -> assertEquals(3, explained.exitCode(), explained.toString()),
                    () -> assertTrue(
                            explained.output().contains("1 of its 3 replicas can take part, 2 are needed"),
                            explained.toString()),
                    () -> assertTrue(
                            explained.output().contains("bring back one of nodes " + others), explained.toString()),
                    () -> assertTrue(
                            explained.output().contains("ago node 1 lost the connection with node 2"),
                            explained.toString()));

            cluster.node(2).start();
            Await.until("appends are taken again with two of three nodes", LiveCluster.FAILOVER_LIMIT, () -> {
                append(client);
                return true;
            });
        }
    }

    private static void append(QuorateClient client) {
        ProducerConfig defaults = ProducerConfig.DEFAULT;
        ProducerConfig config = new ProducerConfig(
                defaults.partition(),
                defaults.linger(),
                defaults.batchBytes(),
                defaults.maxBufferedBytes(),
                defaults.maxInflightBatches(),
                Duration.ofSeconds(3));
        Producer producer = client.producer("orders", config);
        try {
            producer.send(LogRecord.of(new byte[8]))
                    .orTimeout(Await.HANG.toSeconds(), TimeUnit.SECONDS)
                    .join();
        } finally {
            producer.close(Duration.ofMillis(1));
        }
    }

    private static QuorateException failureOf(QuorateClient client) {
        long start = System.nanoTime();
        try {
            append(client);
            throw new AssertionError("one node of three acknowledged an append");
        } catch (CompletionException failed) {
            Pauses.note(
                    "an append with a deadline of 3 s",
                    Duration.ofSeconds(6),
                    Duration.ofNanos(System.nanoTime() - start));
            return assertInstanceOf(QuorateException.class, failed.getCause());
        }
    }

    /** True if the node has opened its replica of the partition and knows the leader. */
    private static boolean takesPart(NodeAnswer node) {
        return node.view().stream()
                .flatMap(view -> view.localGroups().stream())
                .anyMatch(group -> group.topic().equals(RESTARTED)
                        && List.of("LEADER", "FOLLOWER").contains(group.role())
                        && group.leaderId() != 0);
    }

    @Test
    @Tag("scenarios")
    @Order(1) // It reads the logs from their start.
    @DisplayName("is restarted node by node with SIGTERM under load, logs no error, and loses and doubles nothing")
    void rollingRestart() throws Exception {
        LiveCluster cluster = shared();
        try (QuorateClient client = cluster.connect()) {
            cluster.createTopic(client, RESTARTED);
            try (NumberedLoad load = NumberedLoad.inSteps(client, RESTARTED, 0)) {
                load.awaitProgress("before anything happens", RECORDS_PER_STEP);
                for (LiveCluster.Node node : cluster.nodes()) {
                    node.process().terminate();
                    assertEquals(0, node.process().awaitExit(Duration.ofSeconds(30)), node.log());
                    assertFalse(node.log().contains(" ERROR "), node.log());
                    node.start();
                    Await.until("node " + node.id() + " takes part again", LiveCluster.START_LIMIT, () -> {
                        return client.admin().describeNodes().stream().allMatch(FailoverLiveTest::takesPart);
                    });
                    load.awaitProgress("with node " + node.id() + " back", RECORDS_PER_STEP);
                    LOG.info("node {} restarted: longest pause {} ms", node.id(), load.longestPauseMillis());
                }
                load.finish();
                load.verify(0);
            }
        }
    }
}
