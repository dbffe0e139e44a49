/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.live;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.LogRecord;
import io.quorate.client.Producer;
import io.quorate.client.ProducerConfig;
import io.quorate.client.QuorateClient;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

@DisplayName("A read with curl, directly and behind nginx and haproxy with their defaults,")
@Timeout(300)
@Tag("tools")
class BrokenReadLiveTest {
    /** Together far more than the buffers of all sockets and pipes on the way. */
    private static final int RECORDS = 3_000;

    private static final int RECORD_BYTES = 20_000;

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    private final List<Process> curls = new ArrayList<>();

    @Test
    @DisplayName(
            "succeeds if it is whole, and fails after SIGTERM with SHUTTING_DOWN as its last line, and after SIGKILL")
    void brokenReadsFail() throws Exception {
        try (LiveCluster cluster = LiveCluster.startWithHttp(directory, 1);
                ReverseProxy nginx =
                        ReverseProxy.nginx(directory, cluster.node(1).httpAddress());
                ReverseProxy haproxy =
                        ReverseProxy.haproxy(directory, cluster.node(1).httpAddress())) {
            LiveCluster.Node node = cluster.node(1);
            List<Way> ways = List.of(
                    new Way("directly", node.httpAddress(), "--http1.1"),
                    new Way("directly over HTTP/1.0", node.httpAddress(), "--http1.0"),
                    new Way("behind nginx", nginx.address(), "--http1.1"),
                    new Way("behind haproxy", haproxy.address(), "--http1.1"));
            fill(cluster);

            assertAll(finish(begin(ways)).stream()
                    .map(read -> () -> assertEquals(List.of(0, RECORDS), List.of(read.exit, read.lines), read.way)));

            List<Begun> stopped = begin(ways);
            node.process().terminate();
            Await.until("the node refuses calls", LiveCluster.FAILOVER_LIMIT, () -> !isHealthy(node));
            List<Ended> afterStop = finish(stopped);
            node.process().awaitExit(LiveCluster.START_LIMIT);

            node.start();
            Await.until("the node is ready", LiveCluster.START_LIMIT, () -> isHealthy(node));
            List<Begun> killed = begin(ways);
            node.process().kill();
            List<Ended> afterKill = finish(killed);

            assertAll(
                    () -> assertAll("SIGTERM", afterStop.stream().map(read -> read::assertFailed)),
                    () -> assertAll("SIGTERM", afterStop.stream().map(read -> read::assertToldOfStop)),
                    () -> assertAll("SIGKILL", afterKill.stream().map(read -> read::assertFailed)));
        } finally {
            curls.forEach(Process::destroyForcibly);
        }
    }

    private record Way(String name, String address, String version) {}

    private record Begun(Way way, Process curl, BufferedReader output) {
        Ended finish() {
            int lines = 1;
            String last = "";
            for (String line : (Iterable<String>) output.lines()::iterator) {
                lines++;
                last = line;
            }
            return new Ended(way.name, curl.onExit().join().exitValue(), lines, last);
        }
    }

    private record Ended(String way, int exit, int lines, String lastLine) {
        void assertFailed() {
            assertTrue(lines < RECORDS, way + ": the read was not broken");
            assertNotEquals(0, exit, way + ": curl succeeded with " + lines + " records");
        }

        void assertToldOfStop() {
            assertTrue(lastLine.startsWith("{\"error\":{\"reason\":\"SHUTTING_DOWN\""), way + ": no refusal");
        }
    }

    private static void fill(LiveCluster cluster) {
        try (QuorateClient client = cluster.connect()) {
            client.admin().createTopic("t", 1, 1);
            try (Producer producer = client.producer("t", ProducerConfig.DEFAULT)) {
                LogRecord record = LogRecord.of("x".repeat(RECORD_BYTES).getBytes(UTF_8));
                for (int sent = 0; sent < RECORDS; sent++) {
                    producer.send(record, (result, error) -> {});
                }
            }
        }
    }

    /** Takes one record from each read. Then the reads stand still, because nobody takes curl's output. */
    private List<Begun> begin(List<Way> ways) throws IOException {
        List<Begun> reads = new ArrayList<>();
        for (Way way : ways) {
            Process curl = curl(way.version, way.address + "/v1/topics/t/partitions/0/records");
            BufferedReader output = curl.inputReader(UTF_8);
            assertTrue(String.valueOf(output.readLine()).startsWith("{\"offset\":\"0\""), way.name);
            reads.add(new Begun(way, curl, output));
        }
        return reads;
    }

    private static List<Ended> finish(List<Begun> reads) {
        List<CompletableFuture<Ended>> all = reads.stream()
                .map(read -> CompletableFuture.supplyAsync(read::finish, task -> new Thread(task).start()))
                .toList();
        return all.stream().map(CompletableFuture::join).toList();
    }

    private boolean isHealthy(LiveCluster.Node node) throws IOException, InterruptedException {
        return curl("--http1.1", node.httpAddress() + "/health/ready").waitFor() == 0;
    }

    private Process curl(String version, String address) throws IOException {
        Process curl = new ProcessBuilder("curl", "-q", "-fsS", "--noproxy", "*", version, address)
                .redirectError(ProcessBuilder.Redirect.DISCARD)
                .start();
        curls.add(curl);
        return curl;
    }
}
