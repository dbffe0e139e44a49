/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.live;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.cli.base.LoopbackPorts;
import io.quorate.kafka.clients.Programs;
import io.quorate.node.config.ArchiveConfig;
import io.quorate.node.config.NodeConfigLoader;
import io.quorate.node.replication.bucket.Bucket;
import io.quorate.node.server.archive.Buckets;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.http.urlconnection.ProxyConfiguration;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.profiles.ProfileFile;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3Client;

/** A store with the interface of S3 and one bucket, in a process of its own on the loopback interface. It needs the suite "archive". */
public final class S3Store implements AutoCloseable {
    public static final String SECRET = "secret-of-the-test";
    private static final String KEY = "key-of-the-test";
    private static final String BUCKET = "archive";

    public enum Kind {
        SEAWEEDFS,
        MINIO
    }

    private final Kind kind;
    private final Path directory;

    /** The first is that of S3. SeaweedFS needs the others for its parts. */
    private final List<Integer> ports = LoopbackPorts.check(Collections.nCopies(8, 0));

    private Process process;

    private S3Store(Kind kind, Path directory) {
        this.kind = kind;
        this.directory = directory;
    }

    /** Returns when the bucket takes objects. */
    public static S3Store start(Kind kind, Path directory) throws IOException {
        S3Store store = new S3Store(kind, Files.createDirectories(directory));
        Files.createDirectories(directory.resolve("data"));
        Files.writeString(
                directory.resolve("credentials"),
                "[default]\naws_access_key_id = " + KEY + "\naws_secret_access_key = " + SECRET + "\n");
        Files.writeString(directory.resolve("users.json"), String.format(Locale.ROOT, """
                {"identities": [{"name": "test", "credentials": [{"accessKey": "%s", "secretKey": "%s"}],
                  "actions": ["Admin", "Read", "Write", "List"]}]}""", KEY, SECRET));
        store.restart();
        return store;
    }

    /** The keys with which a node archives under this prefix, each as {@code key=value}. */
    public List<String> settings(String prefix) {
        return List.of(
                "archive.url=" + url(prefix),
                "archive.endpoint=" + endpoint(),
                "archive.credentials=file",
                "archive.credentials_file=" + directory.resolve("credentials"));
    }

    /** The URL and the options for a verb of {@code quorate archive}. */
    public List<String> arguments(String prefix) {
        return List.of(
                url(prefix), "--endpoint=" + endpoint(), "--credentials-file=" + directory.resolve("credentials"));
    }

    /** @param overrides keys that differ from the {@link #settings} */
    public Bucket open(String prefix, String... overrides) {
        List<String> keys =
                Stream.concat(settings(prefix).stream(), Stream.of(overrides)).toList();
        return Buckets.open(
                ArchiveConfig.of(NodeConfigLoader.effective(Optional.empty(), Map.of(), keys))
                        .orElseThrow(),
                Map.of());
    }

    private static String url(String prefix) {
        return "s3://" + BUCKET + "/" + prefix;
    }

    private URI endpoint() {
        return URI.create("http://" + LoopbackPorts.HOST + ":" + ports.get(0));
    }

    /** Starts the process, with the port and the objects that it has had. */
    public void restart() throws IOException {
        ProcessBuilder builder = new ProcessBuilder(command())
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(
                        directory.resolve("log").toFile()));
        builder.environment().clear();
        builder.environment()
                .putAll(Map.of(
                        "HOME",
                        directory.toString(),
                        "MINIO_ROOT_USER",
                        KEY,
                        "MINIO_ROOT_PASSWORD",
                        SECRET,
                        "MINIO_UPDATE",
                        "off",
                        "MINIO_BROWSER",
                        "off",
                        "MINIO_CALLHOME_ENABLE",
                        "off"));
        process = builder.start();
        try (S3Client s3 = client()) {
            Await.slowly(kind + " takes objects; its log is in " + directory, Await.HANG, () -> {
                if (s3.listBuckets().buckets().isEmpty()) {
                    s3.createBucket(create -> create.bucket(BUCKET));
                }
                // SeaweedFS keeps a small object without its volumes, which are ready last.
                s3.putObject(put -> put.bucket(BUCKET).key("ready"), RequestBody.fromBytes(new byte[1 << 16]));
                s3.deleteObject(delete -> delete.bucket(BUCKET).key("ready"));
                return true;
            });
        } catch (RuntimeException | AssertionError failure) {
            kill();
            throw failure;
        }
    }

    @SuppressWarnings("MixedMutabilityReturnType")
    private List<String> command() {
        if (kind == Kind.MINIO) {
            return List.of(
                    Programs.file("s3/target/conda/bin/minio"),
                    "server",
                    "data",
                    "--address",
                    endpoint().getAuthority());
        }
        List<String> command = new ArrayList<>(List.of(
                Programs.file("s3/target/conda/bin/weed"),
                "server",
                "-dir=data",
                "-ip=" + LoopbackPorts.HOST,
                "-master.telemetry=false",
                "-master.volumeSizeLimitMB=256",
                "-volume.max=64",
                "-filer.localSocket=filer.sock",
                "-s3",
                "-s3.config=users.json",
                "-s3.localSocket=s3.sock",
                "-s3.port.iceberg=0"));
        Iterator<Integer> port = ports.iterator();
        for (String part : List.of("s3", "master", "volume", "filer")) {
            command.add("-" + part + ".port=" + port.next());
            command.add("-" + part + ".port.grpc=" + port.next());
        }
        return command;
    }

    /** Makes a further bucket, which takes requests without a signature. Returns the store's address. */
    URI addPublicBucket(String name) {
        try (S3Client s3 = client()) {
            s3.createBucket(create -> create.bucket(name));
            s3.putBucketPolicy(put -> put.bucket(name).policy("""
                    {"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Principal": {"AWS": ["*"]}, "Action": ["s3:*"],
                      "Resource": ["arn:aws:s3:::NAME", "arn:aws:s3:::NAME/*"]}]}""".replace("NAME", name)));
        }
        return endpoint();
    }

    private S3Client client() {
        return S3Client.builder()
                .endpointOverride(endpoint())
                .forcePathStyle(true)
                .region(Region.US_EAST_1)
                .credentialsProvider(() -> AwsBasicCredentials.create(KEY, SECRET))
                .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
                .httpClient(UrlConnectionHttpClient.builder()
                        .proxyConfiguration(ProxyConfiguration.builder()
                                .useEnvironmentVariablesValues(false)
                                .build())
                        .build())
                .overrideConfiguration(settings ->
                        settings.defaultProfileFile(ProfileFile.aggregator().build()))
                .build();
    }

    /** The store answers nothing until {@link #thaw}, but the kernel goes on to accept connections and bytes. */
    public void freeze() throws IOException {
        signal("STOP");
    }

    public void thaw() throws IOException {
        signal("CONT");
    }

    private void signal(String name) throws IOException {
        Process kill = new ProcessBuilder("sh", "-c", "kill -" + name + " " + process.pid()).start();
        assertEquals(0, kill.onExit().join().exitValue());
    }

    /** Connections are refused until {@link #restart}. */
    public void kill() {
        process.destroyForcibly().onExit().join();
    }

    @Override
    public void close() {
        kill();
    }
}
