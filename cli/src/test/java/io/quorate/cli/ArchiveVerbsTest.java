/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.cli.CliUnderTest.Ran;
import io.quorate.cli.base.ExitCode;
import io.quorate.cli.base.Pause;
import io.quorate.node.server.QuorateServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Tag("sockets")
@DisplayName("With the archive of a stopped node,")
@Timeout(120)
class ArchiveVerbsTest {

    @TempDir
    Path directory;

    private Ran run(String... arguments) {
        return new CliUnderTest(directory, Map.of()).run(arguments);
    }

    @Test
    @DisplayName("list shows its times, and verify finds it intact until a byte changes")
    void listAndVerify() throws IOException, InterruptedException {
        Path archive = Files.createDirectory(directory.resolve("archive"));
        assertEquals(ExitCode.NOT_FOUND, run("archive", "verify", "archive").exitCode());
        try (QuorateServer server = OneNode.start(
                directory, Map.of("QUORATE_ARCHIVE_URL", archive.toString(), "QUORATE_ARCHIVE_INTERVAL_MS", "100"))) {
            while (!run("archive", "list", "archive", "-o", "json").out().contains("until")) {
                Pause.millis(20);
            }
        }
        assertTrue(run("archive", "verify", "archive").out().startsWith("intact"));

        Path pack;
        try (Stream<Path> files = Files.walk(archive)) {
            pack = files.filter(file -> file.toString().endsWith(".pack"))
                    .findFirst()
                    .orElseThrow();
        }
        byte[] bytes = Files.readAllBytes(pack);
        bytes[100] ^= 1;
        Files.write(pack, bytes);

        Ran damaged = run("archive", "verify", "archive");
        assertEquals(ExitCode.UNHEALTHY, damaged.exitCode());
        assertTrue(damaged.out().contains(pack.getFileName() + ": CORRUPT"), damaged::out);
    }
}
