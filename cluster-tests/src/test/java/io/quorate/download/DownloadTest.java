/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.download;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.quorate.live.Await;
import io.quorate.live.LiveCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.jar.JarFile;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the release in the directory {@code -Ddownload}. Without that property, it makes one of the last commit. */
@Tag("download")
@DisplayName("A release, in a directory without the sources,")
class DownloadTest {
    private static final String GIVEN = System.getProperty("download", "");
    private static final Pattern PUBLISHED_PORT = Pattern.compile(":(\\d+):\\d+\"");

    private static final String WRITE_AND_READ = """
            quorate topic create orders --replication-factor 3 --timeout 1m >&2
            echo hello | quorate append orders --timeout 1m >&2
            quorate read orders --timeout 1m
            """;

    @TempDir
    static Path directory;

    private static String version = "0.0.1-rc.1";
    private static String image = "";

    @BeforeAll
    static void download() {
        if (GIVEN.isEmpty()) {
            make();
        } else {
            run("to=$PWD/release; cd \"$ROOT\"; cp -R '" + GIVEN + "' \"$to\"");
            version = run("basename release/*.cdx.json .cdx.json").substring("quorate-".length());
        }
        run("tar xzf release/quorate-$V.tar.gz && tar xzf release/quorate-maven-$V.tar.gz");
        image = run("docker load -i release/quorate-image-$V.tar.gz | sed -n 's/^Loaded image: //p'");
    }

    private static void make() {
        String traces = "git -C \"$ROOT\" status --porcelain; find ~/.m2/repository/io/quorate -type f -ls || true";
        String before = run(traces);
        run("""
                export BASE_IMAGE=${BASE_IMAGE:-$(docker images --format '{{.Repository}}:{{.Tag}}' quorate-base:local)}
                "$ROOT/tools/release" --untested $V release
                docker rmi quorate:$V
                """);
        assertEquals(before, run(traces), "the sources and the local repository of Maven");
    }

    @AfterAll
    static void removeImage() {
        if (GIVEN.isEmpty() && !image.isEmpty()) {
            run("docker rmi " + image);
        }
    }

    @Test
    @DisplayName("has five files, and a checksum that holds for each")
    void checksums() {
        String files = """
                quorate-V.cdx.json
                quorate-V.tar.gz
                quorate-chart-V.tgz
                quorate-image-V.tar.gz
                quorate-maven-V.tar.gz""".replace("V", version);

        assertEquals("SHA256SUMS\n" + files, run("ls -A release"));
        assertEquals(files, run("cd release && sha256sum -c SHA256SUMS | sed 's/: OK$//' | sort"));
    }

    @Test
    @DisplayName("names its version in the command, the image, the chart and the manual, and no snapshot")
    void versions() {
        JsonObject command = json(run("quorate version -o json"));
        JsonObject labels = json(run("docker inspect --format '{{json .Config.Labels}}' " + image));

        assertEquals(version, command.get("version").getAsString());
        assertEquals(
                version,
                json(run("docker run --rm " + image + " version -o json"))
                        .get("version")
                        .getAsString());
        assertTrue(image.endsWith(":" + version), image);
        assertEquals(version, labels.get("org.opencontainers.image.version").getAsString());
        assertEquals(
                command.get("commit").getAsString(),
                labels.get("org.opencontainers.image.revision").getAsString().substring(0, 12));
        assertEquals(
                "appVersion: " + version + "\nversion: " + version,
                run("helm show chart release/quorate-chart-$V.tgz | grep -E '^(appVersion|version):'"));
        assertEquals(
                '"' + image + '"',
                run("helm template log release/quorate-chart-$V.tgz --kube-version 1.34.0"
                        + " | sed -n 's/^ *image: //p' | sort -u"));
        assertEquals("", run("grep -rIl -- '[0-9]-SNAPSHOT' quorate-$V quorate-maven || [ $? = 1 ]"));
    }

    @Test
    @DisplayName("lists each library of the archive among its dependencies")
    void dependencies() throws IOException {
        List<String> listed = json(Files.readString(directory.resolve("release/quorate-" + version + ".cdx.json")))
                .getAsJsonArray("components")
                .asList()
                .stream()
                .map(library -> library.getAsJsonObject().get("name").getAsString() + "-"
                        + library.getAsJsonObject().get("version").getAsString() + ".jar")
                // Guava asks for these annotations, but nothing needs them at run time.
                .filter(jar -> !jar.startsWith("jspecify-"))
                .sorted()
                .toList();

        // The console's jar contains this library.
        assertEquals(
                1,
                listed.stream().filter(name -> name.matches("lit-html-\\d.*")).count());
        assertEquals(
                run("ls quorate-$V/lib | grep '[.]jar$' | grep -vx quorate-cli.jar")
                        .lines()
                        .toList(),
                listed.stream().filter(name -> !name.startsWith("lit-html-")).toList());
    }

    @ParameterizedTest(name = "quorate-{0}")
    @ValueSource(strings = {"client", "testkit", "proto", "raft", "log-store"})
    @DisplayName("has each library that is an API in its version, with sources and Javadoc")
    void libraries(String name) throws IOException {
        Path stem = directory.resolve(
                "quorate-maven/io/quorate/quorate-%1$s/%2$s/quorate-%1$s-%2$s".formatted(name, version));
        try (JarFile classes = new JarFile(stem + ".jar");
                JarFile sources = new JarFile(stem + "-sources.jar");
                JarFile javadoc = new JarFile(stem + "-javadoc.jar")) {
            assertEquals(version, classes.getManifest().getMainAttributes().getValue("Implementation-Version"));
            assertTrue(sources.stream().anyMatch(entry -> entry.getName().endsWith(".java")));
            assertNotNull(javadoc.getEntry("index.html"));
        }
    }

