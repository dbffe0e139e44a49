/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka;

import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData.AlterShareGroupOffsetsRequestPartition;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData.AlterShareGroupOffsetsRequestTopic;
import org.apache.kafka.common.message.DeleteShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.DeleteShareGroupOffsetsRequestData.DeleteShareGroupOffsetsRequestTopic;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData.DescribeShareGroupOffsetsRequestGroup;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData.DescribeShareGroupOffsetsRequestTopic;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData.AcknowledgePartition;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData.AcknowledgeTopic;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.message.ShareFetchRequestData.FetchPartition;
import org.apache.kafka.common.message.ShareFetchRequestData.FetchTopic;
import org.apache.kafka.common.message.ShareGroupDescribeRequestData;
import org.apache.kafka.common.message.ShareGroupHeartbeatRequestData;
import org.jspecify.annotations.Nullable;

/** Builds the requests of one member of a share group. */
public record Shares(String group, String member) {
    public static final int GAP = 0;
    public static final int ACCEPT = 1;
    public static final int RELEASE = 2;
    public static final int REJECT = 3;
    public static final int RENEW = 4;

    public record Ack(long first, long last, List<Byte> types) {
        public static Ack of(long first, long last, int... types) {
            return new Ack(
                    first,
                    last,
                    IntStream.of(types).mapToObj(type -> (byte) type).toList());
        }
    }

    public ShareGroupHeartbeatRequestData heartbeat(int epoch) {
        return new ShareGroupHeartbeatRequestData()
                .setGroupId(group)
                .setMemberId(member)
                .setMemberEpoch(epoch);
    }

    public ShareGroupHeartbeatRequestData join(String... topics) {
        return heartbeat(0).setSubscribedTopicNames(List.of(topics));
    }

    /** It does not wait. */
    public ShareFetchRequestData fetch(int epoch, Uuid topicId, int partition, Ack... acks) {
        FetchTopic topic = new FetchTopic().setTopicId(topicId);
        topic.partitions()
                .add(new FetchPartition()
                        .setPartitionIndex(partition)
                        .setAcknowledgementBatches(Stream.of(acks)
                                .map(ack -> new ShareFetchRequestData.AcknowledgementBatch()
                                        .setFirstOffset(ack.first)
                                        .setLastOffset(ack.last)
                                        .setAcknowledgeTypes(ack.types))
                                .toList()));
        var request = new ShareFetchRequestData()
                .setGroupId(group)
                .setMemberId(member)
                .setShareSessionEpoch(epoch)
                .setMaxRecords(500)
                .setBatchSize(500)
                .setMinBytes(1);
        request.topics().add(topic);
        return request;
    }

    public ShareAcknowledgeRequestData acknowledge(int epoch, Uuid topicId, int partition, Ack... acks) {
        AcknowledgeTopic topic = new AcknowledgeTopic().setTopicId(topicId);
        topic.partitions()
                .add(new AcknowledgePartition()
                        .setPartitionIndex(partition)
                        .setAcknowledgementBatches(Stream.of(acks)
                                .map(ack -> new ShareAcknowledgeRequestData.AcknowledgementBatch()
                                        .setFirstOffset(ack.first)
                                        .setLastOffset(ack.last)
                                        .setAcknowledgeTypes(ack.types))
                                .toList()));
        var request = new ShareAcknowledgeRequestData()
                .setGroupId(group)
                .setMemberId(member)
                .setShareSessionEpoch(epoch);
        request.topics().add(topic);
        return request;
    }

    public ShareGroupDescribeRequestData describe() {
        return new ShareGroupDescribeRequestData().setGroupIds(List.of(group));
    }

    /** @param topic its partition 0 is meant; null for all topics */
    public DescribeShareGroupOffsetsRequestData offsets(@Nullable String topic) {
        return new DescribeShareGroupOffsetsRequestData()
                .setGroups(List.of(new DescribeShareGroupOffsetsRequestGroup()
                        .setGroupId(group)
                        .setTopics(
                                topic == null
                                        ? null
                                        : List.of(new DescribeShareGroupOffsetsRequestTopic()
                                                .setTopicName(topic)
                                                .setPartitions(List.of(0))))));
    }

    public AlterShareGroupOffsetsRequestData reset(String topic, int partition, long offset) {
        var request = new AlterShareGroupOffsetsRequestData().setGroupId(group);
        request.topics()
                .add(new AlterShareGroupOffsetsRequestTopic()
                        .setTopicName(topic)
                        .setPartitions(List.of(new AlterShareGroupOffsetsRequestPartition()
                                .setPartitionIndex(partition)
                                .setStartOffset(offset))));
        return request;
    }

    public DeleteShareGroupOffsetsRequestData deleteOffsets(String topic) {
        return new DeleteShareGroupOffsetsRequestData()
                .setGroupId(group)
                .setTopics(List.of(new DeleteShareGroupOffsetsRequestTopic().setTopicName(topic)));
    }
}
