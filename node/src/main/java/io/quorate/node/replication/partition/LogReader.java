/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.partition;

import io.quorate.logstore.CorruptLogException;
import io.quorate.logstore.LogStore;
import io.quorate.logstore.ShortageException;
import io.quorate.logstore.StorageException;
import io.quorate.node.api.Marks;
import io.quorate.node.api.ReadSession;
import io.quorate.node.api.ReadSink;
import io.quorate.node.api.ReadSpec;
import io.quorate.node.api.Refusal;
import io.quorate.node.replication.disk.DiskWatch;
import io.quorate.node.replication.disk.ReadTurns;
import io.quorate.node.seam.EventLoop;
import io.quorate.node.seam.GuardedLoop;
import io.quorate.node.seam.ParallelExecutor;
import io.quorate.raft.RaftCore;
import io.quorate.raft.log.EntryType;
import io.quorate.raft.log.LogEntry;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One read of a partition. It delivers applied batches to its sink as fast as the sink takes them. Event loop only.
 *
 * <p>Recent entries come from the memory of the Raft core. The read thread gets older ones from the disk, one chunk at
 * a time. A chunk is read only if the sink is ready, has room, and it is this reader's turn. So all readers of a node
 * together hold only a few chunks.
 *
 * <p>Chunks start small and grow with the bytes that the sink has taken, so a reader that soon pauses holds little.
 * Each task of the loop delivers one chunk, so a fast sink does not keep others waiting.
 */
final class LogReader implements ReadSession {
    private static final Logger LOG = LoggerFactory.getLogger(LogReader.class);

    /** Largest size of a chunk, in {@code LogEntry.sizeBytes()}. A chunk always has at least one entry. */
    static final int CHUNK_BYTES = 512 << 10;

    /** Size of the first chunks, until the sink has taken more than it could just have buffered. */
    static final int FIRST_CHUNK_BYTES = 32 << 10;

    /** The size of a chunk is the number of bytes that the sink has taken, divided by this. */
    private static final int GROWTH_PART = 4;

    private enum State {
        /** Waits for {@link LogReader#begin}, for example until a linearizable read is safe. */
        NEW,
        /** Delivers entries, or waits for the disk, the sink or new entries. */
        READING,
        /** Has reached its end, or was refused or cancelled. */
        ENDED
    }

    private final GuardedLoop loop;
    private final Executor readExecutor;
    private final ReadTurns readTurns;
    private final DiskWatch disk;
    private final PartitionReplica partition;
    private final PartitionReads reads;
    private final RaftCore core;
    private final ReadSpec spec;
    private final ReadSink sink;
    private final Runnable resume = this::resume;
    private State state = State.NEW;
    private long startOffset;
    /** The offset at which the read ends, exclusive. */
    private long endOffset;

    /** The next index to deliver. It is 0 until the start offset is located. */
    private long nextIndex;

    private long nextOffset;
    private long toldHighWatermark = -1;
    private long takenBytes;

    /** Estimated size of the next chunk from the disk. */
    private long expectedBytes;

    /** True while a disk read, or the pause before its retry, is under way. */
    private boolean busy;
    /** True if this reader has caught up, and is woken when more entries are applied. */
    private boolean waiting;

    /** A read that does not follow keeps the staleness with which it began, since its end is fixed then. */
    private OptionalLong stalenessAtBegin = OptionalLong.empty();

    private EventLoop.Timer boundTimer = () -> {};

    LogReader(
            GuardedLoop loop,
            Executor readExecutor,
            ReadTurns readTurns,
            DiskWatch disk,
            PartitionReplica partition,
            PartitionReads reads,
            ReadSpec spec,
            ReadSink sink) {
        this.loop = loop;
        this.readExecutor = readExecutor;
        this.readTurns = readTurns;
        this.disk = disk;
        this.partition = partition;
        this.reads = reads;
        this.core = partition.replica().core();
        this.spec = spec;
        this.sink = sink;
    }

    /** Sets the start and end of the read from the current marks. Returns a refusal if the start is out of range. */
    Optional<Refusal> begin(OptionalLong stalenessMillis) {
        stalenessAtBegin = stalenessMillis;
        long lowWatermark = partition.log().startOffset();
        long highWatermark = partition.machine().nextOffset();
        startOffset = startOf(spec.from(), lowWatermark, highWatermark);
        // Offsets are unsigned on the wire, so a negative one is beyond the end of any log.
        if (startOffset < 0 || startOffset > highWatermark) {
            return Optional.of(PartitionRefusals.beyondTail(partition.name(), startOffset, highWatermark));
        }
        if (startOffset < lowWatermark) {
            return Optional.of(PartitionRefusals.trimmed(partition.name(), startOffset, lowWatermark));
        }
        long bound = spec.untilOffset().orElse(Long.MAX_VALUE);
        if (bound < 0) {
            bound = Long.MAX_VALUE;
        }
        if (!spec.follow()) {
            // A read that does not follow ends at the current high-water mark, even if writers never pause.
            bound = Math.min(bound, highWatermark);
        }
        if (spec.maxRecords() > 0 && spec.maxRecords() < bound - startOffset) {
            bound = startOffset + spec.maxRecords();
        }
        nextOffset = startOffset;
        endOffset = bound;
        long newest = partition.replica().appliedIndex();
        expectedBytes =
                newest >= Math.max(1, core.tailStart()) ? core.tailEntry(newest).sizeBytes() : FIRST_CHUNK_BYTES;
        // The client may have cancelled the read while it waited.
        if (state == State.NEW) {
            state = State.READING;
            if (spec.follow() && spec.freshness().isBounded()) {
                boundTimer = loop.schedule(0, this::keepWithinBound);
            }
            tell(() -> sink.onBegin(startOffset, endOffset));
        }
        return Optional.empty();
    }

