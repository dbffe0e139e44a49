/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.partition;

import io.quorate.logstore.LogStore;
import io.quorate.logstore.StorageException;
import io.quorate.node.api.Breaks;
import io.quorate.node.api.Result;
import io.quorate.node.replication.replica.Replica;
import io.quorate.node.seam.GuardedLoop;
import io.quorate.node.time.ClusterClock;
import io.quorate.raft.RaftCore;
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
import java.util.function.Function;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Knows where the records of a partition lie: recent ones in the memory of the Raft core, older ones in segments. Every
 * reader of records asks this class. Event loop only.
 *
 * <p>The read thread does the work on the disk. That thread also deletes segments, so an entry cannot vanish between two
 * steps of one task. A read that fails is refused with the reason, and the replica hears of the fault. So damage is
 * never skipped, and is repaired (promise P8).
 */
public class PartitionLog {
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

    private final Replica replica;
    private final PartitionStateMachine machine;

    /** The start of the log on this disk when the replica was last opened, repaired or restored from a snapshot. */
    private long heldFromOffset;

    private long heldFromIndex;

    public PartitionLog(Replica replica, PartitionStateMachine machine) {
        this.replica = replica;
        this.machine = machine;
        noteBeginning();
    }

    /** The log of a replica that has only commands. It has generations too. */
    public static PartitionLog withoutRecords(Replica replica) {
        return new PartitionLog(replica, new PartitionStateMachine(replica.name(), (entry, command) -> {}));
    }

    // ---- marks

    /** Called when the log on the disk was repaired or replaced. */
    final void noteBeginning() {
        heldFromOffset = replica.store().firstOffset();
        heldFromIndex = replica.store().firstIndex();
    }

    /**
     * Readers start here. A replica that started from a snapshot lacks the trimmed records, even if it has not applied
     * the trim yet. For what the disk must keep, see {@link Replica#keepFromOffset}.
     */
    long startOffset() {
        return Math.max(machine.lowWatermark(), heldFromOffset);
    }

    /** Readers end here. For the offset of the next append, see {@link PartitionStateMachine#nextOffset}. */
    long endOffset() {
        return machine.nextOffset();
    }

    /** First index that is on this disk and not trimmed. */
    long keepFromIndex() {
        return Math.max(machine.keepFromIndex(), heldFromIndex);
    }

    // ---- times

    /**
     * Finds the first offset that was appended at or after a time; the present end if there is none. Times from the
     * future come from a wrong clock and are ignored.
     */
    void findOffset(long appendTimeMillis, Consumer<Result<Long>> answer) {
        // Applied entries are committed, so they cannot be truncated during the search.
        long applied = replica.appliedIndex();
        long end = endOffset();
        long latest = replica.context().time().millis() + ClusterClock.FUTURE_MILLIS;
        offload(
                store -> {
                    long index = store.indexOfTimestamp(appendTimeMillis, latest, applied);
                    // An entry without records has the offset of the next one.
                    return index > applied ? end : entry(store, index).baseOffset();
                },
                found -> answer.accept(found.map(offset -> Math.max(offset, startOffset()))));
    }

    /** Finds when a committed record was appended. Empty if it is deleted, or if the log cannot be read now. */
    public void findAppendTime(long offset, Consumer<OptionalLong> answer) {
        LogEntry recent = inMemory(offset);
        if (recent != null) {
            answer.accept(OptionalLong.of(recent.timestampMillis()));
            return;
        }
        probe(
                store -> offset < store.firstOffset()
                        ? Optional.empty()
                        : Optional.of(entry(store, store.indexOfOffset(offset))),
                found -> answer.accept(
                        found.stream().mapToLong(LogEntry::timestampMillis).findFirst()));
    }

    // ---- generations

    /**
     * Finds the newest committed generations. The answer is empty if this replica cannot tell them.
     *
     * @param before only generations below this one; 0 for all
     * @param isLate ends the search with the generations so far
     * @param loop runs the steps and the answer, so that a bug in them does not fail the replica
     */
    public void findGenerations(
            long before, int limit, BooleanSupplier isLate, GuardedLoop loop, Consumer<Optional<Generations>> answer) {
        new GenerationWalk(this, replica, limit, isLate, loop, answer).start(before);
    }

