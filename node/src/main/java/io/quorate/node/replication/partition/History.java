/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.partition;

import io.quorate.logstore.LogStore;
import io.quorate.node.api.Breaks;
import io.quorate.node.api.GenerationEnd;
import io.quorate.node.api.Result;
import io.quorate.node.replication.replica.Replica;
import io.quorate.raft.log.EntryType;
import io.quorate.raft.log.LogEntry;
import io.quorate.raft.log.TermStarts;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongPredicate;

/**
 * Tells whether the applied log has the records that a reader has seen. The reader names its next offset, and the
 * generation of the record before it. By Raft's log matching, the log has them all if it has that generation up to that
 * offset. Event loop only.
 *
 * <pre>
 *   offset       0  1  2  3        4
 *   the reader   5  5  5  5        6          has seen up to offset 5, generation 6
 *   this log     5  5  5  1000006  1000006    goes on from offset 3
 * </pre>
 *
 * <p>The log is consulted only for a generation from before a {@linkplain Breaks break}. So an ordinary read costs a few
 * comparisons, and the guessed generations of an accepted loss mislead nobody.
 */
final class History {
    /**
     * The first record that is kept stands in for a trimmed break, which may lie far before it. A consumer may have
     * committed that record at once, and its coordinator's clock may be behind by this much.
     */
    private static final long SKEW_MILLIS = 5_000;

    private final Executor readExecutor;
    private final PartitionReplica partition;
    private final Replica replica;

    /** The applied term when the log was last searched for breaks. */
    private long searchedTerm;

    private long breakTerm;

    History(Executor readExecutor, PartitionReplica partition) {
        this.readExecutor = readExecutor;
        this.partition = partition;
        this.replica = partition.replica();
    }

    /**
     * Whether {@link #compare} is needed.
     *
     * @param generation 0 if the reader names none
     * @param confirmed whether this replica has all that was committed before the request. Only then a generation that
     *     it does not know is from another history, and not from entries that are still to come
     */
    boolean isInDoubt(long generation, boolean confirmed) {
        return generation > 0
                && (generation < breakTerm()
                        || Breaks.lieBetween(generation, replica.core().term())
                        || (confirmed && generation > appliedTerm()));
    }

    /**
     * Whether this replica must catch up before it can compare: it has heard of a break after the generation, or the
     * reader has seen a break that this log lacks.
     */
    boolean lacksBreakAfter(long generation) {
        return Breaks.lieBetween(appliedTerm(), generation)
                || isInDoubt(generation, false)
                        && generation >= breakTerm()
                        && !Breaks.lieBetween(generation, appliedTerm());
    }

    /**
     * The first term after the newest break that the applied log shows; 0 if it shows none. If a backup is restored
     * twice, the generations of the first restore are only a little below it.
     */
    long breakTerm() {
        if (searchedTerm != appliedTerm()) {
            searchedTerm = appliedTerm();
            TermStarts terms = replica.core().terms();
            long index = terms.lastIndex();
            while (index >= terms.firstIndex()) {
                long term = terms.termAt(index);
                index = terms.firstIndexOfTermAt(index) - 1;
                if (term <= searchedTerm && Breaks.lieBetween(terms.termAt(index), term)) {
                    breakTerm = Math.max(breakTerm, term);
                }
            }
        }
        return breakTerm;
    }

    /**
     * The generation that a reader at the end of the log is to name. If no record has followed a break, that is not the
     * last record's. Once the break is trimmed, the log would refuse that one, however often the reader began anew.
     */
    long lastGeneration() {
        long last = partition.machine().lastGeneration();
        boolean isBeforeBreak = last > 0 && (last < breakTerm() || Breaks.lieBetween(last, appliedTerm()));
        return isBeforeBreak ? appliedTerm() : last;
    }

    private long appliedTerm() {
        return partition.machine().appliedTerm();
    }

    /** Answers with the offset to go on from, or with nothing if the log has what the reader has seen. */
    void compare(long offset, long generation, Consumer<Result<OptionalLong>> answer) {
        if (generation > appliedTerm()) {
            // The reader has followed a history that began at or after this log's newest break.
            long applied = appliedTerm();
            endWhile(
                    term -> Breaks.lieBetween(term, applied),
                    found -> answer.accept(found.flatMap(end -> changedAt(Math.min(offset, end.offset())))));
            return;
        }
        endWhile(
                term -> term <= generation,
                found -> answer.accept(found.flatMap(end -> {
                    // If the break itself is trimmed, nothing tells any more on which side of it the reader's offset
                    // was.
                    boolean isKnown = end.isTrimmed()
                            ? !Breaks.lieBetween(generation, end.term())
                                    && (generation >= breakTerm() || end.term() < breakTerm())
                            : end.term() == generation;
                    return isKnown && offset <= end.offset()
                            ? new Result.Ok<>(OptionalLong.empty())
                            : changedAt(Math.min(offset, end.offset()));
                })));
    }

