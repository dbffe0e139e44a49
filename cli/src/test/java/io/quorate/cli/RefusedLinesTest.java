/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.joining;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.cli.CliUnderTest.Ran;
import io.quorate.node.server.QuorateServer;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("sockets")
@DisplayName("After a refused line, append")
@Timeout(120)
class RefusedLinesTest {
    private static final Pattern WAY_ON = Pattern.compile("(?m)^hint: .* again with (--only-lines \\S+|@\\S+)$");

    @TempDir
    static Path directory;

    private static QuorateServer server;

    @BeforeAll
    static void start() throws InterruptedException {
        server = OneNode.start(directory);
    }

    @AfterAll
    static void stop() {
        server.close();
        server = null;
    }

    private static CliUnderTest cli() {
        return new CliUnderTest(directory, Map.of("QUORATE_BOOTSTRAP", server.clientAddress()));
    }

    private static Ran run(String input, String command) {
        return cli().withInput(input).run(command.split(" ", -1));
    }

    private static String lines(int first, int last) {
        return IntStream.rangeClosed(first, last)
                .mapToObj(number -> "k" + number % 7 + ":" + number + "\n")
                .collect(joining());
    }

    private static String wayOn(Ran refused) {
        Matcher hint = WAY_ON.matcher(refused.err());
        assertTrue(hint.find(), refused.err());
        return hint.group(1);
    }

    private static Map<String, List<String>> byKey(String lines) {
        return lines.lines().collect(groupingBy(line -> line.substring(0, 2)));
    }

    @ParameterizedTest(name = "{1} bytes, {2} partitions")
    @CsvSource({"one, 5000000, 1", "three, 5000000, 3", "endless, 17000000, 1"})
    @DisplayName("has stored exactly the lines before it, and its hint stores each of the others once")
    void refusedByClient(String topic, int bytes, int partitions) {
        run("", "topic create " + topic + " -p " + partitions);

        Ran refused = run(lines(1, 5_000) + "y".repeat(bytes) + "\n" + lines(5_002, 9_000), "append -k : " + topic);

        assertNotEquals(0, refused.exitCode());
        assertEquals(5_000, run("", "read " + topic).out().lines().count());
        assertTrue(refused.err().contains("go on from line 5001"), refused.err());
        assertEquals(
                0,
                run(lines(1, 9_000), "append -k : " + topic + " " + wayOn(refused))
                        .exitCode());
        assertEquals(byKey(lines(1, 9_000)), byKey(run("", "read -k : " + topic).out()));
    }

    @ParameterizedTest(name = "{1} partitions")
    @CsvSource({"lowered1, 1", "lowered3, 3"})
    @DisplayName("leaves no gap in any key if the node refuses it, and its hint stores each missing line once")
    void refusedByNode(String topic, int partitions) {
        run("", "topic create " + topic + " -p " + partitions);
        String rest = "k0:" + "y".repeat(2_000) + "\n" + lines(102, 9_000);
        InputStream lowersLimit = new ByteArrayInputStream(new byte[0]) {
            @Override
            public synchronized int read(byte[] bytes, int offset, int length) {
                run("", "topic alter " + topic + " --max-batch-bytes 1KiB");
                return -1;
            }
        };
        InputStream input =
                new SequenceInputStream(new SequenceInputStream(bytes(lines(1, 100)), lowersLimit), bytes(rest));

        Ran refused = cli().withInput(input).run("append", "-k", ":", "--compression", "none", topic);
        assertTrue(refused.err().contains("error[RECORD_TOO_LARGE]: line 101"), refused.err());
        run("", "topic alter " + topic + " --max-batch-bytes 1MiB");
        String stored = run("", "read -k : " + topic).out();
        byKey(stored)
                .forEach((key, lines) -> assertTrue(
                        byKey(lines(1, 100) + rest)
                                .get(key)
                                .subList(0, lines.size())
                                .equals(lines),
                        "a gap in " + key));
        run(lines(1, 100) + rest, "append -k : " + topic + " " + wayOn(refused));

        assertEquals(
                byKey(lines(1, 100) + rest), byKey(run("", "read -k : " + topic).out()));
    }

    private static InputStream bytes(String text) {
        return new ByteArrayInputStream(text.getBytes(UTF_8));
    }

    @Test
    @DisplayName("names the file of the line, and can go on behind it although it is too long to be read")
    void severalFiles() throws IOException {
        run("", "topic create files");
        Files.writeString(directory.resolve("a"), "1\n2\n");
        Files.writeString(directory.resolve("b"), "3\n" + "y".repeat(17 << 20) + "\n5\n");

        Ran refused = run("", "append files a b");
        run("", "append files a b --only-lines 5-");

        assertTrue(refused.err().contains("go on from line 2 of b"), refused.err());
        assertEquals("--only-lines 4-", wayOn(refused));
        assertEquals("1\n2\n3\n5\n", run("", "read files").out());
    }

    @Test
    @DisplayName("takes lines and ranges for --only-lines, and refuses anything else")
    void selection() {
        run("", "topic create some");

        run("1\n2\n3\n4\n5\n6\n7\n", "append some --only-lines 6-,1,3-4");

        Stream.of("0", "3-2", "x", "1,,2", "-4", "99999999999999999999")
                .forEach(bad -> assertEquals(
                        2, run("a\n", "append some --only-lines=" + bad).exitCode(), bad));
        assertEquals("1\n3\n4\n6\n7\n", run("", "read some").out());
    }

    @Test
    @DisplayName("is not refused for a word after -k, but warns that the word is taken as a separator")
    void separatorLikeKey() {
        run("", "topic create keys");

        Ran word = run("planning meeting\n", "append keys -k ann");

        assertTrue(word.err().startsWith("warning: -k names a separator, not a key"), word::toString);
        assertEquals("pl=ing meeting\n", run("", "read keys -k =").out());
        assertEquals("", run("planning\n", "append keys --key-separator ann").err());
        assertEquals("", run("a\tb\n", "append keys -k \\t").err());
        assertEquals("", run("a, b\n", "append keys -k ,").err());
    }
}
