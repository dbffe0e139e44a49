/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.cluster.coordinator.routing;

import io.quorate.node.api.ClassicGroupApi.Listing;
import io.quorate.node.api.GroupDescription.Summary;
import io.quorate.node.api.Refusal;
import io.quorate.node.api.Refusal.Reason;
import io.quorate.node.api.Result;
import io.quorate.node.api.TopicPartition;
import io.quorate.node.cluster.ask.Questions;
import io.quorate.node.cluster.coordinator.Coordinator;
import io.quorate.node.cluster.coordinator.routing.GroupQuestions.CreateTopic;
import io.quorate.node.cluster.coordinator.routing.GroupQuestions.ListGroups;
import io.quorate.node.cluster.coordinator.state.GroupRefusals;
import io.quorate.node.cluster.metadata.MetadataService;
import io.quorate.node.feature.Feature;
import io.quorate.node.replication.group.GroupName;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Consumer;
import java.util.zip.CRC32C;

/** Finds the coordinator of a group, and has the internal topic created for the first group. Event loop only. */
final class Coordinators {
    private static final long ELECTION_PATIENCE_MILLIS = 1_000;
    private static final long CREATION_PATIENCE_MILLIS = 3_000;

    private final MetadataService metadata;
    private final LocalLeaders local;
    private final Questions questions;

    /** The requests that wait for one question to the metadata leader. */
    private final List<Consumer<Result<Boolean>>> awaitingCreation = new ArrayList<>();

    Coordinators(MetadataService metadata, LocalLeaders local, Questions questions) {
        this.metadata = metadata;
        this.local = local;
        this.questions = questions;
    }

    /** Says where a group is stored, so it must never change. */
    static int partitionOf(String group, int partitions) {
        CRC32C hash = new CRC32C();
        hash.update(group.getBytes(StandardCharsets.UTF_8));
        return (int) (hash.getValue() % partitions);
    }

    /** How long a request may wait for a leader. */
    long patienceMillis() {
        return local.partitions().isEmpty() && isEnabled() ? CREATION_PATIENCE_MILLIS : ELECTION_PATIENCE_MILLIS;
    }

    private boolean isEnabled() {
        return metadata.registry().features().isOn(Feature.CONSUMER_GROUPS);
    }

    /** Only once the internal topic is known. */
    TopicPartition homeOf(String group) {
        List<TopicPartition> partitions = local.partitions();
        return partitions.get(partitionOf(group, partitions.size()));
    }

    /**
     * Answers with the coordinator if it is on this node.
     *
     * @param creates whether to create the internal topic; otherwise its absence means UNKNOWN_GROUP
     */
    void find(String group, boolean creates, Consumer<Result<Coordinator>> answer) {
        withPartitions(answer, partitions -> {
            // A coordinator of an older release would refuse the name, and strand the group.
            if (requireWideUnless(RequestChecks.isNarrow(group), RequestChecks.WIDE_GROUPS)
                    instanceof Result.Refused<Boolean> refused) {
                answer.accept(new Result.Refused<>(refused.refusal()));
            } else if (!partitions.isEmpty()) {
                TopicPartition home = homeOf(group);
                answer.accept(local.coordinator(home)
                        .mapRefusal(refusal -> refusal.with("coordinator_partition", home.partition())));
            } else if (creates) {
                create(result -> answer.accept(result.flatMap(
                        created -> Attempts.later("the coordinators of consumer groups are being created"))));
            } else {
                answer.accept(new Result.Refused<>(GroupRefusals.unknownGroup(group)));
            }
        });
    }

    void list(Consumer<Result<List<Summary>>> answer) {
        withPartitions(
                answer,
                partitions -> Gather.<TopicPartition, Result<List<Summary>>>all(
                        partitions,
                        (partition, done) -> questions.askLeader(
                                LocalLeaders.nameOf(partition), new ListGroups(partition.partition()), done),
                        results -> answer.accept(Result.all(results).map(Coordinators::merge))));
    }

    /** A client joins the lists of all nodes. It would take the groups of a partition without a leader for deleted. */
    void listHere(Consumer<Result<List<Listing>>> answer) {
        withPartitions(
                answer,
                partitions -> Gather.<TopicPartition, Result<List<Listing>>>all(
                        partitions,
                        this::listHere,
                        results -> answer.accept(Result.all(results).map(lists -> lists.stream()
                                .flatMap(List::stream)
                                .sorted(Comparator.comparing(Listing::name))
                                .toList()))));
    }

    private void listHere(TopicPartition partition, Consumer<Result<List<Listing>>> answer) {
        Result<Coordinator> found = local.coordinator(partition);
        if (found.isRefusedAs(Reason.NOT_LEADER)) {
            answer.accept(new Result.Ok<>(List.of()));
        } else {
            found.orRefuse(
                    answer, coordinator -> coordinator.read(reports -> new Result.Ok<>(reports.listings()), answer));
        }
    }

    private static List<Summary> merge(List<List<Summary>> lists) {
        return lists.stream()
                .flatMap(List::stream)
                .sorted(Comparator.comparing(Summary::name))
                .toList();
    }

    /** Goes on with the partitions of the internal topic; with none only if the topic certainly does not exist. */
    private <T> void withPartitions(Consumer<Result<T>> answer, Consumer<List<TopicPartition>> then) {
        if (!local.partitions().isEmpty()) {
            then.accept(local.partitions());
            return;
        }
        whenCurrent(answer, () -> require(Feature.CONSUMER_GROUPS, "consumer groups")
                .orRefuse(answer, on -> then.accept(local.partitions())));
    }

    /** @param things the feature's name in the refusal; a plural */
    Result<Boolean> require(Feature feature, String things) {
        return metadata.registry().features().isOn(feature)
                ? new Result.Ok<>(true)
                : new Result.Refused<>(Refusal.of(
                        Reason.FEATURE_NOT_ENABLED,
                        things + " need feature level " + feature.level() + ", the cluster is at level "
                                + metadata.registry().featureLevel()
                                + "; start every node with a release that has them"));
    }

    Result<Boolean> requireWideUnless(boolean isNarrow, String things) {
        return isNarrow ? new Result.Ok<>(true) : require(Feature.KAFKA_GROUPS, things);
    }

    /** Goes on once this node knows every acknowledged change of topics, and refuses if it cannot find that out. */
    <T> void whenCurrent(Consumer<Result<T>> answer, Runnable then) {
        metadata.whenCurrent(current -> {
            if (current) {
                then.run();
            } else {
                answer.accept(Attempts.later(
                        "this node cannot reach the metadata leader, so its list of topics may be out of date"));
            }
        });
    }

    private void create(Consumer<Result<Boolean>> answer) {
        awaitingCreation.add(answer);
        if (awaitingCreation.size() == 1) {
            questions.askLeader(GroupName.METADATA, new CreateTopic(), result -> {
                List<Consumer<Result<Boolean>>> waiting = List.copyOf(awaitingCreation);
                awaitingCreation.clear();
                waiting.forEach(request -> request.accept(result));
            });
        }
    }
}
