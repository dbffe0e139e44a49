/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.quorate.cli.CliUnderTest.Ran;
import io.quorate.client.LogRecord;
import io.quorate.client.Producer;
import io.quorate.client.ProducerConfig;
import io.quorate.client.QuorateClient;
import io.quorate.client.transaction.TransactionalProducer;
import io.quorate.node.server.QuorateServer;
import io.quorate.wire.Partitioner;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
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
@DisplayName("quorate get")
@Timeout(120)
class GetVerbTest {
    @TempDir
    static Path directory;

    private static QuorateServer server;

    @BeforeAll
    static void start() throws InterruptedException {
        server = OneNode.start(directory);
        run("topic create prices --compact --partitions 3");
        run("topic create plain");
        run("topic create off --retention 1d --set cleanup.policy=compact,delete --set compaction=off");
        cli().withInput("tea:1\nhex:2\ntea:3\n").run("append", "prices", "-k", ":");
        try (QuorateClient client = QuorateClient.connect("quorate://" + server.clientAddress());
                Producer producer = client.producer("prices", ProducerConfig.DEFAULT)) {
            producer.send(LogRecord.of(new byte[] {0, -1}, "binary".getBytes(UTF_8)));
            producer.send(LogRecord.tombstone("hex".getBytes(UTF_8)));
        }
    }

    @AfterAll
    static void stop() {
        server.close();
        server = null;
    }

    private static CliUnderTest cli() {
        return new CliUnderTest(directory, Map.of("QUORATE_BOOTSTRAP", server.clientAddress()));
    }

