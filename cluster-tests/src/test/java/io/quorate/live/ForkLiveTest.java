/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.live;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.live.QuorateProcess.Outcome;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Tag("scenarios")
@DisplayName("A fork of a running node")
@Timeout(300)
class ForkLiveTest {

    @TempDir
    Path directory;

    private LoneNode node(String clusterId, Path archive) throws IOException {
        Path own = Files.createDirectory(directory.resolve(clusterId));
        return new LoneNode(ShippedLauncher.in(own), own)
                .set("cluster.id", clusterId)
                .set("archive.url", archive)
                .set("archive.interval_ms", 200);
    }

    private static void append(LoneNode node, String line) throws IOException {
        node.succeeds(
                "append", "orders", Files.writeString(node.file("line"), line).toString());
    }

    @Test
    @DisplayName("has the source's records, and then each goes on by itself in the same archive")
    void fork() throws IOException {
        Path archive = Files.createDirectory(directory.resolve("archive"));
        try (LoneNode source = node("source", archive).startInThisJvm();
                LoneNode fork = node("fork", archive)) {
            source.succeeds("topic", "create", "orders", "--partitions", "1");
            append(source, "both\n");
            String url = archive.toString();
            source.awaitAnswer("orders +1 +1 +1 ", "archive", "restore", url, fork.get("data.dir"), "--dry-run");

            Outcome restored =
                    fork.quorateBeside("archive", "restore", url, fork.get("data.dir"), "--cluster-id", "fork");
            assertEquals(0, restored.exitCode(), restored::toString);
            fork.startInThisJvm();
            append(fork, "fork\n");
            append(source, "source\n");

            assertEquals("both\nfork\n", fork.succeeds("read", "orders"));
            assertEquals("both\nsource\n", source.succeeds("read", "orders"));
            fork.awaitAnswer("(?s)fork\t.*source\t", "archive", "list", url);
        }
    }
}
