/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A script in place of Java prints its locale and its arguments. */
@DisplayName("bin/quorate")
class LauncherTest {
    private static final Path LAUNCHER = Path.of("..", "bin", "quorate");

    private static final String STAND_IN = """
            #!/bin/sh
            for argument; do
                case $argument in -XX:SharedArchiveFile=*.new) : >"${argument#*=}" ;; esac
            done
            printf '%s\\n' "LC_ALL=${LC_ALL:-}" "$@"
            """;

    @TempDir
    Path home;

    private Path launcher;

    private record Ran(int exitCode, List<String> lines) {}

    @BeforeEach
    void install() throws IOException {
        Files.createDirectories(home.resolve("bin"));
        Files.createDirectories(home.resolve("lib"));
        Files.createFile(home.resolve("lib/quorate-cli.jar"));
        Files.createDirectories(home.resolve("jdk/bin"));
        Files.writeString(home.resolve("jdk/release"), "JAVA_VERSION=\"17.0.1\"\n");
        launcher = Files.copy(LAUNCHER, home.resolve("bin/quorate"));
        executable(Files.writeString(home.resolve("jdk/bin/java"), STAND_IN));
    }

    @ParameterizedTest(name = "{0} is {1}")
    @CsvSource({
        "512m,-Xmx512m",
        "512MiB,-Xmx512m",
        "512 mb,-Xmx512m",
        "1GB,-Xmx1g",
        "1Gi,-Xmx1g",
        "400000k,-Xmx400000k",
        "536870912,-Xmx536870912"
    })
    @DisplayName("accepts the usual ways to write the heap size of a server")
    void heap(String text, String option) throws Exception {
        assertTrue(run(Map.of("QUORATE_HEAP", text), "server").lines().contains(option));
    }

    @ParameterizedTest
    @CsvSource({"lots", "1.5GiB", "GiB", "512 parsecs"})
    @DisplayName("refuses an invalid heap size itself, before it starts Java")
    void noHeap(String text) throws Exception {
        Ran ran = run(Map.of("QUORATE_HEAP", text), "server");

        assertEquals(2, ran.exitCode());
        assertEquals(
                "error[CONFIG]: QUORATE_HEAP is \"" + text + "\", which is not a size",
                ran.lines().get(0));
    }

    @ParameterizedTest(name = "LC_ALL={0} LANG={1} becomes LC_ALL={2}")
    @CsvSource({
        "'','',C.UTF-8",
        "'',C,C.UTF-8",
        "POSIX,de_DE.UTF-8,C.UTF-8",
        "'',de_DE.UTF-8,''",
        "en_US.UTF-8,C,en_US.UTF-8"
    })
    @DisplayName("chooses a locale in which Java can read every file name and argument")
    void locale(String all, String lang, String expected) throws Exception {
        Ran ran = run(Map.of("LC_ALL", all, "LANG", lang), "append", "журнал", "§");

        assertEquals("LC_ALL=" + expected, ran.lines().get(0));
        assertEquals(
                List.of("журнал", "§"),
                ran.lines().subList(ran.lines().size() - 2, ran.lines().size()));
    }

    @Test
    @DisplayName("passes the arguments on unchanged")
    void arguments() throws Exception {
        Ran ran = run(Map.of(), "append", "two words", "", "*");

        assertEquals(
                List.of("append", "two words", "", "*"),
                ran.lines().subList(ran.lines().size() - 4, ran.lines().size()));
    }

    @Test
    @DisplayName("passes on the width of the terminal")
    void columns() throws Exception {
        assumeTrue(Files.isExecutable(Path.of("/usr/bin/script")), "there is no script to make a terminal");
        String typed =
                "stty cols 80; JAVA_HOME='" + home + "/jdk' QUORATE_CDS=off sh '" + home + "/bin/quorate' version";
        Process process = new ProcessBuilder("/usr/bin/script", "-qec", typed, "/dev/null")
                .redirectErrorStream(true)
                .start();
        process.getOutputStream().close();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);

