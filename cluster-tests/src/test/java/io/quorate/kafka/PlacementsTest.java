/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka;

import static io.quorate.kafka.ConfigsTest.assertRefused;
import static io.quorate.kafka.ConfigsTest.follower;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.Admin.PartitionInfo;
import io.quorate.client.LogRecord;
import io.quorate.client.Producer;
import io.quorate.client.ProducerConfig;
import io.quorate.client.TopicOptions;
import io.quorate.live.Await;
import io.quorate.testkit.TestCluster;
import io.quorate.testkit.TestClusterConfig;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.admin.PartitionReassignment;
import org.apache.kafka.clients.admin.QuorumInfo;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData;
import org.apache.kafka.common.message.AlterPartitionReassignmentsResponseData;
import org.apache.kafka.common.message.ApiMessageType;
import org.apache.kafka.common.message.DeleteRecordsRequestData;
import org.apache.kafka.common.message.DeleteRecordsResponseData;
import org.apache.kafka.common.message.DescribeLogDirsRequestData;
import org.apache.kafka.common.message.DescribeLogDirsResponseData;
import org.apache.kafka.common.message.DescribeQuorumRequestData;
import org.apache.kafka.common.message.DescribeQuorumResponseData;
import org.apache.kafka.common.message.ElectLeadersRequestData;
import org.apache.kafka.common.message.ElectLeadersResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("kafka")
@DisplayName("Kafka's administration of partitions")
class PlacementsTest {
    private static final Duration LIMIT = Duration.ofSeconds(15);
    private static final int RECORD_BYTES = 10_000;

    private static TestCluster cluster;
    private static Admin admin;

    @BeforeAll
    static void start() {
        // The tests name the leaders, so a busy machine must not cause an election.
        cluster = TestCluster.start(TestClusterConfig.ofNodes(3).withSetting("raft.election_timeout_ticks", "100"));
        admin = Admin.create(Map.of("bootstrap.servers", cluster.node(1).kafkaAddress()));
    }

    @AfterEach
    void restore() {
        cluster.restore();
    }

    @AfterAll
    static void stop() {
        admin.close();
        cluster.close();
    }

    /** Creates a topic with one partition and ten records that do not compress. */
    private static TopicPartition filled(String topic, int replicas) {
        cluster.client().admin().createTopic(topic, 1, replicas, TopicOptions.NONE);
        Random random = new Random(1);
        try (Producer producer = cluster.client().producer(topic, ProducerConfig.DEFAULT)) {
            for (int i = 0; i < 10; i++) {
                byte[] value = new byte[RECORD_BYTES];
                random.nextBytes(value);
                producer.send(LogRecord.of(value));
            }
        }
        return new TopicPartition(topic, 0);
    }

    private static PartitionInfo stateOf(TopicPartition partition) {
        return cluster.client().admin().describeCluster().topics().stream()
                .filter(topic -> topic.name().equals(partition.topic()))
                .findFirst()
                .orElseThrow()
                .partitions()
                .get(0);
    }

    private static KafkaFuture<Void> delete(TopicPartition partition, long offset) {
        return admin.deleteRecords(Map.of(partition, RecordsToDelete.beforeOffset(offset)))
                .all();
    }

    private static KafkaFuture<Void> reassign(TopicPartition partition, Integer... nodes) {
        Optional<NewPartitionReassignment> target =
                nodes.length == 0 ? Optional.empty() : Optional.of(new NewPartitionReassignment(List.of(nodes)));
        return admin.alterPartitionReassignments(Map.of(partition, target)).all();
    }

    private static Map<TopicPartition, PartitionReassignment> moves() {
        return admin.listPartitionReassignments()
                .reassignments()
                .toCompletionStage()
                .toCompletableFuture()
                .join();
    }

    private static Errors elect(ElectionType type, TopicPartition partition) throws Exception {
        return admin.electLeaders(type, Set.of(partition))
                .partitions()
                .get()
                .get(partition)
                .map(Errors::forException)
                .orElse(Errors.NONE);
    }

