/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.cluster;

import static io.quorate.node.cluster.VirtualCluster.marks;
import static io.quorate.node.cluster.VirtualCluster.plain;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.node.api.Result;
import io.quorate.node.api.TopicPartition;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("Repair of a log whose peers have trimmed exactly the entries before the damage")
class RepairAtTrimTest {
    private static final Path LOG = Path.of("/data/groups/1");
    private static final int IN_FIRST_RECORD = 5_000;
    private static final int IN_SECOND_RECORD = 50_000;

    private final VirtualCluster cluster = VirtualCluster.started(3);
    private final TopicPartition orders = cluster.topic("orders");

    private static List<Path> files(VirtualNode node, String suffix) {
        return node.disk().list(LOG).stream()
                .filter(name -> name.endsWith(suffix))
                .sorted()
                .map(LOG::resolve)
                .toList();
    }

    @Test
    @DisplayName("puts the entries back, although no entry follows the damage and the peers' snapshots end before it")
    void damagedEnd() {
        VirtualNode node = cluster.follower(orders);
        while (files(node, ".log").size() < 2) {
            cluster.append(orders, plain("x".repeat(40_000)));
            cluster.run(100);
        }
        long end = cluster.append(orders, plain("x".repeat(40_000))).baseOffset + 1;
        cluster.run(100);
        node.kill();
        // Without a snapshot, the replica does not know that its first segment is committed.
        files(node, ".snapshot").forEach(node.disk()::lose);
        node.disk().corrupt(files(node, ".log").get(1), IN_FIRST_RECORD, 0xff);
        node.disk().corrupt(files(node, ".log").get(1), IN_SECOND_RECORD, 0xff);
        cluster.trim(orders, end - 2).value();
        cluster.run(5_000);

        node.start();

        cluster.await(
                "the replica serves again",
                () -> VirtualCluster.localTail(node, orders) instanceof Result.Ok
                        && marks(node, orders).highWatermark() == end);
        assertEquals(end, cluster.append(orders, plain("more")).baseOffset);
    }
}
