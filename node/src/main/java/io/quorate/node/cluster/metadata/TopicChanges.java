/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.cluster.metadata;

import io.quorate.internal.v1.StoredRestore;
import io.quorate.node.api.InternalTopic;
import io.quorate.node.api.Refusal;
import io.quorate.node.api.Refusal.Reason;
import io.quorate.node.api.Result;
import io.quorate.node.api.SettingType;
import io.quorate.node.api.TopicSetting;
import io.quorate.node.api.TopicSettings;
import io.quorate.node.feature.Feature;
import io.quorate.node.replication.disk.DiskSpace;
import io.quorate.node.replication.partition.PartitionRefusals;
import io.quorate.raft.log.NodeId;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Checks requests to create, alter and delete topics, and proposes them on the metadata leader.
 *
 * <p>A change is checked twice: on arrival, for a quick answer, and by the state machine when it is applied. For
 * creating and deleting, only the state machine checks whether the topic exists. A leader that was replaced without
 * noticing would check against an outdated registry. Event loop only.
 */
public final class TopicChanges {
    private final MetadataStateMachine registry;
    private final ClusterReconciler reconciler;
    private final FeatureGate features;
    private final DiskSpace space;
    private final int maxTopicBatchBytes;
    private final boolean hasArchive;
    private final Supplier<Optional<Refusal>> whyNotLeading;
    private final BiConsumer<Consumer<Refusal>, Runnable> whenUpToDate;
    private final ClusterReconciler.Proposer proposer;

    /** @param whenUpToDate runs a change once the registry has every acknowledged one, or refuses it */
    TopicChanges(
            MetadataStateMachine registry,
            ClusterReconciler reconciler,
            FeatureGate features,
            DiskSpace space,
            int maxTopicBatchBytes,
            boolean hasArchive,
            Supplier<Optional<Refusal>> whyNotLeading,
            BiConsumer<Consumer<Refusal>, Runnable> whenUpToDate,
            ClusterReconciler.Proposer proposer) {
        this.registry = registry;
        this.reconciler = reconciler;
        this.features = features;
        this.space = space;
        this.maxTopicBatchBytes = maxTopicBatchBytes;
        this.hasArchive = hasArchive;
        this.whyNotLeading = whyNotLeading;
        this.whenUpToDate = whenUpToDate;
        this.proposer = proposer;
    }

    /** Creates a topic. A value of 0 selects the default, and an even number of replicas is rounded up. */
    public void createTopic(
            String topic, int partitions, int replicationFactor, TopicSettings settings, Consumer<Outcome> answer) {
        planTopic(topic, partitions, replicationFactor, settings, whyNotLeading)
                .ifOkOrElse(
                        copies -> create(
                                topic,
                                partitions,
                                copies,
                                completed(settings.asChange(), TopicSettings.DEFAULT)
                                        .applyTo(settings),
                                creation -> creation,
                                answer),
                        why -> answer.accept(new Outcome.Refused(why)));
    }

    /** Creates the topic of a restore, in the likeness of another. */
    public void beginRestore(StoredRestore restore, TopicState like, int replicationFactor, Consumer<Outcome> answer) {
        int partitions = like.partitions().size();
        planTopic(restore.getTopic(), partitions, replicationFactor, like.settings(), whyNotLeading)
                .ifOkOrElse(
                        copies -> create(
                                restore.getTopic(),
                                partitions,
                                copies,
                                like.settings(),
                                creation -> new Change.RestoreTopic(
                                        restore, Optional.of(creation), like.earlierPartitionCounts()),
                                answer),
                        why -> answer.accept(new Outcome.Refused(why)));
    }

    public void changeRestore(StoredRestore restore, Consumer<Outcome> answer) {
        proposer.accept(new Change.RestoreTopic(restore, Optional.empty(), List.of()), answer);
    }

