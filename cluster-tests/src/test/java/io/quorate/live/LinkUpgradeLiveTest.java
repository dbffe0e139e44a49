/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.live;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import io.quorate.ReleasedBuild;
import io.quorate.client.QuorateClient;
import io.quorate.node.feature.Feature;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("releases")
@DisplayName("A link whose source is being upgraded")
class LinkUpgradeLiveTest {
    @TempDir
    private Path directory;

    @Test
    @DisplayName("is reversed with a new copy of the topics from before the upgrade's end, and of no others")
    void reversal() throws IOException {
        List<String> kafka = LiveCluster.freePorts(3).stream()
                .map(port -> "127.0.0.1:" + port)
                .toList();
        Map<String, String> ofWest = settings("west", kafka.get(2), kafka.get(0));
        ofWest.put("QUORATE_CLUSTER_ID", "west");
        Files.createDirectories(directory.resolve("east"));
        try (LiveCluster east =
                        LiveCluster.start(directory.resolve("east"), 2, Map.of(), ReleasedBuild.FOURTH.launcher());
                LiveCluster west = LiveCluster.start(directory.resolve("west"), 1, ofWest)) {
            run(east, "topic create early --partitions 1");
            Files.writeString(directory.resolve("east").resolve("records"), "first\n");
            run(east, "append early records");

            // Only the upgraded node has a listener for the link.
            upgrade(east.node(1), settings("east", kafka.get(0), kafka.get(2)));
            awaitLinks(west);
            Await.until(
                    "the link",
                    Await.HANG,
                    () -> west.quorate("link", "create", "dr", "--all-topics").exitCode() == 0);
            Await.until(
                    "the copy",
                    Await.HANG,
                    () -> west.quorate("topic", "describe", "early").exitCode() == 0);
            upgrade(east.node(2), settings("east", kafka.get(1), kafka.get(2)));
            awaitLinks(east);
            run(east, "topic create late --partitions 1");
            long early = groupId(east, "early");
            long late = groupId(east, "late");

            run(west, "link reverse dr --yes --source-bootstrap " + east.node(1).clientAddress());

            Await.until("the new copy", Await.HANG, () -> east.quorate("read", "early")
                    .output()
                    .equals("first\n"));
            assertNotEquals(early, groupId(east, "early"));
            assertEquals(late, groupId(east, "late"));
        }
    }

    private Map<String, String> settings(String cluster, String listener, String source) throws IOException {
        Path sources = Files.createDirectories(directory.resolve(cluster).resolve("sources"));
        Files.write(
                sources.resolve("dr.properties"), List.of("bootstrap.servers=" + source, "allow=127.0.0.1:1024-65535"));
        return new TreeMap<>(Map.of("QUORATE_KAFKA_LISTEN", listener, "QUORATE_LINKS_SOURCES_DIR", sources.toString()));
    }

    private static void upgrade(LiveCluster.Node node, Map<String, String> settings) {
        node.stop();
        node.startInThisJvm(settings);
    }

    private static void awaitLinks(LiveCluster cluster) {
        Await.until("the feature level of links", Await.HANG, () -> cluster.quorate("cluster", "status", "-o", "json")
                .output()
                .contains("\"featureLevel\":" + Feature.HIGHEST_LEVEL + ",\"upgrade\":\"\""));
    }

    private static long groupId(LiveCluster cluster, String topic) {
        try (QuorateClient client = cluster.connect()) {
            return client.admin().describeTopic(topic).partitions().get(0).groupId();
        }
    }

    private static void run(LiveCluster cluster, String command) {
        QuorateProcess.Outcome outcome = cluster.quorate(command.split(" "));
        assertEquals(0, outcome.exitCode(), outcome::toString);
    }
}