    private static long startOf(ReadSpec.From from, long lowWatermark, long highWatermark) {
        if (from instanceof ReadSpec.From.Offset at) {
            return at.offset();
        }
        return from instanceof ReadSpec.From.Earliest ? lowWatermark : highWatermark;
    }

    /** Renews the proof in time, and ends the read when the proof has run out. */
    private void keepWithinBound() {
        long boundMillis = spec.freshness().maxStalenessMillis();
        OptionalLong staleness = stalenessMillis();
        if (breaksBound(staleness)) {
            refuseAsStale();
            return;
        }
        long pauseMillis = Math.min(boundMillis / 8, boundMillis - staleness.orElseThrow()) + 1;
        boundTimer = loop.schedule(TimeUnit.MILLISECONDS.toNanos(pauseMillis), this::keepWithinBound);
        reads.renew(boundMillis);
    }

    private boolean breaksBound(OptionalLong stalenessMillis) {
        return spec.freshness().isBounded()
                && (stalenessMillis.isEmpty()
                        || stalenessMillis.getAsLong() > spec.freshness().maxStalenessMillis());
    }

    private void refuseAsStale() {
        refuse(PartitionRefusals.beyondBound(partition.name(), spec.freshness().maxStalenessMillis()));
    }

    @Override
    public OptionalLong stalenessMillis() {
        return spec.follow() ? reads.stalenessMillis() : stalenessAtBegin;
    }

    /** Every response checks the bound, because the timer is late after a pause of the process. */
    private void respond(Consumer<Marks> response) {
        Marks marks = partition.marks().withStaleness(stalenessMillis());
        if (breaksBound(marks.stalenessMillis())) {
            refuseAsStale();
        } else {
            toldHighWatermark = marks.highWatermark();
            tell(() -> response.accept(marks));
        }
    }

    boolean needsLeader() {
        return spec.consistency().needsLeader();
    }

    /** Called when more entries have been applied. */
    void wake() {
        waiting = false;
        resume();
    }

    @Override
    public void resume() {
        // A log that is being replaced cannot be read. The partition wakes its readers afterwards.
        if (state != State.READING || busy || partition.replica().isBeingReplaced() || !ready()) {
            return;
        }
        partition.replica().noteReader();
        long applied = partition.replica().appliedIndex();
        long lowWatermark = partition.log().startOffset();
        // Entries before the first kept index hold no kept records, so they can be skipped.
        nextIndex = nextIndex == 0 ? 0 : Math.max(nextIndex, partition.log().keepFromIndex());
        if (nextOffset < lowWatermark) {
            refuse(PartitionRefusals.trimmed(partition.name(), nextOffset, lowWatermark));
        } else if (nextOffset >= endOffset) {
            end();
        } else if (nextIndex == 0) {
            locate(applied);
        } else if (nextIndex > applied) {
            await();
        } else if (nextIndex >= core.tailStart()) {
            handOverIfThereIsRoom(fromMemory(core, nextIndex, applied, chunkBytes()));
        } else if (hasRoomFor(Math.max(expectedBytes, chunkBytes())) && readTurns.begin(resume)) {
            long from = nextIndex;
            long to = Math.min(applied, core.tailStart() - 1);
            int chunkBytes = chunkBytes();
            LogStore log = partition.replica().store();
            // A deletion that runs meanwhile ends before keepFromIndex. A later one waits for this read.
            Supplier<List<LogEntry>> chunk = ParallelExecutor.ahead(readExecutor, () -> log.read(from, to, chunkBytes));
            offload(same -> chunk.get(), this::handOverIfThereIsRoom, readTurns::end);
        }
    }

    private int chunkBytes() {
        long grown = Math.max(FIRST_CHUNK_BYTES, Math.min(takenBytes / GROWTH_PART, CHUNK_BYTES));
        return (int) Math.min(sink.wantsFullChunks() ? CHUNK_BYTES : grown, sink.maxChunkBytes());
    }

    /**
     * Empty if this replica may be falling behind, because it knows no leader or cannot write. The client then gets no
     * sign of life and looks for another replica.
     */
    @Override
    public Optional<Marks> marks() {
        Marks marks = partition.marks().withStaleness(stalenessMillis());
        boolean mayLag = marks.leaderId() == 0
                || breaksBound(marks.stalenessMillis())
                || disk.isStalled()
                || disk.space().isExhausted();
        return state == State.READING && !mayLag ? Optional.of(marks) : Optional.empty();
    }

