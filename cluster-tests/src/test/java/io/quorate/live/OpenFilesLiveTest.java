/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.live;

import io.quorate.client.QuorateClient;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

@Tag("scenarios")
@DisplayName("A node whose process may have 256 files open")
@Timeout(value = 180, unit = TimeUnit.SECONDS)
class OpenFilesLiveTest {
    private static final int FILES = 256;
    private static final int PARTITIONS = 120;
    /** Large enough to go straight into a segment. */
    private static final int RECORD_BYTES = 140_000;

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    @Test
    @DisplayName("stores records in more partitions than can have their files open, and finds them after a kill")
    void morePartitionsThanFiles() {
        try (LiveCluster cluster = LiveCluster.startWithFiles(directory, 1, FILES);
                QuorateClient client = cluster.connect()) {
            client.admin().createTopic("many", PARTITIONS, 1);
            ManyPartitions.appendToEach(client, "many", PARTITIONS, RECORD_BYTES);

            cluster.node(1).process().kill();
            cluster.node(1).startWithFiles(FILES);

            Await.until(
                    "every partition has its record",
                    LiveCluster.START_LIMIT,
                    () -> client.admin().describeCluster().localGroups().stream()
                                    .filter(group -> group.highWatermark() == 1)
                                    .count()
                            == PARTITIONS);
        }
    }
}
