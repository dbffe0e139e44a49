/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.cli.CliUnderTest.Ran;
import io.quorate.cli.base.Pause;
import io.quorate.logstore.io.NioDisk;
import io.quorate.node.archive.receipts.Receipt;
import io.quorate.node.archive.restore.Folder;
import io.quorate.node.replication.archive.ArchivedLog;
import io.quorate.node.replication.base.Blocks;
import io.quorate.node.replication.bucket.Bucket;
import io.quorate.node.replication.bucket.BucketShelf;
import io.quorate.node.replication.bucket.DirectoryBucket;
import io.quorate.node.server.QuorateServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Tag("sockets")
@DisplayName("quorate archive restore")
class ArchiveRestoreVerbTest {

    @TempDir
    static Path directory;

    @BeforeAll
    @Timeout(120)
    static void archive() throws IOException, InterruptedException {
        Path archive = Files.createDirectory(directory.resolve("archive"));
        try (QuorateServer _ = OneNode.start(
                directory, Map.of("QUORATE_ARCHIVE_URL", archive.toString(), "QUORATE_ARCHIVE_INTERVAL_MS", "100"))) {
            while (cli().run("archive", "restore", "archive", "new", "--dry-run")
                            .exitCode()
                    != 0) {
                Pause.millis(20);
            }
            // One receipt may get damaged.
            int restorable = receiptsIn(archive).size();
            while (receiptsIn(archive).size() == restorable) {
                Pause.millis(20);
            }
        }
    }

    /** The oldest first. The first one only claims the folder. */
    private static List<Path> receiptsIn(Path archive) throws IOException {
        List<Path> receipts = new ArrayList<>();
        for (String folder : new NioDisk().list(archive)) {
            Path shelf = archive.resolve(folder).resolve(BucketShelf.RECEIPTS);
            new NioDisk()
                    .list(shelf).stream()
                            .filter(name -> !name.endsWith(".tmp"))
                            .sorted()
                            .forEach(name -> receipts.add(shelf.resolve(name)));
        }
        return receipts;
    }

    private static Bucket bucketIn(Path archive) {
        return new DirectoryBucket(archive, new NioDisk(), new NioDisk(), () -> 1);
    }

    /** Waits until all earlier requests are archived. */
    private static void awaitReceipt(Path archive) {
        long now = System.currentTimeMillis();
        while (Folder.list(bucketIn(archive)).stream().noneMatch(folder -> folder.untilMillis() > now)) {
            Pause.millis(20);
        }
    }

    private static Path copyOfArchive(String name) throws IOException {
        Path archive = directory.resolve("archive");
        try (Stream<Path> files = Files.walk(archive)) {
            for (Path file : files.toList()) {
                Files.copy(file, directory.resolve(name).resolve(archive.relativize(file)));
            }
        }
        return directory.resolve(name);
    }

    private static CliUnderTest cli() {
        return new CliUnderTest(directory, Map.of());
    }

    private static void assertSays(int exitCode, String words, Ran ran) {
        assertEquals(exitCode, ran.exitCode(), ran::toString);
        assertTrue(ran.toString().contains(words), ran::toString);
    }

    private static void assertLacks(String words, Ran ran) {
        assertEquals(0, ran.exitCode(), ran::toString);
        assertFalse(ran.toString().contains(words), ran::toString);
    }

    @Test
    @DisplayName("writes nothing until a person has agreed to its plan, and nothing more when it is repeated")
    void asksFirst() {
        String[] command = {"archive", "restore", "archive", "asked"};

        assertSays(5, "gives up all records after that time", cli().typed("n\n").run(command));
        assertSays(0, "cluster 'verbs' on nodes [1]", cli().run("archive", "restore", "archive", "asked", "--dry-run"));
        assertFalse(Files.isDirectory(directory.resolve("asked")));

        assertSays(0, "restored; start node 1", cli().typed("y\n").run(command));
        assertSays(0, "was restored already", cli().typed("n\n").run(command));
    }

