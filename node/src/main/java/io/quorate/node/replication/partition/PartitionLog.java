/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.partition;

import io.quorate.logstore.LogStore;
import io.quorate.logstore.ShortageException;
import io.quorate.logstore.StorageException;
import io.quorate.node.api.Breaks;
import io.quorate.node.api.Result;
import io.quorate.node.api.StoredBatch;
import io.quorate.node.api.TopicSetting;
import io.quorate.node.api.TopicSettings;
import io.quorate.node.replication.base.Base;
import io.quorate.node.replication.base.Manifest;
import io.quorate.node.replication.base.Manifest.Break;
import io.quorate.node.replication.replica.Replica;
import io.quorate.node.replication.transaction.AbortedRange;
import io.quorate.node.replication.transaction.Marker;
import io.quorate.node.replication.transaction.Outcomes;
import io.quorate.node.replication.transaction.TransactionTable;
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
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Knows where the records of a partition lie: recent ones in the memory of the Raft core, older ones in segments, and those
 * below the floor in the packs of the base. Every reader of records asks this class. Event loop only.
 *
 * <p>Batches are read from the disk or the bucket in <em>turns</em>, so all readers of a node together hold only a few chunks. A
 * method that needs a turn returns false if there is none. It then runs {@code onTurn} when the caller may try again.
 */
public class PartitionLog {
    /** Largest size of a chunk, in {@link StoredBatch#sizeBytes}. A chunk has one batch even if that is larger. */
    public static final int CHUNK_BYTES = 512 << 10;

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
    public record Place(long offset, long index) {
        Place(long offset) {
            this(offset, 0);
        }
    }

    /**
     * The batches up to the next place. The first one may start before the offset that was asked for.
     *
     * @param sizeBytes of all that was read for them
     * @param abortedGeneration that of the last batch that was read, if it is left out as aborted; otherwise 0
     */
    public record Chunk(List<StoredBatch> batches, Place next, long sizeBytes, Sweep sweep, long abortedGeneration) {
        Chunk(List<StoredBatch> batches, Place next, long sizeBytes, Sweep sweep) {
            this(batches, next, sizeBytes, sweep, 0);
        }

        /** The part that a committed reader gets. It may have to read pages. */
        Chunk committedPart(Outcomes outcomes) {
            long stable = outcomes.stableOffset();
            List<StoredBatch> decided = next.offset() <= stable
                    ? batches
                    : batches.stream()
                            .filter(batch -> batch.baseOffset() < stable)
                            .toList();
            return new Chunk(decided, next.offset() <= stable ? next : new Place(stable), sizeBytes, sweep)
                    .without(outcomes.abortedAmong(decided));
        }

        Chunk without(Predicate<StoredBatch> isAborted) {
            StoredBatch last = batches.isEmpty() ? null : batches.get(batches.size() - 1);
            return new Chunk(
                    batches.stream().filter(isAborted.negate()).toList(),
                    next,
                    sizeBytes,
                    sweep,
                    last != null && isAborted.test(last) ? last.generation() : 0);
        }
    }

    /** How far compaction had come when a chunk was read; see {@link io.quorate.node.api.Marks}. */
    public record Sweep(long sweptOffset, long horizon) {
        static final Sweep NONE = new Sweep(0, 0);
    }

    private interface Visibility {
        @Nullable
        StoredBatch partOf(StoredBatch appended);
    }

    private record Reading(Place from, int maxBytes, boolean committed, Visibility visible) {}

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
    private final ReadTasks tasks;
    private final PackedRecords packed;

    /** The start of the log on this disk when the replica was last opened, repaired or restored from a snapshot. */
    private long heldFromOffset;

    private long heldFromIndex;
    private long replacements;
    private boolean isCompacted;

    public PartitionLog(Replica replica, PartitionStateMachine machine) {
        this.replica = replica;
        this.machine = machine;
        this.tasks = new ReadTasks(replica);
        this.packed = new PackedRecords(replica, tasks);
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
        replacements++;
    }

    /** Rises whenever an offset may have got another record, so that an index of the log must be made anew. */
    public long replacements() {
        return replacements;
    }

    void configure(TopicSettings settings) {
        isCompacted = settings.isCompacted();
        tasks.allowFor(settings.get(TopicSetting.MAX_BATCH_BYTES));
    }

