/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** Runs after the archive has been built: {@code .ci/suite sockets}. */
@Tag("sockets")
@DisplayName("The release archive, read-only in a directory with a space in its name, and run by an ordinary user,")
@Timeout(300)
@Execution(ExecutionMode.CONCURRENT)
class ReleaseIT {
    private static Path release;

    /** Where the user is, and may write. */
    private Path home;

    private ReleasedCommand quorate;

    @BeforeAll
    static void unpack(@TempDir Path directory) throws Exception {
        Path archive = only(Path.of("target"), "quorate-*.tar.gz").toAbsolutePath();
        Path place = Files.createDirectory(directory.resolve("my programs"));
        assertEquals("", run("tar", "xzf", archive.toString(), "-C", place.toString()));
        release = only(place, "quorate-*");
        try (Stream<Path> files = Files.walk(release)) {
            for (Path file : files.toList()) {
                boolean mayRun = Files.isDirectory(file) || Files.isExecutable(file);
                Files.setPosixFilePermissions(
                        file, PosixFilePermissions.fromString(mayRun ? "r-xr-xr-x" : "r--r--r--"));
            }
        }
        // JUnit closes its directories to other users.
        Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwxr-xr-x"));
    }

    @BeforeEach
    void makeHome(@TempDir Path directory) throws IOException {
        home = Files.createDirectory(directory.resolve("home"));
        quorate = ReleasedCommand.asOrdinaryUser(release.resolve("bin/quorate"), home);
    }

    @Test
    @DisplayName("prints its version, and the commit of its sources")
    void version() throws Exception {
        String version = release.getFileName().toString().substring("quorate-".length());

        assertTrue(quorate.run("--version").contains(version));
        assertTrue(quorate.run("version", "-o", "json").contains("\"commit\":\"" + commit() + "\""));
    }

    /** The commit that the build has noted. Empty if the sources do not know it. */
    private static String commit() throws IOException {
        return Files.readString(Path.of("target/classes/META-INF/quorate-commit"))
                .strip();
    }

    @Test
    @DisplayName("has the manual and the public .proto files, and no link that leads nowhere")
    void manual() throws IOException {
        assertEquals(filesIn(Path.of("../docs")), filesIn(release.resolve("docs")));
        assertEquals(
                filesIn(Path.of("../proto/src/main/protobuf")).stream()
                        .filter(file -> file.startsWith("quorate/v1"))
                        .toList(),
                filesIn(release.resolve("proto")));

        assertTrue(linksIn(Path.of("README.md")).contains(release.resolve("docs/guides/operations.md")));
        assertTrue(linksIn(Path.of("docs/reference/groups.md"))
                .contains(release.resolve("proto/quorate/v1/group_service.proto")));
        for (Path page : filesIn(release)) {
            if (page.toString().endsWith(".md")) {
                for (Path target : linksIn(page)) {
                    assertTrue(target.startsWith(release) && Files.exists(target), page + " links to " + target);
                }
            }
        }
    }

    private static List<Path> filesIn(Path root) throws IOException {
        try (Stream<Path> files = Files.walk(root)) {
            return files.filter(Files::isRegularFile)
                    .map(root::relativize)
                    .sorted()
                    .toList();
        }
    }

    /** The files that a page of the release links to. Code is left out. */
    private List<Path> linksIn(Path page) throws IOException {
        String prose = Files.readString(release.resolve(page)).replaceAll("(?s)```.*?```", "");
        return Pattern.compile("]\\((?![a-z]+:)([^)#\\s]+)")
                .matcher(prose)
                .results()
                .map(link -> release.resolve(page).resolveSibling(link.group(1)).normalize())
                .toList();
    }

    @Test
    @DisplayName("runs a node with the sample configuration, which answers and stops")
    void runs() throws Exception {
        Files.writeString(home.resolve("one.txt"), "hello\n");

        try (ReleasedCommand.Node node = quorate.startNode(release.resolve("quorate.yaml"))) {
            quorate.run("topic", "create", "orders", "-b", node.address());
            quorate.run("append", "orders", "one.txt", "-b", node.address());
            assertEquals("hello\n", quorate.run("read", "orders", "-b", node.address()));
            String status = quorate.run("cluster", "status", "-o", "json", "-b", node.address());
            assertTrue(status.contains("\"commit\":\"" + commit() + "\""), status);
            assertEquals(0, node.stop());
        }
        assertTrue(
                Files.isDirectory(home.resolve("quorate-data")), "the data are in the working directory of the node");
    }

    @Test
    @DisplayName("runs the training from which the launcher makes the user's archive of classes")
    void trains() throws Exception {
        quorate.run("training");
    }

