/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.partition;

import io.quorate.logstore.LogStore;
import io.quorate.node.api.Breaks;
import io.quorate.node.api.Result;
import io.quorate.node.replication.base.Base;
import io.quorate.node.replication.base.Manifest.Break;
import io.quorate.node.replication.replica.Replica;
import io.quorate.node.seam.GuardedLoop;
import io.quorate.raft.log.EntryType;
import io.quorate.raft.log.LogEntry;
import io.quorate.raft.log.TermStarts;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * Finds where the generations of a {@link PartitionLog} begin and end, and the {@link Breaks} between them. A generation is a term
 * of Raft, which Kafka calls a leader epoch. Event loop only.
 */
public final class GenerationLookup {
    /**
     * The first record that is kept stands in for a trimmed break, which may lie far before it. A consumer may have
     * committed that record at once, and its coordinator's clock may be behind by this much.
     */
    private static final long SKEW_MILLIS = 5_000;

    /** The committed records of one generation, and the times of its first and last entry. */
    public record Generation(long generation, long firstOffset, long nextOffset, long firstMillis, long lastMillis) {}

    /** @param more whether the log has generations before these */
    public record Generations(List<Generation> oldestFirst, boolean more) {}

    /**
     * The end of the oldest generations of the log.
     *
     * @param generation the last of them; if they are all trimmed, the last one that was trimmed
     * @param offset the start of the log if they are all trimmed
     */
    record End(long generation, long offset, boolean isTrimmed) {}

    private final PartitionLog log;
    private final Replica replica;
    private final ReadTasks tasks;
    private final PackedRecords packed;

    GenerationLookup(PartitionLog log, Replica replica, ReadTasks tasks, PackedRecords packed) {
        this.log = log;
        this.replica = replica;
        this.tasks = tasks;
        this.packed = packed;
    }

    /**
     * Finds the newest committed generations. The answer is empty if this replica cannot tell them.
     *
     * @param before only generations below this one; 0 for all
     * @param isLate ends the search with the generations so far
     * @param loop runs the steps and the answer, so that a bug in them does not fail the replica
     */
    public void findGenerations(
            long before, int limit, BooleanSupplier isLate, GuardedLoop loop, Consumer<Optional<Generations>> answer) {
        new GenerationWalk(tasks, replica, limit, isLate, loop, answer).start(before);
    }

    /** Finds where the applied generations up to this one end in the log. It reads at most the first entry of one leader. */
    void findEnd(long generation, Consumer<Result<End>> answer) {
        TermStarts terms = replica.core().terms();
        long applied = replica.appliedIndex();
        long index = lastIndexUpTo(terms, generation);
        long term = terms.termAt(index);
        long next = index + 1;
        OptionalLong inMemory = index == applied
                ? OptionalLong.of(log.endOffset())
                : replica.core().offsetAt(next);
        if (term > generation) {
            answer.accept(new Result.Ok<>(new End(term, log.startOffset(), true)));
        } else if (inMemory.isPresent()) {
            answer.accept(new Result.Ok<>(new End(term, inMemory.getAsLong(), false)));
        } else {
            tasks.offload(store -> new End(term, LogEntries.onDisk(store, next).baseOffset(), false), answer);
        }
    }

    /** See {@link Base#findEarlyEnd}. */
    void findEarlyEnd(long generation, long offset, Consumer<Result<Optional<Base.EarlyEnd>>> answer) {
        if (replica.base().isLost() || !log.hasPackedRecords()) {
            answer.accept(new Result.Ok<>(Optional.empty()));
        } else {
            packed.findEarlyEnd(generation, offset, answer);
        }
    }

    /** Whether the applied log has no entry of this generation, although it reaches back before it. */
    boolean lacks(long generation) {
        TermStarts terms = replica.core().terms();
        return terms.termAt(lastIndexUpTo(terms, generation)) < generation;
    }

    /** The last applied entry of this generation or an earlier one; the last trimmed one if there is none. */
    private long lastIndexUpTo(TermStarts terms, long generation) {
        long before = lastTrimmedIndex();
        long index = replica.appliedIndex();
        while (index > before && terms.termAt(index) > generation) {
            index = Math.max(before, terms.firstIndexOfTermAt(index) - 1);
        }
        return index;
    }

    /** The breaks that the base knows, the oldest first. A base that is trimmed away knows none. */
    List<Break> packedBreaks() {
        return log.hasPackedRecords() ? log.manifest().breaks() : List.of();
    }

