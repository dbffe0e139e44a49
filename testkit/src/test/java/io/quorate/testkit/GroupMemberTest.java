/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.testkit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.LogRecord;
import io.quorate.client.Producer;
import io.quorate.client.ProducerConfig;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import io.quorate.client.consumer.Checkpoint;
import io.quorate.client.consumer.ConsumedRecord;
import io.quorate.client.consumer.Consumer;
import io.quorate.client.consumer.ConsumerConfig;
import io.quorate.client.consumer.ConsumerConfig.CommitMode;
import io.quorate.client.consumer.GroupConsumer;
import io.quorate.client.consumer.PartitionListener;
import io.quorate.client.consumer.TopicPartition;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("sockets")
@DisplayName("A member of a group on a real node")
@WithQuorate
@Timeout(60)
class GroupMemberTest {
    private final List<String> heard = new ArrayList<>();
    private final ConsumerConfig config = ConsumerConfig.DEFAULT.withListener(new PartitionListener() {
        @Override
        public void onRevoked(Consumer consumer, Set<TopicPartition> partitions) {
            heard.add("revoked " + partitions);
            ((GroupConsumer) consumer).commit();
        }

        @Override
        public void onLost(Consumer consumer, Set<TopicPartition> partitions) {
            heard.add("lost " + partitions);
        }
    });
    private TestCluster cluster;

    @BeforeEach
    void use(TestCluster running) {
        cluster = running;
    }

    private void append(String topic) {
        try (Producer producer = cluster.client().producer(topic, ProducerConfig.DEFAULT)) {
            producer.send(LogRecord.of(new byte[1]));
        }
    }

    private static ConsumedRecord next(Consumer consumer) {
        return consumer.poll(Duration.ofMinutes(1)).get(0);
    }

    @ParameterizedTest(name = "with a commit after the deletion: {0}")
    @ValueSource(booleans = {false, true})
    @DisplayName("loses the partitions of a deleted topic, and goes on with its other topic")
    void deletedTopic(boolean commits) {
        String stays = "stays-" + commits;
        String goes = "goes-" + commits;
        cluster.createTopic(stays, 1);
        cluster.createTopic(goes, 1);
        append(goes);
        try (GroupConsumer member = cluster.client().consumer(stays, List.of(stays, goes), config)) {
            next(member);

            cluster.client().admin().deleteTopic(goes);
            if (commits) {
                member.commit();
            }
            while (heard.isEmpty()) {
                member.poll(Duration.ofMillis(5));
            }

            assertEquals(List.of("lost [" + goes + "/0]"), heard);
            append(stays);
            assertEquals(stays, next(member).partition().topic());
        }
    }

    @Test
    @DisplayName("keeps its heir waiting while its handler takes longer than a session")
    void slowPredecessor() {
        Duration session = Duration.ofSeconds(2);
        ConsumerConfig named = config.withInstanceId("worker").withSessionTimeout(session);
        cluster.createTopic("inherited", 1);
        append("inherited");
        try (GroupConsumer old = cluster.client().consumer("static", "inherited", named)) {
            next(old);

            try (GroupConsumer heir = cluster.client().consumer("static", "inherited", named)) {
                assertEquals(List.of(), heir.poll(session.plusSeconds(1)));

                assertEquals(
                        QuorateException.Kind.MEMBER_FENCED,
                        assertThrows(QuorateException.class, () -> next(old)).kind());
                append("inherited");
                assertEquals(1, next(heir).offset());
            }
        }
    }

    @Test
    @WithQuorate(nodes = 3)
    @DisplayName("keeps its session when all its connections die")
    void deadConnections() {
        Duration session = Duration.ofSeconds(6);
        cluster.createTopic("idle", 3);
        try (QuorateClient client = QuorateClient.connect(cluster.uri());
                GroupConsumer member = client.consumer("lasting", "idle", config.withSessionTimeout(session))) {
            while (!member.isCaughtUp()) {
                member.poll(Duration.ofMillis(5));
            }
            // Nothing is left to commit, so only the heartbeats meet the silence.
            member.commit();
            client.admin().describeNodes();
            String id = member.memberId();

            cluster.nodes().forEach(TestNode::dropConnections);
            member.poll(session.plusMillis(500));

            assertTrue(member.fencingToken(new TopicPartition("idle", 0)).isPresent());
            assertEquals(id, member.memberId());
        }
    }

    @Test
    @WithQuorate
    @DisplayName("commits over a new connection long before its next heartbeat")
    void commitOnDeadConnection() {
        cluster.createTopic("committed", 1);
        append("committed");
        ConsumerConfig rare = config.withSessionTimeout(Duration.ofMinutes(5)).withCommitMode(CommitMode.MANUAL);
        try (QuorateClient client = QuorateClient.connect(cluster.uri());
                GroupConsumer member = client.consumer("rare", "committed", rare)) {
            Checkpoint processed = next(member).checkpoint();

            cluster.node(1).dropConnections();
            member.commit();

            assertEquals(
                    Optional.of(processed),
                    client.groups().offsets("rare").get(0).checkpoint());
        }
    }

    @Test
    @DisplayName("joins anew while one of its topics is deleted, goes on with the other, and reads it when it is back")
    void joinsAnewWithoutTopic() {
        cluster.createTopic("kept", 1);
        cluster.createTopic("dropped", 1);
        ConsumerConfig impatient = ConsumerConfig.DEFAULT
                .withProcessingTimeout(Duration.ofSeconds(1))
                .withGapHandler(gap -> {});
        try (GroupConsumer member = cluster.client().consumer("anew", List.of("kept", "dropped"), impatient)) {
            cluster.client().admin().deleteTopic("dropped");
            Patience.untilPresent(
                    () -> Optional.of(cluster.client().groups().describe("anew").members())
                            .filter(List::isEmpty),
                    () -> "the member has not left after its processing timeout");

            append("kept");
            assertEquals("kept", next(member).partition().topic());

            cluster.createTopic("dropped", 1);
            append("dropped");
            assertEquals("dropped", next(member).partition().topic());
        }
    }
}