    /**
     * Readers start here. A replica that started from a snapshot lacks the trimmed records, even if it has not applied
     * the trim yet. For what the disk must keep, see {@link Replica#keepFromOffset}.
     */
    public long startOffset() {
        return Math.max(
                machine.lowWatermark(),
                heldFromOffset > baseFloor() ? heldFromOffset : manifest().startOffset());
    }

    /** Readers end here. For the offset of the next append, see {@link PartitionStateMachine#nextOffset}. */
    public long endOffset() {
        return machine.nextOffset();
    }

    /** Committed readers end here; see {@link io.quorate.node.api.Marks#stableOffset}. */
    public long stableOffset() {
        long end = endOffset();
        long stable = machine.transactions().stableOffset(end);
        return stable >= end ? end : Math.min(end, Math.max(stable, Math.max(startOffset(), baseFloor())));
    }

    /** The records below this offset are read from the base; 0 without one. */
    public final long baseFloor() {
        return replica.base().floor();
    }

    /** See {@link io.quorate.node.api.Marks#floor}. */
    protected long floor() {
        return isCompacted || hasHolesInBase() ? packed.verbatimFrom() : 0;
    }

    /** See {@link io.quorate.node.api.Marks#sweptOffset}. */
    protected long sweptOffset() {
        // A new reader of a rebuilt base gets no value that one of the removed tombstones deletes.
        return Math.max(manifest().sweptOffset(), manifest().horizon());
    }

    /** See {@link io.quorate.node.api.Marks#horizon}. */
    protected long horizon() {
        return manifest().horizon();
    }

    private Sweep sweep() {
        return sweptOffset() == 0 && horizon() == 0 ? Sweep.NONE : new Sweep(sweptOffset(), horizon());
    }

    Manifest manifest() {
        return replica.base().manifest();
    }

    /** Whether readers start in the base. */
    public boolean hasPackedRecords() {
        return baseFloor() > startOffset();
    }

    private boolean hasHolesInBase() {
        return packed.verbatimFrom() > startOffset();
    }

