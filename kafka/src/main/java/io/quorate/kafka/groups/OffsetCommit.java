/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.groups;

import static java.util.Objects.requireNonNullElse;

import io.quorate.kafka.wire.Request;
import io.quorate.node.api.OffsetApi.Offset;
import io.quorate.node.api.OffsetApi.Sender;
import io.quorate.node.api.Refusal;
import io.quorate.node.api.Result;
import io.quorate.node.api.TopicPartition;
import io.quorate.node.door.access.Actions;
import io.quorate.node.door.access.Grant;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.message.OffsetCommitResponseData.OffsetCommitResponsePartition;
import org.apache.kafka.common.message.OffsetCommitResponseData.OffsetCommitResponseTopic;
import org.apache.kafka.common.protocol.Errors;

/** Serves OffsetCommit. It ignores the retention time of old versions, because offsets expire with their group. */
record OffsetCommit(NamedTopics names) {
    /** From this version on, a request has the ids of topics in place of their names. */
    private static final int TOPIC_IDS = 10;

    /** @param name empty if no topic has the id */
    private record Topic(OffsetCommitRequestTopic asked, Optional<String> name) {}

    void serve(Request<OffsetCommitRequestData> request) {
        List<OffsetCommitRequestTopic> asked = request.body().topics();
        if (request.version() < TOPIC_IDS) {
            commit(
                    request,
                    asked.stream()
                            .map(topic -> new Topic(topic, Optional.of(topic.name())))
                            .toList());
        } else {
            names.whenKnown(
                    request,
                    asked.stream().map(OffsetCommitRequestTopic::topicId),
                    () -> commit(
                            request,
                            asked.stream()
                                    .map(topic -> new Topic(topic, names.nameOf(topic.topicId())))
                                    .toList()));
        }
    }

    private void commit(Request<OffsetCommitRequestData> request, List<Topic> topics) {
        Set<String> named = new LinkedHashSet<>();
        topics.forEach(topic -> topic.name().ifPresent(named::add));
        AllowedTopics.<List<Optional<Refusal>>>enter(
                request,
                some -> Actions.commit(request.body().groupId(), some),
                named,
                allowed -> replace(request, offsetsOf(topics, allowed, request.version() >= TOPIC_IDS)),
                (allowed, result) -> request.answer(response(topics, allowed, result)));
    }

    private List<Offset> offsetsOf(List<Topic> topics, Set<String> allowed, boolean byId) {
        List<Offset> offsets = new ArrayList<>();
        for (Topic topic : topics) {
            topic.name().filter(allowed::contains).ifPresent(name -> topic.asked()
                    .partitions()
                    .forEach(partition -> offsets.add(new Offset(
                            byId
                                    ? names.pinned(name, partition.partitionIndex())
                                    : new TopicPartition(name, partition.partitionIndex()),
                            partition.committedOffset(),
                            partition.committedLeaderEpoch(),
                            requireNonNullElse(partition.committedMetadata(), "")))));
        }
        return offsets;
    }

    private static Grant.Work<List<Optional<Refusal>>> replace(
            Request<OffsetCommitRequestData> request, List<Offset> offsets) {
        OffsetCommitRequestData body = request.body();
        Sender sender = new Sender(
                body.memberId(), requireNonNullElse(body.groupInstanceId(), ""), body.generationIdOrMemberEpoch());
        return offsets.isEmpty()
                ? (grant, answer) -> answer.accept(new Result.Ok<>(List.of()))
                : (grant, answer) -> grant.groups().orRefuse(answer, groups -> groups.kafkaOffsets()
                        .replace(body.groupId(), sender, offsets, answer));
    }

    private static OffsetCommitResponseData response(
            List<Topic> topics, Set<String> allowed, Result<List<Optional<Refusal>>> result) {
        Result<Iterator<Optional<Refusal>>> verdicts = result.map(List::iterator);
        OffsetCommitResponseData response = new OffsetCommitResponseData();
        for (Topic topic : topics) {
            OffsetCommitResponseTopic answered = new OffsetCommitResponseTopic()
                    .setName(topic.asked().name())
                    .setTopicId(topic.asked().topicId());
            for (OffsetCommitRequestPartition partition : topic.asked().partitions()) {
                answered.partitions()
                        .add(new OffsetCommitResponsePartition()
                                .setPartitionIndex(partition.partitionIndex())
                                .setErrorCode(
                                        nextError(topic, allowed, verdicts).code()));
            }
            response.topics().add(answered);
        }
        return response;
    }

    private static Errors nextError(Topic topic, Set<String> allowed, Result<Iterator<Optional<Refusal>>> verdicts) {
        if (!(verdicts instanceof Result.Ok<Iterator<Optional<Refusal>>> rest)) {
            return OffsetErrors.of(((Result.Refused<?>) verdicts).refusal());
        }
        if (topic.name().isEmpty()) {
            return Errors.UNKNOWN_TOPIC_ID;
        }
        return allowed.contains(topic.name().get())
                ? rest.value().next().map(OffsetErrors::of).orElse(Errors.NONE)
                : Errors.TOPIC_AUTHORIZATION_FAILED;
    }
}
