/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.live;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.quorate.live.QuorateProcess.Outcome;
import io.quorate.wire.Compression;
import io.quorate.wire.tls.CertificateAuthority;
import io.quorate.wire.tls.CertifiedKey;
import io.quorate.wire.tls.Pem;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/**
 * The trials of {@link SurroundingsTest}. Each takes something from a node, checks whether the node waits, works or ends,
 * and returns what the node has said. The table judges those words.
 */
final class SurroundingsTrials {
    static final List<String> LISTENERS =
            List.of("client.listen", "peer.listen", "kafka.listen", "kafka.listeners", "http.listen", "metrics.listen");

    /** Reserved for examples (RFC 5737), so it is not of this machine. Nothing is sent to it. */
    private static final String FOREIGN = "192.0.2.77";

    private static final String TOPIC = "t";
    private static final int RECORDS_PER_CODEC = 50;
    private static final String PASSWORD = "correct horse";

    private SurroundingsTrials() {}

    /** The node's name is first unknown, then leads to a former address, and then to both that and the present one. */
    static String ownNameComesLate(LoneNode node) throws IOException {
        LISTENERS.forEach(key -> listen(node, key, "own.example:" + LoneNode.freePort()));
        node.start().awaitLog("peer.listen.*unknown");
        node.names(FOREIGN + " own.example");
        node.awaitLog("peer.listen.*" + FOREIGN);
        node.names(FOREIGN + " own.example", "127.0.0.1 own.example");
        return node.awaitReady().log();
    }

    static String ownAddressComesLate(LoneNode node) throws IOException {
        LISTENERS.forEach(key -> listen(node, key, FOREIGN + ":" + LoneNode.freePort()));
        inOwnNetwork(node.set("security.allow_open", true)).start().awaitLog("waits");
        assertEquals(
                "", LoopDisk.trouble("nsenter", "-n", "-t", node.pid(), "ip", "addr", "add", FOREIGN, "dev", "lo"));
        return node.awaitReady().log();
    }

    static String portIsTaken(LoneNode node, String key) throws IOException {
        try (ServerSocket other = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            return listen(node, key, "127.0.0.1:" + other.getLocalPort()).endsWith(1);
        }
    }

    static String portIsPrivileged(LoneNode node, String key) throws IOException {
        inOwnNetwork(node).under("setpriv", "--bounding-set=-net_bind_service", "--inh-caps=-net_bind_service");
        return listen(node, key, "127.0.0.1:443").start().awaitExit(1);
    }

    static LoneNode listen(LoneNode node, String key, String address) {
        return node.set(key, key.equals("kafka.listeners") ? "outer PLAINTEXT " + address + " " + address : address);
    }

    private static LoneNode inOwnNetwork(LoneNode node) {
        return node.under("unshare", "-n", "sh", "-c", "ip link set lo up && exec \"$@\"", "sh");
    }

    /** The name of a peer is first unknown. Then it leads to a socket of the test, which the node must dial. */
    static String peerComesLate(LoneNode node) throws IOException {
        try (ServerSocket peer = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            node.set("cluster.nodes", node.get("cluster.nodes") + ",2@peer.example:" + peer.getLocalPort());
            node.start().awaitLog(" is up: ").awaitLog("WARN.*peer.example");
            node.names("127.0.0.1 peer.example");
            peer.setSoTimeout(Math.toIntExact(Await.PATIENCE * LiveCluster.START_LIMIT.toMillis()));
            peer.accept().close();
            return node.log();
        }
    }

    /** The node serves although nobody knows the names that it only passes on, compares, or sends traces to. */
    static String otherNamesAreUnknown(LoneNode node) throws Exception {
        node.set("client.advertise", "clients.example:7400").set("http.listen", LoneNode.freeAddress());
        node.set("kafka.listen", LoneNode.freeAddress()).set("kafka.advertise", "kafka.example:9092");
        node.set("http.allowed_hosts", "proxy.example").set("http.allowed_origins", "https://site.example");
        node.set("traces.endpoint", "http://collector.example:4318").set("traces.roots_per_second", 1_000);
        node.start().awaitReady();
        assertEquals(
                0, node.quorateBeside("topic", "create", TOPIC, "--forward").exitCode());
        assertEquals(
                0,
                node.quorateBeside("append", TOPIC, lines(node, 1), "--forward").exitCode());
        return node.awaitLog("cannot send spans").log();
    }

