/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.cli.CliUnderTest.Ran;
import io.quorate.cli.base.LoopbackPorts;
import io.quorate.client.ClientConfig;
import io.quorate.client.ClientMetrics;
import io.quorate.client.QuorateClient;
import io.quorate.client.Reader;
import io.quorate.client.ReaderConfig;
import io.quorate.node.config.NodeConfigLoader;
import io.quorate.node.server.QuorateServer;
import io.quorate.node.server.ServerOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("sockets")
@DisplayName("On a running node")
@Timeout(300)
class WritingVerbsTest {
    @TempDir
    static Path directory;

    private static QuorateServer server;

    @BeforeAll
    @Timeout(300)
    static void startNode() throws InterruptedException {
        List<Integer> ports = LoopbackPorts.check(List.of(0, 0));
        server = QuorateServer.start(ServerOptions.of(
                NodeConfigLoader.load(
                        Optional.empty(),
                        Map.of(),
                        List.of(
                                "cluster.id=verbs",
                                "cluster.nodes=1@127.0.0.1:" + ports.get(0),
                                "node.id=1",
                                "node.join=false",
                                "client.listen=127.0.0.1:" + ports.get(1),
                                "data.dir=" + directory.resolve("node-1"),
                                "log.zero_ahead_bytes=64KiB")),
                failure -> {}));
        assertTrue(server.awaitReady(Duration.ofMinutes(2)));
        while (!cli().run("cluster", "status", "-o", "json").out().contains("\"upgrade\":\"\"")) {
            // A new cluster switches version 2 on a moment after it is ready.
            assertFalse(Thread.interrupted(), "the feature level did not rise");
        }
    }

    @AfterAll
    static void stopNode() {
        server.close();
        server = null;
    }

    private static CliUnderTest cli() {
        return new CliUnderTest(directory, Map.of("QUORATE_BOOTSTRAP", server.clientAddress()));
    }

    @Test
    @DisplayName("append --expect-offset appends all lines or none, and a conflict names the actual offset")
    void conditional() {
        cli().run("topic", "create", "account");

        Ran first = cli().withInput("opened\npaid\n").run("append", "account", "--expect-offset", "0");
        Ran stale = cli().withInput("lost\nrace\n").run("append", "account", "--expect-offset", "1");

        assertTrue(first.out().contains("account/0 @0..1 "), first::toString);
        assertEquals(5, stale.exitCode());
        assertTrue(stale.err().contains("is 2, not the expected 1"), stale.err());
        assertTrue(stale.out().contains("surely not in the log 2, unknown 0"), stale.out());
        assertEquals("opened\npaid\n", cli().run("read", "account").out());
    }

    @Test
    @DisplayName("append --expect-offset needs one partition, an offset from 0, and an input that is one batch")
    void badConditions() {
        cli().run("topic", "create", "two", "-p", "2");

        assertRefused("for example two/0", "a\n", "append two --expect-offset 0");
        assertRefused("is negative", "a\n", "append two/0 --expect-offset -1");
        assertRefused("is empty", "", "append two/0 --expect-offset 0");
        assertRefused("at most 100000 lines", "\n".repeat(100_001), "append two/0 --expect-offset 0");
        assertRefused("RECORD_TOO_LARGE", ("x".repeat(1 << 20) + "\n").repeat(5), "append two/0 --expect-offset 0");
        assertEquals("", cli().run("read", "two").out());
    }

    @ParameterizedTest
    @ValueSource(strings = {"none", "lz4", "ZSTD", "snappy", "gzip"})
    @DisplayName("append --compression stores fewer bytes, and read gives the input back")
    void compression(String codec) {
        String input = "größe ".repeat(2_000) + "\r\nlast";
        cli().run("topic", "create", codec);

        cli().withInput(input).run("append", codec, "--compression", codec);

        assertEquals(input, cli().run("read", codec).out());
        assertEquals(!codec.equals("none"), storedBytes(codec) < input.length() / 2);
    }

    @Test
    @DisplayName("bench verifies the compressed lines of a file, and its own noise does not shrink")
    void bench() throws IOException {
        Files.writeString(directory.resolve("lines"), "a".repeat(5_998) + "\n\n" + "b".repeat(6_000));
        String options = " --compression zstd --verify --warmup 0s --records 300 --partitions 1";

        Ran lines = cli().run(("bench lines --lines lines" + options).split(" ", -1));
        cli().run(("bench noise --record-bytes 4000" + options).split(" ", -1));

        assertTrue(lines.out().contains("4,016-byte records on average · zstd · "), lines::toString);
        assertTrue(lines.out().contains("read 300 · lost 0"), lines.out());
        assertEquals(0, lines.exitCode());
        assertTrue(storedBytes("lines") < 300 * 400);
        assertTrue(storedBytes("noise") > 300 * 4_000);
    }

    @Test
    @DisplayName("bench refuses a missing or empty file, a size beside it, and an unknown codec")
    void badBench() throws IOException {
        Files.createFile(directory.resolve("empty"));

        assertRefused("NO_SUCH_FILE", "", "bench none --lines missing");
        assertRefused("is empty", "", "bench none --lines empty");
        assertRefused("leave out --record-bytes", "", "bench none --lines empty -s 100");
        assertRefused("xz", "", "bench none --compression xz");
    }

    private static void assertRefused(String named, String input, String command) {
        Ran ran = cli().withInput(input).run(command.split(" ", -1));
        assertTrue(ran.exitCode() != 0 && ran.err().contains(named), ran::toString);
    }

    /** The size of the topic's batches, as a reader gets them. */
    private static long storedBytes(String topic) {
        AtomicLong total = new AtomicLong();
        ClientMetrics metrics = new ClientMetrics() {
            @Override
            public void onRead(String name, int partition, int records, long bytes, long lagRecords) {
                total.addAndGet(bytes);
            }
        };
        try (QuorateClient client = QuorateClient.connect(
                        ClientConfig.of(List.of(server.clientAddress())).withMetrics(metrics));
                Reader reader = client.reader(topic, 0, ReaderConfig.fromStart())) {
            while (!reader.isFinished()) {
                reader.poll(Duration.ofSeconds(10));
            }
        }
        return total.get();
    }
}
