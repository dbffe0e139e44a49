/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.link;

import io.quorate.node.api.Marks;
import io.quorate.node.api.ReadConsistency;
import io.quorate.node.api.Result;
import io.quorate.node.api.TopicPartition;
import io.quorate.node.cluster.link.LinkTable;
import io.quorate.sim.coverage.RareState;
import io.quorate.sim.invariant.Invariant;
import io.quorate.sim.invariant.Violation;
import io.quorate.sim.time.NodeClock;
import io.quorate.v1.LinkDescription;
import io.quorate.v1.LinkedTopic;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Compares a cluster with the model of Kafka that it copies, during a {@link Move} and after it. */
final class CopyChecker {
    private final Region region;
    private final KafkaSide kafka;

    /** By group id: the records of the source that a read has found in a partition. */
    private final Map<Long, Set<SourceLog.Written>> seen = new TreeMap<>();

    /** The partitions that are being read. Two reads could overtake each other. */
    private final Set<TopicPartition> reading = new TreeSet<>();

    /** The latest time that the link has named for both topics of the application; 0 if there is none. */
    private long applicationUntilMillis;

    /** Rises with each recovery or restore, which ends the promises of earlier answers. */
    private int breaks;

    private int losses;

    /** The names of the partitions in which empty records may replace damaged ones. */
    private final Set<String> damaged = new TreeSet<>();

    /** The group ids of the application's topics that the operator has deleted. */
    private final Set<Long> deletedIds = new TreeSet<>();

    /** When such a deletion was last seen to be under way. */
    private long deletionMillis;

    CopyChecker(Region region, KafkaSide kafka) {
        this.region = region;
        this.kafka = kafka;
    }

    static boolean isOwn(Region region, Row row) {
        return row.key().startsWith(region.cluster.clusterId);
    }

    /** Whether the link has promised that the group is not ahead of its output. */
    boolean coversApplication() {
        return applicationUntilMillis > 0;
    }

    void onBreak(Set<String> damagedPartitions) {
        damaged.addAll(damagedPartitions);
        breaks++;
        seen.clear();
        applicationUntilMillis = 0;
    }

    /** The operator asks to give up records. That ends the promises of earlier answers for this topic. */
    void onLoss(TopicPartition partition) {
        damaged.add(partition.toString());
        losses++;
        seen.remove(partition.groupId());
        applicationUntilMillis = Processor.TOPICS.contains(partition.topic()) ? 0 : applicationUntilMillis;
    }

    /** The operator deletes a topic of the application. That takes the group's offset or its outputs, until the new copy has them. */
    void onApplicationDeleted(long groupId) {
        deletedIds.add(groupId);
        applicationUntilMillis = 0;
        deletionMillis = region.cluster.wallMillis();
    }

    private boolean isDeletionPending() {
        return region.cluster
                .registry()
                .filter(registry ->
                        deletedIds.stream().anyMatch(id -> registry.nameOf(id).isPresent()))
                .isPresent();
    }

    void check(LinkDescription link) {
        String summary = region.note(link);
        for (LinkedTopic topic : link.getTopicsList()) {
            List<SourceLog> logs = kafka.logsOf(topic.getName());
            if (topic.getState() == LinkedTopic.State.STATE_HALTED) {
                region.cluster.sightings.met(RareState.LINK_HALTED);
                checkHalt(topic.getName(), logs, summary);
            }
            long untilMillis = topic.getState() == LinkedTopic.State.STATE_FOLLOWING ? link.getCopiedUntilMs() : 0;
            for (SourceLog log : logs) {
                if (log.partition.partition() >= topic.getPartitionsCount()) {
                    requireCopied(log, Set.of(), untilMillis, Invariant.COPIED_UNTIL_IS_TRUE);
                } else if (region.cluster.oneIn(3)) {
                    read(log, untilMillis);
                }
            }
        }
        region.metIf(summary.contains("before they were copied"), RareState.SOURCE_TRIMMED_BEFORE_COPY);
        region.metIf(summary.contains("delete.retention.ms"), RareState.COPY_MAY_LACK_TOMBSTONES);
        deletionMillis = isDeletionPending() ? region.cluster.wallMillis() : deletionMillis;
        if (Region.covers(link, Processor.TOPICS) && link.getCopiedUntilMs() > deletionMillis) {
            applicationUntilMillis = Math.max(applicationUntilMillis, link.getCopiedUntilMs());
        }
    }

    private void checkHalt(String topic, List<SourceLog> logs, String summary) {
        if (logs.stream().anyMatch(log -> log.hasChanged() || damaged.contains(log.partition.toString()))
                || (breaks > 0 && summary.contains("promoted before a recovery"))) {
            return;
        }
        List<TopicPartition> differing = logs.stream()
                .map(log -> log.partition)
                .filter(name -> breaks > 0 && summary.contains(name + ": the source has another record"))
                .toList();
        Violation.require(
                !differing.isEmpty(),
                Invariant.CHANGED_HISTORY_HALTS,
                "the source has lost nothing of %s, but: %s",
                topic,
                summary);
        differing.forEach(this::requireOwnRecord);
    }

