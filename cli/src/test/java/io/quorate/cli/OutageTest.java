/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.cli.CliUnderTest.Ran;
import io.quorate.node.server.QuorateServer;
import java.io.PipedInputStream;
import java.io.PipedOutputStream;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Tag("sockets")
@DisplayName("While the only node is stopped")
@Timeout(120)
class OutageTest {
    @TempDir
    Path directory;

    private Callable<QuorateServer> node;
    private QuorateServer server;
    private String address;

    @BeforeEach
    void start() throws Exception {
        node = OneNode.restartable(directory);
        server = node.call();
        address = server.clientAddress();
        cli().run("topic", "create", "t");
    }

    @AfterEach
    void stop() {
        server.close();
    }

    private CliUnderTest cli() {
        return new CliUnderTest(directory, Map.of("QUORATE_BOOTSTRAP", address));
    }

    private static CompletableFuture<Ran> begin(CliUnderTest cli, Screen out, String command) {
        return CompletableFuture.supplyAsync(
                () -> cli.run(out, command.split(" ", -1)), task -> new Thread(task).start());
    }

    @Test
    @DisplayName("a read that follows a topic or a partition says that it waits, and then goes on without a gap")
    void follow() throws Exception {
        cli().withInput("before\n").run("append", "t");
        Screen topicOut = new Screen();
        Screen topicErr = new Screen();
        Screen partitionOut = new Screen();
        Screen partitionErr = new Screen();
        var topic = begin(cli().withErrorsOnTerminal(topicErr), topicOut, "read t -f -n 2 --timeout 3s");
        var partition = begin(cli().withErrorsOnTerminal(partitionErr), partitionOut, "read t/0 -f -n 2 --timeout 3s");
        topicOut.await("before");
        partitionOut.await("before");

        server.close();
        topicErr.await("waiting: ");
        partitionErr.await("waiting: ");
        server = node.call();
        cli().withInput("after\n").run("append", "t");

        for (Ran ran : new Ran[] {topic.get(), partition.get()}) {
            assertEquals(0, ran.exitCode(), ran::toString);
            assertEquals("before\nafter\n", ran.out());
            assertTrue(ran.err().contains("reading again"), ran.err());
        }
    }

    @Test
    @DisplayName("a member of a group that follows says that it waits, and goes on")
    void followInGroup() throws Exception {
        cli().withInput("before\n").run("append", "t");
        Screen out = new Screen();
        Screen err = new Screen();
        var member = begin(cli().withErrorsOnTerminal(err), out, "read t -f -g g -n 2 --timeout 5s");
        out.await("before");

        server.close();
        err.await("waiting: ");
        server = node.call();
        cli().withInput("after\n").run("append", "t");

        assertEquals(0, member.get().exitCode(), member.get()::toString);
    }

    @Test
    @DisplayName("append shows its progress although no line comes, and says that no answer does")
    void progress() throws Exception {
        Screen err = new Screen();
        CompletableFuture<Ran> append;
        try (PipedOutputStream input = new PipedOutputStream()) {
            append = begin(
                    cli().withInput(new PipedInputStream(input)).withErrorsOnTerminal(err), new Screen(), "append t");
            type(input, "one");
            err.await("sent 1 · acknowledged 1");

            server.close();
            type(input, "two");
            err.await("sent 2 · acknowledged 1 · no answer for 2 s");
            server = node.call();
        }

        assertEquals(0, append.get().exitCode());
    }

    @Test
    @DisplayName("append ends after --delivery-timeout although its input stays open, and says where to go on")
    void boundedWait() throws Exception {
        Screen err = new Screen();
        try (PipedOutputStream input = new PipedOutputStream()) {
            var append = begin(
                    cli().withInput(new PipedInputStream(input)).withErrorsOnTerminal(err),
                    new Screen(),
                    "append t --delivery-timeout 3s");
            type(input, "one");
            err.await("acknowledged 1");

            server.close();
            type(input, "two");

            Ran ran = append.get();
            assertEquals(6, ran.exitCode());
            assertTrue(ran.err().contains("within 3000 ms"), ran.err());
            assertTrue(ran.err().contains("go on from line 2"), ran.err());
            assertFalse(ran.err().contains("INTERNAL"), ran.err());
        }
    }

    private static void type(PipedOutputStream input, String line) throws Exception {
        input.write((line + "\n").getBytes(UTF_8));
        input.flush();
    }
}