    /** Goes on only on the leader, when its registry has every acknowledged change and knows the archive. */
    public void whenAbleToRestore(String topic, Consumer<Refusal> refused, Runnable then) {
        TopicName.checkChangeable(topic)
                .or(whyNotLeading)
                .or(() -> features.whyNotOn(Feature.ARCHIVE, "restores of topics"))
                .ifPresentOrElse(refused, () -> whenUpToDate.accept(refused, then));
    }

    /** Checks a {@link #createTopic} against the registry of any node. Returns the number of replicas. */
    public Result<Integer> checkCreation(String topic, int partitions, int replicationFactor, TopicSettings settings) {
        return planTopic(topic, partitions, replicationFactor, settings, Optional::empty)
                .flatMap(copies -> registry.topic(topic).isPresent()
                        ? new Result.Refused<>(MetadataStateMachine.topicExists(topic))
                        : new Result.Ok<>(copies));
    }

    private Result<Integer> planTopic(
            String topic,
            int partitions,
            int replicationFactor,
            TopicSettings settings,
            Supplier<Optional<Refusal>> whyNotHere) {
        int nodes = reconciler.holders().size();
        int asked = replicationFactor != 0 ? replicationFactor : MetadataLimits.defaultReplicationFactor(nodes);
        int count = partitions != 0 ? partitions : 1;
        Optional<Refusal> refusal = TopicName.checkChangeable(topic)
                .or(() -> checkReplicationFactor(asked))
                .or(() -> checkMaxBatchBytes(settings.asChange()))
                .or(() -> checkAtLeastOne(count))
                .or(whyNotHere)
                // These come last, because the registry of a node that does not lead may be behind.
                .or(() -> features.whyTooLong(topic))
                .or(() -> EnoughNodes.forRequest(asked, nodes))
                .or(() -> whyNoPlace(topic, count, settings))
                .or(() -> whyNotTiered(settings.asChange(), TopicSettings.DEFAULT));
        return refusal.isPresent()
                ? new Result.Refused<>(refusal.get())
                : new Result.Ok<>(MetadataLimits.replicasFor(asked));
    }

    /** Creates a topic whose replication follows the size of the cluster. Only if its feature is on. */
    public void createInternalTopic(
            InternalTopic topic, int partitions, TopicSettings settings, Consumer<Outcome> answer) {
        int copies = MetadataLimits.groupsReplicationFactor(reconciler.holders().size());
        whyNotLeading
                .get()
                .or(() -> whyNoPlace(topic.topic(), partitions, settings))
                .ifPresentOrElse(
                        why -> answer.accept(new Outcome.Refused(why)),
                        () -> create(topic.topic(), partitions, copies, settings, creation -> creation, answer));
    }

    private Optional<Refusal> whyNoPlace(String topic, int partitions, TopicSettings settings) {
        return features.whyNotKnown(settings.asChange())
                .or(() -> reconciler.whyNoSuchZone(settings.asChange()))
                .or(() -> registry.tooManyToCreate(topic, partitions))
                .or(this::whyNoRoom);
    }

    private void create(
            String topic,
            int partitions,
            int copies,
            TopicSettings settings,
            Function<Change.CreateTopic, Change> change,
            Consumer<Outcome> answer) {
        List<List<NodeId>> placed = reconciler.place(Math.max(1, partitions), copies, settings);
        reconciler
                .whyNoMajority(placed)
                // A retry must learn that its topic exists.
                .filter(why -> registry.topic(topic).isEmpty())
                .ifPresentOrElse(
                        why -> answer.accept(new Outcome.Refused(why)),
                        () -> proposer.accept(
                                change.apply(new Change.CreateTopic(topic, copies, settings, placed)), answer));
    }

