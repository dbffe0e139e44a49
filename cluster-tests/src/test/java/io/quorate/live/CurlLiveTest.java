/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.live;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.QuorateClient;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Uses three real processes with nothing but curl. */
@DisplayName("curl")
@Timeout(300)
@Tag("tools")
class CurlLiveTest {
    private static final Logger LOG = LoggerFactory.getLogger(CurlLiveTest.class);
    private static final int RECORDS = Integer.getInteger("curl.records", 30);
    private static final String FOLLOW = "/follow?untilOffset=" + RECORDS;
    private static final Pattern VALUE = Pattern.compile("\"value\":\"(\\d+)\"");

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    @Test
    @DisplayName(
            "appends, reads, follows and resumes at each node: every record once and in order, though the leader dies")
    void killedLeader() throws Exception {
        try (LiveCluster cluster = LiveCluster.startWithHttp(directory, 3);
                QuorateClient client = cluster.connect()) {
            cluster.createTopic(client, "orders");
            Map<LiveCluster.Node, Curl> followers = new LinkedHashMap<>();
            for (LiveCluster.Node node : cluster.nodes()) {
                followers.put(node, curl(node, FOLLOW));
            }
            int half = RECORDS / 2;
            appendInTurns(cluster, 0, half);
            for (LiveCluster.Node node : cluster.nodes()) {
                assertEquals(numbersBelow(half), values(curl(node, "/records").succeeded()));
                Await.until(
                        "the follower has all records",
                        LiveCluster.FAILOVER_LIMIT,
                        () -> values(followers.get(node).output()).size() == half);
            }

            LiveCluster.Node leader =
                    cluster.node(cluster.awaitLeader(client, "orders", 0, 1).leaderId());
            Curl underWay = append(cluster.node(leader.id() % 3 + 1), half);
            long killedNanos = System.nanoTime();
            leader.process().kill();
            appendInTurns(cluster, half, half + 1);
            LOG.info("curl appended again {} ms after the kill", (System.nanoTime() - killedNanos) / 1_000_000);
            // The new leader must know the keys of the old one.
            appendInTurns(cluster, 0, RECORDS);
            underWay.process().waitFor();

            Curl broken = followers.remove(leader);
            assertNotEquals(0, broken.process().waitFor());
            String lastId = broken.output().replaceAll("(?s).*\nid: (\\S+).*", "$1");
            for (LiveCluster.Node node : followers.keySet()) {
                String resumed =
                        curl(node, FOLLOW, "-H", "Last-Event-ID: " + lastId).succeeded();
                assertEquals(numbersBelow(RECORDS), values(broken.output() + resumed));
                assertEquals(numbersBelow(RECORDS), values(followers.get(node).succeeded()));
                assertEquals(
                        numbersBelow(RECORDS), values(curl(node, "/records").succeeded()));
                assertFalse(node.log().contains(" ERROR "), node.log());
            }
        }
    }

    /** Each attempt goes to the next node, dead or alive. */
    private void appendInTurns(LiveCluster cluster, int from, int until) {
        AtomicInteger attempts = new AtomicInteger();
        IntStream.range(from, until)
                .forEach(number ->
                        Await.until("record " + number + " is acknowledged", LiveCluster.FAILOVER_LIMIT, () -> {
                            String answer = append(cluster.node(attempts.getAndIncrement() % 3 + 1), number)
                                    .succeeded();
                            assertTrue(answer.contains("\"baseOffset\":\"" + number + "\""), answer);
                            return true;
                        }));
    }

    private Curl append(LiveCluster.Node node, int number) throws IOException {
        String body = "{\"records\":[{\"value\":\"" + number + "\"}]}";
        return curl(node, "/records", "-H", "Idempotency-Key: order-" + number, "--json", body);
    }

    private Curl curl(LiveCluster.Node node, String path, String... options) throws IOException {
        List<String> command = new ArrayList<>(List.of("curl", "-q", "-sSN", "--fail-with-body", "--noproxy", "*"));
        command.addAll(List.of(options));
        command.add(node.httpAddress() + "/v1/topics/orders/partitions/0" + path);
        Path file = Files.createTempFile(directory, "curl", ".out");
        return new Curl(
                new ProcessBuilder(command)
                        .redirectErrorStream(true)
                        .redirectOutput(file.toFile())
                        .start(),
                file);
    }

    private record Curl(Process process, Path file) {
        String output() throws IOException {
            return Files.readString(file);
        }

        /** Waits for exit code 0, and returns the output. */
        String succeeded() throws IOException, InterruptedException {
            if (process.waitFor() != 0) {
                throw new IOException(output());
            }
            return output();
        }
    }

    private static List<Integer> values(String output) {
        return VALUE.matcher(output)
                .results()
                .map(value -> Integer.valueOf(value.group(1)))
                .toList();
    }

    private static List<Integer> numbersBelow(int end) {
        return IntStream.range(0, end).boxed().toList();
    }
}