    static String dataDirectoryIsMissing(LoneNode node) throws IOException {
        node.set("data.dir", node.file("not/yet/there")).variable("HOME", node.file("no home"));
        return node.start().awaitReady().awaitLog(" is up: ").log();
    }

    static String archiveComesLate(LoneNode node) throws IOException {
        Path archive = node.file("unmounted");
        node.set("archive.url", archive).set("archive.interval_ms", 100).startInThisJvm();
        String trouble = node.awaitAnswer("unmounted: ", "cluster", "status");
        Files.createDirectory(archive);
        node.awaitAnswer("(?s)^(?!.*unmounted: ).*healthy", "cluster", "status");
        return trouble;
    }

    /** Nothing listens at the store's address, so the status turns to the store when the keys have come. */
    static String keysComeLateForAbsentStore(LoneNode node) throws IOException {
        Path keys = node.file("late-keys");
        node.set("archive.url", "s3://logs")
                .set("archive.endpoint", "http://" + LoneNode.freeAddress())
                .set("archive.credentials", "file")
                .set("archive.credentials_file", keys)
                .set("archive.interval_ms", 100)
                .startInThisJvm();
        String withoutKeys = node.awaitAnswer("late-keys", "cluster", "status");
        Files.writeString(keys, "aws_access_key_id=a\naws_secret_access_key=b\n");
        return withoutKeys + node.awaitAnswer("Connection refused", "cluster", "status");
    }

    static String dataDirectoryIsReadOnly(LoneNode node) throws IOException {
        try (Tmpfs disk = Tmpfs.mount(node.file("data"), "ro")) {
            return node.set("data.dir", disk.path()).endsWith(5);
        }
    }

    /** A shortage may pass, so the exit code must be one after which a service manager starts the node again. */
    static String noSpaceAtStart(LoneNode node) throws IOException {
        try (Tmpfs disk = Tmpfs.mount(node.file("data"), "size=1m")) {
            disk.useUpSpace();
            return node.endsWith(1);
        }
    }

    static String noInodesAtStart(LoneNode node) throws IOException {
        try (Tmpfs disk = Tmpfs.mount(node.file("data"), "size=2g,nr_inodes=8")) {
            disk.useUpInodes();
            return node.endsWith(1);
        }
    }

    /** An append needs a new segment while no inode is free. It is acknowledged when there are inodes again. */
    static String inodesRunOut(LoneNode node) throws Exception {
        try (Tmpfs disk = Tmpfs.mount(node.file("data"), "size=2g,nr_inodes=200")) {
            node.start().awaitReady().succeeds("topic", "create", TOPIC);
            node.succeeds("topic", "create", "other");
            node.succeeds("append", TOPIC, lines(node, 1));
            assertTrue(disk.useUpInodes() > 0);
            CompletableFuture<Outcome> waiting = appendSegments(node);
            String said = "status: "
                    + node.awaitAnswer("inode", "cluster", "status").replace('\n', ' ')
                    + "\nexplain: "
                    + node.awaitAnswer("inode", "explain", TOPIC).replace('\n', ' ')
                    + "\nappend: " + node.awaitAnswer("inode", "append", "other", lines(node, 1), "--timeout=1s")
                    + "\ncreate: " + node.awaitAnswer("inode", "topic", "create", "more", "--timeout=1s");
            disk.remount("nr_inodes=400");
            assertRecovers(node, waiting, "inode");
            return said + node.log();
        }
    }

    static String fewDescriptorsAtStart(LoneNode node) throws IOException {
        return node.under("prlimit", "--nofile=64").start().awaitExit(2);
    }

    /** The limit of the running node falls below the files that it has open, and rises again. */
    static String descriptorsRunOut(LoneNode node) throws Exception {
        assumeTrue(
                ShippedLauncher.distribution().isPresent() || System.getProperty("live.quorate") != null,
                "the node must run from jars, as released: from directories, each new class takes a descriptor");
        node.under("prlimit", "--nofile=1024").start().awaitReady().succeeds("topic", "create", TOPIC);
        node.succeeds("append", TOPIC, lines(node, 1));
        assertEquals("", LoopDisk.trouble("prlimit", "--pid", node.pid(), "--nofile=3:"));
        CompletableFuture<Outcome> waiting = appendSegments(node);
        node.awaitLog("WARN.*ulimit");
        assertEquals("", LoopDisk.trouble("prlimit", "--pid", node.pid(), "--nofile=1024:"));
        assertRecovers(node, waiting, "ulimit");
        return node.log();
    }

