/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.queues.admin;

import io.quorate.node.api.QueueSetting;
import io.quorate.node.api.QueueSettings;
import io.quorate.node.api.Refusal;
import io.quorate.node.api.Refusal.Reason;
import io.quorate.node.api.Result;
import io.quorate.node.api.SettingType;
import io.quorate.node.api.TopicSetting;
import io.quorate.node.cluster.metadata.MetadataStateMachine;
import io.quorate.node.cluster.metadata.TopicName;
import io.quorate.node.cluster.metadata.TopicState;
import io.quorate.node.cluster.queue.QueueChange;
import io.quorate.node.cluster.queue.QueueDefinition;
import io.quorate.node.groups.api.GroupOffsets.Position;
import io.quorate.node.groups.api.GroupOffsets.Target;
import io.quorate.node.groups.api.GroupOffsets.To;
import io.quorate.node.groups.routing.ConsumerGroups;
import io.quorate.node.queues.api.QueueAdminApi.Edit;
import io.quorate.node.replication.partition.PartitionRefusals;
import io.quorate.node.time.ClusterClock;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Checks a request against this node's registry, which must be current, and finds the starts that it needs. The result is
 * a change that counts only if the queue is still the same. Event loop only.
 */
record QueuePlanner(MetadataStateMachine registry, ConsumerGroups groups, ClusterClock time) {
    /** @param before has version 0 if the queue does not exist */
    void edit(QueueDefinition before, Edit edit, Consumer<Result<QueueChange.Define>> answer) {
        List<String> removed = edit.removeTopics().stream()
                .distinct()
                .filter(before.topics().keySet()::contains)
                .toList();
        QueueDefinition kept = before.keeping(topic -> !removed.contains(topic));
        List<String> added = newAmong(edit.addTopics().stream(), kept);
        before.settings()
                .with(edit.settings())
                .flatMap(settings ->
                        unless(whyNotReordered(kept, settings).or(() -> whyNotJoined(kept, added, settings)), settings))
                .orRefuse(
                        answer,
                        settings -> whenNameIsFree(
                                before,
                                answer,
                                () -> findStarts(
                                        before.name(),
                                        added.stream()
                                                .map(topic -> startOf(topic, OptionalInt.empty(), settings))
                                                .toList(),
                                        found -> answer.accept(found.map(starts -> new QueueChange.Define(
                                                before.name(), before.version(), settings, removed, starts))))));
    }

    void reset(QueueDefinition queue, List<Target> asked, Consumer<Result<QueueChange.Define>> answer) {
        withTopics(queue, asked)
                .flatMap(targets -> withNewTopics(queue, targets))
                .orRefuse(
                        answer,
                        targets -> findStarts(
                                queue.name(),
                                targets,
                                found -> answer.accept(found.map(starts -> new QueueChange.Define(
                                        queue.name(), queue.version(), queue.settings(), List.of(), starts)))));
    }

    /** Replaces a target without a topic by one for each topic of the queue. */
    private static Result<List<Target>> withTopics(QueueDefinition queue, List<Target> asked) {
        if (asked.stream().noneMatch(target -> target.topic().isEmpty())) {
            return asked.isEmpty() ? invalidTargets("give at least one") : new Result.Ok<>(asked);
        }
        Target all = asked.get(0);
        if (asked.size() > 1 || all.partition().isPresent()) {
            return invalidTargets("one without a topic means the whole queue; give it alone, and without a partition");
        }
        return queue.topics().isEmpty()
                ? invalidTargets("queue \"" + queue.name() + "\" has no topics; name one")
                : new Result.Ok<>(queue.topics().keySet().stream()
                        .map(topic -> new Target(topic, OptionalInt.empty(), all.to(), all.value()))
                        .toList());
    }

    private static Result<List<Target>> invalidTargets(String problem) {
        return new Result.Refused<>(
                Refusal.of(Reason.INVALID_ARGUMENT, "targets: " + problem).with("field", "targets"));
    }

    /** A topic joins a queue as a whole. Its partitions without a target start as the settings say. */
    private Result<List<Target>> withNewTopics(QueueDefinition queue, List<Target> targets) {
        List<String> added = newAmong(targets.stream().map(Target::topic), queue);
        return unless(whyNotJoined(queue, added, queue.settings()), targets).map(valid -> {
            Map<String, BitSet> unnamed = new TreeMap<>();
            added.forEach(topic -> unnamed.computeIfAbsent(topic, first -> new BitSet())
                    .set(0, registry.topic(topic).orElseThrow().partitions().size()));
            for (Target target : targets) {
                BitSet rest = unnamed.get(target.topic());
                if (rest != null && target.partition().orElse(0) >= 0) {
                    target.partition().ifPresentOrElse(rest::clear, rest::clear);
                }
            }
            List<Target> all = new ArrayList<>(targets);
            unnamed.forEach((topic, rest) -> rest.stream()
                    .forEach(partition -> all.add(startOf(topic, OptionalInt.of(partition), queue.settings()))));
            return all;
        });
    }