        assertTrue(output.contains("-Dquorate.columns=80"), output);
    }

    @Test
    @DisplayName("passes on the name by which it was called, so that advice can be typed")
    void command() throws Exception {
        assertTrue(run(Map.of(), "dev").lines().contains("-Dquorate.command=" + home.resolve("bin/quorate")));
    }

    @Test
    @DisplayName("uses the class archive only for the jars, place and Java that it was made for")
    void archive() throws Exception {
        Path archive = home.resolve("lib/quorate-java-17.0.1.jsa");
        String option = "-XX:SharedArchiveFile=" + archive;
        assertEquals(0, run(Map.of("QUORATE_CDS", "create"), "training").exitCode());
        assertTrue(run(Map.of(), "version").lines().contains(option));
        assertTrue(run(Map.of(), "server").lines().contains(option));
        assertFalse(run(Map.of("QUORATE_CDS", "off"), "version").lines().contains(option));

        Files.writeString(home.resolve("lib/quorate.jars"), "other\n");
        assertFalse(run(Map.of("QUORATE_CDS", "auto"), "server").lines().contains(option));
        Files.delete(home.resolve("lib/quorate.jars"));
        Files.writeString(home.resolve("jdk/release"), "JAVA_RUNTIME_VERSION=\"17.0.1+2\"\nJAVA_VERSION=\"17.0.1\"\n");
        assertFalse(run(Map.of(), "version").lines().contains(option), "made by another build of Java");
    }

    @Test
    @Timeout(60)
    @DisplayName("makes the class archive of a release with the first command, in the user's cache")
    void ownArchive() throws Exception {
        Path cache = Files.createDirectory(home.resolve("ca che"));
        Map<String, String> environment = Map.of("XDG_CACHE_HOME", cache.toString());
        String option = "-XX:SharedArchiveFile=" + cache.resolve("quorate" + home + "/lib/java-17.0.1.jsa");

        run(environment, "version");
        assertEquals(List.of(), files(cache), "in a source tree, the build makes the archive");

        Files.writeString(home.resolve("lib/quorate.jars"), "123\n");
        run(environment, "server");
        assertEquals(List.of(), files(cache), "a starting node is not slowed down");

        assertFalse(run(environment, "version").lines().contains(option));
        while (!run(environment, "server").lines().contains(option)) {
            Thread.onSpinWait();
        }
        assertTrue(run(environment, "version").lines().contains(option));
    }

    @Test
    @Timeout(60)
    @DisplayName(
            "runs a release from copies of its jars if its path has a space, since Java 17 archives no classes there")
    void directoryWithSpace() throws Exception {
        Path release = home.resolve("my programs");
        Files.createDirectories(release.resolve("lib"));
        Files.createFile(release.resolve("lib/quorate-cli.jar"));
        Files.writeString(release.resolve("lib/quorate.jars"), "123\n");
        launcher = Files.copy(
                LAUNCHER, Files.createDirectory(release.resolve("bin")).resolve("quorate"));
        Path cache = Files.createDirectory(home.resolve("cache"));
        Map<String, String> environment = Map.of("XDG_CACHE_HOME", cache.toString());
        Path copy = cache.resolve("quorate/jars-123/quorate-cli.jar");

        assertTrue(run(environment, "version")
                .lines()
                .contains(release.resolve("lib/quorate-cli.jar").toString()));
        Ran ran = run(environment, "server");
        while (ran.lines().stream().noneMatch(line -> line.startsWith("-XX:SharedArchiveFile="))) {
            ran = run(environment, "server");
        }

        assertTrue(ran.lines().contains(copy.toString()), () -> "not from " + copy);
    }

    private static List<Path> files(Path directory) throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            return files.toList();
        }
    }

    private Ran run(Map<String, String> environment, String... arguments) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(List.of("/bin/sh", launcher.toString()));
        command.addAll(List.of(arguments));
        ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
        builder.environment().keySet().removeIf(name -> name.startsWith("LC_") || name.equals("LANG"));
        // Keeps the cache of the user who runs the tests unchanged.
        builder.environment().put("XDG_CACHE_HOME", home.resolve("none").toString());
        builder.environment().remove("QUORATE_CDS");
        builder.environment().putAll(environment);
        builder.environment().put("JAVA_HOME", home.resolve("jdk").toString());
        Process process = builder.start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        return new Ran(process.waitFor(), output.lines().toList());
    }

    private static void executable(Path file) throws IOException {
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwxr-xr-x"));
    }
}
