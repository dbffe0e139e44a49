/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.cli.CliUnderTest.Ran;
import io.quorate.cli.base.Pause;
import io.quorate.node.server.QuorateServer;
import java.nio.file.Path;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Tag("sockets")
@DisplayName("An operator of a tiered topic")
@Timeout(300)
class TieredTopicVerbsTest {
    @TempDir
    Path directory;

    @TempDir
    Path archive;

    private String run(QuorateServer server, String input, String command) {
        Ran ran = new CliUnderTest(directory, Map.of("QUORATE_BOOTSTRAP", server.clientAddress()))
                .withInput(input)
                .run((command + " --timeout 60s").split(" ", -1));
        assertEquals(0, ran.exitCode(), ran::toString);
        return ran.out() + ran.err();
    }

    private void await(QuorateServer server, String command, String regex) {
        while (!Pattern.compile(regex).matcher(run(server, "", command)).find()) {
            Pause.millis(20);
        }
    }

    @Test
    @DisplayName("sees which records are only in the archive, and that the cluster is archived")
    void describe() throws InterruptedException {
        Map<String, String> settings = Map.of(
                "QUORATE_LOG_RETENTION_CHECK_INTERVAL_MS", "50",
                "QUORATE_ARCHIVE_URL", archive.toString(),
                "QUORATE_ARCHIVE_INTERVAL_MS", "200");
        try (QuorateServer server = OneNode.start(directory, settings)) {
            run(
                    server,
                    "",
                    "topic create old --set remote.storage.enable=true --set local.retention.ms=0 --set segment.ms=1000");
            run(server, "a\nb\n", "append old");

            await(server, "topic describe old -o json", "\"firstLocalOffset\":2,\"archiveOnlyBytes\":[1-9]");

            String table = run(server, "", "topic describe old -o table");
            assertTrue(table.matches("(?s).*BYTES ONLY IN THE ARCHIVE\nold/0 +\\d+ +2 +[1-9]\\d*\n.*"), table);
            await(
                    server,
                    "cluster status",
                    "everything until 20\\S+Z is archived in " + Pattern.quote(archive.toString()));
        }
    }
}
