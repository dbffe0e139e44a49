/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.cli.CliUnderTest.Ran;
import io.quorate.cli.base.ExitCode;
import io.quorate.cli.base.Pause;
import io.quorate.node.server.QuorateServer;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("sockets")
@DisplayName("An operator of a topic with the policy compact")
@Timeout(300)
class CompactedTopicVerbsTest {
    @TempDir
    static Path directory;

    private static QuorateServer server;

    @BeforeAll
    static void start() throws InterruptedException {
        server = OneNode.start(directory, Map.of("QUORATE_LOG_RETENTION_CHECK_INTERVAL_MS", "50"));
    }

    @AfterAll
    static void stop() {
        server.close();
        server = null;
    }

    private static Ran attempt(String input, String command) {
        return new CliUnderTest(directory, Map.of("QUORATE_BOOTSTRAP", server.clientAddress()))
                .withInput(input)
                .run((command + " --timeout 60s").split(" ", -1));
    }

    private static Ran run(String input, String command) {
        Ran ran = attempt(input, command);
        assertEquals(0, ran.exitCode(), ran::toString);
        return ran;
    }

    private static boolean says(String command, String regex) {
        Ran ran = run("", command);
        return Pattern.compile(regex).matcher(ran.out() + ran.err()).find();
    }

    private static void assertSays(String command, String regex) {
        assertTrue(says(command, regex), () -> run("", command).toString());
    }

    /** A node shares its reports for a moment. */
    private static void awaitSays(String command, String regex) {
        while (!says(command, regex)) {
            Pause.millis(20);
        }
    }

    @Test
    @DisplayName("is told its size and the command while compaction is off, and no exit code changes")
    void off() {
        run("", "topic create kept --set cleanup.policy=compact --set compaction=off");
        run(("a:" + "x".repeat(1024) + "\n").repeat(100), "append kept -k : --compression none");
        String advice = " asks for compaction, but has it off.*\\s.*topic alter kept --set compaction=on";

        awaitSays("cluster status", "(?s)topic kept \\(10\\d KiB\\)" + advice);
        assertSays("topic describe kept --compaction", "topic kept \\(10\\d KiB\\) asks for compaction");
        assertSays("explain kept", "(?s)topic kept" + advice);

        run("", "topic alter kept --set compaction=on");
        assertSays("cluster status -o json", "\"warnings\":\\[]");
    }

    @Test
    @DisplayName("sees what a sweep has kept and removed, and that records without a key stay")
    void swept() {
        run("", "topic create table --compact --set max.compaction.lag.ms=1");
        run("a:1\na:2\nkeyless\nb:1\n", "append table -k :");
        run("", "append table --tombstone b");

        awaitSays("read table -k : --null-value -", "^a:2\nkeyless\nb:-\n$");
        awaitSays("topic describe table --compaction", "^table/0\t[1-9]\\d*\t0\t1\t20\\S+Z\t\\d+\n");
        assertSays("read table -k : --until 2", "(?s)^a:2\n.*keys may be missing.*read up to offset 5");
        assertSays("topic describe table --compaction", "keeps the records without a key: 1; give each record a key");
        assertSays("topic describe table -o json", "\"compaction\":\\{\"on\":true,.*\"keylessRecords\":1,");
        assertSays("explain table", "(?s)it is compacted: \\d+ bytes are live.*the last sweep finished at 20");
    }

    @ParameterizedTest(name = "trimmed to {0}")
    @ValueSource(ints = {0, 1})
    @DisplayName("is stopped each time that a group has missed a deletion, until a command of the hint has run")
    void deletesMissed(int start) {
        String name = "missed" + start;
        String read = "read " + name + " -k : -g " + name;
        run("", "topic create " + name + " --compact --set max.compaction.lag.ms=1 --set delete.retention.ms=0");
        run("a:1\nb:1\n", "append " + name + " -k :");
        run("", read);
        run("", "append " + name + " --tombstone a");
        run("c:1\n", "append " + name + " -k :");
        awaitSays("read " + name + " -k : --null-value -", "^b:1\nc:1\n$");
        run("", "topic trim " + name + "@" + start);
        String cure = (start == 0 ? "group reset --to start " : "group delete-offsets ") + name + " " + name;

        for (int time = 0; time < 2; time++) {
            Ran refused = attempt("", read);
            assertEquals(List.of(ExitCode.PRECONDITION, ""), List.of(refused.exitCode(), refused.out()), refused::err);
            assertTrue(refused.err().startsWith("error[DELETES_MISSED]: read of " + name + "/0"), refused::err);
            assertTrue(refused.err().contains(cure), refused::err);
        }
        run("", cure);
        assertEquals("b:1\nc:1\n", run("", read).out());
    }

    @ParameterizedTest(name = "{1}, then {2}")
    @CsvSource(delimiter = '|', textBlock = """
            ends   | --retention 20s | --set cleanup.policy=compact | retention.ms deletes nothing.*compact,delete
            age    | --compact       | --retention 5s                | retention.ms deletes nothing.*compact,delete
            size   | --compact       | --retention-bytes 1GiB        | retention.bytes deletes nothing.*compact,delete
            policy | --retention 20s | --set compaction=on           | does nothing while cleanup.policy lacks compact
            soon   | --compact       | --set max.compaction.lag.ms=7 | replaced ones of any age, with a deadline of 7ms
            lags   | --compact --set max.compaction.lag.ms=1h | --set min.compaction.lag.ms=2h | erases no value within 1h
            """)
    @DisplayName("is warned of a change that does not do what it seems to:")
    void warned(String name, String created, String change, String warning) {
        run("", "topic create " + name + " " + created);

        String said = run("", "topic alter " + name + " " + change).err();

        assertTrue(Pattern.compile("(?m)^warning: .*" + warning).matcher(said).find(), said);
        assertEquals(
                "", run("", "topic alter " + name + " --max-batch-bytes 64KiB").err());
    }

    @ParameterizedTest(name = "{1}")
    @CsvSource(delimiter = '|', textBlock = """
            new-age    | --set cleanup.policy=compact --retention 5s | warning: retention.ms deletes nothing.*
            new-policy | --set compaction=on      | warning: compaction=on does nothing.*
            new-lags   | --compact --set max.compaction.lag.ms=1h --set min.compaction.lag.ms=2h | warning: .*erases no value within 1h.*
            new-both   | --compact --retention 5s | ''
            new-plain  | --compact                | ''
            """)
    @DisplayName("is warned at its creation of settings that do nothing:")
    void warnedAtCreation(String name, String options, String warning) {
        String said = run("", "topic create " + name + " " + options).err().strip();

        assertTrue(said.matches(warning), said);
    }
}