    /**
     * @param groupId the expected group id of partition 0; 0 matches any
     * @param partitions the new number of partitions; 0 leaves it unchanged
     * @param replicationFactor the new number of replicas; 0 leaves it unchanged
     */
    public void alterTopic(
            String topic,
            long groupId,
            TopicSettings.Change settings,
            int partitions,
            int replicationFactor,
            Consumer<Outcome> answer) {
        Optional<Refusal> refusal = TopicName.checkChangeable(topic)
                .or(() -> checkMaxBatchBytes(settings))
                .or(() -> partitions == 0 ? Optional.empty() : checkAtLeastOne(partitions))
                .or(() -> replicationFactor == 0 ? Optional.empty() : checkReplicationFactor(replicationFactor))
                .or(whyNotLeading)
                .or(() -> partitions == 0 ? Optional.empty() : whyNoRoom());
        if (refusal.isPresent()) {
            answer.accept(new Outcome.Refused(refusal.get()));
        } else {
            whenUpToDate.accept(
                    why -> answer.accept(new Outcome.Refused(why)),
                    () -> alterKnownTopic(topic, groupId, settings, partitions, replicationFactor, answer));
        }
    }

    private void alterKnownTopic(
            String topic,
            long groupId,
            TopicSettings.Change settings,
            int partitions,
            int replicationFactor,
            Consumer<Outcome> answer) {
        Optional<TopicState> existing = registry.topic(topic);
        if (existing.isEmpty()) {
            answer.accept(new Outcome.Refused(PartitionRefusals.unknownTopic(topic)));
            return;
        }
        Optional<Refusal> refusal = whyNotAltered(existing.get(), settings, partitions, replicationFactor);
        if (refusal.isPresent()) {
            answer.accept(new Outcome.Refused(refusal.get()));
            return;
        }
        int before = existing.get().partitions().size();
        int replicas = replicationFactor == 0 ? 0 : MetadataLimits.replicasFor(replicationFactor);
        List<List<NodeId>> added = reconciler.place(
                partitions == 0 ? 0 : partitions - before,
                replicas != 0 ? replicas : existing.get().replicationFactor(),
                settings.applyTo(existing.get().settings()));
        whyNotWidened(existing.get(), settings, added, replicas)
                .or(() -> reconciler.whyNoMajority(added))
                .ifPresentOrElse(
                        why -> answer.accept(new Outcome.Refused(why)),
                        () -> proposer.accept(
                                new Change.AlterTopic(
                                        topic,
                                        groupId,
                                        completed(settings, existing.get().settings()),
                                        before,
                                        added,
                                        replicas),
                                answer));
    }

    private Optional<Refusal> whyNotWidened(
            TopicState topic, TopicSettings.Change settings, List<List<NodeId>> added, int replicas) {
        if (replicas <= topic.replicationFactor()) {
            return Optional.empty();
        }
        List<TopicState.PartitionState> partitions = new ArrayList<>(topic.partitions());
        added.forEach(nodes -> partitions.add(new TopicState.PartitionState(0, nodes)));
        Map<String, TopicState> after = new LinkedHashMap<>(registry.topics());
        after.put(topic.name(), new TopicState(topic.name(), replicas, settings.applyTo(topic.settings()), partitions));
        return reconciler.whyZoneOverflows(after.values(), reconciler.holders());
    }

    /** Checks an {@link #alterTopic} against the registry of any node. */
    public Optional<Refusal> whyNotAltered(
            TopicState topic, TopicSettings.Change settings, int partitions, int replicationFactor) {
        int before = topic.partitions().size();
        int added = partitions == 0 ? 0 : partitions - before;
        Optional<Refusal> wrongCount = added < 0
                ? Optional.of(invalid(
                        "partitions",
                        "topic \"" + topic.name() + "\" has " + before + (before == 1 ? " partition" : " partitions")
                                + "; their number can only grow, not become " + partitions))
                : registry.tooManyPartitions(before, added);
        int copies = replicationFactor != 0 ? replicationFactor : topic.replicationFactor();
        return wrongCount
                .or(() -> checkMaxBatchBytes(settings))
                .or(() -> features.whyNotKnown(settings))
                .or(() -> reconciler.whyNoSuchZone(settings))
                .or(() -> whyNotTiered(settings, topic.settings()))
                .or(() -> replicationFactor == 0
                        ? Optional.empty()
                        : features.whyNotOn(Feature.REPLICA_COUNT, "changes of the number of replicas"))
                .or(() -> replicationFactor == 0 && added == 0
                        ? Optional.empty()
                        : EnoughNodes.forRequest(copies, reconciler.holders().size()));
    }