    private static List<String> newAmong(Stream<String> topics, QueueDefinition queue) {
        return topics.distinct()
                .filter(topic -> !queue.topics().containsKey(topic))
                .toList();
    }

    private Target startOf(String topic, OptionalInt partition, QueueSettings settings) {
        String start = settings.get(QueueSetting.START);
        return switch (start) {
            case QueueSetting.EARLIEST -> new Target(topic, partition, To.START, 0);
            case QueueSetting.LATEST -> new Target(topic, partition, To.END, 0);
            default ->
                new Target(topic, partition, To.TIME, Math.max(0, time.millis() - QueueSetting.ageMillisOf(start)));
        };
    }

    private void findStarts(String queue, List<Target> targets, Consumer<Result<List<QueueChange.Start>>> answer) {
        if (targets.isEmpty()) {
            answer.accept(new Result.Ok<>(List.of()));
        } else {
            groups.findStarts(
                    queue,
                    targets,
                    found -> answer.accept(found.map(positions ->
                            positions.stream().map(QueuePlanner::startAt).toList())));
        }
    }

    private static QueueChange.Start startAt(Position position) {
        return new QueueChange.Start(
                position.partition().groupId(),
                position.committed().orElseThrow().offset(),
                position.marks().orElseThrow().generation());
    }

    // ---- checks

    private <T> void whenNameIsFree(QueueDefinition queue, Consumer<Result<T>> answer, Runnable then) {
        if (queue.version() != 0) {
            then.run();
            return;
        }
        groups.exists(
                queue.name(),
                found -> found.orRefuse(answer, exists -> {
                    if (exists) {
                        answer.accept(new Result.Refused<>(Refusal.of(
                                        Reason.GROUP_CONFLICT,
                                        "\"" + queue.name()
                                                + "\" is the name of a consumer group; choose another name for the queue, or delete the group")
                                .with("group", queue.name())));
                    } else {
                        then.run();
                    }
                }));
    }

    /** Records that are under way have no place in the new order. */
    private static Optional<Refusal> whyNotReordered(QueueDefinition kept, QueueSettings settings) {
        return kept.topics().isEmpty() || kept.settings().isOrdered() == settings.isOrdered()
                ? Optional.empty()
                : Optional.of(
                        SettingType.refusal(
                                QueueSetting.ORDER.name(),
                                settings.get(QueueSetting.ORDER),
                                "cannot change while the queue has topics; create another queue, or remove the topics and add them again, which forgets the progress"));
    }

    private Optional<Refusal> whyNotJoined(QueueDefinition kept, List<String> added, QueueSettings settings) {
        Set<String> sources = new TreeSet<>(kept.topics().keySet());
        sources.addAll(added);
        return added.stream()
                .flatMap(topic -> whyNoSource(topic).stream())
                .findFirst()
                .or(() -> settings.deadLetterTopic()
                        .flatMap(topic -> flawOfDeadLetterTopic(topic, sources, kept.settings())
                                .map(flaw -> SettingType.refusal(QueueSetting.DEAD_LETTER_TOPIC.name(), topic, flaw)
                                        .with("topic", topic))))
                .or(() -> registry.queues().whyNoPlace(kept.name(), sources));
    }

    /** A queue writes its progress into the topic's log, which an internal topic does not allow. */
    private Optional<Refusal> whyNoSource(String topic) {
        return TopicName.checkChangeable(topic)
                .or(() -> registry.topic(topic).isEmpty()
                        ? Optional.of(PartitionRefusals.unknownTopic(topic))
                        : registry.restores().whyNotServed(topic));
    }

    private Optional<String> flawOfDeadLetterTopic(String topic, Set<String> sources, QueueSettings before) {
        if (sources.contains(topic)) {
            return Optional.of("is a topic of the queue, so dead records would come back; choose another one");
        }
        // A topic that has gone since it was named must not block other changes.
        if (before.deadLetterTopic().equals(Optional.of(topic))) {
            return Optional.empty();
        }
        String consent = " " + topic + " --set " + TopicSetting.TAKES_DEAD_LETTERS.name() + "=true`";
        Optional<TopicState> found = registry.topic(topic);
        if (found.isEmpty()) {
            return Optional.of("names no topic; run `quorate topic create" + consent);
        }
        return found.get().settings().get(TopicSetting.TAKES_DEAD_LETTERS)
                ? Optional.empty()
                : Optional.of("names a topic that takes no dead letters; run `quorate topic alter" + consent);
    }

    private static <T> Result<T> unless(Optional<Refusal> refusal, T value) {
        return refusal.isPresent() ? new Result.Refused<>(refusal.get()) : new Result.Ok<>(value);
    }
}