    private Result<OptionalLong> changedAt(long offset) {
        return new Result.Ok<>(OptionalLong.of(Math.max(offset, partition.lowWatermark())));
    }

    void endOf(long generation, Consumer<Result<GenerationEnd>> answer) {
        endWhile(
                term -> term <= generation,
                found -> answer.accept(found.flatMap(
                        end -> new Result.Ok<>(new GenerationEnd(Math.min(generation, end.term()), end.offset())))));
    }

    /**
     * The end of the oldest terms of the log.
     *
     * @param term the last of them; if they are all trimmed, the last term that was trimmed
     * @param offset the low-water mark if they are all trimmed
     */
    private record End(long term, long offset, boolean isTrimmed) {}

    /** Finds the end of the applied terms that pass the test. It reads at most one entry, the first of a leader. */
    private void endWhile(LongPredicate isEarly, Consumer<Result<End>> answer) {
        TermStarts terms = replica.core().terms();
        long applied = replica.appliedIndex();
        long before = lastTrimmedIndex();
        long index = applied;
        while (index > before && !isEarly.test(terms.termAt(index))) {
            index = Math.max(before, terms.firstIndexOfTermAt(index) - 1);
        }
        long term = terms.termAt(index);
        long next = index + 1;
        OptionalLong inMemory = index == applied
                ? OptionalLong.of(partition.machine().nextOffset())
                : replica.core().offsetAt(next);
        if (!isEarly.test(term)) {
            answer.accept(new Result.Ok<>(new End(term, partition.lowWatermark(), true)));
        } else if (inMemory.isPresent()) {
            answer.accept(new Result.Ok<>(new End(term, inMemory.getAsLong(), false)));
        } else {
            read(log -> new End(term, baseOffset(log, next), false), answer);
        }
    }

    /** Finds all breaks that the applied log shows. */
    void findBreaks(Consumer<Result<Breaks.Found>> answer) {
        TermStarts terms = replica.core().terms();
        long applied = replica.appliedIndex();
        long trimmed = lastTrimmedIndex();
        // By the index after each break: its generation.
        Map<Long, Long> starts = new TreeMap<>();
        long trimmedTerm = terms.termAt(trimmed);
        if (Breaks.lieBetween(0, trimmedTerm)) {
            starts.put(trimmed + 1, trimmedTerm);
        }
        for (long index = applied; index > trimmed; ) {
            long term = terms.termAt(index);
            index = Math.max(trimmed, terms.firstIndexOfTermAt(index) - 1);
            if (Breaks.lieBetween(terms.termAt(index), term)) {
                starts.put(index + 1, term);
            }
        }
        long end = partition.machine().nextOffset();
        long nowMillis = replica.context().time().millis();
        long generation = replica.core().term();
        long groupId = partition.name().groupId();
        read(
                log -> new Breaks.Found(
                        groupId,
                        generation,
                        starts.entrySet().stream()
                                .map(start -> place(
                                                log,
                                                start.getValue(),
                                                start.getValue() == trimmedTerm,
                                                start.getKey(),
                                                applied)
                                        .orElse(new Breaks.Place(start.getValue(), end, nowMillis)))
                                .toList()),
                answer);
    }

    /** Empty if no record follows. Runs on the read thread. Only the entries of elections and trims come before one. */
    private static Optional<Breaks.Place> place(
            LogStore log, long generation, boolean isTrimmed, long fromIndex, long toIndex) {
        for (long index = fromIndex; index <= toIndex; index++) {
            LogEntry entry = log.read(index, index, 0).get(0);
            if (entry.type() == EntryType.RECORDS) {
                long sinceMillis = entry.timestampMillis() - (isTrimmed ? SKEW_MILLIS : 0);
                return Optional.of(new Breaks.Place(generation, entry.baseOffset(), sinceMillis));
            }
        }
        return Optional.empty();
    }

    private long lastTrimmedIndex() {
        return Math.max(replica.core().terms().before().index(), partition.keepFromIndex() - 1);
    }

    private <T> void read(Function<LogStore, T> work, Consumer<Result<T>> answer) {
        replica.access().offload(readExecutor, work, found -> answer.accept(new Result.Ok<>(found)), fault -> {
            answer.accept(new Result.Refused<>(PartitionRefusals.ofReadFault(partition.name(), fault)));
            replica.health().onReadFailed(fault);
        });
    }

    /** Runs on the read thread. That thread also deletes segments, so the entry cannot vanish before it is read. */
    private static long baseOffset(LogStore log, long index) {
        return log.read(index, index, 0).get(0).baseOffset();
    }
}