    private static CompletableFuture<Outcome> appendSegments(LoneNode node) throws IOException {
        String input = lines(node, 30_000);
        return CompletableFuture.supplyAsync(
                () -> node.quorate("append", TOPIC, input, "--compression=none", "--timeout=5m"),
                task -> new Thread(task, "append").start());
    }

    private static void assertRecovers(LoneNode node, CompletableFuture<Outcome> waiting, String complaint) {
        Await.until("the append has ended", LiveCluster.START_LIMIT, waiting::isDone);
        assertEquals(0, waiting.join().exitCode(), waiting.join()::toString);
        assertEquals(1 + 30_000, node.succeeds("read", TOPIC).lines().count());
        awaitSilence(node, complaint);
    }

    private static void awaitSilence(LoneNode node, String complaint) {
        Await.until("the status is silent about " + complaint, LiveCluster.FAILOVER_LIMIT, () -> {
            Outcome status = node.quorate("cluster", "status");
            return status.exitCode() == 0 && !(status.output() + status.errors()).contains(complaint);
        });
    }

    static String temporaryDirectoryIsMissing(LoneNode node) throws Exception {
        startWithAllCodecs(node.temporaryDirectory(node.file("hosts/tmp")));
        return readAllCodecs(node);
    }

    /** This node also has TLS, which is one more native library. */
    static String temporaryDirectoryIsMounted(LoneNode node, String options) throws Exception {
        try (Tmpfs temporary = Tmpfs.mount(node.file("tmp"), options)) {
            secure(node, node.file("secrets"), false).set("tls.mode", "accept");
            startWithAllCodecs(node.temporaryDirectory(temporary.path()));
            return readAllCodecs(node);
        }
    }

    /** The codecs are loaded at their first use, which may be long after the start. */
    static String temporaryDirectoryFillsUp(LoneNode node) throws Exception {
        try (Tmpfs temporary = Tmpfs.mount(node.file("tmp"), "size=16m")) {
            startWithAllCodecs(node.temporaryDirectory(temporary.path()));
            temporary.useUpSpace();
            return readAllCodecs(node);
        }
    }

    /** No directory can hold native code, until the temporary one becomes writable. The node needs no restart then. */
    static String temporaryDirectoryComesLate(LoneNode node) throws Exception {
        try (Tmpfs temporary = Tmpfs.mount(node.file("tmp"), "ro");
                Tmpfs data = Tmpfs.mount(node.file("data"), "size=2g,noexec")) {
            node.set("data.dir", data.path()).variable("HOME", temporary.path());
            startWithAllCodecs(node.temporaryDirectory(temporary.path()));
            String status = node.awaitAnswer("zstd", "cluster", "status").replace('\n', ' ');
            Outcome command = node.quorateBeside("read", TOPIC);
            assertEquals(2, command.exitCode(), command::toString);
            String said = "status: " + status + "\ncommand: " + command.errors() + "\nHTTP: " + readOverHttp(node);
            temporary.remount("rw");
            awaitSilence(node, "zstd");
            return said + readAllCodecs(node);
        }
    }

    private static void startWithAllCodecs(LoneNode node) throws IOException {
        node.set("http.listen", LoneNode.freeAddress()).start().awaitReady().succeeds("topic", "create", TOPIC);
        for (Compression codec : Compression.values()) {
            node.succeeds("append", TOPIC, lines(node, RECORDS_PER_CODEC), "--compression=" + codec.label());
        }
    }

    /** The node decompresses for a reader over HTTP, and the command does so itself. Neither leaves a file behind. */
    private static String readAllCodecs(LoneNode node) throws Exception {
        int records = Compression.values().length * RECORDS_PER_CODEC;
        String body = readOverHttp(node);
        assertEquals(records, body.lines().filter(line -> line.contains("xxx")).count(), body);
        Outcome command = node.quorateBeside("read", TOPIC);
        assertEquals(records, command.output().lines().count(), command::errors);
        for (Path directory : List.of(node.file("data"), node.file("home"))) {
            try (Stream<Path> files = Files.list(directory)) {
                assertFalse(files.anyMatch(file -> file.getFileName().toString().contains("native")));
            }
        }
        return node.log();
    }

