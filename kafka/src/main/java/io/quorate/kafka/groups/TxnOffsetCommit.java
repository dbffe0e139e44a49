/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.groups;

import static java.util.Objects.requireNonNullElse;

import io.quorate.kafka.wire.Request;
import io.quorate.kafka.wire.TransactionErrors;
import io.quorate.node.api.ProducerEpoch;
import io.quorate.node.api.Refusal;
import io.quorate.node.api.Result;
import io.quorate.node.api.TransactionRef;
import io.quorate.node.door.access.Action;
import io.quorate.node.groups.api.GroupActions;
import io.quorate.node.groups.api.OffsetApi;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;
import org.apache.kafka.common.message.TxnOffsetCommitResponseData;
import org.apache.kafka.common.message.TxnOffsetCommitResponseData.TxnOffsetCommitResponsePartition;
import org.apache.kafka.common.message.TxnOffsetCommitResponseData.TxnOffsetCommitResponseTopic;
import org.apache.kafka.common.protocol.Errors;

/** Serves TxnOffsetCommit. Its topics are translated into those of {@link OffsetCommit} and back. */
record TxnOffsetCommit(Request<TxnOffsetCommitRequestData> request) implements OffsetCommit.Way {

    // The first versions that add the group to the transaction (KIP-890), and that have the ids of topics.
    private static final int ENLISTS = 5;
    private static final int TOPIC_IDS = 6;

    void serve(OffsetCommit commits) {
        List<OffsetCommitRequestTopic> topics = request.body().topics().stream()
                .map(topic -> new OffsetCommitRequestTopic()
                        .setName(topic.name())
                        .setTopicId(topic.topicId())
                        .setPartitions(topic.partitions().stream()
                                .map(partition -> new OffsetCommitRequestPartition()
                                        .setPartitionIndex(partition.partitionIndex())
                                        .setCommittedOffset(partition.committedOffset())
                                        .setCommittedLeaderEpoch(partition.committedLeaderEpoch())
                                        .setCommittedMetadata(partition.committedMetadata()))
                                .toList()))
                .toList();
        commits.serve(request, topics, request.version() >= TOPIC_IDS, this);
    }

    @Override
    public Action action(Stream<String> topics) {
        return GroupActions.stageOffsets(
                request.body().transactionalId(), request.body().groupId(), topics);
    }

    @Override
    public void store(OffsetApi api, List<OffsetApi.Offset> offsets, Consumer<Result<List<Optional<Refusal>>>> answer) {
        TxnOffsetCommitRequestData body = request.body();
        api.stage(
                body.groupId(),
                new OffsetApi.Sender(
                        body.memberId(),
                        requireNonNullElse(body.groupInstanceId(), ""),
                        body.generationIdOrMemberEpoch()),
                offsets,
                new TransactionRef(body.transactionalId(), request.version() >= ENLISTS),
                new ProducerEpoch(body.producerId(), body.producerEpoch()),
                request.connection().identity(),
                answer);
    }

    @Override
    public Errors errorOf(Refusal refusal) {
        return switch (refusal.reason()) {
            // At this error the producer aborts, and its consumer joins again. It would stop at those of a plain
            // commit.
            case FENCED, NOT_OWNER, REBALANCING -> Errors.ILLEGAL_GENERATION;
            case UNKNOWN_MEMBER, MEMBER_FENCED, GROUP_NOT_EMPTY, INVALID_ARGUMENT, LIMIT_REACHED, TOPIC_LINKED ->
                OffsetErrors.of(refusal);
            default -> TransactionErrors.of(request, refusal);
        };
    }

    @Override
    public void answer(OffsetCommitResponseData plain, Optional<Refusal> refusal) {
        TxnOffsetCommitResponseData response = new TxnOffsetCommitResponseData()
                .setTopics(plain.topics().stream()
                        .map(topic -> new TxnOffsetCommitResponseTopic()
                                .setName(topic.name())
                                .setTopicId(topic.topicId())
                                .setPartitions(topic.partitions().stream()
                                        .map(partition -> new TxnOffsetCommitResponsePartition()
                                                .setPartitionIndex(partition.partitionIndex())
                                                .setErrorCode(partition.errorCode()))
                                        .toList()))
                        .toList());
        refusal.ifPresentOrElse(
                why -> TransactionErrors.refuse(request, why, error -> response), () -> request.answer(response));
    }
}