    @Test
    @DisplayName("deletes records up to an offset or the end in every version, but none of a compact topic")
    void deleteRecords() throws Exception {
        TopicPartition partition = filled("trimmed", 3);
        try (RawClient client = new RawClient(cluster.leader("trimmed", 0).kafkaAddress())) {
            for (int version : client.versionsOf(ApiMessageType.DELETE_RECORDS)) {
                DeleteRecordsRequestData request = new DeleteRecordsRequestData()
                        .setTopics(List.of(new DeleteRecordsRequestData.DeleteRecordsTopic()
                                .setName("trimmed")
                                .setPartitions(List.of(
                                        new DeleteRecordsRequestData.DeleteRecordsPartition().setOffset(version + 1),
                                        new DeleteRecordsRequestData.DeleteRecordsPartition().setPartitionIndex(-1)))));

                var results = client.call(request, version, DeleteRecordsResponseData.class)
                        .topics()
                        .find("trimmed")
                        .partitions();

                assertEquals(version + 1, results.find(0).lowWatermark());
                assertEquals(
                        Errors.UNKNOWN_TOPIC_OR_PARTITION.code(),
                        results.find(-1).errorCode());
            }
        }
        assertRefused(Errors.OFFSET_OUT_OF_RANGE, delete(partition, 11));
        assertRefused(Errors.OFFSET_OUT_OF_RANGE, delete(partition, -2));
        assertEquals(3, cluster.client().admin().tail("trimmed", 0).lowWatermark());
        delete(partition, -1).get();
        assertEquals(10, cluster.client().admin().tail("trimmed", 0).lowWatermark());

        cluster.client()
                .admin()
                .createTopic("compact", 1, 3, TopicOptions.NONE.withSetting("cleanup.policy", "compact"));
        assertRefused(Errors.POLICY_VIOLATION, delete(new TopicPartition("compact", 0), -1));
    }

    @Test
    @DisplayName("reports the size of a log in every version, on the node that has it")
    void logDirs() throws Exception {
        TopicPartition partition = filled("sized", 1);
        int holder = stateOf(partition).replicas().get(0);

        admin.describeLogDirs(List.of(1, 2, 3)).allDescriptions().get().forEach((node, directories) -> {
            String path = directories.keySet().iterator().next();
            assertTrue(Files.isDirectory(Path.of(path)), path);
            assertEquals(node == holder, directories.get(path).replicaInfos().containsKey(partition));
        });
        try (RawClient client = new RawClient(cluster.node(holder).kafkaAddress())) {
            for (int version : client.versionsOf(ApiMessageType.DESCRIBE_LOG_DIRS)) {
                DescribeLogDirsRequestData request = new DescribeLogDirsRequestData();
                request.topics()
                        .add(new DescribeLogDirsRequestData.DescribableLogDirTopic()
                                .setTopic("sized")
                                .setPartitions(List.of(0, 7)));

                var topics = client.call(request, version, DescribeLogDirsResponseData.class)
                        .results()
                        .get(0)
                        .topics();

                assertEquals(1, topics.size());
                assertEquals(
                        10.5 * RECORD_BYTES,
                        (double) topics.get(0).partitions().get(0).partitionSize(),
                        0.5 * RECORD_BYTES);
            }
        }
    }

    @Test
    @DisplayName("describes the registry as its leader sees it, in every version and from any node")
    void quorum() throws Exception {
        QuorumInfo quorum = admin.describeMetadataQuorum().quorumInfo().get();
        assertEquals(Set.of(1, 2, 3), quorum.nodes().keySet());

        try (RawClient client = new RawClient(follower(cluster).kafkaAddress())) {
            for (int version : client.versionsOf(ApiMessageType.DESCRIBE_QUORUM)) {
                DescribeQuorumRequestData request = new DescribeQuorumRequestData()
                        .setTopics(List.of(new DescribeQuorumRequestData.TopicData()
                                .setTopicName("__cluster_metadata")
                                .setPartitions(List.of(new DescribeQuorumRequestData.PartitionData()))));

                var registry = client.call(request, version, DescribeQuorumResponseData.class)
                        .topics()
                        .get(0)
                        .partitions()
                        .get(0);

                assertEquals(cluster.registryLeader().id(), registry.leaderId());
                assertEquals(3, registry.currentVoters().size());
                assertTrue(registry.highWatermark() > 1);
                assertTrue(registry.currentVoters().stream()
                                .filter(voter -> voter.logEndOffset() >= registry.highWatermark())
                                .count()
                        >= 2);
            }
        }
    }