    @Test
    @DisplayName("takes the archive, the directory, the nodes and the id of a fork from a node's configuration")
    void configured() {
        Map<String, String> node = Map.of(
                "QUORATE_ARCHIVE_URL", directory.resolve("archive").toString(),
                "QUORATE_DATA_DIR", directory.resolve("configured").toString(),
                "QUORATE_CLUSTER_ID", "staging",
                "QUORATE_CLUSTER_NODES", "4@127.0.0.1:7504,5@127.0.0.1:7505",
                "QUORATE_NODE_ID", "5");

        Ran restored = new CliUnderTest(directory, node).run("archive", "restore", "-o", "json");

        assertSays(0, "\"cluster_id\":\"staging\",\"nodes\":[5,4]", restored);
        assertSays(0, "node 5 of cluster 'staging'", cli().run("recover", "inspect", "configured"));
    }

    @Test
    @DisplayName("goes back behind a damaged newest receipt, but only by choice, and names it as verify does")
    void damagedReceipt() throws IOException {
        List<Path> receipts = receiptsIn(copyOfArchive("damaged"));
        Path newest = receipts.get(receipts.size() - 1);
        Files.write(newest, new byte[3]);

        Ran plan = cli().run("archive", "restore", "damaged", "new", "--dry-run");

        assertSays(0, "may have later records", plan);
        assertSays(0, newest.getFileName().toString(), plan);
        assertSays(5, "add --past-receipt to take all", cli().run("archive", "restore", "damaged", "new"));
        assertSays(3, newest.getFileName().toString(), cli().run("archive", "verify", "damaged"));
    }

    @Test
    @Timeout(300)
    @DisplayName("counts the partitions that were archived after the last receipt that is left")
    void lostLastReceipts() throws IOException, InterruptedException {
        Path archive = Files.createDirectory(directory.resolve("longer"));
        List<Path> kept;
        try (QuorateServer server = OneNode.start(
                Files.createDirectory(directory.resolve("writer")),
                Map.of("QUORATE_ARCHIVE_URL", archive.toString(), "QUORATE_ARCHIVE_INTERVAL_MS", "100"))) {
            Map<String, String> client = Map.of("QUORATE_BOOTSTRAP", server.clientAddress());
            assertSays(
                    0, "", new CliUnderTest(directory, client).run("topic", "create", "orders", "--timeout", "120s"));
            awaitReceipt(archive);
            kept = receiptsIn(archive);
            assertSays(
                    0,
                    "",
                    new CliUnderTest(directory, client)
                            .withInput("late\n")
                            .run("append", "orders", "--timeout", "120s"));
            awaitReceipt(archive);
        }
        String[] text = {"archive", "restore", "longer", "new", "--dry-run"};
        String[] json = {"archive", "restore", "longer", "new", "--dry-run", "-o", "json"};
        assertLacks("more:", cli().run(text));
        assertSays(0, "\"partitions_with_more\":0,", cli().run(json));

        for (Path receipt : receiptsIn(archive)) {
            if (!kept.contains(receipt)) {
                Files.delete(receipt);
            }
        }

        assertSays(0, "more:    1 of the partitions were archived further", cli().run(text));
        assertSays(0, "\"partitions_with_more\":1,", cli().run(json));
    }

    @Test
    @DisplayName("stops at a time that the clocks have shown twice, but only if --at names it")
    void timeShownTwice() throws IOException {
        Bucket bucket = bucketIn(copyOfArchive("twice"));
        Folder folder = Folder.list(bucket).get(0);
        Receipt last = folder.receipts().get(folder.receipts().size() - 1);
        // This receipt comes just before the last one, and has a later time.
        Receipt ahead = new Receipt(last.number(), 0, last.untilMillis() + 5_000);
        Blocks.put(
                Receipt.shelfOf(bucket, folder.id()),
                ahead.name(),
                "QRTRCPT\n",
                folder.last().toBuilder()
                        .setUntilMs(ahead.untilMillis())
                        .build()
                        .toByteArray());
        String command = "archive restore twice new --dry-run";
        String chosen = command + " --at " + Instant.ofEpochMilli(last.untilMillis());

        assertSays(0, "shown this time twice", cli().run(chosen.split(" ", -1)));
        assertSays(0, "shown this time twice", cli().run((chosen + " -o json").split(" ", -1)));
        assertLacks("shown this time twice", cli().run(command.split(" ", -1)));
        String real = chosen.replace("new --dry-run", "once");
        assertSays(5, "add --accept-loss", cli().run(real.split(" ", -1)));
        assertSays(0, "restored;", cli().run((real + " --accept-loss").split(" ", -1)));
    }

