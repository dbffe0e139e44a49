/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.cli.base.ExitCode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@DisplayName("quorate archive check")
class ArchiveCheckTest {
    @TempDir
    Path home;

    @Test
    @DisplayName("tries each kind of request in the directory that a node's configuration names, and leaves nothing")
    void passes() throws IOException {
        Path archive = Files.createDirectory(home.resolve("archive"));
        Files.writeString(home.resolve("node.yaml"), "archive.url: archive\n");

        CliUnderTest.Ran ran = new CliUnderTest(home, Map.of()).run("archive", "check", "--config", "node.yaml");

        assertEquals(0, ran.exitCode(), ran.err());
        assertTrue(
                Pattern.compile("ok +write in parts .*MB/s").matcher(ran.out()).find(), ran.out());
        try (Stream<Path> left = Files.list(archive)) {
            assertEquals(List.of(), left.toList());
        }
    }

    @Test
    @DisplayName("names the step and the cure if the directory in the variable does not exist")
    void absent() {
        CliUnderTest.Ran ran = new CliUnderTest(home, Map.of("QUORATE_ARCHIVE_URL", "mount")).run("archive", "check");

        assertEquals(ExitCode.UNHEALTHY, ran.exitCode());
        assertTrue(ran.err().startsWith("error[ARCHIVE_ABSENT]: connect:"), ran.err());
        assertTrue(ran.err().contains("create or mount it"), ran.err());
    }

    @Test
    @DisplayName("refuses a bucket without named credentials, and a call without an archive")
    void usage() {
        CliUnderTest quorate = new CliUnderTest(home, Map.of());

        CliUnderTest.Ran ran = quorate.run("archive", "check", "s3://logs", "--endpoint", "http://127.0.0.1:1");

        assertEquals(ExitCode.USAGE, ran.exitCode());
        assertTrue(ran.err().contains("archive.url = s3://logs: set archive.credentials"), ran.err());
        assertEquals(ExitCode.USAGE, quorate.run("archive", "check").exitCode());
    }
}
