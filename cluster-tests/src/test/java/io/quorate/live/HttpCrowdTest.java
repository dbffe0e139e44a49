/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.live;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Crowds the HTTP port of a node that has 256 MiB of heap, and prints the node's peak memory.
 *
 * <pre>
 *   mvn -pl cluster-tests -am test -Dtest=HttpCrowdTest -Dsurefire.failIfNoSpecifiedTests=false \
 *       -Dcrowd=300 -Dlive.log=INFO
 * </pre>
 */
@DisplayName("Among HTTP clients that stop reading or sending")
@EnabledIfSystemProperty(named = "crowd", matches = "[0-9]+", disabledReason = "takes long; -Dcrowd=300 runs it")
@Timeout(600)
class HttpCrowdTest {
    private static final Logger LOG = LoggerFactory.getLogger(HttpCrowdTest.class);
    private static final String PARTITION = "/v1/topics/crowd/partitions/0";
    private static final int LARGE_BYTES = 4_000_000;
    private static final int LARGE_RECORDS = 5;
    private static final Duration LIMIT = Duration.ofSeconds(90);

    private final HttpClient http = HttpClient.newHttpClient();
    private final List<Socket> crowd = new ArrayList<>();
    private URI address;

    @AfterEach
    void leave() throws IOException {
        for (Socket socket : crowd) {
            socket.close();
        }
    }

    @Test
    @DisplayName("a node stays within its memory, takes small appends at once, and serves a large read in the end")
    void crowd(@TempDir(cleanup = CleanupMode.ON_SUCCESS) Path directory) throws Exception {
        try (LiveCluster cluster = LiveCluster.startWithHttp(directory, 1)) {
            LiveCluster.Node node = cluster.node(1);
            address = URI.create("http://" + node.httpAddress());
            post("/v1/topics", "{\"topic\":\"crowd\"}");
            for (int record = 0; record < LARGE_RECORDS; record++) {
                append("x".repeat(LARGE_BYTES));
            }

            long slowestNanos = 0;
            for (int client = 0; client < Integer.getInteger("crowd"); client++) {
                stall("GET " + PARTITION + "/follow", "\r\n");
                stall(
                        "POST /v1/topics",
                        "Content-Type: application/json\r\nContent-Length: 8000000\r\n\r\n"
                                + " ".repeat(LARGE_BYTES / 4));
                long begin = System.nanoTime();
                append("small");
                slowestNanos = Math.max(slowestNanos, System.nanoTime() - begin);
            }
            long begin = System.nanoTime();
            HttpRequest read = HttpRequest.newBuilder(address.resolve(PARTITION + "/records"))
                    .build();
            Await.until(
                    "the whole log is read",
                    LIMIT,
                    () -> http.send(read, HttpResponse.BodyHandlers.ofByteArray())
                                    .body()
                                    .length
                            > LARGE_RECORDS * LARGE_BYTES);

            String status = Files.readString(Path.of("/proc/" + node.process().pid() + "/status"));
            LOG.info(
                    "slowest small append {} ms, large read after {} ms, at most {} MiB resident",
                    slowestNanos / 1_000_000,
                    (System.nanoTime() - begin) / 1_000_000,
                    Long.parseLong(status.replaceAll("(?s).*VmHWM:\\s*(\\d+).*", "$1")) >> 10);
            assertFalse(
                    Pattern.compile("OutOf\\w*Memory|Exception| ERROR ")
                            .matcher(node.log())
                            .find(),
                    cluster::logs);
        }
    }

    private void append(String value) throws IOException, InterruptedException {
        post(PARTITION + "/records", "{\"records\":[{\"value\":\"" + value + "\"}]}");
    }

    private void post(String path, String body) throws IOException, InterruptedException {
        HttpRequest request = HttpRequest.newBuilder(address.resolve(path))
                .header("Content-Type", "application/json")
                .POST(HttpRequest.BodyPublishers.ofString(body))
                .build();
        HttpResponse<String> response = http.send(request, HttpResponse.BodyHandlers.ofString());
        assertEquals(200, response.statusCode(), response::body);
    }

    private void stall(String methodAndPath, String rest) throws IOException {
        Socket socket = new Socket(InetAddress.getLoopbackAddress(), address.getPort());
        crowd.add(socket);
        try {
            socket.getOutputStream().write((methodAndPath + " HTTP/1.1\r\nHost: localhost\r\n" + rest).getBytes(UTF_8));
        } catch (IOException refused) {
            LOG.debug("the node has no memory for this body", refused);
        }
    }
}
