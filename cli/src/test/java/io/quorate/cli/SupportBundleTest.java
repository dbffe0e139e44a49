/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.cli.CliUnderTest.Ran;
import io.quorate.cli.base.LoopbackPorts;
import io.quorate.cli.base.Pause;
import io.quorate.cli.bundle.Bundle;
import io.quorate.cli.bundle.BundleWriter;
import io.quorate.cli.bundle.Part;
import io.quorate.client.ClientConfig;
import io.quorate.client.LogRecord;
import io.quorate.client.ProducerConfig;
import io.quorate.client.QuorateClient;
import io.quorate.client.consumer.Checkpoint;
import io.quorate.client.consumer.TopicPartition;
import io.quorate.node.config.NodeConfigLoader;
import io.quorate.node.server.QuorateServer;
import io.quorate.node.server.ServerOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** The story makes three bundles of two secured nodes: while both run, after one has stopped, and after both have. */
@Tag("sockets")
@DisplayName("A support bundle")
@Timeout(120)
class SupportBundleTest {
    private static final Duration PATIENCE = Duration.ofMinutes(1);
    private static final String PASSWORD = "planted-password";
    private static final List<String> QUESTIONS =
            List.of("explain orders", "explain nothing", "explain --group billing", "explain --group nobody");

    @TempDir
    static Path directory;

    /** The ports for peers of nodes 1 and 2, then those for clients, then one for metrics and one for traces. */
    private static final List<Integer> ports = LoopbackPorts.check(List.of(0, 0, 0, 0, 0, 0));

    private static final List<QuorateServer> nodes = new ArrayList<>();
    private static final List<String> secrets = new ArrayList<>(List.of("planted"));
    private static final Map<String, Ran> ran = new TreeMap<>();

    @BeforeAll
    static void story() throws Exception {
        ok("cert init bundled");
        Files.writeString(directory.resolve("admin"), PASSWORD);
        Files.writeString(directory.resolve("first"), "admin:" + PASSWORD);
        nodes.add(start(1, "metrics.listen=" + address(4)));
        nodes.add(start(2, "traces.endpoint=http://" + address(5) + "/planted-in-a-path"));
        for (QuorateServer node : nodes) {
            assertTrue(node.awaitReady(PATIENCE));
        }
        ok("context add admin --use --ca-file certs/ca.crt --user admin --password-file admin -b " + address(2));
        ok("topic create orders --partitions 2 --replicas 1");
        plant();
        ok("acl add watcher --allow describe --cluster");
        ran.put("watcher", run("support bundle denied.zip --token-file watcher"));
        ran.put("running", run("support bundle running.zip --data-dir node-2"));
        // The first commit has made a topic of many partitions, and has waited for only one of their leaders.
        awaitStatus("the cluster is not healthy", status -> status.exitCode() == 0);
        QUESTIONS.forEach(question -> ran.put(question, run(question)));
        ran.put("events", run("events orders --node 2"));
        ran.put("whole", run("support bundle whole.zip"));

        nodes.get(1).stop(Duration.ZERO);
        awaitStatus("node 1 has not noticed the outage", status -> status.out().contains("no quorum"));
        ran.put("outage", run("support bundle outage.zip --data-dir node-2"));

        nodes.get(0).stop(Duration.ZERO);
        ran.put("nothing", run("support bundle nothing.zip"));
        ran.put("stopped", run("support bundle stopped.zip --data-dir node-1 --data-dir node-2"));
    }

    private static void awaitStatus(String otherwise, Predicate<Ran> wanted) {
        long deadline = System.nanoTime() + PATIENCE.toNanos();
        while (!wanted.test(run("cluster status"))) {
            assertTrue(System.nanoTime() < deadline, otherwise);
            Pause.millis(20);
        }
    }

    private static QuorateServer start(int node, String setting) {
        ok("cert node " + node + " --host 127.0.0.1");
        return QuorateServer.start(ServerOptions.of(
                NodeConfigLoader.load(
                        Optional.empty(),
                        Map.of(),
                        List.of(
                                "cluster.id=bundled",
                                "cluster.nodes=1@" + address(0) + ",2@" + address(1),
                                "node.id=" + node,
                                "node.join=false",
                                "client.listen=" + address(1 + node),
                                "data.dir=" + directory.resolve("node-" + node),
                                "log.zero_ahead_bytes=64KiB",
                                "tls.ca_file=" + directory.resolve("certs/ca.crt"),
                                "tls.cert_file=" + directory.resolve("certs/node-" + node + ".crt"),
                                "tls.key_file=" + directory.resolve("certs/node-" + node + ".key"),
                                "auth.admin_file=" + directory.resolve("first"),
                                setting)),
                failure -> {}));
    }

