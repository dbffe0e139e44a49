/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.archive.restore;

import io.quorate.internal.v1.ArchivedEnd;
import io.quorate.node.api.Breaks;
import io.quorate.node.api.InternalTopic;
import io.quorate.node.api.OpenTransaction;
import io.quorate.node.cluster.coordinator.CoordinatorRuntime;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Moves the cuts of several logs forward until each kept entry has its causes. The clocks of their leaders differ, so a cut by
 * time alone can tear a transaction.
 *
 * <ul>
 *   <li>The end of a commit keeps its decision.
 *   <li>A commit keeps its batches and staged offsets. Once the coordinator is done with it, it keeps its ends too.
 *   <li>A staged offset keeps the records before it, and their ends.
 * </ul>
 *
 * <p>A cause is earlier than its effect, so this ends. An abort needs nothing: the restore aborts all that is open.
 */
final class Causes {

    /**
     * The end of a transaction whose decision is not among the entries that its coordinator has vouched for.
     *
     * @param before an end of the participant that leaves the entry out
     */
    record LateEnd(ArchivedEnd before, ArchivedEnd coordinator) {
        /**
         * Whether the end came after the time, whatever its stamp says. Else a break has taken its decision.
         *
         * @param earlier by group id: the ends of the receipts before the time
         */
        boolean isAfterTime(Map<Long, ArchivedEnd> earlier) {
            ArchivedEnd none = ArchivedEnd.getDefaultInstance();
            return before.getIndex()
                            >= earlier.getOrDefault(before.getGroupId(), none).getIndex()
                    && !Breaks.lieBetween(
                            earlier.getOrDefault(coordinator.getGroupId(), none).getTerm(), coordinator.getTerm());
        }
    }

    /** The archive has an entry, and not yet its cause. */
    static final class Lacking extends RuntimeException {

        private static final long serialVersionUID = 1L;

        final transient Optional<LateEnd> lateEnd;

        private Lacking(String transaction) {
            this(transaction, Optional.empty());
        }

        private Lacking(String transaction, Optional<LateEnd> lateEnd) {
            super(transaction);
            this.lateEnd = lateEnd;
        }
    }

    /** By the number of their partition. */
    private final List<Decisions> coordinators;

    private final List<Parts.OfGroups> groups;

    /** By group id. */
    private final Map<Long, Parts.OfPartition> partitions = new TreeMap<>();

    private final long lifeMillis;

    /**
     * Scans the logs, and finds their cuts.
     *
     * @param lifeMillis when this life began. Its break may have torn an older transaction for good
     */
    Causes(List<LogCut> cuts, long lifeMillis, RestorePoint.Workers workers) {
        this.lifeMillis = lifeMillis;
        coordinators =
                ofTopic(cuts, InternalTopic.TRANSACTIONS).map(Decisions::new).toList();
        if (coordinators.isEmpty()) {
            groups = List.of();
            workers.forEach(cuts, cut -> cut.scan(Optional.empty()));
            return;
        }
        groups = ofTopic(cuts, InternalTopic.GROUPS).map(Parts.OfGroups::new).toList();
        workers.forEach(coordinators, reader -> reader.cut.scan(Optional.of(reader)));
        workers.forEach(groups, reader -> reader.cut.scan(Optional.of(reader)));
        Map<Long, NavigableSet<Long>> staged = new TreeMap<>();
        groups.forEach(group -> group.inputs()
                .forEach(input -> staged.computeIfAbsent(input.groupId(), first -> new TreeSet<>())
                        .add(input.offset())));
        for (LogCut cut : cuts) {
            if (InternalTopic.holdsRecords(cut.name().topic())) {
                partitions.put(
                        cut.name().groupId(),
                        new Parts.OfPartition(
                                cut, staged.getOrDefault(cut.name().groupId(), new TreeSet<>())));
            }
        }
        workers.forEach(List.copyOf(partitions.values()), reader -> reader.cut.scan(Optional.of(reader)));
        participants().stream()
                .filter(participant -> participant.cut.mayHideEffects() && !participant.cut.mayEndEarly())
                .forEach(this::keepHiddenCommits);
        for (boolean hasMoved = true; hasMoved; ) {
            hasMoved = keepCauses();
        }
    }

