/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.cluster.coordinator.routing;

import io.quorate.node.api.Breaks;
import io.quorate.node.api.FoundOffset;
import io.quorate.node.api.Freshness;
import io.quorate.node.api.GroupApi;
import io.quorate.node.api.GroupDescription.Summary;
import io.quorate.node.api.InternalTopic;
import io.quorate.node.api.ReadConsistency;
import io.quorate.node.api.Refusal;
import io.quorate.node.api.Refusal.Reason;
import io.quorate.node.api.Result;
import io.quorate.node.api.TopicPartition;
import io.quorate.node.api.TopicSettings;
import io.quorate.node.cluster.ask.Questions;
import io.quorate.node.cluster.coordinator.Coordinator;
import io.quorate.node.cluster.coordinator.CoordinatorReplica;
import io.quorate.node.cluster.coordinator.GroupSettings;
import io.quorate.node.cluster.coordinator.TopicCatalog;
import io.quorate.node.cluster.coordinator.routing.GroupQuestions.CreateTopic;
import io.quorate.node.cluster.coordinator.routing.GroupQuestions.FindOffsets;
import io.quorate.node.cluster.coordinator.routing.GroupQuestions.ListGroups;
import io.quorate.node.cluster.coordinator.routing.GroupQuestions.Place;
import io.quorate.node.cluster.metadata.MetadataService;
import io.quorate.node.cluster.metadata.Outcome;
import io.quorate.node.replication.group.GroupName;
import io.quorate.node.replication.hosting.LocalReplicas;
import io.quorate.node.replication.partition.PartitionReplica;
import io.quorate.node.replication.replica.ReplicaContext;
import io.quorate.raft.Membership;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;

/** Finds the coordinators on this node, and answers the questions for the groups that it leads. Event loop only. */
final class LocalLeaders {
    private final ReplicaContext node;
    private final MetadataService metadata;
    private final LocalReplicas replicas;
    private final TopicCatalog catalog;
    private final GroupSettings settings;

    LocalLeaders(
            ReplicaContext node,
            MetadataService metadata,
            LocalReplicas replicas,
            TopicCatalog catalog,
            GroupSettings settings) {
        this.node = node;
        this.metadata = metadata;
        this.replicas = replicas;
        this.catalog = catalog;
        this.settings = settings;
    }

    void register(Questions questions) {
        questions.<Boolean, CreateTopic>register(
                CreateTopic.KIND, in -> new CreateTopic(), (question, answer) -> createTopic(answer));
        questions.register(ListGroups.KIND, ListGroups::read, this::listGroups);
        questions.register(FindOffsets.KIND, FindOffsets::read, this::findOffsets);
        BreaksCodec.register(questions, this::findBreaks);
    }

    static GroupName nameOf(TopicPartition partition) {
        return new GroupName(partition.groupId(), partition.topic(), partition.partition());
    }

    /** Returns the partitions of the internal topic; none if this node does not know the topic. */
    List<TopicPartition> partitions() {
        return metadata.registry().topic(GroupApi.TOPIC).isEmpty() ? List.of() : catalog.partitionsOf(GroupApi.TOPIC);
    }

    /** Returns this node's open replicas of the internal topic. */
    List<CoordinatorReplica> replicas() {
        return partitions().stream()
                .flatMap(partition -> replica(partition).stream())
                .toList();
    }

    private Optional<CoordinatorReplica> replica(TopicPartition partition) {
        return replicas.hosted(partition.groupId()).map(CoordinatorReplica.class::cast);
    }

    /** Returns the coordinator of a partition of the internal topic, or says where it is. */
    Result<Coordinator> coordinator(TopicPartition partition) {
        return replica(partition).map(CoordinatorReplica::coordinator).orElseGet(() -> metadata.registry()
                .findPartition(partition)
                .flatMap(state -> new Result.Refused<>(
                        node.locator().elsewhere(nameOf(partition), new Membership(state.target())))));
    }

    private void createTopic(Consumer<Result<Boolean>> answer) {
        metadata.topicChanges()
                .createInternalTopic(
                        InternalTopic.GROUPS,
                        settings.partitions(),
                        TopicSettings.DEFAULT,
                        outcome -> answer.accept(
                                outcome instanceof Outcome.Refused refused
                                        ? notCreated(refused.refusal())
                                        : new Result.Ok<>(true)));
    }

    private static Result<Boolean> notCreated(Refusal why) {
        return switch (why.reason()) {
            case TOPIC_EXISTS, LEADERSHIP_LOST -> new Result.Ok<>(false);
            case INVALID_ARGUMENT, CHANGE_REFUSED ->
                new Result.Refused<>(Refusal.of(
                        Reason.LIMIT_REACHED,
                        "consumer groups need the internal topic " + GroupApi.TOPIC + ", but " + why.message()));
            default -> new Result.Refused<>(why);
        };
    }

    private void listGroups(ListGroups question, Consumer<Result<List<Summary>>> answer) {
        if (question.partition() >= partitions().size()) {
            answer.accept(
                    Attempts.later("node " + node.self().value() + " has not heard of " + GroupApi.TOPIC + " yet"));
        } else {
            coordinator(partitions().get(question.partition()))
                    .orRefuse(
                            answer,
                            coordinator -> coordinator.read(reports -> new Result.Ok<>(reports.list()), answer));
        }
    }

    private void findOffsets(FindOffsets question, Consumer<Result<Map<Long, FoundOffset>>> answer) {
        ReadConsistency consistency = question.confirmed() ? ReadConsistency.LEADER : ReadConsistency.LOCAL;
        Map<Long, FoundOffset> found = new TreeMap<>();
        Gather.<Place, Result<FoundOffset>>all(
                question.places(),
                (place, done) -> find(place, consistency, result -> {
                    result.ifOkOrElse(offset -> found.put(place.partition(), offset), leftOut -> {});
                    done.accept(result);
                }),
                all -> answer.accept(new Result.Ok<>(found)));
    }

    private void findBreaks(List<Long> partitions, Consumer<List<Breaks.Found>> answer) {
        Gather.<Long, Result<Breaks.Found>>all(
                partitions,
                (groupId, done) -> partitionReplica(groupId)
                        .orRefuse(done, found -> found.run(partition -> partition.findBreaks(done))),
                all -> {
                    List<Breaks.Found> served = new ArrayList<>();
                    all.forEach(result -> result.ifOkOrElse(served::add, leftOut -> {}));
                    answer.accept(served);
                });
    }

    private Result<PartitionReplica> partitionReplica(long groupId) {
        return catalog.name(groupId)
                .map(LocalLeaders::nameOf)
                .filter(name -> InternalTopic.holdsRecords(name.topic()))
                .map(replicas::find)
                .orElseGet(() -> Attempts.later("this node does not know the partition"));
    }

    private void find(Place place, ReadConsistency consistency, Consumer<Result<FoundOffset>> answer) {
        partitionReplica(place.partition())
                .orRefuse(
                        answer,
                        found -> found.run(partition -> {
                            if (place.timeMillis() == Place.END) {
                                partition.tail(
                                        Freshness.of(consistency),
                                        tail -> answer.accept(
                                                tail.map(marks -> new FoundOffset(marks.highWatermark(), marks))));
                            } else {
                                partition.findOffset(place.timeMillis(), Freshness.of(consistency), answer);
                            }
                        }));
    }
}
