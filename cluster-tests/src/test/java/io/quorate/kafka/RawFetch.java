/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import io.quorate.client.grpc.DirectChannels;
import io.quorate.testkit.TestCluster;
import io.quorate.v1.AppendRequest;
import io.quorate.v1.LogServiceGrpc;
import io.quorate.wire.BatchCompressor;
import io.quorate.wire.RecordBatchBuilder;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsTopic;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.ListOffsetsResponseData.ListOffsetsPartitionResponse;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.serialization.StringDeserializer;

/** Builds the requests of readers and takes their responses apart. Kafka's own code decodes the batches. */
public final class RawFetch {
    /** The newest version of Fetch that names topics. */
    public static final int BY_NAME = 12;

    static final int NEWEST = 18;

    private RawFetch() {}

    /** A request without a session that does not wait. */
    public static FetchRequestData fetch(String topic, FetchPartition... partitions) {
        FetchRequestData request = new FetchRequestData().setMinBytes(1);
        request.topics().add(new FetchTopic().setTopic(topic).setPartitions(List.of(partitions)));
        return request;
    }

    /** Makes the request fit for all versions. */
    static FetchRequestData withIds(RawClient client, FetchRequestData request) {
        request.topics().forEach(topic -> topic.setTopicId(idOf(client, topic.topic())));
        return request;
    }

    static Uuid idOf(RawClient client, String topic) {
        MetadataRequestData request = new MetadataRequestData()
                .setAllowAutoTopicCreation(false)
                .setTopics(List.of(new MetadataRequestData.MetadataRequestTopic().setName(topic)));
        return client.call(request, 12, MetadataResponseData.class)
                .topics()
                .find(topic)
                .topicId();
    }

    public static FetchPartition at(int partition, long offset) {
        return new FetchPartition()
                .setPartition(partition)
                .setFetchOffset(offset)
                .setPartitionMaxBytes(1 << 20);
    }

    public static FetchResponseData call(RawClient client, FetchRequestData request) {
        return client.call(request, BY_NAME, FetchResponseData.class);
    }

    static List<PartitionData> partitions(FetchResponseData response) {
        return response.responses().stream()
                .flatMap(topic -> topic.partitions().stream())
                .toList();
    }

    public static PartitionData only(FetchResponseData response) {
        assertEquals(1, partitions(response).size(), response::toString);
        return partitions(response).get(0);
    }

    static Errors error(PartitionData partition) {
        return Errors.forCode(partition.errorCode());
    }

    /** Verifies that the batches are whole, and have the right checksums. */
    static List<RecordBatch> batches(PartitionData partition) {
        assertEquals(Errors.NONE, error(partition));
        MemoryRecords records = (MemoryRecords) partition.records();
        assertEquals(records.sizeInBytes(), records.validBytes(), "whole batches");
        List<RecordBatch> batches = new ArrayList<>();
        records.batches().forEach(batches::add);
        batches.forEach(RecordBatch::ensureValid);
        return batches;
    }

    static List<Record> records(PartitionData partition) {
        List<Record> records = new ArrayList<>();
        batches(partition).forEach(batch -> batch.forEach(records::add));
        return records;
    }

    public static List<Long> offsets(PartitionData partition) {
        return records(partition).stream().map(Record::offset).toList();
    }

    static ListOffsetsRequestData listOffsets(String topic, ListOffsetsPartition... partitions) {
        return new ListOffsetsRequestData()
                .setReplicaId(-1)
                .setTopics(List.of(new ListOffsetsTopic().setName(topic).setPartitions(List.of(partitions))));
    }

    /** Asks about partition 0. */
    static ListOffsetsPartitionResponse offsetAt(RawClient client, String topic, long timestamp, int version) {
        ListOffsetsRequestData request = listOffsets(topic, new ListOffsetsPartition().setTimestamp(timestamp));
        return client.call(request, version, ListOffsetsResponseData.class)
                .topics()
                .get(0)
                .partitions()
                .get(0);
    }

    /** Kafka's own consumer at the start of partition 0. It fails instead of moving to another offset. */
    static KafkaConsumer<String, String> consumer(TestCluster cluster, String topic, Map<String, Object> settings) {
        Map<String, Object> config = new HashMap<>(settings);
        config.put("bootstrap.servers", cluster.kafkaAddress());
        config.put("auto.offset.reset", "none");
        config.put("fetch.max.wait.ms", 50);
        KafkaConsumer<String, String> consumer =
                new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
        consumer.assign(List.of(new TopicPartition(topic, 0)));
        consumer.seek(new TopicPartition(topic, 0), 0);
        return consumer;
    }

    /** A batch of version 2 with one record for each timestamp. */
    static byte[] batch(int valueBytes, long... timestamps) {
        RecordBatchBuilder batch = RecordBatchBuilder.version2(0, BatchCompressor.NONE);
        for (long timestamp : timestamps) {
            batch.append(timestamp, null, new byte[valueBytes]);
        }
        return batch.build(0, 0, 0);
    }

    /** Stores exactly these batches, over gRPC. */
    static void append(TestCluster cluster, String topic, int partition, List<byte[]> batches) {
        try (DirectChannels channels = new DirectChannels(cluster.clientConfig())) {
            LogServiceGrpc.LogServiceBlockingStub leader = LogServiceGrpc.newBlockingStub(
                    channels.to(cluster.leader(topic, partition).address()));
            for (byte[] batch : batches) {
                var _ = leader.append(AppendRequest.newBuilder()
                        .setTopic(topic)
                        .setPartition(partition)
                        .setBatch(ByteString.copyFrom(batch))
                        .build());
            }
        }
    }
}
