/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.live;

import io.quorate.ReleasedBuild;
import io.quorate.client.Admin.PartitionInfo;
import io.quorate.client.QuorateClient;
import java.nio.file.Path;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** The release has no failure detector, so its nodes and those of this build find a lost leader in different ways. */
@Tag("releases")
@DisplayName("A cluster with nodes of feature level 2 and of this build")
class MixedFailoverLiveTest {
    private static final int RATE = 1_000;

    private LiveCluster cluster;
    private QuorateClient client;
    private int topics;

    @Test
    @DisplayName("replaces a frozen or killed leader of either version, and keeps all it has acknowledged")
    void failsOver(@TempDir(cleanup = CleanupMode.ON_SUCCESS) Path directory) throws InterruptedException {
        try (LiveCluster started =
                        LiveCluster.start(directory, 3, LiveCluster.SLOW_TICKS, ReleasedBuild.THIRD.launcher());
                QuorateClient connected = started.connect()) {
            cluster = started;
            client = connected;

            killAndUpgrade(1);
            // Only node 1 runs this build.
            freeze(1);
            freeze(2);
            killAndUpgrade(2);
            // Only node 3 runs the release.
            freeze(1);
            killAndUpgrade(1);
            freeze(3);
            killAndUpgrade(3);
        }
    }

    private void freeze(int id) throws InterruptedException {
        QuorateProcess process = cluster.node(id).process();
        failOver(id, process::pause, process::resume);
    }

    private void killAndUpgrade(int id) throws InterruptedException {
        LiveCluster.Node node = cluster.node(id);
        failOver(id, node.process()::kill, () -> node.start(QuorateProcess.usualLauncher()));
    }

    /** Each fault gets a new topic, because the node leads one of its partitions at once. */
    private void failOver(int id, Runnable fault, Runnable cure) throws InterruptedException {
        String topic = "orders-" + ++topics;
        client.admin().createTopic(topic, 3, 3);
        PartitionInfo led = Await.value(
                "node " + id + " leads a partition of " + topic,
                Await.HANG,
                () -> client.admin().describeTopic(topic).partitions().stream()
                        .filter(partition -> partition.leaderId() == id)
                        .findFirst());
        try (NumberedLoad load = NumberedLoad.inBursts(client, topic, led.partition(), RATE)) {
            load.awaitProgress("under node " + id, RATE / 10);

            fault.run();

            cluster.awaitLeader(client, topic, led.partition(), led.generation() + 1);
            load.awaitProgress("without node " + id, RATE / 10);
            cure.run();
            awaitCaughtUp(cluster.node(id), topic, led);
            load.finish();
            load.verify(led.partition());
        }
    }

    /** Otherwise the next fault would take the majority. */
    private void awaitCaughtUp(LiveCluster.Node node, String topic, PartitionInfo partition) {
        long acknowledged = client.admin().tail(topic, partition.partition()).highWatermark();
        Await.until(
                "node " + node.id() + " has caught up",
                Await.HANG,
                () -> client.admin().describeCluster(node.clientAddress()).localGroups().stream()
                        .anyMatch(group ->
                                group.groupId() == partition.groupId() && group.highWatermark() >= acknowledged));
    }
}