    @Test
    @DisplayName(
            "runs three nodes from its archive, where a Maven project with an empty local repository writes and reads")
    void archiveAndMavenProject() {
        run("""
                cp -R "$ROOT/cluster-tests/programs/application" .
                tar xzf release/quorate-maven-$V.tar.gz -C application
                mvn -B -ntp -q -f application --strict-checksums -Dmaven.repo.local="$PWD/empty" -Dquorate.version=$V \\
                  compile org.apache.maven.plugins:maven-dependency-plugin:3.9.0:copy-dependencies
                """);

        String read = run("""
                quorate dev --port 0 --dir cluster >dev.log 2>&1 &
                trap 'kill $!; wait' EXIT
                until grep -qs '^Ctrl-C' dev.log; do kill -0 $! || { cat dev.log; exit 1; }; sleep 0.2; done
                QUORATE_BOOTSTRAP=$(grep -om1 'QUORATE_BOOTSTRAP=[0-9.:,]*' dev.log | cut -d= -f2)
                export QUORATE_BOOTSTRAP
                java -cp 'application/target/classes:application/target/dependency/*' Application "$QUORATE_BOOTSTRAP"
                """ + WRITE_AND_READ);

        assertEquals("from the cluster\nfrom the test kit\nhello", read);
    }

    @Test
    @DisplayName(
            "runs three nodes from its image with the compose file, which builds nothing, and with a fully trained cache")
    void compose() throws IOException {
        String text = Files.readString(directory.resolve("quorate-" + version + "/deploy/docker-compose.yml"));
        assertTrue(text.contains("image: " + image + "\n"), text);
        assertFalse(text.contains("--build"), text);
        List<String> usual = PUBLISHED_PORT
                .matcher(text)
                .results()
                .map(port -> port.group(1))
                .toList();
        List<Integer> free = LiveCluster.freePorts(usual.size());
        Files.writeString(
                directory.resolve("quorate-" + version + "/deploy/free-ports.yml"),
                Pattern.compile("(?<=:)(" + String.join("|", usual) + ")\\b")
                        .matcher(text.replace("restart: unless-stopped", "restart: \"no\""))
                        .replaceAll(
                                port -> free.get(usual.indexOf(port.group())).toString()));
        String compose = "$(command -v docker-compose || echo docker compose) -p quorate-download-" + free.get(0)
                + " -f quorate-$V/deploy/free-ports.yml ";
        String bootstrap = "export QUORATE_BOOTSTRAP=127.0.0.1:" + free.get(usual.indexOf("7400")) + "\n";

        try {
            run(compose + "up -d");
            Await.slowly(
                    "the cluster is healthy",
                    Duration.ofMinutes(3),
                    () -> shell(bootstrap + "quorate cluster status").exitCode() == 0);

            assertEquals("hello", run(bootstrap + WRITE_AND_READ));
            assertTrue(run(compose + "exec -T n1 cat /proc/1/maps").contains(".aot\n"), "the node has no cache");
            String history = run("docker history --no-trunc " + image);
            assertTrue(history.contains("QUORATE_CDS=create") && !history.contains("QUORATE_CDS=brief"), history);
        } finally {
            run(compose + "down --timeout 0 --volumes");
        }
    }

    @Test
    @DisplayName("installs its chart on Kubernetes with the chart's own image, and that cluster writes and reads")
    void chart() throws IOException {
        assumeTrue(
                shell("[ $(id -u) = 0 ] && grep -q ' cgroup .*memory' /proc/mounts")
                                .exitCode()
                        == 0,
                "the Kubernetes of the tests needs root and cgroup v1");
        Files.writeString(directory.resolve("install"), """
                trap '[ $? = 0 ] || kubectl -n shop get pods,events' EXIT
                until [ -e "$KUBERNETES/ready" ]; do sleep 0.5; done
                {
                  kubectl create namespace shop
                  quorate-$V/deploy/helm/secure -n 3 shop log authority
                  helm -n shop install log release/quorate-chart-$V.tgz --wait --timeout 10m \\
                    --set cpu=100m,javaOptions=-XX:TieredStopAtLevel=1
                } >&2
                kubectl -n shop get secret log-admin -o 'jsonpath={.data.admin}' | base64 -d | cut -d: -f2- >password
                export QUORATE_BOOTSTRAP=log.shop.svc QUORATE_CA_FILE=authority/ca.crt QUORATE_USER=admin QUORATE_PASSWORD_FILE=password
                """ + WRITE_AND_READ);

        String output =
                run("echo " + image + " | \"$ROOT/cluster-tests/programs/kubernetes/run\" bash -euo pipefail install");

        assertTrue(output.lines().anyMatch("hello"::equals), output);
    }

    private static JsonObject json(String text) {
        return JsonParser.parseString(text).getAsJsonObject();
    }

    private static String run(String script) {
        return shell(script).succeeded();
    }

    /** The script runs beside the release, and finds the release's command first. V is the version. */
    private static Script shell(String script) {
        return Script.run(directory, """
                export V=%s QUORATE_CDS=off QUORATE_CONTEXTS_FILE=$PWD/contexts.json
                PATH=$PWD/quorate-$V/bin:$PATH:$ROOT/cluster-tests/programs/kubernetes/target/conda/bin
                """.formatted(version) + script);
    }
}
