/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.fetch;

import io.quorate.kafka.topics.Brokers;
import io.quorate.kafka.wire.KeyedRows;
import io.quorate.kafka.wire.Request;
import io.quorate.kafka.wire.Steps;
import io.quorate.node.api.GenerationEnd;
import io.quorate.node.api.Marks;
import io.quorate.node.api.NodeApi;
import io.quorate.node.api.ReadConsistency;
import io.quorate.node.api.Refusal;
import io.quorate.node.api.Result;
import io.quorate.node.api.TopicPartition;
import io.quorate.node.door.access.Actions;
import java.util.List;
import java.util.function.Consumer;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderPartition;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderTopic;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData.EpochEndOffset;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData.OffsetForLeaderTopicResult;
import org.apache.kafka.common.protocol.Errors;

/**
 * Serves OffsetForLeaderEpoch, with which a consumer checks that the log still has the records before its position.
 * Event loop only.
 *
 * <p>Only a break loses committed records. So an epoch without a later break ends at the high-water mark. Its true end
 * would move consumers whose committed epochs were copied from another cluster.
 */
final class OffsetForLeaderEpoch {
    private OffsetForLeaderEpoch() {}

    static void serve(Request<OffsetForLeaderEpochRequestData> request) {
        Steps.<OffsetForLeaderTopic, OffsetForLeaderTopicResult>fewAtOnce(
                request, List.copyOf(request.body().topics()), (topic, then) -> serve(request, topic, then), topics -> {
                    OffsetForLeaderEpochResponseData response = new OffsetForLeaderEpochResponseData();
                    KeyedRows.fillByName(
                            response.topics(),
                            topics,
                            OffsetForLeaderTopicResult::topic,
                            OffsetForLeaderTopicResult::setTopic);
                    request.answer(response);
                });
    }

    private static void serve(
            Request<OffsetForLeaderEpochRequestData> request,
            OffsetForLeaderTopic topic,
            Consumer<OffsetForLeaderTopicResult> then) {
        Consumer<List<EpochEndOffset>> answer = ends -> then.accept(
                new OffsetForLeaderTopicResult().setTopic(topic.topic()).setPartitions(ends));
        request.<List<EpochEndOffset>>enterWithinQuota(
                Actions.findOffset(topic.topic()),
                (grant, done) -> Steps.<OffsetForLeaderPartition, EpochEndOffset>allAtOnce(
                        request,
                        topic.partitions(),
                        (asked, found) ->
                                find(grant.node(), new TopicPartition(topic.topic(), asked.partition()), asked, found),
                        ends -> done.accept(new Result.Ok<>(ends))),
                result -> result.ifOkOrElse(
                        answer,
                        refusal -> answer.accept(topic.partitions().stream()
                                .map(asked -> undefined(asked, ReadErrors.of(refusal)))
                                .toList())));
    }

    private static void find(
            NodeApi node, TopicPartition partition, OffsetForLeaderPartition asked, Consumer<EpochEndOffset> found) {
        Consumer<Refusal> refused = refusal -> found.accept(undefined(asked, ReadErrors.of(refusal)));
        Consumer<GenerationEnd> ends = end -> found.accept(undefined(asked, Errors.NONE)
                .setLeaderEpoch(Brokers.epochOf(end.generation()))
                .setEndOffset(end.endOffset()));
        Consumer<Marks> compare = marks -> {
            int epoch = asked.leaderEpoch();
            int newest = Brokers.epochOf(marks.generation());
            if (asked.currentLeaderEpoch() > newest) {
                found.accept(undefined(asked, Errors.UNKNOWN_LEADER_EPOCH));
            } else if (epoch < 0 || epoch > newest) {
                found.accept(undefined(asked, Errors.NONE));
            } else if (epoch < newest && marks.hasBreakAfter(epoch)) {
                node.findGenerationEnd(partition, epoch, end -> end.ifOkOrElse(ends, refused));
            } else {
                ends.accept(new GenerationEnd(epoch, marks.highWatermark()));
            }
        };
        node.whenKnown(
                partition,
                unsure -> unsure.ifPresentOrElse(
                        refused,
                        () -> node.tail(
                                partition, ReadConsistency.LEADER, marks -> marks.ifOkOrElse(compare, refused))));
    }

    /** Its epoch and offset are -1. */
    private static EpochEndOffset undefined(OffsetForLeaderPartition asked, Errors error) {
        return new EpochEndOffset().setPartition(asked.partition()).setErrorCode(error.code());
    }
}
