/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.oracle;

import static org.apache.kafka.common.message.ApiMessageType.ALTER_PARTITION_REASSIGNMENTS;
import static org.apache.kafka.common.message.ApiMessageType.API_VERSIONS;
import static org.apache.kafka.common.message.ApiMessageType.DESCRIBE_CLUSTER;
import static org.apache.kafka.common.message.ApiMessageType.DESCRIBE_LOG_DIRS;
import static org.apache.kafka.common.message.ApiMessageType.DESCRIBE_QUORUM;
import static org.apache.kafka.common.message.ApiMessageType.ELECT_LEADERS;
import static org.apache.kafka.common.message.ApiMessageType.LIST_PARTITION_REASSIGNMENTS;

import java.util.List;
import java.util.Set;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData.ReassignablePartition;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData.ReassignableTopic;
import org.apache.kafka.common.message.AlterPartitionReassignmentsResponseData;
import org.apache.kafka.common.message.ApiMessageType;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.DescribeClusterRequestData;
import org.apache.kafka.common.message.DescribeClusterResponseData;
import org.apache.kafka.common.message.DescribeLogDirsRequestData;
import org.apache.kafka.common.message.DescribeLogDirsRequestData.DescribableLogDirTopic;
import org.apache.kafka.common.message.DescribeLogDirsResponseData;
import org.apache.kafka.common.message.DescribeQuorumRequestData;
import org.apache.kafka.common.message.DescribeQuorumResponseData;
import org.apache.kafka.common.message.ElectLeadersRequestData;
import org.apache.kafka.common.message.ElectLeadersResponseData;
import org.apache.kafka.common.message.ListPartitionReassignmentsRequestData;
import org.apache.kafka.common.message.ListPartitionReassignmentsRequestData.ListPartitionReassignmentsTopics;
import org.apache.kafka.common.message.ListPartitionReassignmentsResponseData;

/** Asks about versions, nodes, disks and the quorum, and for elections and reassignments. */
final class Cluster implements Story {
    private static final String SERVED = "requests and features";
    private static final String FEATURES = "group.version|share.version|transaction.version";
    private static final String NOT_SERVED =
            ".*(ShareGroupState|Streams|DelegationToken|Telemetry|RaftVoter|Unregister).*|AlterReplicaLogDirs|DescribeTopicPartitions|UpdateFeatures";

    private static final DescribeQuorumRequestData QUORUM =
            new DescribeQuorumRequestData().setTopics(List.of(quorumOf("__cluster_metadata", 0)));

    @Override
    public void play(Trial trial) {
        Twin client = trial.connect();
        Names.create(client, "orders", 2);
        trial.shuffle(
                () -> versions(trial, client),
                () -> nodes(trial, client),
                () -> quorum(trial, client),
                () -> disks(trial, client),
                () -> elect(trial, client),
                () -> reassign(trial, client),
                () -> reassignments(trial, client));
    }

    private static void versions(Trial trial, Twin client) {
        var request =
                new ApiVersionsRequestData().setClientSoftwareName("librdkafka").setClientSoftwareVersion("2.14.0");
        client.ask(
                trial.version(API_VERSIONS),
                request.duplicate().setClientSoftwareName(trial.oneOf("apache-kafka-java", "x", "my client", "")),
                ApiVersionsResponseData.class);

        // From version 5 on, a client names the node that it means to reach.
        var clusters = client.ask(0, new DescribeClusterRequestData(), DescribeClusterResponseData.class);
        boolean isOurs = trial.oneIn(2);
        int node = trial.oneOf(1, 2);
        trial.connect()
                .ask(
                        5,
                        side -> request.duplicate()
                                .setClusterId(isOurs ? clusters.of(side).clusterId() : "another")
                                .setNodeId(node),
                        ApiVersionsResponseData.class);
    }

    private static void nodes(Trial trial, Twin client) {
        int version = trial.version(DESCRIBE_CLUSTER);
        var request = new DescribeClusterRequestData()
                .setIncludeClusterAuthorizedOperations(trial.oneIn(2))
                .setEndpointType(
                        version == 0 ? 1 : trial.oneOf(1, 1, 1, 2, 0, 3).byteValue())
                .setIncludeFencedBrokers(version >= 2 && trial.oneIn(2));
        client.ask(version, request, DescribeClusterResponseData.class);
    }

    private static void quorum(Trial trial, Twin client) {
        var request = new DescribeQuorumRequestData()
                .setTopics(trial.some(() -> quorumOf(trial.oneOf("orders", "__cluster_metadata"), trial.oneOf(0, 1))));
        client.ask(trial.version(DESCRIBE_QUORUM), trial.oneIn(3) ? request : QUORUM, DescribeQuorumResponseData.class);
    }

    private static DescribeQuorumRequestData.TopicData quorumOf(String topic, int partition) {
        return new DescribeQuorumRequestData.TopicData()
                .setTopicName(topic)
                .setPartitions(List.of(new DescribeQuorumRequestData.PartitionData().setPartitionIndex(partition)));
    }

    private static List<Integer> partitions(Trial trial) {
        return trial.some(() -> Names.partition(trial));
    }

    private static void disks(Trial trial, Twin client) {
        var request = new DescribeLogDirsRequestData();
        trial.some(() -> new DescribableLogDirTopic()
                        .setTopic(Names.topic(trial))
                        .setPartitions(partitions(trial)))
                .forEach(request.topics()::add);
        client.ask(
                trial.version(DESCRIBE_LOG_DIRS),
                trial.oneIn(4) ? request.setTopics(null) : request,
                DescribeLogDirsResponseData.class);
    }

