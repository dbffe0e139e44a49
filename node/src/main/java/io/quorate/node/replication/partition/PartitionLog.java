/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.partition;

import io.quorate.logstore.LogStore;
import io.quorate.logstore.ShortageException;
import io.quorate.logstore.StorageException;
import io.quorate.node.api.Breaks;
import io.quorate.node.api.Result;
import io.quorate.node.api.StoredBatch;
import io.quorate.node.replication.disk.ReadTurns;
import io.quorate.node.replication.replica.Replica;
import io.quorate.node.seam.GuardedLoop;
import io.quorate.node.seam.ParallelExecutor;
import io.quorate.node.time.ClusterClock;
import io.quorate.raft.RaftCore;
import io.quorate.raft.log.EntryType;
import io.quorate.raft.log.LogEntry;
import io.quorate.raft.log.TermStarts;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongPredicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Knows where the records of a partition lie: recent ones in the memory of the Raft core, older ones in segments. Every
 * reader of records asks this class. Event loop only.
 *
 * <p>The read thread does the work on the disk. That thread also deletes segments, so an entry cannot vanish between two
 * steps of one task. A read that fails is refused with the reason, and the replica hears of the fault. So damage is
 * never skipped, and is repaired (promise P8).
 *
 * <p>Batches are read from the disk in <em>turns</em>, so all readers of a node together hold only a few chunks. A
 * method that needs a turn returns false if there is none. It then runs {@code onTurn} when the caller may try again.
 */
public class PartitionLog {
    /** Largest size of a chunk, in {@link StoredBatch#sizeBytes}. A chunk has one batch even if that is larger. */
    static final int CHUNK_BYTES = 512 << 10;

    /**
     * The first record that is kept stands in for a trimmed break, which may lie far before it. A consumer may have
     * committed that record at once, and its coordinator's clock may be behind by this much.
     */
    private static final long SKEW_MILLIS = 5_000;

    /** Creates the log of a replica. A test's log may leave out records. */
    public interface Maker {
        PartitionLog make(Replica replica, PartitionStateMachine machine);
    }

    /**
     * Where a read goes on.
     *
     * @param index spares the search for the offset; 0 if unknown. It means nothing to a reader
     */
    record Place(long offset, long index) {
        Place(long offset) {
            this(offset, 0);
        }
    }

    /**
     * The batches up to the next place. The first one may start before the offset that was asked for.
     *
     * @param sizeBytes of all that was read for them
     */
    record Chunk(List<StoredBatch> batches, Place next, long sizeBytes) {}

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
    private final ReadTurns turns;

    /** The start of the log on this disk when the replica was last opened, repaired or restored from a snapshot. */
    private long heldFromOffset;

    private long heldFromIndex;