    private static String readOverHttp(LoneNode node) throws InterruptedException {
        URI records = URI.create("http://" + node.get("http.listen") + "/v1/topics/" + TOPIC + "/partitions/0/records");
        ByteArrayOutputStream body = new ByteArrayOutputStream();
        try {
            HttpClient.newBuilder()
                    .proxy(HttpClient.Builder.NO_PROXY)
                    .version(HttpClient.Version.HTTP_1_1)
                    .build()
                    .send(
                            HttpRequest.newBuilder(records).build(),
                            HttpResponse.BodyHandlers.ofByteArrayConsumer(piece -> piece.ifPresent(body::writeBytes)));
        } catch (IOException cutOff) {
            return body.toString(UTF_8) + cutOff;
        }
        return body.toString(UTF_8);
    }

    /** Returns a file with lines of 100 bytes, which shrink well. */
    private static String lines(LoneNode node, int count) throws IOException {
        return Files.writeString(node.file(count + ".txt"), ("x".repeat(99) + "\n").repeat(count))
                .toString();
    }

    /** An agent has created the file, and has not written it yet. */
    static String fileIsEmpty(LoneNode node, String key) throws Exception {
        Files.write(Path.of(secure(node, node.file("secrets"), true).get(key)), new byte[0]);
        return node.endsWith(2);
    }

    static String fileIsMissing(LoneNode node, String key) throws Exception {
        Files.delete(Path.of(secure(node, node.file("secrets"), true).get(key)));
        return node.endsWith(2);
    }

    static String filesAreReadOnly(LoneNode node) throws Exception {
        try (Tmpfs secrets = Tmpfs.mount(node.file("secrets"), "rw")) {
            Path configuration = Files.writeString(secrets.path().resolve("quorate.yaml"), "node:\n  zone: a\n");
            secure(node, secrets.path(), true).with("--config", configuration.toString());
            secrets.remount("ro");
            return node.start().awaitReady().log();
        }
    }

    /** @param fromNow the certificate is valid for a day from then */
    static String certificateIsOutOfDate(LoneNode node, String key, Duration fromNow) throws Exception {
        secure(node, node.file("secrets"), true);
        CertificateAuthority authority = CertificateAuthority.create("lone");
        Instant from = Instant.now().plus(fromNow);
        Path file = Path.of(node.get(key));
        Path keyFile = Path.of(node.get(key.replace("cert_", "key_")));
        authority
                .validBetween(from, from.plus(Duration.ofDays(1)))
                .issueNode(1, List.of("127.0.0.1"))
                .write(file, keyFile);
        Pem.write(Path.of(node.get("tls.ca_file")), authority.own().chain());
        return key.contains("client") ? withFreshCertificate(node, authority).endsWith(2) : node.endsWith(2);
    }

    private static LoneNode withFreshCertificate(LoneNode node, CertificateAuthority authority) {
        authority
                .issueNode(1, List.of("127.0.0.1"))
                .write(Path.of(node.get("tls.cert_file")), Path.of(node.get("tls.key_file")));
        return node;
    }

    /** Gives the node every file of the section tls, with encrypted keys. */
    private static LoneNode secure(LoneNode node, Path directory, boolean withLogins)
            throws IOException, GeneralSecurityException {
        Files.createDirectories(directory);
        for (String prefix : List.of("tls.", "tls.client_")) {
            Stream.of("cert_file", "key_file", "ca_file", "key_password_file")
                    .forEach(name -> node.set(prefix + name, directory.resolve(prefix + name)));
            CertificateAuthority authority = CertificateAuthority.create("lone");
            CertifiedKey own = authority.issueNode(1, List.of("127.0.0.1"));
            Pem.write(directory.resolve(prefix + "ca_file"), authority.own().chain());
            Pem.write(directory.resolve(prefix + "cert_file"), own.chain());
            Files.writeString(directory.resolve(prefix + "key_password_file"), PASSWORD);
            writeEncrypted(own, directory.resolve(prefix + "key_file"));
        }
        if (withLogins) {
            node.set("auth.admin_file", Files.writeString(directory.resolve("admin"), "admin:" + PASSWORD));
        }
        return node;
    }

    private static void writeEncrypted(CertifiedKey own, Path file) throws IOException, GeneralSecurityException {
        KeyStore store = KeyStore.getInstance("PKCS12");
        store.load(null, null);
        store.setKeyEntry("own", own.key(), PASSWORD.toCharArray(), own.chain().toArray(Certificate[]::new));
        try (OutputStream out = Files.newOutputStream(file)) {
            store.store(out, PASSWORD.toCharArray());
        }
    }
}