    /** A lost journal can take a promotion from the registry and from the log, and leave a record that was written after it. */
    private void requireOwnRecord(TopicPartition name) {
        int changesBefore = breaks + losses;
        groupIdOf(name)
                .ifPresent(groupId ->
                        region.ask(ReadLog.of(new TopicPartition(name.topic(), name.partition(), groupId)), result -> {
                            if (result instanceof Result.Ok<ReadLog> copy && breaks + losses == changesBefore) {
                                Violation.require(
                                        copy.value().rows().values().stream().anyMatch(row -> isOwn(region, row)),
                                        Invariant.CHANGED_HISTORY_HALTS,
                                        "%s is halted, but has no record of its own, and its source has lost nothing",
                                        name);
                                region.note(name + " has a record of its own");
                            }
                        }));
    }

    /** The group id keeps a read from a topic that is copied anew. */
    private Optional<Long> groupIdOf(TopicPartition name) {
        return region.cluster
                .registry()
                .flatMap(registry -> registry.topic(name.topic()))
                .filter(topic -> name.partition() < topic.partitions().size())
                .map(topic -> topic.partitions().get(name.partition()).groupId());
    }

    private void read(SourceLog source, long untilMillis) {
        TopicPartition name = source.partition;
        int changesBefore = breaks + losses;
        groupIdOf(name)
                .filter(_ -> reading.add(name))
                .ifPresent(groupId ->
                        region.ask(ReadLog.of(new TopicPartition(name.topic(), name.partition(), groupId)), result -> {
                            reading.remove(name);
                            if (result instanceof Result.Ok<ReadLog> copy && breaks + losses == changesBefore) {
                                Set<SourceLog.Written> held = compare(source, copy.value());
                                requireCopied(source, held, untilMillis, Invariant.COPIED_UNTIL_IS_TRUE);
                            }
                        }));
    }

    /** Checks what holds at all times. Returns the records of the source that the copy has, in their order. */
    Set<SourceLog.Written> compare(SourceLog source, ReadLog copy) {
        TopicPartition name = source.partition;
        Set<SourceLog.Written> held = new LinkedHashSet<>();
        boolean hasOwn = false;
        SourceLog.Written last = null;
        for (Map.Entry<Long, Row> row : copy.rows().entrySet()) {
            if (isOwn(region, row.getValue())) {
                hasOwn = true;
                continue;
            }
            if (isMarker(name, row.getValue())) {
                continue;
            }
            SourceLog.Written record = source.find(row.getKey(), row.getValue())
                    .orElseThrow(() -> Violation.of(
                            Invariant.COPY_EQUALS_SOURCE, "the source of %s has never committed %s", name, row));
            Violation.require(
                    !hasOwn, Invariant.ONE_WRITER, "%s has copied %s after a record of its own", name, record);
            Violation.require(
                    last == null || !last.isLost() || record.history < last.lostIn,
                    Invariant.CHANGED_HISTORY_HALTS,
                    "%s has %s, which the source has lost, and the later %s",
                    name,
                    last,
                    record);
            held.add(record);
            last = record;
        }
        for (SourceLog.Written record : source.written) {
            boolean isPassed =
                    last != null && record.entry.offset < last.entry.offset && record.history <= last.history;
            Violation.require(
                    !isPassed
                            || held.contains(record)
                            || isMarker(name, copy.rows().get(record.entry.offset))
                            || !source.mustBeCopied(record),
                    Invariant.COPY_EQUALS_SOURCE,
                    "%s lacks %s",
                    name,
                    record);
        }
        Violation.require(
                copy.marks().lowWatermark() <= source.highestStart() || beginsAfterEmptyBase(source, copy),
                Invariant.COPY_EQUALS_SOURCE,
                "%s has deleted records that its source keeps: %s",
                name,
                copy.marks());
        Violation.require(
                !copy.hasHoles() || copy.marks().mayHaveHoles() || copy.marks().hasAborted(),
                Invariant.COPY_EQUALS_SOURCE,
                "%s denies its holes",
                name);
        region.metIf(source.isCompacted && copy.marks().floor() > 0, RareState.COPY_COMPACTED);
        requireLostRecordsKept(source, copy, held);
        return held;
    }

    /** Such a record does not count as copied, so the link must promise nothing for it. */
    boolean isMarker(TopicPartition partition, @Nullable Row row) {
        return row != null && row.isMarker() && damaged.contains(partition.toString());
    }

    /** A restore of the cluster drops a base that has only holes, so the log then begins at its floor. */
    private boolean beginsAfterEmptyBase(SourceLog source, ReadLog copy) {
        return breaks > 0
                && source.isCompacted
                && source.written.stream()
                        .filter(record -> record.entry.offset < copy.marks().lowWatermark())
                        .noneMatch(record -> record.history == 0 && source.mustBeCopied(record));
    }

