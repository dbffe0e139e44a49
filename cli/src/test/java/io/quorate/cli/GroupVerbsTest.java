/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.cli.CliUnderTest.Ran;
import io.quorate.cli.output.StandardOutput.NoReaderException;
import io.quorate.client.QuorateClient;
import io.quorate.client.consumer.Checkpoint;
import io.quorate.client.consumer.ConsumerConfig;
import io.quorate.client.consumer.GroupConsumer;
import io.quorate.client.consumer.TopicPartition;
import io.quorate.node.server.QuorateServer;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Tag("sockets")
@DisplayName("With a consumer group")
@Timeout(120)
class GroupVerbsTest {
    @TempDir
    static Path directory;

    private static QuorateServer server;
    private static QuorateClient client;

    @BeforeAll
    static void startNode() throws InterruptedException {
        server = OneNode.start(directory);
        client = QuorateClient.connect(server.clientAddress());
    }

    @AfterAll
    static void stopNode() {
        client.close();
        server.close();
        server = null;
    }

    private static CliUnderTest cli() {
        return new CliUnderTest(directory, Map.of("QUORATE_BOOTSTRAP", server.clientAddress()));
    }

    private static Ran run(String line) {
        return cli().run(line.split(" "));
    }

    private static void topic(String name, String lines) {
        client.admin().createTopic(name, 1, 1);
        assertEquals(0, cli().withInput(lines).run("append", name).exitCode());
    }

    private static long committed(String group) {
        return client.groups().offsets(group).stream()
                .flatMap(at -> at.checkpoint().stream())
                .mapToLong(Checkpoint::nextOffset)
                .sum();
    }

    private static void assertSays(String expected, String text) {
        assertTrue(text.contains(expected), text);
    }

    @Test
    @DisplayName("read goes on behind the last printed record, also after a limit, and reports trimmed records")
    void goesOn() {
        topic("letters", "a\nb\nc\nd\n");

        assertEquals(new Ran(0, "a\nb\n", ""), run("read letters --group on --limit 2"));
        assertEquals(2, committed("on"));
        run("topic trim letters@3");
        assertSays("offset-trimmed", run("explain --group on -o json").out());
        Ran rest = run("read letters --group on --from start");

        assertEquals("d\n", rest.out());
        assertSays("goes on at its offsets, and reads partitions without one from their start", rest.err());
        assertSays("records 2 to 2 of letters/0 were trimmed", rest.err());
        assertEquals(new Ran(0, "", ""), run("read letters --group on"));
    }

    @Test
    @DisplayName("explain gives a command that takes any name of a group as a name")
    void wideName() {
        topic("named", "a\nb\n");
        String group = "--it's $(x)";
        assertEquals(
                0,
                cli().run("read", "named", "--group=" + group, "--limit", "1").exitCode());

        assertSays(
                "group delete -- '--it'\\''s $(x)",
                cli().run("explain", "--group=" + group).out());
        assertEquals(0, cli().run("group", "delete", "--", group).exitCode());
    }

    @Test
    @DisplayName(
            "delete --prefix deletes only the groups with that beginning, none in a dry run, and refuses an empty one")
    void deleteByPrefix() {
        topic("litter", "a\n");
        List.of("tmp-1", "tmp-2", "tmp").forEach(group -> run("read litter -g " + group));

        assertEquals(2, cli().run("group", "delete", "--prefix", "").exitCode());
        assertEquals(2, cli().run("group", "delete", "--dry-run", "tmp").exitCode());
        assertEquals(
                "tmp-1\ntmp-2\n", run("group delete --prefix tmp- --dry-run").out());
        assertEquals("deleted 2 groups\n", run("group delete --prefix tmp-").out());

        assertEquals(
                List.of("tmp"),
                client.groups().list().stream()
                        .map(group -> group.name())
                        .filter(name -> name.startsWith("tmp"))
                        .toList());
    }

    @Test
    @DisplayName("completion offers no name that a shell would take for more than a word")
    void completion() {
        topic("tabs", "a\n");
        List.of("tab-1", "tab;date", "tab$(date)").forEach(group -> run("read tabs -g " + group));

        assertEquals("tab-1\n", run("names GROUP tab").out());
    }

