/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.source;

import static io.quorate.kafka.source.OpenSource.awaitCopied;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.client.LogRecord;
import io.quorate.client.Producer;
import io.quorate.client.ProducerConfig;
import io.quorate.client.link.LinkConfig;
import io.quorate.live.Await;
import io.quorate.testkit.TestCluster;
import io.quorate.testkit.TestClusterConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("kafka")
@DisplayName("A link whose source has a node that is cut off from its peers")
class CutOffSourceTest {
    @Test
    @DisplayName("goes on with the other nodes, although that node is its first address and still answers")
    void leavesTheNode(@TempDir Path directory) throws IOException {
        TestClusterConfig linked = TestClusterConfig.ofNodes(1).withSetting("links.sources_dir", directory.toString());
        try (TestCluster old = TestCluster.start(3);
                TestCluster here = TestCluster.start(linked)) {
            old.createTopic("orders", 1);
            Files.writeString(directory.resolve("old.properties"), "bootstrap.servers=" + old.kafkaAddress());
            assertEquals(
                    List.of(),
                    here.client()
                            .links()
                            .create("old", LinkConfig.NONE.withAllTopics(true))
                            .problems());
            awaitCopied(here);

            old.node(1).isolate();
            try (Producer producer = old.client().producer("orders", ProducerConfig.DEFAULT)) {
                producer.send(LogRecord.of(new byte[1])).join();
            }
            Await.until(
                    "the node has noticed the cut",
                    Await.HANG,
                    () -> old.client().admin().describeCluster(old.node(1).address()).localGroups().stream()
                            .allMatch(group -> group.leaderId() == 0));

            awaitCopied(here);
            assertEquals(1, here.client().admin().tail("orders", 0).highWatermark());
        }
    }
}
