/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.virtual.links;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.node.api.QueueSetting;
import io.quorate.node.cluster.queue.QueueDefinition;
import io.quorate.node.links.source.ModelSource;
import io.quorate.node.links.source.SourceCalls.Queue;
import io.quorate.node.queues.api.QueueAdminApi;
import io.quorate.node.virtual.VirtualCluster;
import io.quorate.v1.CreateLinkResponse;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("A queue of a link's source")
class LinkedQueuesTest {
    private static final String LOCK = QueueSetting.LOCK_MS.name();
    private static final String START = QueueSetting.START.name();

    private final LinkedCluster linked = new LinkedCluster();
    private final VirtualCluster cluster = linked.cluster;
    private final ModelSource source = linked.source;

    @BeforeEach
    void appendJobs() {
        source.create("jobs", 1).logs.get(0).append("a", "b");
    }

    private void atSource(Map<String, String> settings) {
        source.queues.clear();
        source.queues.add(new Queue("mail", Set.of("jobs", "unselected"), settings));
    }

    private void createHere(List<String> topics, Map<String, String> settings) {
        cluster.<QueueDefinition>askMetadataLeader("a queue", (leader, answer) -> VirtualCluster.valueOf(
                                leader.api().service(QueueAdminApi.class))
                        .create("mail", topics, settings, answer))
                .value();
    }

    private QueueDefinition here() {
        return VirtualCluster.valueOf(cluster.metadataLeader().api().service(QueueAdminApi.class))
                .known("mail")
                .orElseThrow();
    }

    private void assertSkipsNoJob() {
        assertEquals(
                List.of(0L),
                here().pairsOf("jobs").stream()
                        .map(QueueDefinition.Pair::startOffset)
                        .toList());
    }

    @Test
    @DisplayName("is there after a forced promotion, with its latest settings, and begins at the first record")
    void forced() {
        atSource(Map.of(START, "latest", QueueSetting.ORDER.name(), "key", "consumer.session.timeout.ms", "50000"));
        linked.follow();
        cluster.run(7_000);
        atSource(Map.of(LOCK, "20000"));
        cluster.run(32_000);

        source.isDown = true;
        linked.promote(request -> request.setForce(true));

        assertSkipsNoJob();
        assertEquals(
                Map.of(QueueSetting.ORDER.name(), "key", LOCK, "20000"),
                here().settings().given());
    }

    @Test
    @DisplayName("is there after a planned promotion, however new it is")
    void planned() {
        linked.follow();

        atSource(Map.of());
        linked.promote(request -> request);

        assertSkipsNoJob();
    }

    @Test
    @DisplayName("gives all its jobs to a queue that was prepared here, even if that starts at the end")
    void prepared() {
        linked.follow();
        createHere(List.of(), Map.of(START, "latest"));

        atSource(Map.of());
        linked.promote(request -> request);

        assertSkipsNoJob();
    }

    @Test
    @DisplayName("is created without a setting that this cluster refuses, and the link names that")
    void refusedSetting() {
        atSource(Map.of(QueueSetting.DEAD_LETTER_TOPIC.name(), "unselected", LOCK, "20000"));
        linked.follow();

        linked.awaitTrouble("queue \"mail\" lacks a setting of its source");

        assertSkipsNoJob();
        assertEquals(Map.of(LOCK, "20000"), here().settings().given());
    }

    @Test
    @DisplayName("keeps the link from being created if its name belongs to another queue here")
    void takenBeforeLink() {
        cluster.topic("local");
        createHere(List.of("local"), Map.of());
        atSource(Map.of());

        CreateLinkResponse plan = linked.create(request -> request).value();

        assertFalse(plan.getCreated());
        assertTrue(plan.getProblems(0).contains("this cluster has one of that name"), plan::toString);
    }

    @Test
    @DisplayName("stands in the way of a promotion while it cannot be created, and is a risk of a forced one")
    void takenLater() {
        linked.follow();
        cluster.topic("local");
        createHere(List.of("local"), Map.of());
        atSource(Map.of());

        String obstacles = linked.obstacles();
        linked.awaitTrouble("queue \"mail\"");
        String risks = linked.tryPromotion(request -> request.setForce(true).setDryRun(true))
                .value()
                .getRisksList()
                .toString();

        assertTrue(obstacles.contains("queue \"mail\": this cluster has one of that name"), obstacles);
        assertTrue(risks.contains("queue \"mail\""), risks);
        assertEquals(Set.of("local"), here().topics().keySet());
    }
}