    void findBreaks(Consumer<Result<Breaks.Found>> answer) {
        long generation = replica.core().term();
        findAllBreaks(found -> answer.accept(found.map(breaks -> new Breaks.Found(
                replica.name().groupId(),
                generation,
                breaks.stream().map(Break::place).toList()))));
    }

    /**
     * Finds all breaks that the base and the applied log show, the oldest first. The first kept record stands in for the
     * breaks that were trimmed, and the generation before it is 0.
     */
    public void findAllBreaks(Consumer<Result<List<Break>>> answer) {
        findAllBreaks(List.of(), answer);
    }

    /** @param archived the breaks that the archive's base knows. They count only while the replica's own base is lost */
    public void findAllBreaks(List<Break> archived, Consumer<Result<List<Break>>> answer) {
        TermStarts terms = replica.core().terms();
        long applied = replica.appliedIndex();
        long trimmed = lastTrimmedIndex();
        // By the index after each break: its generation.
        Map<Long, Long> starts = new TreeMap<>();
        long trimmedTerm = terms.termAt(trimmed);
        List<Break> inBase = (replica.base().isLost() ? archived : packedBreaks())
                .stream()
                        .filter(each -> each.place().generation() <= trimmedTerm)
                        .toList();
        long lastPacked =
                inBase.isEmpty() ? 0 : inBase.get(inBase.size() - 1).place().generation();
        if (Breaks.lieBetween(lastPacked, trimmedTerm)) {
            starts.put(trimmed + 1, trimmedTerm);
        }
        for (long index = applied; index > trimmed; ) {
            long term = terms.termAt(index);
            index = Math.max(trimmed, terms.firstIndexOfTermAt(index) - 1);
            if (Breaks.lieBetween(terms.termAt(index), term)) {
                starts.put(index + 1, term);
            }
        }
        long end = log.endOffset();
        long nowMillis = replica.context().time().millis();
        long firstOffset = log.startOffset();
        Map<Long, Long> termsBefore = new TreeMap<>();
        starts.keySet().forEach(index -> termsBefore.put(index, terms.termAt(index - 1)));
        tasks.offload(
                store -> {
                    List<Break> breaks = new ArrayList<>(inBase);
                    starts.forEach((index, term) -> {
                        Breaks.Place place = place(store, term, term == trimmedTerm, index, applied, end)
                                .orElse(new Breaks.Place(term, end, nowMillis));
                        long before = termsBefore.getOrDefault(index, 0L);
                        breaks.add(new Break(
                                term == trimmedTerm ? 0 : before,
                                doubtAt(store, index, applied)
                                        .map(doubt -> place.doubting(Math.max(firstOffset, doubt.fromOffset()), before))
                                        .orElse(place)));
                    });
                    return List.copyOf(breaks);
                },
                answer);
    }

    /** A recovery appends its doubt as the second entry after the break. Runs on the read thread. */
    private static Optional<Doubt> doubtAt(LogStore store, long breakIndex, long applied) {
        return Optional.of(breakIndex + 1)
                .filter(index -> index <= applied)
                .map(index -> LogEntries.onDisk(store, index))
                .filter(entry -> entry.type() == EntryType.COMMAND)
                .map(entry -> PartitionCodec.decodeCommand(entry.payload()))
                .filter(Doubt.class::isInstance)
                .map(Doubt.class::cast);
    }

    /** Empty if no record follows. Runs on the read thread. Millions of queue commands may come before one. */
    private static Optional<Breaks.Place> place(
            LogStore store, long generation, boolean isTrimmed, long fromIndex, long toIndex, long endOffset) {
        for (long index = fromIndex; index <= toIndex; ) {
            LogEntry entry = LogEntries.onDisk(store, index);
            if (entry.type() == EntryType.RECORDS) {
                long sinceMillis = entry.timestampMillis() - (isTrimmed ? SKEW_MILLIS : 0);
                return Optional.of(new Breaks.Place(generation, entry.baseOffset(), sinceMillis));
            }
            if (!PartitionCodec.isForQueues(entry)) {
                index++;
            } else if (entry.baseOffset() < endOffset) {
                index = store.indexOfOffset(entry.baseOffset());
            } else {
                break;
            }
        }
        return Optional.empty();
    }

    private long lastTrimmedIndex() {
        // A replica with a base or with compaction also deletes segments that no trim names.
        long kept = Math.max(log.keepFromIndex(), replica.upkeep().firstReadableIndex());
        return Math.max(replica.core().terms().before().index(), kept - 1);
    }
}