    @Test
    @DisplayName("starts with an archive of classes as soon as the user has one")
    void startsFast() throws Exception {
        // The build archives all classes of the training, which takes long. Those of one verb show the same here.
        quorate.run(Map.of("QUORATE_CDS", "own"), "--version");

        String loaded =
                quorate.run(Map.of("QUORATE_CDS", "auto", "QUORATE_JAVA_OPTS", "-Xlog:class+load:stdout"), "--version");

        assertEquals(
                List.of("shared objects file"),
                Pattern.compile("io\\.quorate\\.cli\\.Main source: (.*?)( \\(top\\))?\n")
                        .matcher(loaded)
                        .results()
                        .map(source -> source.group(1))
                        .toList());
    }

    @Test
    @DisplayName("restarts a dev cluster with an added node that never joined, and mentions that node")
    void devAfterNodeAdd() throws Exception {
        String[] dev = {"dev", "--nodes", "1", "--port", "0", "--jvm=" + ReleasedCommand.QUICK_COMPILER};
        Process first = quorate.start(dev);
        assertTrue(startedSaying(first).contains("ready in"));
        quorate.run("node", "add", "2=127.0.0.1:1");
        quorate.run("dev", "stop");
        assertEquals(0, first.waitFor());

        Process second = quorate.start(dev);
        String said = startedSaying(second);
        quorate.run("dev", "stop");

        assertTrue(said.contains("node 2 was added and has not joined yet"), said);
    }

    /** The output of {@code quorate dev} until it has started. Reads all of it, so that the process never blocks. */
    private static String startedSaying(Process dev) throws IOException {
        StringBuilder said = new StringBuilder();
        BufferedReader output = dev.inputReader(StandardCharsets.UTF_8);
        String line = output.readLine();
        while (line != null && !line.startsWith("Ctrl-C")) {
            said.append(line).append('\n');
            line = output.readLine();
        }
        return said.toString();
    }

    @Test
    @DisplayName("has the completion scripts that the command prints")
    void completions() throws Exception {
        assertEquals(Files.readString(release.resolve("completions/quorate.bash")), quorate.run("completion", "bash"));
    }

    @Test
    @DisplayName("has the licence, and names each library in it with the library's licence")
    void licences() throws Exception {
        assertTrue(Files.readString(release.resolve("LICENSE")).contains("Apache License"));

        assertEquals(libraries(), namedLibraries());
    }

    /** The names of the jars of others, without their versions. */
    private TreeSet<String> libraries() throws IOException {
        try (Stream<Path> files = Files.list(release.resolve("lib"))) {
            return files.map(file -> file.getFileName().toString())
                    .filter(name -> name.endsWith(".jar") && !name.startsWith("quorate-"))
                    .map(name -> name.replaceFirst("-[0-9].*", ""))
                    .collect(Collectors.toCollection(TreeSet::new));
        }
    }

    /** Those in the first column of the table. */
    private TreeSet<String> namedLibraries() throws IOException {
        String notices = Files.readString(release.resolve("THIRD-PARTY.md"));
        Pattern row = Pattern.compile("^\\| (`.*?) \\| [^ ].* \\|$", Pattern.MULTILINE);
        Pattern name = Pattern.compile("`([^`]+)`");
        return row.matcher(notices)
                .results()
                .flatMap(found -> name.matcher(found.group(1)).results())
                .map((MatchResult found) -> found.group(1))
                .collect(Collectors.toCollection(TreeSet::new));
    }

    @Test
    @DisplayName("has a unit that systemd understands")
    void unit() throws Exception {
        assumeTrue(Files.isExecutable(Path.of("/usr/bin/systemd-analyze")), "there is no systemd-analyze");
        String unit = Files.readString(release.resolve("quorate.service"));
        assertTrue(unit.contains("\nExecStart=/opt/quorate/bin/quorate server "));

        // It also looks whether the command is there.
        Path installed = home.resolve("quorate.service");
        Files.writeString(installed, unit.replace("/opt/quorate/bin/quorate", "/bin/sh"));

        assertEquals("", run("systemd-analyze", "verify", installed.toString()));
    }

    private static Path only(Path directory, String pattern) throws IOException {
        List<Path> found = new ArrayList<>();
        try (var matches = Files.newDirectoryStream(directory, pattern)) {
            matches.forEach(found::add);
        }
        assertEquals(1, found.size(), () -> directory + " has " + found);
        return found.get(0);
    }

    private static String run(String... command) throws IOException, InterruptedException {
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        try (InputStream output = process.getInputStream()) {
            String text = new String(output.readAllBytes(), StandardCharsets.UTF_8);
            assertEquals(0, process.waitFor(), text);
            return text;
        }
    }
}
