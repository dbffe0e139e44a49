/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.archive;

import static io.quorate.sim.invariant.Violation.require;

import io.quorate.internal.v1.StoredTransaction;
import io.quorate.internal.v1.TransactionOutcome;
import io.quorate.internal.v1.TransactionalId;
import io.quorate.node.api.Breaks;
import io.quorate.node.api.InternalTopic;
import io.quorate.node.groups.api.GroupApi;
import io.quorate.node.groups.state.Command;
import io.quorate.node.groups.state.CommandCodec;
import io.quorate.node.replication.group.GroupName;
import io.quorate.node.transactions.api.TransactionApi;
import io.quorate.node.transactions.coordinator.TransactionReplay;
import io.quorate.raft.log.LogEntry;
import io.quorate.sim.coverage.RareState;
import io.quorate.sim.coverage.Sightings;
import io.quorate.sim.invariant.Invariant;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.LongFunction;
import java.util.stream.Stream;

/**
 * Checks the cuts of a restore against the whole logs, of which the archive may lack the ends.
 *
 * <p>A break may tear the transactions that have begun before it. A participant's break excuses only its own parts, a coordinator's
 * only its own transactions, and the registry's all of them.
 */
final class WholeTransactions {
    private record Name(long producerId, long number) {}

    private final Map<GroupName, TrueLog> cuts;
    private final Map<GroupName, TrueLog> logs;
    private final LongFunction<AppliedEntries> applied;
    private final Sightings sightings;

    /** The commits that the coordinators have at their cuts, and those among them with which they are done. */
    private final Set<Name> decided = new LinkedHashSet<>();

    private final Set<Name> done = new LinkedHashSet<>();

    /** The earliest stamp among the ends of each commit. */
    private final Map<Name, Long> endMillis = new LinkedHashMap<>();

    /** The stamp of the last record that each transaction has read. */
    private final Map<Name, Long> inputMillis = new LinkedHashMap<>();

    /** For each group with a break: the true time after which a transaction must begin to be out of its reach. */
    private final Map<GroupName, Long> breakMillis = new LinkedHashMap<>();

    /** The true time at which each transaction began, if its coordinator has had no break since. Filled only after a break. */
    private final Map<Name, Long> beganMillis = new LinkedHashMap<>();

    /** Both maps have the same groups. */
    WholeTransactions(
            Map<GroupName, TrueLog> cuts,
            Map<GroupName, TrueLog> logs,
            LongFunction<AppliedEntries> applied,
            Sightings sightings) {
        this.applied = applied;
        this.cuts = cuts;
        this.logs = logs;
        this.sightings = sightings;
    }

    void check() {
        logs.forEach((group, log) -> findBreak(group, log).ifPresent(millis -> breakMillis.put(group, millis)));
        cuts.forEach((group, cut) -> {
            if (group.topic().equals(TransactionApi.TOPIC)) {
                readDecisions(cut);
                if (!breakMillis.isEmpty()) {
                    readBeginnings(group);
                }
            }
        });
        logs.forEach((group, log) -> {
            if (group.topic().equals(GroupApi.TOPIC)) {
                checkOffsets(group, log);
            } else if (group.groupId() > 0 && InternalTopic.holdsRecords(group.topic())) {
                log.transactions().stream()
                        .filter(part -> !mayBeTorn(part, group))
                        .forEach(part -> check(group, part));
            }
        });
    }

    /** After the check: the times at which a commit has ended, while a clock that is ahead has not reached its input yet. */
    Stream<Long> timesBeforeInputs() {
        return endMillis.entrySet().stream()
                .filter(end -> end.getValue() < inputMillis.getOrDefault(end.getKey(), 0L))
                .map(Map.Entry::getValue);
    }

    private Optional<Long> findBreak(GroupName group, TrueLog log) {
        AppliedEntries entries = applied.apply(group.groupId());
        TrueLog cut = Objects.requireNonNull(cuts.get(group));
        if (!cut.entries().isEmpty() && !log.has(cut.at(cut.lastIndex()).id())) {
            // The cut lies in a history that was given up, so its indexes tell nothing about this log.
            return Optional.of(Long.MAX_VALUE);
        }
        if (!entries.hasBreak(log)) {
            return Optional.empty();
        }
        return Optional.of(log.entries().stream()
                .filter(entry ->
                        !Breaks.lieBetween(entry.term(), log.at(log.lastIndex()).term()))
                .findFirst()
                .map(entries::millisOf)
                .orElse(Long.MAX_VALUE));
    }

    private boolean hasBreakSince(GroupName group, long millis) {
        return breakMillis.getOrDefault(group, Long.MIN_VALUE) >= millis;
    }

    private void readBeginnings(GroupName coordinator) {
        TransactionReplay replay = new TransactionReplay();
        for (LogEntry entry : Objects.requireNonNull(logs.get(coordinator)).entries()) {
            long millis = applied.apply(coordinator.groupId()).millisOf(entry);
            for (TransactionalId id : replay.apply(entry)) {
                if (id.getOpen().getNumber() == entry.index() && !hasBreakSince(coordinator, millis)) {
                    beganMillis.put(new Name(id.getOpen().getProducer().getId(), entry.index()), millis);
                }
            }
        }
    }