    @Test
    @DisplayName("a read from the end stores that place, and tail goes on there")
    void fromTheEnd() {
        topic("news", "old\n");

        assertEquals(new Ran(0, "", ""), run("read news -g late --from end"));
        cli().withInput("new\n").run("append", "news");

        assertEquals(new Ran(0, "new\n", ""), run("tail news -g late -n 1"));
    }

    @Test
    @DisplayName("tail reads a partition from its start that was added while the group was stopped")
    void addedWhileStopped() {
        topic("grown", "old\n");
        run("read grown -g stopped --from end");
        run("topic alter grown --partitions 2");
        cli().withInput("new\n").run("append", "grown/1");

        assertEquals(new Ran(0, "new\n", ""), run("tail grown -g stopped -n 1"));
    }

    @Test
    @DisplayName("read fails if the cluster goes away while the member may read no partition")
    void clusterGone() throws Exception {
        Path own = Files.createDirectory(directory.resolve("gone"));
        CompletableFuture<Ran> read;
        try (QuorateServer node = OneNode.start(own);
                QuorateClient other = QuorateClient.connect(node.clientAddress())) {
            other.admin().createTopic("held", 2, 1);
            CliUnderTest cli = new CliUnderTest(own, Map.of("QUORATE_BOOTSTRAP", node.clientAddress()));
            cli.withInput("x\n").run("append", "held");
            // A member whose handler closes the client does not leave, so it never hands a partition over.
            QuorateClient owner = QuorateClient.connect(node.clientAddress());
            owner.consumer("gone", "held", ConsumerConfig.DEFAULT.withSessionTimeout(Duration.ofMinutes(5)))
                    .run(record -> owner.close());
            read = CompletableFuture.supplyAsync(() -> cli.run("read", "held", "-g", "gone", "--timeout", "1s"));
            while (!read.isDone() && other.groups().describe("gone").members().size() < 2) {
                Thread.onSpinWait();
            }
        }

        Ran ran = read.get(30, TimeUnit.SECONDS);
        assertEquals(6, ran.exitCode(), ran.err());
    }

    @Test
    @DisplayName("read commits only the lines that a pipe took before it was closed")
    void closedPipe() {
        topic("piped", "x\n".repeat(2_000));
        AtomicLong lines = new AtomicLong();
        OutputStream pipe = new OutputStream() {
            @Override
            public void write(int b) throws IOException {
                if (b == '\n' && lines.incrementAndGet() > 1_200) {
                    throw new NoReaderException(null);
                }
            }
        };

        assertEquals(new Ran(0, "", ""), cli().run(pipe, "read", "piped", "-g", "head"));

        long committed = committed("head");
        assertTrue(committed > 0 && committed <= 1_200, "committed " + committed);
        assertEquals(List.of(), client.groups().describe("head").members());
    }