    private static Stream<LogCut> ofTopic(List<LogCut> cuts, InternalTopic topic) {
        return cuts.stream()
                .filter(cut -> cut.name().topic().equals(topic.topic()))
                .sorted(Comparator.comparingInt(cut -> cut.name().partition()));
    }

    private List<Parts> participants() {
        return Stream.<Parts>concat(groups.stream(), partitions.values().stream())
                .toList();
    }

    /** A commit of which the participant's scan has seen nothing may have ended within its snapshot. */
    private void keepHiddenCommits(Parts participant) {
        Set<Decisions.Key> seen = new LinkedHashSet<>();
        participant.all().forEach(part -> seen.add(Decisions.Key.of(part.transaction)));
        for (Decisions coordinator : coordinators) {
            coordinator.commitsAhead.forEach((commit, id) -> {
                if (id.getLast()
                                .getParticipantsList()
                                .contains(participant.cut.name().groupId())
                        && !seen.contains(commit)) {
                    // Without a receipt, its batches may as well not be archived yet.
                    if (!coordinator.cut.isVouched()) {
                        throw new Lacking(id.getName());
                    }
                    coordinator.cut.keep(coordinator.of(commit).decidedIndex());
                }
            });
        }
    }

    private boolean keepCauses() {
        boolean hasMoved = false;
        for (Parts participant : participants()) {
            for (Parts.Part part : participant.all()) {
                hasMoved |= keepWhole(participant.cut, part);
            }
        }
        for (Parts.OfGroups group : groups) {
            for (Parts.Input input : group.inputs()) {
                Parts.OfPartition read = partitions.get(input.groupId());
                // A client may commit any offset, also one that its partition reaches only later. That is no cause.
                if (read != null && input.index() <= group.cut.index()) {
                    hasMoved |= read.cut.keep(read.stableIndexes.getOrDefault(input.offset(), 0L));
                }
            }
        }
        return hasMoved;
    }

    private boolean keepWhole(LogCut participant, Parts.Part part) {
        Decisions coordinator = coordinatorOf(part.transaction);
        Decisions.Decision decision = coordinator.of(Decisions.Key.of(part.transaction));
        long decided = coordinator.cut.index();
        boolean mayBeTorn = part.transaction.beganMillis() < lifeMillis
                || participant.mayEndEarly()
                || coordinator.cut.mayEndEarly();
        if (part.endIndex <= participant.index()) {
            boolean isDecided = decision.decidedIndex() != Decisions.NEVER;
            if (!isDecided && !mayBeTorn) {
                throw new Lacking(
                        part.transaction.name(),
                        coordinator
                                .cut
                                .scannedVouch()
                                .filter(end -> participant.isVouched())
                                .map(end -> new LateEnd(part.endBefore, end)));
            }
            return isDecided && coordinator.cut.keep(decision.decidedIndex());
        }
        if (part.commits && decision.doneIndex() <= decided) {
            return participant.keep(part.endIndex);
        }
        if (decision.commits() && decision.doneIndex() <= decided && participant.isVouched() && !mayBeTorn) {
            throw new Lacking(part.transaction.name());
        }
        return decision.commits() && decision.decidedIndex() <= decided && participant.keep(part.lastIndex);
    }

    private Decisions coordinatorOf(OpenTransaction transaction) {
        return coordinators.get(CoordinatorRuntime.partitionOf(transaction.name(), coordinators.size()));
    }

    /** Whether the coordinator's cut has the commit of a transaction that a participant's cut leaves open. */
    boolean commits(OpenTransaction transaction) {
        if (coordinators.isEmpty()) {
            return false;
        }
        Decisions coordinator = coordinatorOf(transaction);
        Decisions.Decision decision = coordinator.of(Decisions.Key.of(transaction));
        return decision.commits() && decision.decidedIndex() <= coordinator.cut.index();
    }
}
