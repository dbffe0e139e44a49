/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.virtual.queues;

import static io.quorate.node.virtual.VirtualCluster.plain;
import static io.quorate.node.virtual.WorkedQueue.offsets;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.node.api.TopicPartition;
import io.quorate.node.cluster.queue.QueueDefinition;
import io.quorate.node.groups.api.GroupOffsets.Target;
import io.quorate.node.groups.api.GroupOffsets.To;
import io.quorate.node.queues.api.QueueAdminApi;
import io.quorate.node.replication.group.GroupName;
import io.quorate.node.virtual.VirtualCluster;
import io.quorate.node.virtual.VirtualCluster.Answer;
import io.quorate.node.virtual.VirtualGroup;
import io.quorate.node.virtual.WorkedQueue;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@DisplayName("A new queue")
class SharedNameTest {
    private final VirtualCluster cluster = VirtualCluster.started(3);
    private final TopicPartition jobs = cluster.topic("jobs");
    private final WorkedQueue queue = new WorkedQueue(cluster, "mail", jobs);

    @BeforeEach
    void fill() {
        cluster.lastingLeader(jobs);
        cluster.append(jobs, plain("a", "b", "c"));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @DisplayName(
            "shares its name with a group that is created at the same moment, and each works and is deleted by itself")
    void createdTogether(boolean groupGoesFirst) {
        new VirtualGroup(cluster, "other").commit(jobs, 1).value();
        cluster.awaitLastingLeaders();
        VirtualGroup group = new VirtualGroup(cluster, "mail");
        // The queue finds its name free, and then waits for the registry.
        cluster.network()
                .drop((from, message) -> QueueOutagesTest.carriesEntries(message, GroupName.METADATA.groupId()));
        Answer<QueueDefinition> created = new Answer<>();
        VirtualCluster.valueOf(cluster.metadataLeader().api().service(QueueAdminApi.class))
                .create("mail", List.of("jobs"), Map.of(), created::take);
        cluster.run(100);
        group.commit(jobs, 1).value();
        cluster.network().drop((from, message) -> false);
        cluster.await("the queue", created::isThere);
        created.value();

        group.commit(jobs, 2).value();

        assertEquals(offsets(0, 3), queue.drain());
        if (groupGoesFirst) {
            group.delete().value();
        }
        queue.reset(new Target("", OptionalInt.empty(), To.OFFSET, 1)).value();
        assertEquals(offsets(1, 3), queue.drain());
        queue.<Boolean>administer((admin, answer) -> admin.delete("mail", answer))
                .value();
        if (!groupGoesFirst) {
            group.delete().value();
        }
        assertEquals(offsets(0, 3), queue.created().drain());
    }
}