    @Test
    @DisplayName("SIGTERM makes read commit exactly the printed lines and leave")
    void signal() throws IOException, InterruptedException {
        topic("long", ("x".repeat(99) + "\n").repeat(20_000));
        Process read = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:TieredStopAtLevel=1",
                        "-cp",
                        System.getProperty("java.class.path"),
                        Main.class.getName(),
                        "read",
                        "long",
                        "--follow",
                        "--group=stopped",
                        "--bootstrap=" + server.clientAddress())
                .redirectError(ProcessBuilder.Redirect.DISCARD)
                .start();
        try (BufferedReader lines = read.inputReader(StandardCharsets.UTF_8)) {
            assertNotNull(lines.readLine());
            read.toHandle().destroy();

            assertEquals(1 + lines.lines().count(), committed("stopped"));
            assertEquals(143, read.waitFor());
            assertEquals(List.of(), client.groups().describe("stopped").members());
        } finally {
            read.destroyForcibly();
        }
    }

    @Test
    @DisplayName("the verbs of group reset, list, describe and delete it")
    void administration() {
        topic("orders", "a\nb\nc\n");

        assertEquals(4, run("group reset billing --to start").exitCode());
        assertEquals(
                new Ran(0, "orders/0\t-\t1\t2\n", "there is no group billing yet: a reset creates it\n"),
                run("group reset billing orders@1"));
        assertEquals(
                "orders/0\t1\t3\t0\n",
                run("group reset billing --to end --dry-run").out());
        assertSays("orders/0\t1\t0\t3\t2\t", run("group describe billing").out());
        assertSays(
                "\"oldOffset\":1,\"newOffset\":0,\"lag\":3",
                run("group reset billing orders --to 1h -o json").out());
        assertEquals(5, run("group reset billing orders/0 --to 4").exitCode());
        assertSays("billing\tmanaged\tempty\t0\t", run("group list").out());
        assertEquals("billing\n", run("names GROUP bi").out());
        Ran deleted = run("group delete billing");
        assertEquals(new Ran(0, "deleted group billing\n", deleted.err()), deleted);
        assertSays("warning: this deletes the offsets of billing in 1 partition", deleted.err());

        assertEquals(4, run("group delete billing").exitCode());
        assertEquals(4, run("group describe billing").exitCode());
        assertEquals(2, run("group describe " + "x".repeat(256)).exitCode());
        Ran explained = run("explain --group billing");
        assertEquals(4, explained.exitCode());
        assertSays("deleted", explained.out());
    }

    @Test
    @DisplayName("a member is shown with its partitions, and prevents reset and deletion")
    void member() {
        topic("jobs", "a\n");
        try (GroupConsumer member = client.consumer("busy", "jobs", ConsumerConfig.DEFAULT)) {
            assertEquals(1, member.poll(Duration.ofMinutes(1)).size());

            assertSays(
                    "\"owner\":\"" + member.memberId() + "\"",
                    run("group describe busy -o json").out());
            assertSays("\tjobs/0\n", run("group describe busy --members").out());
            assertSays(
                    "group busy · stable · generation ",
                    run("group describe busy -o table").out());
            assertEquals(0, run("explain --group busy").exitCode());
            assertSays(
                    "this member has no partition",
                    run("read jobs --group busy").err());
            assertSays(
                    "error[GROUP_NOT_EMPTY]",
                    run("group reset busy jobs --to end").err());
            assertEquals(5, run("group delete busy").exitCode());
            assertSays("@groups/0", run("cluster status").out());
            assertSays("@groups/0 is led by node 1", run("explain @groups/0").out());
        }
    }

    @Test
    @DisplayName(
            "the offsets of a topic that no member reads are deleted as explain advises, and its lag goes with them")
    void abandonedTopic() {
        topic("former", "a\nb\nc\n");
        topic("present", "a\n");
        run("read former --group moved --limit 1");
        try (GroupConsumer member = client.consumer("moved", "present", ConsumerConfig.DEFAULT)) {
            assertEquals(1, member.poll(Duration.ofMinutes(1)).size());
            member.commit();
            assertSays(
                    "quorate group delete-offsets moved TOPIC",
                    run("explain --group moved -o json").out());
            assertSays(
                    "1 member that reads topic \"present\"",
                    run("group delete-offsets moved former present").err());
            assertEquals(4, run("group delete-offsets moved formre").exitCode());
            assertEquals(4, run("group delete-offsets movde former").exitCode());
            assertEquals(OptionalLong.of(2), client.groups().describe("moved").lag());

            Ran deleted = run("group delete-offsets moved former");
            assertEquals(new Ran(0, "former/0\t1\n", deleted.err()), deleted);
            assertSays("skips the 2 waiting records", deleted.err());

            assertEquals(OptionalLong.of(0), client.groups().describe("moved").lag());
            assertEquals(
                    new Ran(0, "", "group moved has no offsets in former\n"), run("group delete-offsets moved former"));
        }
    }

    @Test
    @DisplayName("a commit without a member stores its text, and never lowers the offset")
    void commitWithoutMember() {
        topic("batch", "a\nb\nc\n");
        TopicPartition partition = new TopicPartition("batch", 0);
        List<Checkpoint> second = List.of(new Checkpoint(partition, 0, 2));

        assertEquals(second, client.groups().commit("nightly", second, "größe\n"));
        assertEquals(second, client.groups().commit("nightly", List.of(new Checkpoint(partition, 0, 1))));

        assertSays(
                "\"committed\":2,\"text\":\"größe\\n\"",
                run("group describe nightly -o json").out());
    }
}