    @Override
    public void cancel() {
        state = State.ENDED;
        boundTimer.cancel();
        reads.forget(this);
        readTurns.forget(resume);
    }

    void refuse(Refusal refusal) {
        if (state != State.ENDED) {
            cancel();
            tell(() -> sink.onRefused(refusal));
        }
    }

    private void locate(long applied) {
        if (startOffset == partition.machine().nextOffset()) {
            nextIndex = applied + 1;
            resume();
            return;
        }
        long first = Math.max(1, core.tailStart());
        if (first <= applied && core.tailEntry(first).baseOffset() <= startOffset) {
            nextIndex = lastIndexNotAbove(core, startOffset, first, applied);
            resume();
            return;
        }
        offload(
                log -> log.indexOfOffset(startOffset),
                found -> {
                    nextIndex = found;
                    resume();
                },
                () -> {});
    }

    /** Finds the entry in memory that holds {@code offset}: the last one whose base offset is not above it. */
    static long lastIndexNotAbove(RaftCore core, long offset, long first, long last) {
        long low = first;
        long high = last;
        while (low < high) {
            long middle = low + (high - low + 1) / 2;
            if (core.tailEntry(middle).baseOffset() <= offset) {
                low = middle;
            } else {
                high = middle - 1;
            }
        }
        return low;
    }

    /** Returns a chunk of the entries that the core has in memory. Both indexes are inclusive. */
    static List<LogEntry> fromMemory(RaftCore core, long from, long to, int chunkBytes) {
        List<LogEntry> entries = new ArrayList<>();
        long bytes = 0;
        for (long index = from; index <= to; index++) {
            LogEntry entry = core.tailEntry(index);
            bytes += entry.sizeBytes();
            if (!entries.isEmpty() && bytes > chunkBytes) {
                break;
            }
            entries.add(entry);
        }
        return entries;
    }

    /** If the sink has no room, the entries are dropped and read again later, so they take no memory meanwhile. */
    private void handOverIfThereIsRoom(List<LogEntry> entries) {
        long bytes = 0;
        for (LogEntry entry : entries) {
            bytes += entry.sizeBytes();
        }
        expectedBytes = bytes;
        if (hasRoomFor(bytes)) {
            takenBytes += bytes;
            handOver(entries);
        }
    }

    private void handOver(List<LogEntry> entries) {
        List<LogEntry> batches = new ArrayList<>(entries.size());
        for (LogEntry entry : entries) {
            nextIndex = entry.index() + 1;
            if (entry.type() == EntryType.RECORDS && entry.nextOffset() > startOffset) {
                if (entry.baseOffset() >= endOffset) {
                    break;
                }
                batches.add(entry);
                nextOffset = entry.nextOffset();
            }
        }
        if (!batches.isEmpty()) {
            respond(marks -> sink.onEntries(batches, marks));
        }
        loop.execute(resume);
    }

    /**
     * Waits for more entries. Only a read that follows the log gets here; any other ends within the applied entries.
     */
    private void await() {
        if (!waiting) {
            waiting = true;
            reads.awaitMore(this);
        }
        hasRoomFor(0);
        if (partition.machine().nextOffset() != toldHighWatermark) {
            respond(sink::onCaughtUp);
        }
    }

    private void end() {
        respond(marks -> {
            cancel();
            sink.onEnd(marks);
        });
    }

    /** @param last runs at the end, whether the read succeeded or failed */
    private <T> void offload(Function<LogStore, T> read, Consumer<T> then, Runnable last) {
        busy = true;
        partition
                .replica()
                .access()
                .offload(
                        readExecutor,
                        read,
                        found -> {
                            busy = false;
                            if (state != State.ENDED) {
                                then.accept(found);
                            }
                            last.run();
                        },
                        fault -> {
                            onReadFailed(fault);
                            last.run();
                        });
    }

    /**
     * Retries later if no file could be opened. Damage is never skipped: the reader is refused with the reason, and the
     * replica is repaired (promise P8).
     */
    private void onReadFailed(StorageException fault) {
        if (fault instanceof ShortageException) {
            partition.replica().health().afterShortage(() -> {
                busy = false;
                resume();
            });
            return;
        }
        busy = false;
        if (fault instanceof CorruptLogException) {
            refuse(PartitionRefusals.corruptReplica(partition.name(), String.valueOf(fault.getMessage())));
        }
        partition.replica().health().onReadFailed(fault);
    }

    private boolean ready() {
        return ask(sink::isReady);
    }

    private boolean hasRoomFor(long bytes) {
        return ask(() -> sink.hasRoomFor(bytes));
    }

    private void tell(Runnable call) {
        ask(() -> {
            call.run();
            return true;
        });
    }

    /** A sink that throws or runs out of memory ends its own read. It must not fail the replica. */
    private boolean ask(BooleanSupplier question) {
        try {
            return question.getAsBoolean();
        } catch (RuntimeException | OutOfMemoryError e) {
            LOG.warn("a reader's sink failed", e);
            cancel();
            return false;
        }
    }
}