    /** Finds the end of the applied generations that pass the test. It reads at most the first entry of one leader. */
    void findEndWhile(LongPredicate isEarly, Consumer<Result<End>> answer) {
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
                ? OptionalLong.of(machine.nextOffset())
                : replica.core().offsetAt(next);
        if (!isEarly.test(term)) {
            answer.accept(new Result.Ok<>(new End(term, startOffset(), true)));
        } else if (inMemory.isPresent()) {
            answer.accept(new Result.Ok<>(new End(term, inMemory.getAsLong(), false)));
        } else {
            offload(store -> new End(term, entry(store, next).baseOffset(), false), answer);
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
        long end = machine.nextOffset();
        long nowMillis = replica.context().time().millis();
        long generation = replica.core().term();
        long groupId = replica.name().groupId();
        long firstOffset = startOffset();
        Map<Long, Long> termsBefore = new TreeMap<>();
        starts.keySet().forEach(index -> termsBefore.put(index, terms.termAt(index - 1)));
        offload(
                store -> {
                    List<Breaks.Place> places = new ArrayList<>();
                    starts.forEach((index, term) -> {
                        Breaks.Place place = place(store, term, term == trimmedTerm, index, applied)
                                .orElse(new Breaks.Place(term, end, nowMillis));
                        places.add(doubtAt(store, index, applied)
                                .map(doubt -> place.doubting(
                                        Math.max(firstOffset, doubt.fromOffset()), termsBefore.getOrDefault(index, 0L)))
                                .orElse(place));
                    });
                    return new Breaks.Found(groupId, generation, List.copyOf(places));
                },
                answer);
    }

    /** A recovery appends its doubt as the second entry after the break. Runs on the read thread. */
    private static Optional<Doubt> doubtAt(LogStore store, long breakIndex, long applied) {
        return Optional.of(breakIndex + 1)
                .filter(index -> index <= applied)
                .map(index -> entry(store, index))
                .filter(entry -> entry.type() == EntryType.COMMAND)
                .map(entry -> PartitionCodec.decodeCommand(entry.payload()))
                .filter(Doubt.class::isInstance)
                .map(Doubt.class::cast);
    }

    /** Empty if no record follows. Runs on the read thread. Only the entries of elections and trims come before one. */
    private static Optional<Breaks.Place> place(
            LogStore store, long generation, boolean isTrimmed, long fromIndex, long toIndex) {
        for (long index = fromIndex; index <= toIndex; index++) {
            LogEntry entry = entry(store, index);
            if (entry.type() == EntryType.RECORDS) {
                long sinceMillis = entry.timestampMillis() - (isTrimmed ? SKEW_MILLIS : 0);
                return Optional.of(new Breaks.Place(generation, entry.baseOffset(), sinceMillis));
            }
        }
        return Optional.empty();
    }

    private long lastTrimmedIndex() {
        return Math.max(replica.core().terms().before().index(), keepFromIndex() - 1);
    }

    // ---- memory and disk

    /** Finds an entry that is durable and committed. Empty if it is deleted, or if the log cannot be read now. */
    void findEntry(long index, Consumer<Optional<LogEntry>> answer) {
        RaftCore core = replica.core();
        if (index >= core.tailStart() && index <= core.lastIndex()) {
            answer.accept(Optional.of(core.tailEntry(index)));
        } else {
            probe(
                    store -> index < store.firstIndex()
                            ? Optional.empty()
                            : store.read(index, index, 0).stream().findFirst(),
                    answer);
        }
    }

    /** The entry that holds the offset, even if it is not committed; null unless it is in memory. */
    private @Nullable LogEntry inMemory(long offset) {
        RaftCore core = replica.core();
        long low = Math.max(1, core.tailStart());
        long high = core.lastIndex();
        if (low > high || offset < core.tailEntry(low).baseOffset() || offset >= core.nextOffset()) {
            return null;
        }
        while (low < high) {
            long middle = low + (high - low + 1) / 2;
            if (core.tailEntry(middle).baseOffset() <= offset) {
                low = middle;
            } else {
                high = middle - 1;
            }
        }
        return core.tailEntry(low);
    }

    private static LogEntry entry(LogStore store, long index) {
        return store.read(index, index, 0).get(0);
    }

    /** Reads for a report, which may ask a replica in any state, and does without an answer. */
    private void probe(Function<LogStore, Optional<LogEntry>> work, Consumer<Optional<LogEntry>> answer) {
        if (!replica.isRunning() || replica.isBeingReplaced() || replica.isQuarantined()) {
            answer.accept(Optional.empty());
        } else {
            offload(work, found -> found.ifOkOrElse(answer, refusal -> answer.accept(Optional.empty())));
        }
    }

    private <T> void offload(Function<LogStore, T> work, Consumer<Result<T>> answer) {
        replica.access()
                .offload(
                        replica.context().readExecutor(),
                        work,
                        found -> answer.accept(new Result.Ok<>(found)),
                        fault -> refuse(fault, answer));
    }

    private <T> void refuse(StorageException fault, Consumer<Result<T>> answer) {
        answer.accept(new Result.Refused<>(PartitionRefusals.ofReadFault(replica.name(), fault)));
        replica.health().onReadFailed(fault);
    }
}