    private void requireLostRecordsKept(SourceLog source, ReadLog copy, Set<SourceLog.Written> held) {
        Set<SourceLog.Written> earlier = seen.computeIfAbsent(copy.marks().groupId(), first -> new LinkedHashSet<>());
        for (SourceLog.Written record : earlier) {
            Violation.require(
                    !record.isLost() || source.isCompacted || held.contains(record),
                    Invariant.CHANGED_HISTORY_HALTS,
                    "%s had the only copy of %s, and has deleted it",
                    source.partition,
                    record);
        }
        earlier.addAll(held);
    }

    void requireCopied(SourceLog source, Set<SourceLog.Written> held, long untilMillis, Invariant invariant) {
        for (SourceLog.Written record : source.written) {
            Violation.require(
                    record.entry.millis >= untilMillis
                            || source.isAfterRebuild(record)
                            || held.contains(record)
                            || !source.mustBeCopied(record),
                    invariant,
                    "%s lacks %s, which is from before %d ms",
                    source.partition,
                    record,
                    untilMillis - NodeClock.START_MILLIS);
        }
    }

    /** The link has said that the copy equals its source as that was at this time or later. */
    void checkExact(SourceLog source, Set<SourceLog.Written> held, long decidedMillis) {
        requireCopied(source, held, decidedMillis, Invariant.PROMOTION_LOSES_NOTHING);
        if (source.changedMillis() >= decidedMillis || source.isRebuilt()) {
            return;
        }
        held.forEach(record -> Violation.require(
                !record.isLost(),
                Invariant.CHANGED_HISTORY_HALTS,
                "%s is promoted as equal, but its source has lost %s",
                source.partition,
                record));
        if (source.isCompacted && source.written.stream().allMatch(record -> record.entry.millis < decidedMillis)) {
            Map<String, String> here = Row.tableOf(
                    held.stream().map(record -> Row.of(record.entry)).toList());
            Map<String, String> there =
                    Row.tableOf(source.log().committed().stream().map(Row::of).toList());
            here.keySet().removeIf(source::isCleanedByLostRecord);
            Violation.require(
                    here.equals(there),
                    Invariant.COPY_EQUALS_SOURCE,
                    "%s is promoted with the values %s, but its source has %s",
                    source.partition,
                    here,
                    there);
        }
    }

    /** The archive may still have a record that the copy has lost. */
    void compareRestored(SourceLog source, ReadLog copy, ReadLog restored) {
        compare(source, restored);
        copy.rows()
                .tailMap(source.highestStart())
                .forEach((offset, row) -> Violation.require(
                        source.isCompacted
                                || isMarker(source.partition, row)
                                || row.equals(restored.rows().get(offset)),
                        Invariant.COPY_EQUALS_SOURCE,
                        "the restored %s lacks %s at offset %d",
                        source.partition,
                        row,
                        offset));
    }

    /** Reads the group's offset, and then the ends of its input and its output. */
    void checkGroup() {
        if (!coversApplication()) {
            return;
        }
        int breaksBefore = breaks;
        long least = Optional.ofNullable(kafka.commits.lowerEntry(applicationUntilMillis))
                .map(Map.Entry::getValue)
                .orElse(0L);
        region.ask(Processor.position(Optional.empty()), result -> {
            if (result instanceof Result.Ok<Long> position && breaks == breaksBefore && coversApplication()) {
                Violation.require(
                        position.value() >= least,
                        Invariant.COPIED_UNTIL_IS_TRUE,
                        "the group is at offset %d, but the source had %d at the time that the link has named",
                        position.value(),
                        least);
                if (!isInputCopied()) {
                    // This cluster's application may have moved the group.
                    return;
                }
                requireEnd(Processor.INPUT, position.value());
                requireEnd(
                        Processor.OUTPUT,
                        Optional.ofNullable(kafka.outputEnds.floorEntry(position.value()))
                                .map(Map.Entry::getValue)
                                .orElse(0L));
            }
        });
    }

    private boolean isInputCopied() {
        return region.cluster
                .registry()
                .flatMap(registry -> registry.links().topic(Processor.INPUT.topic()))
                .filter(LinkTable::isCopied)
                .isPresent();
    }

    private void requireEnd(TopicPartition partition, long least) {
        int breaksBefore = breaks;
        region.<Marks>ask((node, answer) -> node.tail(partition, ReadConsistency.LEADER, answer), result -> {
            if (result instanceof Result.Ok<Marks> marks && breaks == breaksBefore && coversApplication()) {
                Violation.require(
                        marks.value().highWatermark() >= least,
                        Invariant.CONSUMED_INPUT_HAS_OUTPUT,
                        "the group needs %s up to offset %d, but it ends at %d",
                        partition,
                        least,
                        marks.value().highWatermark());
            }
        });
    }
}