    /** @param touched a participant, or a partition that the transaction has read */
    private boolean mayBeTorn(TrueLog.Part part, GroupName touched) {
        Long began = beganMillis.get(new Name(part.producerId, part.number));
        long millis = began == null ? 0 : began;
        return hasBreakSince(touched, millis)
                || hasBreakSince(GroupName.METADATA, millis)
                || (began == null
                        && breakMillis.keySet().stream()
                                .anyMatch(group -> group.topic().equals(TransactionApi.TOPIC)));
    }

    private void readDecisions(TrueLog coordinator) {
        TransactionReplay replay = new TransactionReplay();
        for (LogEntry entry : coordinator.entries()) {
            for (TransactionalId id : replay.apply(entry)) {
                StoredTransaction last = id.getLast();
                if (last.getOutcome() == TransactionOutcome.TRANSACTION_OUTCOME_COMMITTED) {
                    Name name = new Name(last.getProducer().getId(), last.getNumber());
                    (last.getParticipantsCount() == 0 ? List.of(decided, done) : List.of(decided))
                            .forEach(set -> set.add(name));
                }
            }
        }
    }

    /** Returns whether the restored cluster commits the transaction. */
    private boolean check(GroupName group, TrueLog.Part part) {
        Name name = new Name(part.producerId, part.number);
        long cut = Objects.requireNonNull(cuts.get(group)).lastIndex();
        boolean commits = decided.contains(name);
        boolean isEnded = part.endIndex <= cut;
        if (part.commits) {
            endMillis.merge(
                    name,
                    Objects.requireNonNull(logs.get(group)).at(part.endIndex).timestampMillis(),
                    Math::min);
        }
        require(
                commits
                        ? part.entries.stream().allMatch(entry -> entry.index() <= cut)
                                && (isEnded || !done.contains(name))
                        : !(isEnded && part.commits),
                Invariant.RESTORED_TRANSACTION_IS_WHOLE,
                "%s is cut at index %d, and has %s at %s and its end at %d; at the coordinator's cut it is %s",
                group,
                cut,
                name,
                part.entries.stream().map(LogEntry::index).toList(),
                part.endIndex,
                done.contains(name) ? "done" : commits ? "committed" : "not committed");
        if (commits && !isEnded) {
            sightings.met(RareState.RESTORED_BETWEEN_DECISION_AND_END);
        }
        return commits;
    }

    /** A late copy of a request may stage offsets again, so only the first one counts. */
    private void checkOffsets(GroupName group, TrueLog log) {
        Map<Name, TrueLog.Part> all = new LinkedHashMap<>();
        Map<Long, TrueLog.Part> open = new TreeMap<>();
        Map<TrueLog.Part, Command> staged = new LinkedHashMap<>();
        for (LogEntry entry : log.entries()) {
            for (Command command : CommandCodec.commandsOf(entry)) {
                if (command instanceof Command.End end) {
                    TrueLog.end(open, end.end(), entry);
                } else if (command instanceof Command.Stage stage) {
                    TrueLog.Part part = new TrueLog.Part(
                            stage.transaction().producer().id(),
                            stage.transaction().number());
                    if (all.putIfAbsent(new Name(part.producerId, part.number), part) == null) {
                        part.entries.add(entry);
                        open.put(part.producerId, part);
                        staged.put(part, stage.commit());
                    }
                }
            }
        }
        staged.keySet().removeIf(part -> mayBeTorn(part, group));
        staged.forEach((part, offsets) -> {
            boolean commits = check(group, part);
            BiConsumer<Long, Long> input = (groupId, offset) -> checkInput(
                    part, commits, applied.apply(group.groupId()).millisOf(part.entries.get(0)), groupId, offset);
            if (offsets instanceof Command.Commit commit) {
                commit.offsets().forEach(each -> input.accept(each.partition(), each.offset()));
            } else {
                ((Command.Replace) offsets).offsets().forEach(each -> input.accept(each.partition(), each.offset()));
            }
        });
    }

    /** @param stagedMillis the true time of the offset. A client may stage one that its partition reaches only later */
    private void checkInput(TrueLog.Part part, boolean commits, long stagedMillis, long groupId, long offset) {
        logs.forEach((input, log) -> log.entries().stream()
                .filter(entry -> input.groupId() == groupId && offset > 0 && entry.nextOffset() >= offset)
                .findFirst()
                // The log of a restored topic lacks the records that it has inherited.
                .filter(last -> last.baseOffset() < offset && !mayBeTorn(part, input))
                .filter(last -> applied.apply(groupId).millisOf(last) <= stagedMillis)
                .ifPresent(last -> {
                    inputMillis.put(new Name(part.producerId, part.number), last.timestampMillis());
                    TrueLog cut = Objects.requireNonNull(cuts.get(input));
                    require(
                            !commits || cut.nextOffset() >= offset,
                            Invariant.RESTORED_OFFSET_HAS_ITS_INPUT,
                            "a restore commits the offset %d of %s, and cuts that at offset %d",
                            offset,
                            input,
                            cut.nextOffset());
                }));
    }
}
