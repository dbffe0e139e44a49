/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.live;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertIterableEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.cli.Main;
import io.quorate.cli.base.CliContext;
import io.quorate.cli.base.ExitCode;
import io.quorate.cli.output.Terminal;
import io.quorate.manual.CodeBlock;
import io.quorate.node.api.ArchiveTrouble.Kind;
import io.quorate.node.config.ArchiveConfig;
import io.quorate.node.config.NodeConfigLoader;
import io.quorate.node.config.ObjectStore;
import io.quorate.node.replication.base.Shelf;
import io.quorate.node.replication.bucket.Bucket;
import io.quorate.node.server.QuorateServer;
import io.quorate.node.server.ServerOptions;
import io.quorate.node.server.archive.Buckets;
import io.quorate.node.testing.BucketContract;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

@Tag("archive")
@DisplayName("The archive in a cloud")
class CloudsTest {
    private static final String PREFIX = "production";

    /** They fill several segments, and do not compress. */
    private static final String ORDERS =
            new Random(1).longs(20_000).mapToObj(order -> order + "\n").collect(Collectors.joining());

    @TempDir
    static Path directory;

    @AutoClose
    static Azurite azurite;

    @AutoClose
    static S3Store minio;

    @AutoClose
    static StandInCloud cloud;

    /** Archives a cluster into Azurite, and copies its objects to the places that the recipes name. The cluster is gone afterwards. */
    @BeforeAll
    static void archive() throws Exception {
        azurite = new Azurite(directory.resolve("azurite"));
        minio = S3Store.start(S3Store.Kind.MINIO, directory.resolve("minio"));
        cloud = new StandInCloud(minio.addPublicBucket("backups"), azurite.endpoint(), directory);
        try (QuorateServer node = start("lost", List.of())) {
            ask(node, "", "topic create orders --set remote.storage.enable=true --set local.retention.ms=0");
            for (int from = 0; from < 20_000; from += 4_000) {
                ask(node, ORDERS.lines().skip(from).limit(4_000).collect(Collectors.joining("\n")), "append orders/0");
            }
            awaitBackup(node);
        }
        try (Bucket lost = open(azurite.settings("disaster"))) {
            copy(lost, open(azurite.settings(PREFIX)), "");
            copy(lost, minio.open("", "archive.url=s3://backups/" + PREFIX), "");
        }
    }

    private static QuorateServer start(String name, List<String> more) throws InterruptedException {
        List<String> keys = new ArrayList<>(azurite.settings("disaster"));
        keys.add("node.join=false");
        keys.addAll(more);
        keys.addAll(List.of(
                "cluster.id=shop",
                "node.id=1",
                "cluster.nodes=1@" + LoneNode.freeAddress(),
                "client.listen=" + LoneNode.freeAddress(),
                "data.dir=" + directory.resolve(name),
                "archive.interval_ms=500",
                "log.segment_bytes=64KiB",
                "log.zero_ahead_bytes=0",
                "log.retention_check_interval_ms=200"));
        QuorateServer node = QuorateServer.start(
                ServerOptions.of(NodeConfigLoader.load(Optional.empty(), Map.of(), keys), failure -> {}));
        assertTrue(node.awaitReady(Await.deadline(Await.HANG)));
        return node;
    }

    /** Returns when a receipt covers all that was appended. */
    private static void awaitBackup(QuorateServer node) {
        long now = System.currentTimeMillis();
        Await.slowly("a receipt has all that is acknowledged", Await.HANG, () -> {
            // The cluster need not be healthy meanwhile.
            String status = run("", Map.of("QUORATE_BOOTSTRAP", node.clientAddress()), "cluster status -o json")
                    .out();
            Matcher until = Pattern.compile("\"untilMs\": ?(\\d+)").matcher(status);
            return until.find() && Long.parseLong(until.group(1)) > now;
        });
    }