    /** Without an archive, {@code remote.storage.enable} is only stored. Released programs set it, and must not fail. */
    private TopicSettings.Change completed(TopicSettings.Change change, TopicSettings before) {
        return hasArchive && registry.features().isOn(Feature.ARCHIVE) ? change.withTiering(before) : change;
    }

    private Optional<Refusal> whyNotTiered(TopicSettings.Change change, TopicSettings before) {
        TopicSettings after = completed(change, before).applyTo(before);
        return after.isTiered() && !before.isTiered() && !hasArchive
                ? Optional.of(SettingType.refusal(
                        TopicSetting.TIERING.name(), "on", "needs an archive; set archive.url on all nodes"))
                : after.whyLocalExceedsTotal();
    }

    /** @param groupId the expected group id of partition 0; 0 matches any */
    public void deleteTopic(String topic, long groupId, Consumer<Outcome> answer) {
        Optional<Refusal> refusal = TopicName.checkChangeable(topic).or(whyNotLeading);
        if (refusal.isPresent()) {
            answer.accept(new Outcome.Refused(refusal.get()));
        } else {
            // Proposed even if the topic is unknown here: a leader that was replaced without noticing lacks new topics.
            proposer.accept(new Change.DeleteTopic(topic, groupId), answer);
        }
    }

    /** New partitions need disk space for their logs. Other changes to topics are small and fit into the reserve. */
    private Optional<Refusal> whyNoRoom() {
        return space.isFull() ? Optional.of(PartitionRefusals.diskFull(space)) : Optional.empty();
    }

    /** A small cluster says instead that it has too few nodes. */
    private Optional<Refusal> checkReplicationFactor(int replicationFactor) {
        if (replicationFactor > MetadataLimits.MAX_REPLICAS
                && reconciler.holders().size() > MetadataLimits.MAX_REPLICAS) {
            return Optional.of(invalid(
                    "replication_factor",
                    "a replication factor is at most " + MetadataLimits.MAX_REPLICAS + ", not " + replicationFactor));
        }
        return replicationFactor < 1
                ? Optional.of(
                        invalid("replication_factor", "a replication factor is at least 1, not " + replicationFactor))
                : Optional.empty();
    }

    private Optional<Refusal> checkMaxBatchBytes(TopicSettings.Change settings) {
        long maxBatchBytes = settings.get(TopicSetting.MAX_BATCH_BYTES).orElse(0L);
        return maxBatchBytes < 0 || maxBatchBytes > maxTopicBatchBytes
                ? Optional.of(invalid(
                        "max_batch_bytes",
                        "a topic's batch limit is 1 to " + maxTopicBatchBytes
                                + " bytes, or 0 for the cluster's limit; not " + maxBatchBytes
                                + "; for more, raise limits.max_batch_bytes on all nodes"))
                : Optional.empty();
    }

    private static Optional<Refusal> checkAtLeastOne(int partitions) {
        return partitions < 1
                ? Optional.of(invalid(
                        "partitions",
                        "a topic has 1 to " + MetadataLimits.MAX_PARTITIONS_PER_TOPIC + " partitions, not "
                                + Integer.toUnsignedString(partitions)))
                : Optional.empty();
    }

    private static Refusal invalid(String field, String message) {
        return Refusal.of(Reason.INVALID_ARGUMENT, message).with("field", field);
    }
}