    private static Ran run(String command) {
        return cli().run(command.split(" ", -1));
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource({
        "get prices tea, 3",
        "get prices tea --replica any, 3",
        "get prices tea --freshness local, 3",
        "get prices tea --max-staleness 5s, 3",
        "get prices 00ff --key-format hex, binary",
        "get prices base64:AP8= --key-format base64, binary"
    })
    @DisplayName("prints the latest value:")
    void prints(String command, String value) {
        Ran ran = run(command);

        assertEquals(List.of(0, value + "\n"), List.of(ran.exitCode(), ran.out()), ran::err);
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource({
        "get prices hex, 4, has no value in any of the 3 partitions of prices",
        "get prices/1 hex, 4, has no value in prices/1",
        "get prices hex:00ff, 4, --key-format hex",
        "get prices/3 tea, 4, UNKNOWN_PARTITION",
        "get prices 0g --key-format hex, 2, is not hex",
        "get plain tea, 2, quorate read plain --key KEY --last 1",
        "get off tea, 2, quorate topic alter off --set compaction=on compacts it"
    })
    @DisplayName("prints nothing, and says why:")
    void refuses(String command, int exitCode, String why) {
        Ran ran = run(command);

        assertEquals(List.of(exitCode, ""), List.of(ran.exitCode(), ran.out()), ran::err);
        assertTrue(ran.err().contains(why), ran::err);
    }

    @Test
    @DisplayName("gives the place for a conditional append in JSON, also for a key without a value")
    void compareAndSet() {
        JsonObject none =
                JsonParser.parseString(run("get prices lock -o json").out()).getAsJsonObject();
        String[] append = {
            "append",
            "prices/" + none.get("partition"),
            "-k",
            ":",
            "--expect-offset",
            none.get("nextOffset").toString()
        };

        assertTrue(none.get("value").isJsonNull());
        assertEquals(0, cli().withInput("lock:mine\n").run(append).exitCode());
        assertEquals(5, cli().withInput("lock:yours\n").run(append).exitCode());
        assertEquals("mine\n", run("get prices lock").out());
    }

    @ParameterizedTest(name = "in the partitions [{0}]")
    @ValueSource(strings = {"", "0", "1", "2", "02", "21", "120"})
    @DisplayName(
            "finds the newest value of a key, and append --tombstone deletes each one, wherever they were written:")
    void anywhere(String partitions) {
        String topic = "people" + partitions;
        run("topic create " + topic + " --compact --partitions 3");
        for (int partition : partitions.chars().map(digit -> digit - '0').toArray()) {
            cli().withInput("in " + partition + "\n").run("append", topic + "/" + partition, "--key", "ann");
            assertEquals("in " + partition + "\n", run("get " + topic + " ann").out());
        }
        run("topic alter " + topic + " --partitions 4 --set keys.may.move=true --yes");
        Ran found = run("get " + topic + " ann");
        assertEquals(partitions.isEmpty() ? 4 : 0, found.exitCode(), found::err);
        assertEquals(partitions.length() > 1, found.err().contains("older value"), found::err);

        Ran deleted = run("append " + topic + " --tombstone ann");

        assertTrue(deleted.out().startsWith("acknowledged " + Math.max(1, partitions.length())), deleted::err);
        for (String where : List.of("", "/0", "/1", "/2")) {
            assertEquals(4, run("get " + topic + where + " ann").exitCode(), where);
        }
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource({
        "0:v 1:-, 4, older value in",
        "2:v 1:v 0:-, 4, older value in",
        "1:- 0:v, 0, ''",
        "0:v 1:- 2:v, 0, write the value again"
    })
    @DisplayName("lets the newest write of a key decide, also a tombstone in another partition:")
    void newestWrite(String writes, int exitCode, String said) {
        String topic = "writes" + writes.replaceAll("[^0-9]", "");
        run("topic create " + topic + " --compact --partitions 3");
        for (String write : writes.split(" ", -1)) {
            String partition = topic + "/" + write.charAt(0);
            Ran appended = write.endsWith("-")
                    ? run("append " + partition + " --tombstone ann")
                    : cli().withInput("v\n").run("append", partition, "--key", "ann");
            assertEquals(0, appended.exitCode(), appended::err);
            // A look-up takes more than the millisecond that orders two writes.
            run("get " + topic + " ann");
        }

        Ran found = run("get " + topic + " ann");

        assertEquals(List.of(exitCode, exitCode == 0 ? "v\n" : ""), List.of(found.exitCode(), found.out()), found::err);
        assertTrue(found.err().contains(said), found::err);
    }

    @Test
    @DisplayName("sees no value behind an open transaction, so append --tombstone is refused until that has ended")
    void hidden() {
        run("topic create held --compact --partitions 2");
        int other = 1 - Partitioner.partition("ann".getBytes(UTF_8), 2);
        try (QuorateClient client = QuorateClient.connect("quorate://" + server.clientAddress());
                TransactionalProducer producer = client.transactionalProducer("holder")) {
            producer.transact(open -> {
                open.send("held", other, LogRecord.of("ann".getBytes(UTF_8), new byte[1]))
                        .join();

                assertTrue(run("get held ann").err().contains("no committed value in held/" + other));
                Ran refused = run("append held --tombstone ann --delivery-timeout 5s");
                assertEquals(6, refused.exitCode(), refused::err);
                assertTrue(refused.err().contains("may hide a value"), refused::err);
            });
        }

        assertTrue(run("append held --tombstone ann").out().contains("held/" + other + " @1"));
    }

    @Test
    @DisplayName("takes a key with @ as text, as append and read do, even if it names a file")
    void atSign() throws IOException {
        String key = "@" + Files.writeString(directory.resolve("ann"), "bob\n");
        run("topic create users --compact");
        cli().withInput("bob=1\n" + key + "=2\n@@x=3\n").run("append", "users", "-k", "=");

        assertEquals("2\n", cli().run("get", "users", key).out());
        assertEquals("2\n", cli().run("get", "users", "--", key).out());
        assertEquals("3\n", run("get users @@x").out());
        assertEquals("2\n", cli().run("read", "users", "--key", key).out());
        assertTrue(cli().run("group", "describe", key).err().contains(key));
        assertEquals(0, cli().run("append", "users", "--tombstone", key).exitCode());
        assertEquals("1\n", run("get users bob").out());
        assertEquals(4, cli().run("get", "users", key).exitCode());
        assertEquals(
                "2\n", cli().run("read", "users", "--key", "@" + key, "-n", "1").out(), "as scripts double it");
        run("append users --tombstone @@x");
        assertEquals(4, run("get users @@x").exitCode());
    }

    @Test
    @DisplayName("takes a file of arguments in the place of a verb or an option")
    void fileOfArguments() throws IOException {
        String verb = "@" + Files.writeString(directory.resolve("verb"), "get prices\n");
        String options = "@" + Files.writeString(directory.resolve("options"), "--key-format hex\n");
        String lines = "@" + Files.writeString(directory.resolve("lines"), "--only-lines 2-\n");

        assertEquals("3\n", cli().run(verb, "tea").out());
        assertEquals("binary\n", cli().run("get", "prices", "00ff", options).out());
        cli().withInput("one\ntwo\n").run("append", "plain", lines);
        assertEquals("two\n", run("read plain").out());
    }
}
