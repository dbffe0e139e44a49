/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.live;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

@DisplayName("A node whose process may have 512 files open")
@Timeout(value = 180, unit = TimeUnit.SECONDS)
class OpenFilesLiveTest {
    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    @Test
    @DisplayName("logs how many partitions fit, refuses a topic that does not fit, and serves the others")
    void fewFiles() {
        try (LiveCluster cluster = LiveCluster.startWithFiles(directory, 1, 512);
                QuorateClient client = cluster.connect(Duration.ofSeconds(20))) {
            assertTrue(cluster.node(1).log().contains("room for 64 partitions"), cluster.logs());
            client.admin().createTopic("first", 60, 1);

            QuorateException refused =
                    assertThrows(QuorateException.class, () -> client.admin().createTopic("second", 60, 1));
            assertEquals("CHANGE_REFUSED", refused.reason());
            assertTrue(refused.getMessage().contains("topic \"second\" does not fit"), refused.getMessage());
            assertTrue(refused.getMessage().contains("512 files"), refused.getMessage());
            assertTrue(
                    client.admin().listTopics().stream()
                            .noneMatch(topic -> topic.name().equals("second")),
                    "nothing of it was made");

            Await.until("every partition has a leader", LiveCluster.START_LIMIT, () -> leaders(client, "first") == 60);
            client.admin().deleteTopic("first");
            Await.until("the next topic fits", LiveCluster.START_LIMIT, () -> {
                client.admin().createTopic("second", 60, 1);
                return true;
            });
            Await.until("all its leaders", LiveCluster.START_LIMIT, () -> leaders(client, "second") == 60);
        }
    }

    @Test
    @DisplayName("serves as many of its partitions as fit after the limit was lowered, and accepts connections")
    void fewerThanBefore() {
        Map<String, String> settings = Map.of("QUORATE_LOG_RETENTION_CHECK_INTERVAL_MS", "200");
        try (LiveCluster cluster = LiveCluster.start(directory, 1, settings)) {
            try (QuorateClient client = cluster.connect(Duration.ofSeconds(20))) {
                client.admin().createTopic("many", 100, 1);
                client.admin().createTopic("more", 50, 1);
            }
            cluster.node(1).process().kill();
            cluster.node(1).startWithFiles(512);

            try (QuorateClient client = cluster.connect(Duration.ofSeconds(20))) {
                Await.until(
                        "as many leaders as files",
                        LiveCluster.START_LIMIT,
                        () -> leaders(client, "many") + leaders(client, "more") == 106);
                client.admin().deleteTopic("many");
                Await.until("all of the others", LiveCluster.START_LIMIT, () -> leaders(client, "more") == 50);
            }
        }
    }

    private static long leaders(QuorateClient client, String topic) {
        return client.admin().describeTopic(topic).partitions().stream()
                .filter(partition -> partition.leaderId() == 1)
                .count();
    }
}