    private static void copy(Bucket from, Bucket to, String folder) {
        for (Bucket.Entry child : from.list(folder, "")) {
            String key = folder + child.name();
            if (key.endsWith("/")) {
                copy(from, to, key);
            } else {
                try (Shelf.Upload upload = to.put(key)) {
                    upload.write(ByteBuffer.wrap(from.get(key, 0, Integer.MAX_VALUE)));
                    upload.commit();
                }
            }
        }
    }

    private static Bucket open(List<String> keys, String... overrides) {
        List<String> all = Stream.concat(keys.stream(), Stream.of(overrides)).toList();
        return Buckets.open(
                ArchiveConfig.of(NodeConfigLoader.effective(Optional.empty(), Map.of(), all))
                        .orElseThrow(),
                Map.of());
    }

    private static String ask(QuorateServer node, String input, String command) {
        return quorate(
                ExitCode.OK, input, Map.of("QUORATE_BOOTSTRAP", node.clientAddress()), command + " --timeout 5m");
    }

    /** Returns the command's output, or its errors if it fails. */
    private static String quorate(int exitCode, String input, Map<String, String> environment, String command) {
        Ran ran = run(input, environment, command);
        assertEquals(exitCode, ran.exitCode(), () -> command + ": " + ran);
        return exitCode == ExitCode.OK ? ran.out() : ran.err();
    }

    private record Ran(int exitCode, String out, String err) {}