    private static void plant() throws Exception {
        ok("user add watcher --no-password");
        String token = ok("token create watcher --valid-for 1d").strip();
        Files.writeString(directory.resolve("watcher"), token);
        secrets.add(token.substring(token.length() - 20));
        secrets.add(Files.readAllLines(directory.resolve("certs/node-1.key")).get(2));
        secrets.add(Base64.getEncoder().encodeToString(("admin:" + PASSWORD).getBytes(UTF_8)));
        secrets.add(HexFormat.of().formatHex("planted".getBytes(UTF_8)));
        // Only the audit log has this name.
        ok("acl add watcher --allow read --topic planted-in-the-audit-log");
        assertEquals(
                7,
                run("topic list --user planted-as-a-name --password-file admin").exitCode());
        LoggerFactory.getLogger("org.example.Library")
                .warn("bad header {}", token, new IllegalArgumentException("planted in an exception"));

        ClientConfig config = ClientConfig.of(List.of(address(2)))
                .withSecurityFrom(Map.of(
                        "QUORATE_CA_FILE",
                        directory.resolve("certs/ca.crt").toString(),
                        "QUORATE_USER",
                        "admin",
                        "QUORATE_PASSWORD",
                        PASSWORD));
        try (QuorateClient client = QuorateClient.connect(config);
                var producer = client.writer("orders", 0, ProducerConfig.DEFAULT)) {
            byte[] planted = "planted in a record".getBytes(UTF_8);
            producer.append(List.of(LogRecord.of(planted, planted).withHeader("planted-header", planted)))
                    .get();
            client.groups()
                    .commit(
                            "billing",
                            List.of(new Checkpoint(new TopicPartition("orders", 0), 0, 1)),
                            "planted in a commit");
        }
    }

    @AfterAll
    static void stop() {
        nodes.forEach(QuorateServer::close);
        nodes.clear();
    }

    private static String address(int port) {
        return "127.0.0.1:" + ports.get(port);
    }

    private static Ran run(String line) {
        return new CliUnderTest(directory, Map.of("HOME", directory.toString())).run(line.split(" "));
    }

    private static String ok(String line) {
        Ran done = run(line);
        assertEquals(0, done.exitCode(), () -> line + ": " + done);
        return done.out();
    }

    private static void says(int exitCode, String text, Ran done) {
        assertTrue(done.exitCode() == exitCode && (done.out() + done.err()).contains(text), done::toString);
    }