    /** Whether a read from this offset needs the bucket. */
    boolean isCold(long offset) {
        return offset < baseFloor() && packed.coldPackAt(offset).isPresent();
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

    /** A read must know that from its start, so it is true before the first pack. */
    protected boolean mayHaveHoles() {
        return isCompacted || hasHolesInBase();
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
     * @param from at or after the start, and before the reader's end
     * @param committed see {@link io.quorate.node.api.Freshness#committed}
     */
    @Nullable
    Chunk readAtOnce(Place from, int maxBytes, boolean committed) {
        boolean filters = committed && needsFilter(from.offset());
        boolean needsDisk = from.offset() < baseFloor() || (filters && hasPageOnDisk(from.offset()));
        List<LogEntry> recent = needsDisk ? null : recentEntries(from, maxBytes);
        if (recent == null) {
            return null;
        }
        Chunk chunk = chunkOf(from, recent, this::visiblePart, sweep());
        return filters ? chunk.committedPart(outcomesFrom(from.offset())) : chunk;
    }

    /** Reads a chunk in a turn. A shortage of files is no fault: after a pause, the answer has got no further. */
    boolean read(Place from, int maxBytes, boolean committed, Runnable onTurn, Consumer<Result<Chunk>> answer) {
        Result<Chunk> nothing = new Result.Ok<>(new Chunk(List.of(), from, 0, sweep()));
        // After a trim, the marks may deny the holes of the chunk.
        boolean mayHaveHoles = from.offset() < packed.verbatimFrom();
        Consumer<Result<Chunk>> unlessTrimmed = chunk -> {
            // The log may have larger batches than the topic takes today.
            chunk.ifOkOrElse(read -> tasks.allowFor(read.sizeBytes()), refusal -> {});
            answer.accept(mayHaveHoles && !hasHolesInBase() ? nothing : chunk);
        };
        Reading reading = new Reading(from, maxBytes, committed, this::visiblePart);
        return inTurn(onTurn, reading, Result.Ok::new, unlessTrimmed, fault -> {
            if (fault instanceof ShortageException) {
                replica.health().afterShortage(() -> answer.accept(nothing));
            } else {
                tasks.refuse(fault, answer);
            }
        });
    }

    /**
     * Reads a chunk in a turn, and lets the read thread work on it. A missing codec is a refusal. Any other exception in
     * the work fails the replica.
     *
     * @param offset at or after the start, and before the end
     * @param maxBytes 0 for one batch
     */
    public <T> boolean scan(
            long offset, int maxBytes, Runnable onTurn, Function<Chunk, Result<T>> work, Consumer<Result<T>> answer) {
        Reading reading = new Reading(new Place(offset), maxBytes, false, this::visiblePart);
        return inTurn(onTurn, reading, work, answer, fault -> tasks.refuse(fault, answer));
    }

    /** Like {@link #scan}, for an offset below the stable offset. The chunk ends there, and has no aborted batch. */
    public <T> boolean scanCommitted(
            long offset, int maxBytes, Runnable onTurn, Function<Chunk, Result<T>> work, Consumer<Result<T>> answer) {
        Reading reading = new Reading(new Place(offset), maxBytes, true, this::visiblePart);
        return inTurn(onTurn, reading, work, answer, fault -> tasks.refuse(fault, answer));
    }

    /**
     * Like {@link #scan}, for the batches as they were appended, whatever readers get of them. Below the floor, the
     * chunk has what is left of them.
     *
     * @param maxBytes 0 for only one batch
     */
    <T> boolean scanAppended(
            long offset, int maxBytes, Runnable onTurn, Function<Chunk, Result<T>> work, Consumer<Result<T>> answer) {
        Reading reading = new Reading(new Place(offset), maxBytes, false, appended -> appended);
        return inTurn(onTurn, reading, work, answer, fault -> tasks.refuse(fault, answer));
    }

    /** Like {@link #scan}, for the batch with the last record of a key below the floor. The chunk may have none. */
    public <T> boolean scanPacked(
            byte[] key, Runnable onTurn, Function<Chunk, Result<T>> work, Consumer<Result<T>> answer) {
        return packed.scanKey(key, startOffset(), onTurn, work, answer);
    }

    /** Like {@link #scan}, for an offset in a pack, and a reader that chooses its batches. */
    <T> boolean scanBase(
            long offset,
            Function<Base, Chunk> read,
            Runnable onTurn,
            Function<Chunk, Result<T>> work,
            Consumer<Result<T>> answer) {
        return packed.read(read, offset, onTurn, work, answer, fault -> tasks.refuse(fault, answer));
    }

    /** The batch that was appended with this offset, even if it is not committed; empty unless it is in memory. */
    Optional<StoredBatch> recentlyAppended(long offset) {
        return Optional.ofNullable(inMemory(offset)).map(PartitionLog::batchOf);
    }

    /** Stops waiting for a turn. */
    void forget(Runnable onTurn) {
        tasks.forget(onTurn);
    }

    private static Chunk chunkOf(Place from, List<LogEntry> entries, Visibility visible, Sweep sweep) {
        if (entries.get(0).baseOffset() > from.offset()) {
            throw new IllegalStateException("a read from offset " + from.offset() + " would skip to "
                    + entries.get(0).baseOffset());
        }
        List<StoredBatch> batches = new ArrayList<>(entries.size());
        long sizeBytes = 0;
        for (LogEntry entry : entries) {
            sizeBytes += entry.sizeBytes();
            StoredBatch batch = entry.type() == EntryType.RECORDS ? visible.partOf(batchOf(entry)) : null;
            if (batch != null && batch.nextOffset() > from.offset()) {
                batches.add(batch);
            }
        }
        LogEntry last = entries.get(entries.size() - 1);
        return new Chunk(batches, new Place(last.nextOffset(), last.index() + 1), sizeBytes, sweep);
    }

    /** Below the floor the base is read even if the log still has the entries, so all replicas serve the same. */
    private <T> boolean inTurn(
            Runnable onTurn,
            Reading asked,
            Function<Chunk, Result<T>> work,
            Consumer<Result<T>> answer,
            Consumer<StorageException> onFault) {
        long offset = asked.from().offset();
        if (offset >= baseFloor()) {
            return tasks.inTurn(onTurn, () -> start(asked), work, answer, onFault);
        }
        Sweep sweep = sweep();
        Function<Base, Chunk> read =
                base -> PackedRecords.chunkAt(base, offset, asked.maxBytes(), asked.committed(), sweep);
        return packed.read(read, offset, onTurn, work, answer, onFault);
    }

    private Supplier<Chunk> start(Reading asked) {
        Place from = asked.from();
        List<LogEntry> recent = recentEntries(from, asked.maxBytes());
        Supplier<List<LogEntry>> entries = recent == null ? startReading(from, asked.maxBytes()) : () -> recent;
        Sweep sweep = sweep();
        Supplier<Chunk> chunk = () -> chunkOf(from, entries.get(), asked.visible(), sweep);
        if (!asked.committed() || !needsFilter(from.offset())) {
            return chunk;
        }
        Outcomes outcomes = outcomesFrom(from.offset());
        return () -> chunk.get().committedPart(outcomes);
    }

    /** A deletion that runs meanwhile ends before the start of the log. A later one waits for this read. */
    private Supplier<List<LogEntry>> startReading(Place from, int maxBytes) {
        LogStore store = replica.store();
        // Entries before the first kept index hold no kept records, so they can be skipped. At the floor, the entry
        // may be one without records in a segment that the base has replaced.
        boolean isAtFloor = baseFloor() > 0 && from.offset() <= replica.keepFromOffset();
        long known = from.index() == 0 || isAtFloor ? 0 : Math.max(from.index(), keepFromIndex());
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

    // ---- transactions

    /** A base has no open records, and knows its aborted ones. */
    private boolean needsFilter(long offset) {
        return (machine.transactions().hasAborted() || stableOffset() < endOffset()) && offset >= baseFloor();
    }

    private boolean hasPageOnDisk(long offset) {
        List<TransactionTable.Page> pages = machine.transactions().pagesAfter(offset);
        return !pages.isEmpty() && pages.get(0).index() < replica.core().tailStart();
    }

    /** The outcomes of the records from an offset on, which the log must keep while they are used. */
    public Outcomes outcomesFrom(long offset) {
        List<TransactionTable.Page> pages = machine.transactions().pagesAfter(offset);
        RaftCore core = replica.core();
        // These may not be on the disk yet.
        Map<Long, LogEntry> recent = new TreeMap<>();
        for (int at = pages.size() - 1; at >= 0 && pages.get(at).index() >= core.tailStart(); at--) {
            recent.put(pages.get(at).index(), core.tailEntry(pages.get(at).index()));
        }
        LogStore store = replica.store();
        return new Outcomes(
                stableOffset(),
                machine.transactions().aborted(),
                pages,
                index -> rangesOf(Objects.requireNonNullElseGet(recent.get(index), () -> entry(store, index))));
    }

    /** An accepted loss may have replaced the page. */
    private static List<AbortedRange> rangesOf(LogEntry page) {
        return page.type() == EntryType.NO_OP
                ? List.of()
                : ((Marker.AbortPage) ((MarkerCommand) PartitionCodec.decodeCommand(page.payload())).marker()).ranges();
    }

    // ---- times

    /**
     * Finds the first offset that was appended at or after a time; the present end if there is none. Times from the
     * future come from a wrong clock and are ignored.
     */
    void findOffset(long appendTimeMillis, Consumer<Result<Long>> answer) {
        long latest = replica.context().time().millis() + ClusterClock.FUTURE_MILLIS;
        long floor = baseFloor();
        if (replica.base().isLost() || !hasPackedRecords()) {
            findOffsetInLog(appendTimeMillis, latest, answer);
            return;
        }
        packed.findOffset(
                appendTimeMillis,
                latest,
                found -> found.ifOkOrElse(
                        offset -> {
                            if (offset.isPresent()) {
                                answer.accept(new Result.Ok<>(Math.max(offset.getAsLong(), startOffset())));
                            } else if (!tasks.isReadable()) {
                                answer.accept(new Result.Refused<>(PartitionRefusals.readEnded(replica.name())));
                            } else if (floor == baseFloor()) {
                                findOffsetInLog(appendTimeMillis, latest, answer);
                            } else {
                                findOffset(appendTimeMillis, answer);
                            }
                        },
                        refusal -> answer.accept(new Result.Refused<>(refusal))));
    }

    private void findOffsetInLog(long appendTimeMillis, long latest, Consumer<Result<Long>> answer) {
        // Applied entries are committed, so they cannot be truncated during the search.
        long applied = replica.appliedIndex();
        long end = endOffset();
        long floor = baseFloor();
        tasks.offload(
                store -> {
                    long index = store.indexOfTimestamp(appendTimeMillis, latest, applied);
                    // An entry without records has the offset of the next one.
                    return index > applied
                            ? end
                            : Math.max(floor, entry(store, index).baseOffset());
                },
                found -> answer.accept(found.map(offset -> Math.max(offset, startOffset()))));
    }

    /**
     * Finds when a committed record was appended, or the next one if it is in a hole. Empty if it is trimmed, or if the
     * log cannot be read now.
     */
    public void findAppendTime(long offset, Consumer<OptionalLong> answer) {
        Consumer<Optional<Long>> tell =
                found -> answer.accept(found.map(OptionalLong::of).orElse(OptionalLong.empty()));
        LogEntry recent = inMemory(offset);
        if (offset < Math.min(baseFloor(), startOffset())) {
            answer.accept(OptionalLong.empty());
        } else if (offset < baseFloor()) {
            packed.findAppendTime(offset, tell);
        } else if (recent != null) {
            answer.accept(OptionalLong.of(recent.timestampMillis()));
        } else {
            tasks.probe(
                    store -> offset < store.firstOffset()
                            ? Optional.empty()
                            : Optional.of(
                                    entry(store, store.indexOfOffset(offset)).timestampMillis()),
                    tell);
        }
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

    /** Finds where the applied generations up to this one end in the log. It reads at most the first entry of one leader. */
    void findEnd(long generation, Consumer<Result<End>> answer) {
        TermStarts terms = replica.core().terms();
        long applied = replica.appliedIndex();
        long index = lastIndexUpTo(terms, generation);
        long term = terms.termAt(index);
        long next = index + 1;
        OptionalLong inMemory = index == applied
                ? OptionalLong.of(machine.nextOffset())
                : replica.core().offsetAt(next);
        if (term > generation) {
            answer.accept(new Result.Ok<>(new End(term, startOffset(), true)));
        } else if (inMemory.isPresent()) {
            answer.accept(new Result.Ok<>(new End(term, inMemory.getAsLong(), false)));
        } else {
            tasks.offload(store -> new End(term, entry(store, next).baseOffset(), false), answer);
        }
    }

    /** See {@link Base#findEarlyEnd}. */
    void findEarlyEnd(long generation, long offset, Consumer<Result<Optional<Base.EarlyEnd>>> answer) {
        if (replica.base().isLost() || !hasPackedRecords()) {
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
        return hasPackedRecords() ? manifest().breaks() : List.of();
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
        TermStarts terms = replica.core().terms();
        long applied = replica.appliedIndex();
        long trimmed = lastTrimmedIndex();
        // By the index after each break: its generation.
        Map<Long, Long> starts = new TreeMap<>();
        long trimmedTerm = terms.termAt(trimmed);
        List<Break> inBase = packedBreaks().stream()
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
        long end = machine.nextOffset();
        long nowMillis = replica.context().time().millis();
        long firstOffset = startOffset();
        Map<Long, Long> termsBefore = new TreeMap<>();
        starts.keySet().forEach(index -> termsBefore.put(index, terms.termAt(index - 1)));
        tasks.offload(
                store -> {
                    List<Break> breaks = new ArrayList<>(inBase);
                    starts.forEach((index, term) -> {
                        Breaks.Place place = place(store, term, term == trimmedTerm, index, applied)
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
        // A replica with a base also deletes segments that no trim names.
        long kept = baseFloor() == 0 ? keepFromIndex() : Math.max(keepFromIndex(), replica.firstReadableIndex());
        return Math.max(replica.core().terms().before().index(), kept - 1);
    }

    // ---- single entries

    /** Finds an entry that is durable and committed. Empty if it is deleted, or if the log cannot be read now. */
    void findEntry(long index, Consumer<Optional<LogEntry>> answer) {
        RaftCore core = replica.core();
        if (index >= core.tailStart() && index <= core.lastIndex()) {
            answer.accept(Optional.of(core.tailEntry(index)));
        } else {
            tasks.probe(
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
}
