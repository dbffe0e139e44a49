/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.live;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.quorate.testkit.TestCluster;
import io.quorate.testkit.TestClusterConfig;
import io.quorate.testkit.TestNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** Uses three nodes with nothing but curl. */
@DisplayName("curl")
@Timeout(300)
@Tag("tools")
class CurlLiveTest {
    private static final Logger LOG = (Logger) LoggerFactory.getLogger(CurlLiveTest.class);
    private static final int RECORDS = Integer.getInteger("curl.records", 30);
    private static final String FOLLOW = "/follow?untilOffset=" + RECORDS;
    private static final Pattern VALUE = Pattern.compile("\"value\":\"(\\d+)\"");

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    @Test
    @DisplayName(
            "appends, reads, follows and resumes at each node: every record once and in order, though the leader dies")
    void killedLeader() throws Exception {
        // The election timeout is long, so that a busy machine causes no election before the test's own.
        TestClusterConfig config =
                TestClusterConfig.ofNodes(3).withHttp().withSetting("raft.election_timeout_ticks", "50");
        try (Errors errors = new Errors();
                TestCluster cluster = TestCluster.start(config)) {
            cluster.createTopic("orders", 1);
            Map<TestNode, Curl> followers = new LinkedHashMap<>();
            for (TestNode node : cluster.nodes()) {
                followers.put(node, curl(node, FOLLOW));
            }
            int half = RECORDS / 2;
            appendInTurns(cluster, 0, half);
            for (TestNode node : cluster.nodes()) {
                assertEquals(numbersBelow(half), values(curl(node, "/records").succeeded()));
                Await.until(
                        "the follower has all records",
                        LiveCluster.FAILOVER_LIMIT,
                        () -> values(followers.get(node).output()).size() == half);
            }

            TestNode leader = cluster.leader("orders", 0);
            Curl underWay = append(cluster.node(leader.id() % 3 + 1), half);
            long killedNanos = System.nanoTime();
            leader.kill();
            appendInTurns(cluster, half, half + 1);
            LOG.info("curl appended again {} ms after the kill", (System.nanoTime() - killedNanos) / 1_000_000);
            // The new leader must know the keys of the old one.
            appendInTurns(cluster, 0, RECORDS);
            underWay.process().waitFor();

            Curl broken = followers.remove(leader);
            assertNotEquals(0, broken.process().waitFor());
            String lastId = broken.output().replaceAll("(?s).*\nid: (\\S+).*", "$1");
            for (TestNode node : followers.keySet()) {
                String resumed =
                        curl(node, FOLLOW, "-H", "Last-Event-ID: " + lastId).succeeded();
                assertEquals(numbersBelow(RECORDS), values(broken.output() + resumed));
                assertEquals(numbersBelow(RECORDS), values(followers.get(node).succeeded()));
                assertEquals(
                        numbersBelow(RECORDS), values(curl(node, "/records").succeeded()));
                assertEquals(List.of(), errors.of(node));
            }
        }
    }

    /** Each attempt goes to the next node, dead or alive. */
    private void appendInTurns(TestCluster cluster, int from, int until) {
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

    private Curl append(TestNode node, int number) throws IOException {
        String body = "{\"records\":[{\"value\":\"" + number + "\"}]}";
        return curl(node, "/records", "-H", "Idempotency-Key: order-" + number, "--json", body);
    }

    private Curl curl(TestNode node, String path, String... options) throws IOException {
        List<String> command = new ArrayList<>(List.of("curl", "-q", "-sSN", "--fail-with-body", "--noproxy", "*"));
        command.addAll(List.of(options));
        command.add(node.httpUri() + "/v1/topics/orders/partitions/0" + path);
        Path file = Files.createTempFile(directory, "curl", ".out");
        return new Curl(
                new ProcessBuilder(command)
                        .redirectErrorStream(true)
                        .redirectOutput(file.toFile())
                        .start(),
                file);
    }

    /** Collects the errors that this JVM logs. */
    private static final class Errors extends AppenderBase<ILoggingEvent> implements AutoCloseable {
        private static final Logger ROOT = (Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);
        private static final Logger NODES = (Logger) LoggerFactory.getLogger("io.quorate.node");

        private final List<String> lines = new CopyOnWriteArrayList<>();
        private final Level usualLevel = NODES.getLevel();

        Errors() {
            // The configuration of these tests switches the nodes' log off.
            if (!NODES.isErrorEnabled()) {
                NODES.setLevel(Level.ERROR);
            }
            start();
            ROOT.addAppender(this);
        }

        @Override
        protected void append(ILoggingEvent event) {
            if (event.getLevel().equals(Level.ERROR)) {
                lines.add(event.getThreadName() + " " + event.getFormattedMessage());
            }
        }

        List<String> of(TestNode node) {
            return lines.stream()
                    .filter(line -> line.startsWith("quorate-n" + node.id() + "-"))
                    .toList();
        }

        @Override
        public void close() {
            ROOT.detachAppender(this);
            NODES.setLevel(usualLevel);
        }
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