    private static void elect(Trial trial, Twin client) {
        int version = trial.version(ELECT_LEADERS);
        var request = new ElectLeadersRequestData()
                .setElectionType(version == 0 ? 0 : trial.oneOf(0, 0, 1, 1, 2).byteValue());
        trial.some(() -> new ElectLeadersRequestData.TopicPartitions()
                        .setTopic(Names.topic(trial))
                        .setPartitions(partitions(trial)))
                .forEach(request.topicPartitions()::add);
        client.ask(
                version, trial.oneIn(4) ? request.setTopicPartitions(null) : request, ElectLeadersResponseData.class);
    }

    private static void reassign(Trial trial, Twin client) {
        int version = trial.version(ALTER_PARTITION_REASSIGNMENTS);
        var request = new AlterPartitionReassignmentsRequestData()
                .setAllowReplicationFactorChange(version == 0 || trial.oneIn(2))
                .setTopics(trial.some(() -> new ReassignableTopic()
                        .setName(trial.oneIn(2) ? "orders" : Names.topic(trial))
                        .setPartitions(trial.some(() -> new ReassignablePartition()
                                .setPartitionIndex(Names.partition(trial))
                                .setReplicas(trial.oneIn(4) ? null : Topics.nodes(trial))))));
        client.ask(version, request, AlterPartitionReassignmentsResponseData.class);
    }

    private static void reassignments(Trial trial, Twin client) {
        var request = new ListPartitionReassignmentsRequestData()
                .setTopics(
                        trial.oneIn(3)
                                ? null
                                : trial.some(() -> new ListPartitionReassignmentsTopics()
                                        .setName(Names.topic(trial))
                                        .setPartitionIndexes(partitions(trial))));
        client.ask(trial.version(LIST_PARTITION_REASSIGNMENTS), request, ListPartitionReassignmentsResponseData.class);
    }

    @Override
    public Set<String> opaque() {
        String quorum = "DescribeQuorum topics.partitions.";
        return Set.of(
                "ApiVersions finalizedFeaturesEpoch",
                "DescribeLogDirs results.logDir",
                "DescribeLogDirs results.totalBytes",
                "DescribeLogDirs results.usableBytes",
                "DescribeLogDirs results.topics.partitions.partitionSize",
                "DescribeQuorum nodes.listeners.name",
                quorum + "leaderEpoch",
                quorum + "highWatermark",
                quorum + "currentVoters.logEndOffset",
                quorum + "currentVoters.lastFetchTimestamp",
                quorum + "currentVoters.lastCaughtUpTimestamp");
    }

    @Override
    public List<Accepted> accepted() {
        return List.of(
                Accepted.answer(
                        SERVED,
                        d -> d.at("ApiVersions apiKeys")
                                && d.quorate().equals(Difference.ABSENT)
                                && nameOf(d).matches(NOT_SERVED)),
                Accepted.answer(
                        SERVED,
                        d -> d.at("ApiVersions apiKeys.maxVersion")
                                && nameOf(d).matches("AddPartitionsToTxn|InitProducerId|ListTransactions")),
                // Kafka offers versions of Produce that it does not take.
                Accepted.answer(
                        SERVED,
                        d -> d.at("ApiVersions apiKeys.minVersion")
                                && (d.quorate().compareTo(d.kafka()) < 0
                                        || nameOf(d).equals("Produce"))),
                Accepted.answer(
                        SERVED,
                        d -> d.at("ApiVersions supportedFeatures", "ApiVersions finalizedFeatures")
                                && d.quorate().equals(Difference.ABSENT)
                                && !d.key().matches(FEATURES)),
                // A feature cannot be switched off. Kafka leaves out of version 3 those that can.
                Accepted.answer(
                        SERVED,
                        d -> d.key().matches(FEATURES)
                                && (d.at("ApiVersions supportedFeatures.minVersion")
                                        || (d.at("ApiVersions supportedFeatures") && d.version() == 3))),
                Accepted.answer(
                        "ApiVersions with an odd name of the client's software",
                        d -> d.request() instanceof ApiVersionsRequestData asked
                                && !asked.clientSoftwareName().matches("[-a-z]+")
                                && d.is("INVALID_REQUEST", "NONE")),
                Accepted.answer(
                        "DescribeQuorum for another partition than that of the metadata",
                        d -> d.request() instanceof DescribeQuorumRequestData asked
                                && !asked.equals(QUORUM)
                                && d.is("NONE", "UNKNOWN_TOPIC_OR_PARTITION")),
                Accepted.answer(
                        "the size of a disk", d -> d.at("DescribeLogDirs results.totalBytes") && d.is("some", -1)),
                Accepted.answer(
                        "a repetition in DescribeConfigs, DescribeLogDirs, ElectLeaders or ListOffsets",
                        d -> d.api().matches("DescribeLogDirs|ElectLeaders")
                                && !d.isError()
                                && (d.requestRepeats() || d.isSecondRow())),
                Accepted.answer(
                        "a topic without results in ElectLeaders",
                        d -> d.at("ElectLeaders replicaElectionResults")
                                && d.kafka().endsWith("partitionResult={}}")
                                && d.quorate().equals(Difference.ABSENT)),
                Accepted.answer(
                        "`AllowReplicationFactorChange` in an answer",
                        d -> d.at("AlterPartitionReassignments allowReplicationFactorChange") && d.is(true, false)));
    }

    private static String nameOf(Difference d) {
        return ApiMessageType.fromApiKey(Short.parseShort(d.key())).name;
    }
}
