/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.cli.CliUnderTest.Ran;
import io.quorate.node.server.QuorateServer;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@DisplayName("append, with a heap of 48 MiB,")
@Tag("scenarios")
@Timeout(180)
class AppendMemoryTest {
    private static final String FILLER = "x".repeat(1000);

    /** Ten times as many rows have 80 MB. */
    private static final int USUAL_ROWS = 8_000;

    @TempDir
    static Path directory;

    private static QuorateServer server;

    @BeforeAll
    static void start() throws InterruptedException {
        server = OneNode.start(directory);
        new CliUnderTest(directory, Map.of("QUORATE_BOOTSTRAP", server.clientAddress())).run("topic", "create", "t");
    }

    @AfterAll
    static void stop() {
        server.close();
        server = null;
    }

    /** Pipes the rows into a process. It reads all of them twice, and appends the last one, so the node has little to do. */
    private static Ran append(String head, String row, int rows, String tail) throws IOException, InterruptedException {
        Path output = directory.resolve("output");
        Process process = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-Xmx48m",
                        "-XX:+UseSerialGC",
                        // The optimising compiler pays off for the loops over all characters.
                        "-XX:TieredStopAtLevel=" + (rows > USUAL_ROWS ? 4 : 1),
                        "-XX:+ExitOnOutOfMemoryError",
                        "-Djava.io.tmpdir=" + directory,
                        "-cp",
                        System.getProperty("java.class.path"),
                        Main.class.getName(),
                        "append",
                        "t",
                        "--bootstrap",
                        server.clientAddress(),
                        "--key-field",
                        "k",
                        "--only-lines",
                        rows + "-")
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        String pipe = "";
        try (OutputStream in = process.getOutputStream()) {
            in.write(head.getBytes(UTF_8));
            byte[] bytes = row.getBytes(UTF_8);
            for (int i = 0; i < rows; i++) {
                in.write(bytes);
            }
            in.write(tail.getBytes(UTF_8));
        } catch (IOException closed) {
            pipe = "the command has closed the pipe";
        }
        return new Ran(process.waitFor(), Files.readString(output), pipe);
    }

    @ParameterizedTest
    @ValueSource(ints = {USUAL_ROWS, 10 * USUAL_ROWS})
    @DisplayName("takes CSV of the usual size and of ten times that")
    void csv(int rows) throws Exception {
        Ran ran = append("k,v\n", "a," + FILLER + "\n", rows, "");

        assertTrue(ran.out().contains("acknowledged 1 record"), ran::toString);
    }

    @Test
    @DisplayName("takes a JSON array on one line that is larger than the heap")
    void array() throws Exception {
        Ran ran = append("[", "{\"k\":1,\"v\":\"" + FILLER + "\"},", 10 * USUAL_ROWS, "{\"k\":2}]");

        assertTrue(ran.out().contains("acknowledged 2 records"), ran::toString);
    }

    @Test
    @DisplayName("refuses a quote that is never closed before it has read the rest")
    void unclosedQuote() throws Exception {
        Ran ran = append("k,v\na,\"", "a," + FILLER + "\n", 10 * USUAL_ROWS, "");

        assertTrue(ran.out().contains("line 2 of the input begins a row of more than"), ran::toString);
        assertEquals("the command has closed the pipe", ran.err());
    }
}