    /** The command must print no secret. */
    private static Ran run(String input, Map<String, String> environment, String command) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        ByteArrayOutputStream err = new ByteArrayOutputStream();
        Terminal terminal = new Terminal(
                new ByteArrayInputStream(input.getBytes(UTF_8)),
                out,
                new PrintStream(err, true, UTF_8),
                false,
                false,
                false);
        int exitCode = Main.run(new CliContext(terminal, environment, directory), command.split(" "));
        Ran ran = new Ran(exitCode, out.toString(UTF_8), err.toString(UTF_8));
        assertFalse(
                ran.toString().contains(StandInCloud.SECRET) || ran.toString().contains(Azurite.KEY), ran::toString);
        return ran;
    }

    @Test
    @DisplayName("restores a lost cluster from Azurite with all records, and then gets its backup again")
    void disaster() throws InterruptedException {
        String bucket = String.join(" ", azurite.settings("disaster"))
                .replace("archive.url=", "")
                .replace("archive.", "--")
                .replace("credentials_file", "credentials-file");
        quorate(ExitCode.OK, "", Map.of(), "archive restore " + bucket + " restored --nodes 1 --yes");

        try (QuorateServer node = start("restored", List.of("node.join=true"))) {
            assertIterableEquals(
                    ORDERS.lines().toList(),
                    ask(node, "", "read orders/0").lines().toList());
            awaitBackup(node);
        }

        quorate(ExitCode.OK, "", Map.of(), "archive verify " + bucket);
    }

    static Stream<String> recipes() {
        return CodeBlock.of(Path.of("../docs/guides/buckets.md")).stream()
                .filter(block -> block.language().equals("yaml"))
                .map(CodeBlock::text);
    }

    /** Sets the cloud up for a recipe. Returns the options with which a verb uses the recipe, with addresses and files of the test. */
    private static String follow(String recipe) throws IOException {
        Path file = Files.writeString(directory.resolve("recipe.yaml"), recipe);
        ObjectStore store = ArchiveConfig.of(NodeConfigLoader.effective(Optional.of(file), Map.of(), List.of()))
                .orElseThrow()
                .store()
                .orElseThrow();
        Path keys = Files.writeString(
                directory.resolve("keys"),
                "aws_access_key_id = a\naws_secret_access_key = " + StandInCloud.SECRET + "\nazure_storage_key = "
                        + Azurite.KEY);
        cloud.isReadOnly = false;
        cloud.isOnlyProxy = store.proxy().isPresent();
        cloud.demanded = store.kmsKey()
                .map(key -> Map.of(
                        "x-amz-server-side-encryption", "aws:kms", "x-amz-server-side-encryption-aws-kms-key-id", key))
                .orElse(Map.of());
        return " --config " + file + " --endpoint " + cloud.endpointOf(store.service())
                + (store.credentialsFile().isPresent() ? " --credentials-file " + keys : "")
                + (store.proxy().isPresent() ? " --proxy " + cloud.address() : "");
    }

    @ParameterizedTest
    @MethodSource("recipes")
    @DisplayName(
            "passes the check with each recipe of the manual; a reader can verify and rehearse, and is told which right a node lacks")
    void recipe(String recipe) throws IOException {
        String options = follow(recipe);

        quorate(ExitCode.OK, "", cloud.environment(), "archive check" + options);

        cloud.isReadOnly = true;
        quorate(ExitCode.OK, "", cloud.environment(), "archive verify" + options);
        String rehearsal = quorate(
                ExitCode.OK, "", cloud.environment(), "archive rehearse -o json --scratch " + directory + options);
        assertTrue(rehearsal.replace(" ", "").contains("\"records\":20000"), rehearsal);
        String right = recipe.contains("gs://")
                ? "roles/storage.objectUser"
                : recipe.contains("azure://") ? "Data Contributor" : "s3:ListBucket";
        String refusal = quorate(ExitCode.UNHEALTHY, "", cloud.environment(), "archive check" + options);
        assertTrue(refusal.contains(right), refusal);
    }

    @ParameterizedTest
    @CsvSource({
        "x-amz-server-side-encryption, AES256, set archive.encryption to AES256",
        "x-amz-server-side-encryption, aws:kms, set archive.encryption to aws:kms",
        "x-amz-server-side-encryption-aws-kms-key-id, alias/a, archive.kms_key"
    })
    @DisplayName("finds out in the check which encryption a bucket's policy demands")
    void policy(String header, String value, String cure) throws IOException {
        String options = follow("archive: {url: 's3://backups/policy', region: r, credentials: web-identity}");
        cloud.demanded = Map.of(header, value);

        String refusal = quorate(ExitCode.UNHEALTHY, "", cloud.environment(), "archive check" + options);

        assertTrue(refusal.contains(cure), refusal);
        assertEquals(
                List.of(), minio.open("", "archive.url=s3://backups/policy").list("", ""));
    }

    @Nested
    @DisplayName("has a bucket in Azurite")
    class InAzurite extends BucketContract {
        private final String prefix = "tests/" + UUID.randomUUID();

        @Override
        protected Bucket open() {
            return CloudsTest.open(azurite.settings(prefix));
        }

        @Override
        protected boolean showsRemains() {
            return false;
        }

        @Test
        @DisplayName("that does not exist is ABSENT, and does not say that an object is missing")
        void noContainer() {
            bucket = CloudsTest.open(azurite.settings(prefix), "archive.url=azure://shop/other");

            assertFails(Kind.ABSENT, () -> bucket.get("a/object", 0, 1));
            assertFails(Kind.ABSENT, () -> bucket.list("a/", ""));
            assertFails(Kind.ABSENT, () -> bucket.delete(List.of("a/object")));
        }

        @Test
        @DisplayName("is REFUSING with a wrong key, and works as soon as the file has the right one")
        void credentials() throws IOException {
            Path file = Files.writeString(directory.resolve("changing-key"), "azure_storage_key=b2xk");
            bucket = CloudsTest.open(azurite.settings(prefix), "archive.credentials_file=" + file);
            assertFails(Kind.REFUSING, () -> put("a/object", bytes(3)));

            Files.writeString(file, "AZURE_STORAGE_KEY=" + Azurite.KEY);
            put("a/object", bytes(3));

            assertEquals(List.of("object"), names("a/", ""));
        }
    }
}
