/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.queues.admin;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.node.cluster.queue.QueueChange;
import io.quorate.node.cluster.queue.QueueDefinition;
import io.quorate.node.replication.group.GroupName;
import io.quorate.node.replication.queue.QueueCopy;
import io.quorate.node.virtual.VirtualCluster;
import io.quorate.node.virtual.WorkedQueue;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("A node's wishes for room")
class QueueCopiesTest {
    @Test
    @DisplayName("pause after a look at the room that has found nothing to ask for, and then go on by themselves")
    void pause() {
        VirtualCluster cluster = VirtualCluster.started(1);
        QueueDefinition queue = new WorkedQueue(cluster, "mail", cluster.topic("jobs"))
                .created()
                .definition();
        GroupName jobs = new GroupName(queue.pairsOf("jobs").get(0).groupId(), "jobs", 0);
        List<QueueChange> proposed = new ArrayList<>();
        QueueCopies copies = new QueueCopies(
                cluster.node(1).sources().node(), QueueLimits.DEFAULT, (change, answer) -> proposed.add(change));
        QueueCopy known = copies.queuesOf(jobs).get(0);
        copies.askForRoom(jobs, known, known.room());
        cluster.run(10);

        copies.askForRoom(jobs, known, 2 * known.room());
        cluster.run(20);
        assertEquals(List.of(), proposed);

        cluster.run(40);
        assertEquals(1, proposed.size());
    }
}
