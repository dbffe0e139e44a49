/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.wire;

import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData.AddPartitionsToTxnTopic;
import org.apache.kafka.common.message.AlterConfigsRequestData;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData.AlterShareGroupOffsetsRequestTopic;
import org.apache.kafka.common.message.ApiMessageType;
import org.apache.kafka.common.message.CreatePartitionsRequestData;
import org.apache.kafka.common.message.CreatePartitionsRequestData.CreatePartitionsTopic;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableReplicaAssignment;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopicConfig;
import org.apache.kafka.common.message.DescribeLogDirsRequestData;
import org.apache.kafka.common.message.DescribeLogDirsRequestData.DescribableLogDirTopic;
import org.apache.kafka.common.message.DescribeProducersRequestData;
import org.apache.kafka.common.message.DescribeProducersRequestData.TopicRequest;
import org.apache.kafka.common.message.ElectLeadersRequestData;
import org.apache.kafka.common.message.ElectLeadersRequestData.TopicPartitions;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData.JoinGroupRequestProtocol;
import org.apache.kafka.common.message.OffsetDeleteRequestData;
import org.apache.kafka.common.message.OffsetDeleteRequestData.OffsetDeleteRequestTopic;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderTopic;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData.AcknowledgePartition;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData.AcknowledgeTopic;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.message.ShareFetchRequestData.FetchPartition;
import org.apache.kafka.common.message.ShareFetchRequestData.FetchTopic;
import org.apache.kafka.common.protocol.Message;
import org.apache.kafka.common.protocol.types.Schema;
import org.apache.kafka.common.utils.internals.ImplicitLinkedHashCollection;
import org.apache.kafka.common.utils.internals.ImplicitLinkedHashCollection.Element;

/**
 * A list of a request that Kafka's codec would put into a hash table. {@link RequestReader} reads it instead, and fills the
 * table with {@link KeyedRows}. No list of another kind may come before it in its message.
 *
 * @param field its name in the schema
 * @param rowSchemas by version; empty unless there are inner lists
 * @param inner the keyed lists of each row, in their order
 * @param <M> the message that has the list
 * @param <E> a row
 */