    @Test
    @DisplayName("hands a partition to its preferred leader in every version, and elects no unclean leader")
    void elections() throws Exception {
        TopicPartition partition = filled("elected", 3);
        try (RawClient client = new RawClient(follower(cluster).kafkaAddress())) {
            for (int version : client.versionsOf(ApiMessageType.ELECT_LEADERS)) {
                int leader = cluster.leader("elected", 0).id();
                int preferred = leader % 3 + 1;
                reassign(partition, preferred, preferred % 3 + 1, leader).get();
                ElectLeadersRequestData request = new ElectLeadersRequestData();
                request.topicPartitions()
                        .add(new ElectLeadersRequestData.TopicPartitions()
                                .setTopic("elected")
                                .setPartitions(List.of(0)));

                var result = client.call(request, version, ElectLeadersResponseData.class)
                        .replicaElectionResults()
                        .get(0)
                        .partitionResult()
                        .get(0);

                // The nodes also hand over by themselves, and may be first.
                assertTrue(
                        result.errorCode() == 0 || result.errorCode() == Errors.ELECTION_NOT_NEEDED.code(),
                        result::toString);
                assertEquals(preferred, cluster.leader("elected", 0).id());
            }
        }
        assertEquals(Errors.ELECTION_NOT_NEEDED, elect(ElectionType.PREFERRED, partition));
        assertEquals(Errors.ELECTION_NOT_NEEDED, elect(ElectionType.UNCLEAN, partition));
        assertEquals(
                Errors.UNKNOWN_TOPIC_OR_PARTITION, elect(ElectionType.PREFERRED, new TopicPartition("elected", 1)));
        assertFalse(admin.electLeaders(ElectionType.PREFERRED, null)
                .partitions()
                .get()
                .containsKey(partition));
    }

    @Test
    @DisplayName("moves a partition with its records in every version, and refuses nodes that do not fit")
    void reassignment() throws Exception {
        TopicPartition partition = filled("moved", 1);
        try (RawClient client = new RawClient(follower(cluster).kafkaAddress())) {
            for (int version : client.versionsOf(ApiMessageType.ALTER_PARTITION_REASSIGNMENTS)) {
                int target = stateOf(partition).replicas().get(0) % 3 + 1;
                var request = new AlterPartitionReassignmentsRequestData()
                        .setTopics(List.of(new AlterPartitionReassignmentsRequestData.ReassignableTopic()
                                .setName("moved")
                                .setPartitions(
                                        List.of(new AlterPartitionReassignmentsRequestData.ReassignablePartition()
                                                .setReplicas(List.of(target))))));

                var response = client.call(request, version, AlterPartitionReassignmentsResponseData.class);

                assertEquals(0, response.responses().get(0).partitions().get(0).errorCode(), response::toString);
                Await.until("the move ends", LIMIT, () -> moves().isEmpty());
                assertEquals(List.of(target), stateOf(partition).replicas());
            }
        }
        assertEquals(10, cluster.client().admin().tail("moved", 0).highWatermark());
        assertRefused(Errors.NO_REASSIGNMENT_IN_PROGRESS, reassign(partition));
        assertRefused(Errors.INVALID_REPLICA_ASSIGNMENT, reassign(partition, 8));
        assertRefused(Errors.INVALID_REPLICA_ASSIGNMENT, reassign(partition, -1));
        assertTrue(assertRefused(Errors.INVALID_REPLICA_ASSIGNMENT, reassign(partition, 1, 2, 3))
                .contains("--replicas"));
    }

    @Test
    @DisplayName("lists and cancels a move to a node that is down, and cannot make that node a leader")
    void nodeDown() throws Exception {
        TopicPartition stuck = filled("stuck", 1);
        TopicPartition led = filled("led", 3);
        int holder = stateOf(stuck).replicas().get(0);
        int next = holder % 3 + 1;
        int down = next == cluster.registryLeader().id() ? next % 3 + 1 : next;
        cluster.node(down).stop();

        reassign(stuck, down).get();
        PartitionReassignment move = moves().get(stuck);
        assertEquals(
                List.of(List.of(down, holder), List.of(down), List.of(holder)),
                List.of(move.replicas(), move.addingReplicas(), move.removingReplicas()));
        assertEquals(
                Map.of(),
                admin.listPartitionReassignments(Set.of(led)).reassignments().get());
        reassign(stuck).get();

        Await.until("the move is undone", LIMIT, () -> moves().isEmpty());
        assertEquals(List.of(holder), stateOf(stuck).replicas());
        assertEquals(10, cluster.client().admin().tail("stuck", 0).highWatermark());
        reassign(led, down, holder, 6 - down - holder).get();
        assertEquals(Errors.PREFERRED_LEADER_NOT_AVAILABLE, elect(ElectionType.PREFERRED, led));
    }
}
