/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.quorate.node.testing.Await;
import io.quorate.node.testing.HealthPort;
import java.io.IOException;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The nodes run in a JVM of their own, in which the test takes the direct memory itself. */
@Tag("sockets")
@DisplayName("When direct memory runs out")
class NoDirectMemoryTest {
    private static final List<ByteBuffer> TAKEN = new ArrayList<>();

    @Test
    @DisplayName("HTTP is served from the memory that other sockets keep, and else as soon as memory is free again")
    void http(@TempDir Path directory) throws Exception {
        Path output = directory.resolve("output");
        Process run = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-Xmx256m",
                        "-XX:MaxDirectMemorySize=96m",
                        "-XX:+UseSerialGC",
                        "-XX:TieredStopAtLevel=1",
                        // As in bin/quorate.
                        "--sun-misc-unsafe-memory-access=allow",
                        "-cp",
                        System.getProperty("java.class.path"),
                        NoDirectMemoryTest.class.getName(),
                        directory.toString())
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        try {
            assertTrue(run.waitFor(3 * Await.HANG_SECONDS, TimeUnit.SECONDS), "it hangs");
            assertEquals(0, run.exitValue(), Files.readString(output));
        } finally {
            run.destroyForcibly().waitFor();
        }
    }

    public static void main(String[] arguments) throws Exception {
        try (QuorateServer server = start(Path.of(arguments[0], "unused"))) {
            takeMemory();
            assertEquals("503", statusOfRequest(server), "without any memory for sockets");
            TAKEN.clear();
            assertEquals("200", statusOfRequest(server), "when memory is free again");
        }
        try (QuorateServer server = start(Path.of(arguments[0], "used"))) {
            ManagedChannel other = ServerCluster.connect(server.clientPort());
            assertEquals(Status.OK, HealthPort.ask(other));
            takeMemory();
            assertEquals("200", statusOfRequest(server), "while other sockets keep a chunk");
            other.shutdownNow();
        }
    }

    private static QuorateServer start(Path directory) throws Exception {
        QuorateServer server =
                QuorateServer.start(HttpApiTest.options(directory, 0, Map.of("QUORATE_THREADS_IO_LOOPS", "2")));
        assertTrue(server.awaitReady(Duration.ofSeconds(Await.HANG_SECONDS)));
        return server;
    }

    /** Leaves less than a chunk of the sockets' pool, as that pool does when it has grown to the limit. */
    private static void takeMemory() {
        try {
            while (true) {
                TAKEN.add(ByteBuffer.allocateDirect(4 << 20));
            }
        } catch (OutOfMemoryError full) {
            TAKEN.remove(0);
        }
    }

    private static String statusOfRequest(QuorateServer server) throws IOException {
        try (Socket socket = new Socket("127.0.0.1", server.httpPort().orElseThrow())) {
            socket.getOutputStream().write("GET /v1/topics HTTP/1.0\r\n\r\n".getBytes(StandardCharsets.UTF_8));
            return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8).split(" ", 3)[1];
        }
    }
}