record KeyedList<M, E extends Message & Element>(
        String field,
        Supplier<E> newRow,
        BiConsumer<M, List<E>> fill,
        List<Schema> rowSchemas,
        List<KeyedList<E, ?>> inner) {
    private static final KeyedList<CreatableTopic, CreatableReplicaAssignment> ASSIGNMENTS = numbered(
            "assignments",
            CreatableTopic::assignments,
            CreatableReplicaAssignment::new,
            CreatableReplicaAssignment::partitionIndex,
            CreatableReplicaAssignment::setPartitionIndex);

    private static final KeyedList<CreatableTopic, CreatableTopicConfig> CONFIGS = named(
            "configs",
            CreatableTopic::configs,
            CreatableTopicConfig::new,
            CreatableTopicConfig::name,
            CreatableTopicConfig::setName);

    private static final Map<ApiMessageType, KeyedList<?, ?>> OF_REQUESTS = Map.ofEntries(
            Map.entry(
                    ApiMessageType.PRODUCE,
                    named(
                            "topic_data",
                            ProduceRequestData::topicData,
                            TopicProduceData::new,
                            TopicProduceData::name,
                            TopicProduceData::setName)),
            Map.entry(
                    ApiMessageType.OFFSET_FOR_LEADER_EPOCH,
                    named(
                            "topics",
                            OffsetForLeaderEpochRequestData::topics,
                            OffsetForLeaderTopic::new,
                            OffsetForLeaderTopic::topic,
                            OffsetForLeaderTopic::setTopic)),
            Map.entry(
                    ApiMessageType.CREATE_TOPICS,
                    named(
                                    "topics",
                                    CreateTopicsRequestData::topics,
                                    CreatableTopic::new,
                                    CreatableTopic::name,
                                    CreatableTopic::setName)
                            .with(CreatableTopic.SCHEMAS, List.of(ASSIGNMENTS, CONFIGS))),
            Map.entry(
                    ApiMessageType.CREATE_PARTITIONS,
                    named(
                            "topics",
                            CreatePartitionsRequestData::topics,
                            CreatePartitionsTopic::new,
                            CreatePartitionsTopic::name,
                            CreatePartitionsTopic::setName)),
            Map.entry(
                    ApiMessageType.JOIN_GROUP,
                    named(
                            "protocols",
                            JoinGroupRequestData::protocols,
                            JoinGroupRequestProtocol::new,
                            JoinGroupRequestProtocol::name,
                            JoinGroupRequestProtocol::setName)),
            Map.entry(
                    ApiMessageType.OFFSET_DELETE,
                    named(
                            "topics",
                            OffsetDeleteRequestData::topics,
                            OffsetDeleteRequestTopic::new,
                            OffsetDeleteRequestTopic::name,
                            OffsetDeleteRequestTopic::setName)),
            Map.entry(
                    ApiMessageType.SHARE_FETCH,
                    topicsById(
                                    ShareFetchRequestData::topics,
                                    FetchTopic::new,
                                    FetchTopic::topicId,
                                    FetchTopic::setTopicId)
                            .with(
                                    FetchTopic.SCHEMAS,
                                    List.of(numbered(
                                            "partitions",
                                            FetchTopic::partitions,
                                            FetchPartition::new,
                                            FetchPartition::partitionIndex,
                                            FetchPartition::setPartitionIndex)))),
            Map.entry(
                    ApiMessageType.SHARE_ACKNOWLEDGE,
                    topicsById(
                                    ShareAcknowledgeRequestData::topics,
                                    AcknowledgeTopic::new,
                                    AcknowledgeTopic::topicId,
                                    AcknowledgeTopic::setTopicId)
                            .with(
                                    AcknowledgeTopic.SCHEMAS,
                                    List.of(numbered(
                                            "partitions",
                                            AcknowledgeTopic::partitions,
                                            AcknowledgePartition::new,
                                            AcknowledgePartition::partitionIndex,
                                            AcknowledgePartition::setPartitionIndex)))),
            Map.entry(
                    ApiMessageType.ALTER_SHARE_GROUP_OFFSETS,
                    named(
                            "topics",
                            AlterShareGroupOffsetsRequestData::topics,
                            AlterShareGroupOffsetsRequestTopic::new,
                            AlterShareGroupOffsetsRequestTopic::topicName,
                            AlterShareGroupOffsetsRequestTopic::setTopicName)),
            Map.entry(
                    ApiMessageType.DESCRIBE_LOG_DIRS,
                    named(
                            "topics",
                            DescribeLogDirsRequestData::topics,
                            DescribableLogDirTopic::new,
                            DescribableLogDirTopic::topic,
                            DescribableLogDirTopic::setTopic)),
            Map.entry(
                    ApiMessageType.ELECT_LEADERS,
                    named(
                            "topic_partitions",
                            ElectLeadersRequestData::topicPartitions,
                            TopicPartitions::new,
                            TopicPartitions::topic,
                            TopicPartitions::setTopic)),
            Map.entry(
                    ApiMessageType.ALTER_CONFIGS,
                    named(
                                    "resources",
                                    AlterConfigsRequestData::resources,
                                    AlterConfigsRequestData.AlterConfigsResource::new,
                                    AlterConfigsRequestData.AlterConfigsResource::resourceName,
                                    AlterConfigsRequestData.AlterConfigsResource::setResourceName)
                            .with(
                                    AlterConfigsRequestData.AlterConfigsResource.SCHEMAS,
                                    List.of(named(
                                            "configs",
                                            AlterConfigsRequestData.AlterConfigsResource::configs,
                                            AlterConfigsRequestData.AlterableConfig::new,
                                            AlterConfigsRequestData.AlterableConfig::name,
                                            AlterConfigsRequestData.AlterableConfig::setName)))),
            Map.entry(
                    ApiMessageType.INCREMENTAL_ALTER_CONFIGS,
                    named(
                                    "resources",
                                    IncrementalAlterConfigsRequestData::resources,
                                    IncrementalAlterConfigsRequestData.AlterConfigsResource::new,
                                    IncrementalAlterConfigsRequestData.AlterConfigsResource::resourceName,
                                    IncrementalAlterConfigsRequestData.AlterConfigsResource::setResourceName)
                            .with(
                                    IncrementalAlterConfigsRequestData.AlterConfigsResource.SCHEMAS,
                                    List.of(named(
                                            "configs",
                                            IncrementalAlterConfigsRequestData.AlterConfigsResource::configs,
                                            IncrementalAlterConfigsRequestData.AlterableConfig::new,
                                            IncrementalAlterConfigsRequestData.AlterableConfig::name,
                                            IncrementalAlterConfigsRequestData.AlterableConfig::setName)))),
            Map.entry(
                    ApiMessageType.DESCRIBE_PRODUCERS,
                    named(
                            "topics",
                            DescribeProducersRequestData::topics,
                            TopicRequest::new,
                            TopicRequest::name,
                            TopicRequest::setName)),
            Map.entry(
                    ApiMessageType.ADD_PARTITIONS_TO_TXN,
                    named(
                            "v3_and_below_topics",
                            AddPartitionsToTxnRequestData::v3AndBelowTopics,
                            AddPartitionsToTxnTopic::new,
                            AddPartitionsToTxnTopic::name,
                            AddPartitionsToTxnTopic::setName)));

    /** Returns the keyed lists at the top of the API's request. */
    @SuppressWarnings("unchecked") // The caller has a request of this API.
    static <M> List<KeyedList<M, ?>> of(ApiMessageType api) {
        KeyedList<M, ?> list = (KeyedList<M, ?>) OF_REQUESTS.get(api);
        return list == null ? List.of() : List.of(list);
    }

    private static <M, E extends Message & Element> KeyedList<M, E> named(
            String field,
            Function<M, ImplicitLinkedHashCollection<E>> table,
            Supplier<E> newRow,
            Function<E, String> name,
            BiConsumer<E, String> setName) {
        return new KeyedList<>(
                field,
                newRow,
                (message, rows) -> KeyedRows.fillByName(table.apply(message), rows, name, setName),
                List.of(),
                List.of());
    }

    private static <M, E extends Message & Element> KeyedList<M, E> numbered(
            String field,
            Function<M, ImplicitLinkedHashCollection<E>> table,
            Supplier<E> newRow,
            Function<E, Integer> number,
            BiConsumer<E, Integer> setNumber) {
        return new KeyedList<>(
                field,
                newRow,
                (message, rows) -> KeyedRows.fillByNumber(table.apply(message), rows, number, setNumber),
                List.of(),
                List.of());
    }

    private static <M, E extends Message & Element> KeyedList<M, E> topicsById(
            Function<M, ImplicitLinkedHashCollection<E>> table,
            Supplier<E> newRow,
            Function<E, Uuid> id,
            BiConsumer<E, Uuid> setId) {
        return new KeyedList<>(
                "topics",
                newRow,
                (message, rows) -> KeyedRows.fillById(table.apply(message), rows, id, setId),
                List.of(),
                List.of());
    }

    private KeyedList<M, E> with(Schema[] schemas, List<KeyedList<E, ?>> lists) {
        return new KeyedList<>(field, newRow, fill, Arrays.asList(schemas), lists);
    }
}