    @Test
    @Timeout(300)
    @DisplayName("stops for a choice if retention would delete restored records, and changes nothing")
    void pastRetention() throws IOException, InterruptedException {
        Path archive = Files.createDirectory(directory.resolve("aged"));
        try (QuorateServer server = OneNode.start(
                Files.createDirectory(directory.resolve("ageing")),
                Map.of(
                        "QUORATE_ARCHIVE_URL", archive.toString(),
                        "QUORATE_ARCHIVE_INTERVAL_MS", "100",
                        "QUORATE_LOG_RETENTION_CHECK_INTERVAL_MS", "600000"))) {
            CliUnderTest client = new CliUnderTest(directory, Map.of("QUORATE_BOOTSTRAP", server.clientAddress()));
            assertSays(0, "", client.run("topic", "create", "events", "--retention", "1ms", "--timeout", "120s"));
            assertSays(0, "", client.withInput("old\n").run("append", "events", "--timeout", "120s"));
            awaitReceipt(archive);
        }

        assertSays(
                5, "older than the retention.ms of events", cli().run("archive", "restore", "aged", "kept", "--yes"));
        assertFalse(Files.isDirectory(directory.resolve("kept")));
        assertSays(0, "lose their retention.ms", cli().run("archive", "restore", "aged", "kept", "--lift-retention"));
        assertSays(0, "deletes restored", cli().run("archive", "restore", "aged", "trimmed", "--apply-retention"));
    }

    @Test
    @DisplayName("names its folder and what is lost, and goes on only with --accept-loss")
    void acceptsLoss() throws IOException {
        Path archive = copyOfArchive("short");
        Folder folder = Folder.list(bucketIn(archive)).get(0);
        ArchivedLog log = folder.logOf(0);
        for (ArchivedLog.Item pack :
                log.packsByFirstIndex(folder.last().getEnds(0).getIndex() - 1)) {
            Files.delete(archive.resolve(log.shelf().keyOf(pack.name())));
        }

        assertSays(5, "add --accept-loss", cli().run("archive", "restore", "short", "rest", "--past-receipt"));
        Ran asked = cli().typed("n\n")
                .run("archive", "restore", "short", "rest", "--past-receipt", "--accept-loss", "--verify");

        assertSays(5, "folder:  " + folder.name(), asked);
        assertSays(5, "lost:    the metadata lacks its changes since", asked);
        assertSays(5, "revoked rights may be back", asked);
        assertSays(5, "later transactions may be torn", asked);
    }

    @Test
    @DisplayName("names a folder that is only claimed, as list and verify do")
    void claimed() throws IOException {
        Path archive = copyOfArchive("claimed");
        Path claim = receiptsIn(archive).get(0);
        Files.copy(
                claim,
                Files.createDirectories(archive.resolve("00000000000000ff/receipts"))
                        .resolve(claim.getFileName()));

        assertSays(5, "00000000000000ff (begun at", cli().run("archive", "restore", "claimed", "new"));
        assertSays(0, "00000000000000ff of cluster verbs cannot be restored", cli().run("archive", "list", "claimed"));
        assertSays(
                0, "00000000000000ff of cluster verbs cannot be restored", cli().run("archive", "verify", "claimed"));
    }

    @Test
    @DisplayName("warns of a folder that has lost all its receipts, as verify does")
    void lostReceipts() throws IOException {
        Files.write(
                Files.createDirectories(copyOfArchive("lost").resolve("00000000000000ff/7"))
                        .resolve("object"),
                new byte[3]);

        assertSays(0, "has no receipt", cli().run("archive", "restore", "lost", "new", "--dry-run"));
        assertSays(3, "00000000000000ff", cli().run("archive", "verify", "lost"));
    }

    @Test
    @DisplayName("refuses other data, a time outside the archive, and bad options")
    void refusals() {
        assertSays(5, "is not empty", cli().run("archive", "restore", "archive", "node-1"));
        assertSays(5, "choose a time from 2", cli().run("archive", "restore", "archive", "new", "--at", "1d"));
        assertSays(5, "has the clusters verbs", cli().run("archive", "restore", "archive", "new", "--source", "x"));
        assertSays(2, "is not a time", cli().run("archive", "restore", "archive", "new", "--at", "soon"));
        assertSays(2, "different ids", cli().run("archive", "restore", "archive", "new", "--nodes", "1,1"));
        assertSays(2, "is no name", cli().run("archive", "restore", "archive", "new", "--cluster-id", "a b"));
        assertSays(2, "no data directory is named", cli().run("archive", "restore", "archive"));
    }
}