    public PartitionLog(Replica replica, PartitionStateMachine machine) {
        this.replica = replica;
        this.machine = machine;
        this.turns = replica.context().readTurns();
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
    private long keepFromIndex() {
        return Math.max(machine.keepFromIndex(), heldFromIndex);
    }

    // ---- batches

    /** The batch of an entry with records, as it was appended. */
    public static StoredBatch batchOf(LogEntry entry) {
        return new StoredBatch(
                entry.baseOffset(),
                entry.nextOffset(),
                entry.recordCount(),
                entry.term(),
                entry.timestampMillis(),
                entry.payload());
    }

    /** The part of an appended batch that readers get; null if they get none of it. Any thread. */
    protected @Nullable StoredBatch visiblePart(StoredBatch appended) {
        return appended;
    }

    /** Whether {@link #visiblePart} may leave anything out. */
    protected boolean mayHaveHoles() {
        return false;
    }

    /** The size of the newest applied entry, if it is in memory. */
    OptionalInt newestBytes() {
        long newest = replica.appliedIndex();
        return newest >= Math.max(1, replica.core().tailStart())
                ? OptionalInt.of(replica.core().tailEntry(newest).sizeBytes())
                : OptionalInt.empty();
    }

    /**
     * Returns a chunk if that needs no disk, and otherwise null.
     *
     * @param from at or after the start, and before the end
     */
    @Nullable
    Chunk readAtOnce(Place from, int maxBytes) {
        List<LogEntry> recent = recentEntries(from, maxBytes);
        return recent == null ? null : chunkOf(from, recent);
    }

    /** Reads a chunk in a turn. A shortage of files is no fault: after a pause, the answer has got no further. */
    boolean read(Place from, int maxBytes, Runnable onTurn, Consumer<Result<Chunk>> answer) {
        return inTurn(from, maxBytes, onTurn, entries -> new Result.Ok<>(chunkOf(from, entries)), answer, fault -> {
            if (fault instanceof ShortageException) {
                Chunk nothing = new Chunk(List.of(), from, 0);
                replica.health().afterShortage(() -> answer.accept(new Result.Ok<>(nothing)));
            } else {
                refuse(fault, answer);
            }
        });
    }

    /** Reads a chunk in a turn, and lets the read thread work on it. An exception in the work fails the replica. */
    <T> boolean scan(long offset, Runnable onTurn, Function<Chunk, Result<T>> work, Consumer<Result<T>> answer) {
        Place from = new Place(offset);
        return inTurn(
                from,
                CHUNK_BYTES,
                onTurn,
                entries -> work.apply(chunkOf(from, entries)),
                answer,
                fault -> refuse(fault, answer));
    }

    /**
     * Like {@link #scan}, for the batches as they were appended, whatever readers get of them.
     *
     * @param maxBytes 0 for only the batch that has the offset
     */
    <T> boolean scanAppended(
            long offset,
            int maxBytes,
            Runnable onTurn,
            Function<List<StoredBatch>, Result<T>> work,
            Consumer<Result<T>> answer) {
        return inTurn(
                new Place(offset),
                maxBytes,
                onTurn,
                entries -> work.apply(entries.stream()
                        .filter(entry -> entry.type() == EntryType.RECORDS)
                        .map(PartitionLog::batchOf)
                        .toList()),
                answer,
                fault -> refuse(fault, answer));
    }

    /** The batch that was appended with this offset, even if it is not committed; empty unless it is in memory. */
    Optional<StoredBatch> recentlyAppended(long offset) {
        return Optional.ofNullable(inMemory(offset)).map(PartitionLog::batchOf);
    }

    /** Stops waiting for a turn. */
    void forget(Runnable onTurn) {
        turns.forget(onTurn);
    }

    private Chunk chunkOf(Place from, List<LogEntry> entries) {
        List<StoredBatch> batches = new ArrayList<>(entries.size());
        long sizeBytes = 0;
        for (LogEntry entry : entries) {
            sizeBytes += entry.sizeBytes();
            StoredBatch batch = entry.type() == EntryType.RECORDS ? visiblePart(batchOf(entry)) : null;
            if (batch != null && batch.nextOffset() > from.offset()) {
                batches.add(batch);
            }
        }
        LogEntry last = entries.get(entries.size() - 1);
        return new Chunk(batches, new Place(last.nextOffset(), last.index() + 1), sizeBytes);
    }

    /** The turn lasts until the answer has been taken, because it limits the memory of chunks that are under way. */
    private <T> boolean inTurn(
            Place from,
            int maxBytes,
            Runnable onTurn,
            Function<List<LogEntry>, Result<T>> work,
            Consumer<Result<T>> answer,
            Consumer<StorageException> onFault) {
        if (!turns.begin(onTurn)) {
            return false;
        }
        List<LogEntry> recent = recentEntries(from, maxBytes);
        Supplier<List<LogEntry>> entries = recent == null ? startReading(from, maxBytes) : () -> recent;
        replica.access()
                .offload(
                        replica.context().readExecutor(),
                        store -> work.apply(entries.get()),
                        result -> endTurn(answer, result),
                        fault -> endTurn(onFault, fault));
        return true;
    }

    private <T> void endTurn(Consumer<T> then, T outcome) {
        try {
            then.accept(outcome);
        } finally {
            turns.end();
        }
    }

    /** A deletion that runs meanwhile ends before the start of the log. A later one waits for this read. */
    private Supplier<List<LogEntry>> startReading(Place from, int maxBytes) {
        LogStore store = replica.store();
        // Entries before the first kept index hold no kept records, so they can be skipped.
        long known = from.index() == 0 ? 0 : Math.max(from.index(), keepFromIndex());
        long last = Math.min(replica.appliedIndex(), replica.core().tailStart() - 1);
        return ParallelExecutor.ahead(replica.context().readExecutor(), () -> {
            long first = known == 0 ? store.indexOfOffset(from.offset()) : known;
            return store.read(first, Math.max(first, last), maxBytes);
        });
    }

    /** The entry at a place, and the applied ones after it; null unless they are in memory. */
    private @Nullable List<LogEntry> recentEntries(Place from, int maxBytes) {
        RaftCore core = replica.core();
        boolean isKnown = from.index() >= Math.max(1, core.tailStart());
        LogEntry first = isKnown ? core.tailEntry(from.index()) : inMemory(from.offset());
        if (first == null) {
            return null;
        }
        List<LogEntry> entries = new ArrayList<>();
        long last = Math.max(first.index(), replica.appliedIndex());
        long bytes = 0;
        for (long index = first.index(); index <= last; index++) {
            LogEntry entry = core.tailEntry(index);
            bytes += entry.sizeBytes();
            if (!entries.isEmpty() && bytes > maxBytes) {
                break;
            }
            entries.add(entry);
        }
        return entries;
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
        long index = lastIndexWhile(terms, isEarly);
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

    /** Whether the applied log has no entry of this generation, although it reaches back before it. */
    boolean lacks(long generation) {
        TermStarts terms = replica.core().terms();
        return terms.termAt(lastIndexWhile(terms, term -> term <= generation)) < generation;
    }

    /** The last applied entry whose term passes the test; the last trimmed one if there is none. */
    private long lastIndexWhile(TermStarts terms, LongPredicate isEarly) {
        long before = lastTrimmedIndex();
        long index = replica.appliedIndex();
        while (index > before && !isEarly.test(terms.termAt(index))) {
            index = Math.max(before, terms.firstIndexOfTermAt(index) - 1);
        }
        return index;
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

    // ---- single entries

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
