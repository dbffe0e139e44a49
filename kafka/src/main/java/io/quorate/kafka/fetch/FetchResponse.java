/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.fetch;

import io.quorate.kafka.fetch.FetchedPartition.Failure;
import io.quorate.kafka.fetch.FetchedPartition.Key;
import io.quorate.kafka.topics.Brokers;
import io.quorate.kafka.wire.Batches;
import io.quorate.node.api.Marks;
import io.quorate.node.api.StoredBatch;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.FetchableTopicResponse;
import org.apache.kafka.common.message.FetchResponseData.NodeEndpoint;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;

/** Fills one response from the buffers of its partitions, in their order and within its limit (KIP-74). */
final class FetchResponse {
    private static final int FIRST_VERSION_WITH_HINTS = 16;
    private static final Batches NO_RECORDS = new Batches(List.of());

    final FetchResponseData data = new FetchResponseData();

    /** The partitions that have records in this response. */
    final List<FetchedPartition> served = new ArrayList<>();

    private final int version;
    private final FetchContext context;
    private long roomBytes;

    FetchResponse(int version, long maxBytes, FetchContext context) {
        this.version = version;
        this.roomBytes = maxBytes;
        this.context = context;
    }

    /** @param onlyNews whether a partition without records, an error or new marks is left out */
    void add(FetchedPartition partition, boolean onlyNews) {
        Optional<Failure> failure = partition.failure();
        Optional<Marks> marks = failure.isPresent() ? Optional.empty() : partition.marks();
        List<StoredBatch> batches = partition.take(roomBytes, served.isEmpty());
        boolean hasNewMarks = partition.tell(marks);
        if (onlyNews
                && !hasNewMarks
                && batches.isEmpty()
                && failure.isEmpty()
                && partition.nearReplica().isEmpty()) {
            return;
        }
        PartitionData answer = new PartitionData()
                .setPartitionIndex(partition.key.partition())
                .setHighWatermark(marks.map(Marks::highWatermark).orElse(-1L))
                .setLastStableOffset(marks.map(Marks::stableOffset).orElse(-1L))
                .setLogStartOffset(marks.map(Marks::lowWatermark).orElse(-1L))
                .setRecords(NO_RECORDS);
        if (!batches.isEmpty()) {
            answer.setRecords(OutgoingBatches.of(batches, context.hasLogAppendTime(partition.topic())));
            roomBytes -= answer.records().sizeInBytes();
            served.add(partition);
        }
        partition.nearReplica().ifPresent(answer::setPreferredReadReplica);
        failure.ifPresent(failed -> {
            answer.setErrorCode(failed.error().code());
            if (version >= FIRST_VERSION_WITH_HINTS) {
                failed.leader().ifPresent(leader -> nameLeader(leader, answer));
            }
        });
        topicOf(partition.key).partitions().add(answer);
    }

    /** Spares the client a request for metadata (KIP-951). */
    private void nameLeader(Brokers.Leader leader, PartitionData answer) {
        Brokers.Broker broker = leader.broker();
        answer.currentLeader().setLeaderId(broker.id()).setLeaderEpoch(leader.epoch());
        if (data.nodeEndpoints().find(broker.id()) == null) {
            data.nodeEndpoints()
                    .add(new NodeEndpoint()
                            .setNodeId(broker.id())
                            .setHost(broker.host())
                            .setPort(broker.port())
                            .setRack(broker.rack()));
        }
    }

    /** A topic comes again if its partitions are not next to each other, as in Kafka. */
    private FetchableTopicResponse topicOf(Key key) {
        List<FetchableTopicResponse> topics = data.responses();
        FetchableTopicResponse last = topics.isEmpty() ? null : topics.get(topics.size() - 1);
        if (last == null || !last.topic().equals(key.topic()) || !last.topicId().equals(key.topicId())) {
            last = new FetchableTopicResponse().setTopic(key.topic()).setTopicId(key.topicId());
            topics.add(last);
        }
        return last;
    }
}