    /** By name, with one character for each byte. */
    private static Map<String, String> unzip(String bundle) throws IOException {
        Map<String, String> files = new TreeMap<>();
        try (ZipInputStream zip = new ZipInputStream(Files.newInputStream(directory.resolve(bundle)))) {
            for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
                files.put(entry.getName(), new String(zip.readAllBytes(), ISO_8859_1));
            }
        }
        return files;
    }

    private static void has(Map<String, String> files, String name, String text) {
        assertTrue(files.getOrDefault(name, "").contains(text), () -> name + ": " + files.get(name));
    }

    @Test
    @DisplayName("has the status, the groups, and each node's events, settings, metrics, threads, log and limits")
    void contents() throws IOException {
        says(0, "whole.zip", ran.get("whole"));
        Map<String, String> files = unzip("whole.zip");

        has(files, "bundle.json", "\"missing\":[]");
        has(files, "status.json", "\"health\":\"healthy\"");
        has(files, "groups/0/description.txt", "billing");
        for (int node = 1; node <= 2; node++) {
            has(files, "nodes/" + node + "/view.txt", "orders");
            has(files, "nodes/" + node + "/events.txt", "orders/");
            has(files, "nodes/" + node + "/settings.txt", "node.id: " + node + "  # flag");
            has(files, "nodes/" + node + "/metrics.txt", "jvm_memory_used_bytes");
            has(files, "nodes/" + node + "/threads.txt", "\"quorate-n" + node + "-loop\"");
            has(files, "nodes/" + node + "/log.txt", "node " + node + " takes clients");
            has(
                    files,
                    "nodes/" + node + "/limits.txt",
                    "heap in bytes: " + Runtime.getRuntime().maxMemory());
        }
        has(files, "nodes/1/metrics.txt", "quorate_node_info");
        has(files, "nodes/1/log.txt", "WARN org.example.Library");
        assertEquals(
                PosixFilePermissions.fromString("rw-------"),
                Files.getPosixFilePermissions(directory.resolve("whole.zip")));
    }

    @Test
    @DisplayName("has no planted record, key, header, commit text, audit event, password, token or private key")
    void noSecrets() throws IOException {
        for (String bundle : List.of("whole.zip", "outage.zip", "stopped.zip")) {
            unzip(bundle)
                    .forEach((name, content) -> secrets.forEach(
                            secret -> assertFalse(content.contains(secret), bundle + ": " + name + " has " + secret)));
        }
    }

    @Test
    @DisplayName("gives explain and events the answers that the running cluster gave")
    void sameAnswers() {
        for (String question : QUESTIONS) {
            Ran stored = run(question + " --from whole.zip");
            assertEquals(ran.get(question).exitCode(), stored.exitCode(), stored::toString);
            assertEquals(
                    ran.get(question).out().lines().findFirst().orElseThrow(),
                    stored.out().lines().findFirst().orElseThrow());
        }
        says(0, "orders/", ran.get("events"));
        assertTrue(ok("events orders --node 2 --from whole.zip")
                .lines()
                .toList()
                .containsAll(ran.get("events").out().lines().toList()));
        assertEquals(2, ok("events -n 1 --from whole.zip").lines().count());
        says(4, "UNKNOWN_TOPIC", run("events orders/2 --from whole.zip"));
        says(4, "lacks the events of node 3", run("events --node 3 --from whole.zip"));
    }

    @Test
    @DisplayName("shows a group without members as stuck only if its unread records were old at the time")
    void stuckGroup() {
        says(0, "records wait", explainGroupThatWaited(Duration.ofSeconds(1)));
        says(3, "records wait", explainGroupThatWaited(Duration.ofHours(1)));
    }

    private static Ran explainGroupThatWaited(Duration waited) {
        Path file = directory.resolve("waited-" + waited);
        try (Bundle whole = Bundle.open(directory.resolve("whole.zip"));
                BundleWriter changed = new BundleWriter(file)) {
            whole.views().forEach((node, view) -> changed.add(Part.view(node), view));
            changed.add(Part.GROUPS, whole.read(Part.GROUPS).orElseThrow());
            var group = whole.read(Part.group(0)).orElseThrow().toBuilder();
            group.getPartitionsBuilder(0).setHighWatermark(2).setLag(1).setCommitTimeMs(1);
            changed.add(Part.group(0), group.build());
            var lag = whole.read(Part.lag(0)).orElseThrow().toBuilder();
            lag.getPartitionsBuilder(0).setLagMs(waited.toMillis());
            changed.add(Part.lag(0), lag.build());
            changed.finish(whole.manifest());
        }
        return run("explain --group billing --from " + file.getFileName());
    }

    @Test
    @DisplayName("is made without a majority, names the silent node, and has the events of its directory")
    void outage() throws IOException {
        says(0, "lacks node 2: it did not answer", ran.get("outage"));
        Map<String, String> files = unzip("outage.zip");

        has(files, "nodes/1/threads.txt", "quorate-n1-loop");
        has(files, "explain.txt", "orders/");
        has(files, "directories/2/logs.txt", "bundled");
        says(3, "unavailable: ", run("explain --from outage.zip"));
        says(3, "\"cause\":\"no-quorum\"", run("explain orders -o json --from outage.zip"));
        says(0, "lacks node 2", run("events --from outage.zip"));
        says(0, "orders/", run("events --node 2 --from outage.zip"));
        says(4, "NOT_IN_BUNDLE", run("explain --group nobody --from outage.zip"));
    }

    @Test
    @DisplayName("is made of directories alone when no node runs")
    void stopped() {
        says(0, "no node answers", ran.get("stopped"));
        says(0, "orders/", run("events --node 1 --from stopped.zip"));
        says(4, "NOT_IN_BUNDLE", run("explain --from stopped.zip"));
    }

    @Test
    @DisplayName("takes nothing from another node that answers at the address that a node advertises")
    void wrongAddress(@TempDir Path own) throws Exception {
        try (QuorateServer other = OneNode.start(own.resolve("other"), Map.of("QUORATE_CLUSTER_ID", "other"));
                QuorateServer node = OneNode.start(own, Map.of("QUORATE_CLIENT_ADVERTISE", other.clientAddress()))) {
            Path file = own.resolve("wrong.zip");

            Ran made = new CliUnderTest(own, Map.of())
                    .run("support", "bundle", file.toString(), "-b", "127.0.0.1:" + node.clientPort());

            says(0, "node 1 of the cluster other answers at " + other.clientAddress(), made);
            assertEquals(
                    List.of("nodes/1/view.pb", "nodes/1/view.txt"),
                    unzip(file.toString()).keySet().stream()
                            .filter(name -> name.startsWith("nodes/"))
                            .toList());
        }
    }

    @Test
    @DisplayName("is refused, and leaves no file, without an administrator, without any node, or over another file")
    void refused() throws IOException {
        says(7, "needs an administrator", ran.get("watcher"));
        says(6, "--data-dir", ran.get("nothing"));
        says(5, "DATA_DIRECTORY", ran.get("running"));
        says(5, "FILE_EXISTS", run("support bundle admin"));
        says(4, "NO_DIRECTORY", run("support bundle no/such.zip"));

        try (Stream<Path> files = Files.list(directory)) {
            assertEquals(
                    List.of("outage.zip", "stopped.zip", "whole.zip"),
                    files.map(file -> file.getFileName().toString())
                            .filter(name -> name.endsWith(".zip") || name.endsWith(".part"))
                            .sorted()
                            .toList());
        }
    }
}
