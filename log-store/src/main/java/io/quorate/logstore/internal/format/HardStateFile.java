/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.logstore.internal.format;

import io.quorate.logstore.CorruptLogException;
import io.quorate.logstore.LostEntry;
import io.quorate.logstore.LostStateException;
import io.quorate.logstore.StorageException;
import io.quorate.logstore.StoreIdentity;
import io.quorate.logstore.io.BadBlocks;
import io.quorate.logstore.io.Disk;
import io.quorate.logstore.io.DiskFile;
import io.quorate.logstore.io.DurableFile;
import io.quorate.raft.log.HardState;
import io.quorate.raft.log.LogEntry;
import io.quorate.raft.log.NodeId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * The file with term, vote and {@link Marks}. It has two copies ("slots") of {@value #SLOT_BYTES} bytes, 4 KiB apart:
 * <pre>
 *   0  32  {@link Headers}, magic "QRTHARD\n"
 *  32   8  sequence, rises by one with every state
 *  40   8  term
 *  48   4  voted for, 0 if there is no vote
 *  56   8  base index of the first segment; earlier ones are trimmed
 *  64   8  base index of the last segment
 *  72   8  index up to which the log was durable
 *  80   8  first index of the log that is replacing this one, or 0; see {@link Marks}
 *  88   8  first index that a running cut removes, or 0
 *  96   8  end of the reserved offsets, or 0; see {@link #reserve}
 * 104   8  end of the last large hole, or 0; see {@link #holesEnd}
 * 112      zeros
 * 508   4  CRC32C of the slot
 * </pre>
 *
 * <p>A new state is written and forced to one slot, then to the other, and counts only after that. The damaged or older
 * slot is written first. So a crash damages at most one slot, and the other has the old or the new state. Rot in one
 * slot loses nothing, because the other is equal.
 *
 * <p>The intact slot with the higher sequence wins. An unreadable slot counts as damaged. If both are damaged, the
 * replica must not guess, because it may have voted.
 *
 * <p>The file is created at its full size, so later writes need no free space. Whole blocks are written, so the system
 * never has to read one first.
 *
 * <p>The marks let recovery tell a lost segment or a rotten end from the result of a crash. They never claim more than
 * is durable: they are raised after data is forced, and lowered before data is removed.
 *
 * <p>Thread-safe. Forcing the marks also writes a term and vote that were put but not yet forced.
 *
 * <p>A reservation of 0 stands for 100,000 offsets. Releases below feature level 2 write 0. So if the log is longer than
 * its reservation, the bound is a guess: a million more than the log still shows.
 */
public final class HardStateFile implements AutoCloseable {
    public static final String NAME = "hardstate";
    public static final int SLOT_BYTES = 512;
    public static final int SLOT_DISTANCE_BYTES = 4096;
    static final long MAGIC = 0x515254484152440AL;

    /** Every log has reserved these offsets from its start, so that a small log never writes a reservation. */
    private static final long FIRST_OFFSETS = 100_000;

    /** More would make the forces rarer, and the gap after a loss larger. */
    private static final long RESERVED_AHEAD = 1_000_000;

    private final Path path;
    private final DiskFile file;
    private final StoreIdentity identity;
    private HardState state;
    private Marks marks;
    /** Volatile, because each append reads it and must not wait for a force of the marks. */
    private volatile long reservedEnd;

    private long holesEnd;
    private long sequence;
    private boolean dirty;
    /** True while a new term or vote waits to be forced. Set by the writing thread. */
    private volatile boolean stateDirty;
    /** The slot that was intact and newest when the file was opened. It is always written last. */
    private final int newestSlot;

    private HardStateFile(
            Path path, DiskFile file, StoreIdentity identity, Slot newest, int newestSlot, boolean needsRepair) {
        this.path = path;
        this.file = file;
        this.identity = identity;
        this.state = newest.state();
        this.marks = newest.marks();
        this.reservedEnd = newest.reservedEnd();
        this.holesEnd = newest.holesEnd();
        this.sequence = newest.sequence();
        this.newestSlot = newestSlot;
        this.dirty = needsRepair;
    }

    /** The contents of one intact copy. */
    public record Slot(long sequence, HardState state, Marks marks, long reservedEnd, long holesEnd) {}

    /**
     * The minimum that the log on this disk must contain.
     *
     * @param firstSegment base index of the first segment; segments before it are remains of a trim
     * @param lastSegment base index of a segment that must exist
     * @param durableIndex all entries up to this one were durable
     * @param resetTo the first index of the empty log that is replacing this one after a snapshot; 0 if there is no
     *     replacement
     * @param cuttingFrom the first index that a running cut removes; 0 if there is no cut. Nothing is appended during a
     *     cut. A power failure during it may leave holes in entries that were durable
     */
    public record Marks(long firstSegment, long lastSegment, long durableIndex, long resetTo, long cuttingFrom) {
        public static final Marks INITIAL = new Marks(1, 1, 0, 0, 0);

        public Marks {
            if (firstSegment < 1
                    || lastSegment < firstSegment
                    || durableIndex < firstSegment - 1
                    || resetTo < 0
                    || cuttingFrom < 0) {
                throw new IllegalArgumentException("marks: segments from " + firstSegment + " to " + lastSegment
                        + ", durable to " + durableIndex + ", reset to " + resetTo + ", cutting from " + cuttingFrom);
            }
        }

        /** Whether an unfinished cut removes the entry with this index. */
        public boolean isCutting(long index) {
            return cuttingFrom > 0 && index >= cuttingFrom;
        }

        public Marks trimmedTo(long newFirstSegment) {
            return new Marks(newFirstSegment, lastSegment, durableIndex, resetTo, cuttingFrom);
        }

        /**
         * The marks of a log that starts with a new segment at {@code newFirstSegment}. A snapshot covers all earlier
         * entries.
         */
        public Marks beginningAt(long newFirstSegment) {
            return new Marks(
                    newFirstSegment,
                    Math.max(lastSegment, newFirstSegment),
                    Math.max(durableIndex, newFirstSegment - 1),
                    resetTo,
                    cuttingFrom);
        }

        /** The marks after recovery has forced the log that it found. */
        public Marks recovered(long foundLastSegment, long lastIndex) {
            return new Marks(firstSegment, foundLastSegment, lastIndex, resetTo, 0);
        }

        /** The marks after all entries up to {@code index} were forced. Entries that are being cut do not count. */
        public Marks forcedTo(long index) {
            return durableTo(cuttingFrom > 0 ? Math.min(index, cuttingFrom - 1) : index);
        }

        /** Requires all entries up to {@code index}. A log without them counts as damaged. */
        public Marks durableTo(long index) {
            return new Marks(firstSegment, lastSegment, Math.max(durableIndex, index), resetTo, cuttingFrom);
        }

        public Marks rolledTo(long newLastSegment) {
            return new Marks(firstSegment, newLastSegment, newLastSegment - 1, resetTo, cuttingFrom);
        }

        /**
         * The marks to write before a cut at {@code fromIndex}, which makes {@code newLastSegment} the last segment.
         */
        public Marks cutFrom(long fromIndex, long newLastSegment) {
            return new Marks(
                    firstSegment,
                    Math.min(lastSegment, newLastSegment),
                    Math.min(durableIndex, fromIndex - 1),
                    resetTo,
                    fromIndex);
        }

        /** The marks after a cut has become durable. */
        public Marks cut() {
            return new Marks(firstSegment, lastSegment, durableIndex, resetTo, 0);
        }

        public Marks resettingTo(long firstIndex) {
            return new Marks(
                    firstSegment,
                    lastSegment,
                    Math.max(firstSegment - 1, Math.min(durableIndex, firstIndex - 1)),
                    firstIndex,
                    cuttingFrom);
        }

        /** Like {@link #resettingTo}, for a new log that will lack its entries from {@code firstIndex} on. */
        public Marks resettingDamagedTo(long firstIndex) {
            return new Marks(firstSegment, lastSegment, Math.max(durableIndex, firstIndex), firstIndex, cuttingFrom);
        }

        /** Whether the log that replaces this one will lack entries. */
        public boolean willLackEntries() {
            return resetTo > 0 && durableIndex >= resetTo;
        }

        /** The marks of a new, empty log. */
        public static Marks startingAt(long firstIndex) {
            return new Marks(firstIndex, firstIndex, firstIndex - 1, 0, 0);
        }
    }

    /**
     * Creates the file with {@link HardState#INITIAL}. The caller must force the directory. Recovery does that anyway,
     * so {@link DurableFile#replace} would cost every new log an extra force.
     */
    public static HardStateFile create(Disk disk, Path directory, StoreIdentity identity) throws IOException {
        Path path = directory.resolve(NAME);
        Path temporary = DurableFile.temporaryOf(path);
        Slot initial = new Slot(1, HardState.INITIAL, Marks.INITIAL, 0, 0);
        DurableFile.write(disk, temporary, file -> {
            file.write(encode(initial, identity), 0);
            file.write(encode(initial, identity), SLOT_DISTANCE_BYTES);
        });
        disk.rename(temporary, path);
        return new HardStateFile(path, disk.open(path), identity, initial, 0, false);
    }

    /**
     * Reads the file and changes nothing. {@link #isDirty} then tells whether the slots differ.
     *
     * @param scratch the buffer for reads that bypass the operating system's cache
     * @throws LostStateException if both slots are damaged
     * @throws StorageException if a slot has a newer version or another owner
     * @throws IOException if no slot is intact and one is unreadable; a later attempt may be able to read it
     */
    public static HardStateFile open(Disk disk, Path directory, StoreIdentity identity, UncachedFile.Scratch scratch)
            throws IOException {
        Path path = directory.resolve(NAME);
        DiskFile file = disk.open(path);
        try (DiskFile onDisk = UncachedFile.open(disk, path, scratch)) {
            List<IOException> unreadable = new ArrayList<>();
            Optional<Slot> first = readSlot(onDisk, path, 0, identity, unreadable);
            Optional<Slot> second = readSlot(onDisk, path, SLOT_DISTANCE_BYTES, identity, unreadable);

            int newest = newestOf(path, first, second, unreadable);
            return new HardStateFile(
                    path, file, identity, (newest == 0 ? first : second).orElseThrow(), newest, !first.equals(second));
        } catch (IOException | RuntimeException e) {
            file.close();
            throw e;
        }
    }

    /**
     * Chooses the slot that counts: 0 or 1.
     *
     * @throws LostStateException if both are damaged
     * @throws IOException if neither is intact and one was {@code unreadable}
     */
    public static int newestOf(Path path, Optional<Slot> first, Optional<Slot> second, List<IOException> unreadable)
            throws IOException {
        if (first.isEmpty() && second.isEmpty() && !unreadable.isEmpty()) {
            throw new IOException("no copy of term and vote is intact, and not all can be read", unreadable.get(0));
        }
        if (first.isEmpty() && second.isEmpty()) {
            throw new LostStateException(path, "both copies of term and vote are damaged; this replica may have voted");
        }
        return second.isEmpty()
                        || (first.isPresent()
                                && first.get().sequence() >= second.get().sequence())
                ? 0
                : 1;
    }

    /**
     * Reads one slot; empty if it is damaged or unreadable.
     *
     * @param unreadable receives the error if the slot is unreadable
     * @throws StorageException if the slot has a newer version, another owner or impossible values
     */
    public static Optional<Slot> readSlot(
            DiskFile file, Path path, long position, StoreIdentity identity, List<IOException> unreadable)
            throws IOException {
        ByteBuffer slot = ByteBuffer.allocate(SLOT_BYTES);
        try {
            if (file.read(slot, position) < SLOT_BYTES || !Headers.isIntact(slot, MAGIC)) {
                return Optional.empty();
            }
        } catch (IOException bad) {
            BadBlocks.rethrowOtherCause(bad);
            unreadable.add(bad);
            return Optional.empty();
        }
        Headers.checkOwner(path, slot, identity);
        int votedFor = slot.getInt(48);
        try {
            HardState state = new HardState(
                    slot.getLong(40), votedFor == 0 ? Optional.empty() : Optional.of(new NodeId(votedFor)));
            Marks marks =
                    new Marks(slot.getLong(56), slot.getLong(64), slot.getLong(72), slot.getLong(80), slot.getLong(88));
            return Optional.of(new Slot(slot.getLong(32), state, marks, slot.getLong(96), slot.getLong(104)));
        } catch (IllegalArgumentException e) {
            throw new CorruptLogException(path, position, 0, "impossible " + e.getMessage());
        }
    }

    /** Encodes a slot, padded with zeros to a whole block. */
    private static ByteBuffer encode(Slot slot, StoreIdentity identity) {
        ByteBuffer bytes = ByteBuffer.allocate(SLOT_BYTES);
        Headers.begin(bytes, MAGIC, identity);
        bytes.putLong(32, slot.sequence())
                .putLong(40, slot.state().term())
                .putInt(48, slot.state().votedFor().map(NodeId::value).orElse(0))
                .putLong(56, slot.marks().firstSegment())
                .putLong(64, slot.marks().lastSegment())
                .putLong(72, slot.marks().durableIndex())
                .putLong(80, slot.marks().resetTo())
                .putLong(88, slot.marks().cuttingFrom())
                .putLong(96, slot.reservedEnd())
                .putLong(104, slot.holesEnd());
        Headers.seal(bytes);
        return ByteBuffer.allocate(SLOT_DISTANCE_BYTES).put(bytes.rewind()).rewind();
    }

    public Path path() {
        return path;
    }

    public synchronized HardState state() {
        return state;
    }

    /** Whether {@link #force} has something to do: a new state, or slots that differ. */
    public synchronized boolean isDirty() {
        return dirty;
    }

    public synchronized Marks marks() {
        return marks;
    }

    /**
     * Changes the marks. They are durable after {@link #force}.
     *
     * @param change runs under this file's lock. It must read the log's state itself, because other threads change the
     *     log and its marks too
     */
    public synchronized void mark(UnaryOperator<Marks> change) {
        Marks changed = change.apply(marks);
        if (!changed.equals(marks)) {
            marks = changed;
            dirty = true;
        }
    }

    /** Sets term and vote, and returns whether they changed. They are durable after {@link #force}. */
    public synchronized boolean put(HardState newState) {
        if (!newState.equals(state)) {
            state = newState;
            dirty = true;
            stateDirty = true;
            return true;
        }
        return false;
    }

    /**
     * Takes over term, vote and durable index from the journal, if they are later. They are durable there, so no entry
     * has to wait for this file.
     */
    public synchronized void adopt(HardState journaled, long durableIndex) {
        if (isLater(journaled, state)) {
            state = journaled;
            dirty = true;
        }
        mark(old -> old.durableTo(durableIndex));
    }

    /**
     * Durably reserves the offsets before {@code nextOffset}. Call it before their records are written to a segment. If
     * damage destroys the end of the log, nothing else bounds the offsets that were used: a few compressed bytes may
     * have held any number of records. One thread at a time.
     *
     * @param entries those that will be written. They are read only if the reservation grows
     */
    public void reserve(long nextOffset, Stream<LogEntry> entries) throws IOException {
        long end = reservedEnd(nextOffset);
        if (end > Math.max(FIRST_OFFSETS, reservedEnd)) {
            long lastHoleEnd = entries.filter(entry -> entry.recordCount() > LostEntry.MAX_RECORDS)
                    .mapToLong(LogEntry::nextOffset)
                    .max()
                    .orElse(0);
            synchronized (this) {
                reservedEnd = end;
                holesEnd = Math.max(holesEnd, lastHoleEnd);
                dirty = true;
                force();
            }
        }
    }

    /**
     * The end of the reserved offsets of a log that reaches at least to {@code nextOffset}. It is a guess if an earlier
     * release has written beyond the reservation.
     */
    public long reservedEnd(long nextOffset) {
        long end = Math.max(FIRST_OFFSETS, reservedEnd);
        return nextOffset <= end ? end : nextOffset + RESERVED_AHEAD;
    }

    /**
     * The end of the last entry that had too many offsets to be records, and needed a reservation; 0 if there was none. Nothing else tells
     * whether a destroyed end had a hole.
     */
    public synchronized long holesEnd() {
        return holesEnd;
    }

    /** Terms only rise, and a member votes at most once in a term. */
    public static boolean isLater(HardState one, HardState other) {
        return one.term() != other.term()
                ? one.term() > other.term()
                : one.votedFor().isPresent() && other.votedFor().isEmpty();
    }

    /**
     * Forces term and vote if they have changed. Does not wait for changed marks alone: marks may be late, and the code
     * that changed them forces them. Writing thread only.
     */
    public void forceState() throws IOException {
        if (stateDirty) {
            force();
        }
    }

    /** Writes and forces both slots, one after the other. */
    public synchronized void force() throws IOException {
        if (!dirty) {
            return;
        }
        sequence++;
        forceSlot(1 - newestSlot);
        forceSlot(newestSlot);
        dirty = false;
        stateDirty = false;
    }

    private void forceSlot(int slot) throws IOException {
        file.write(
                encode(new Slot(sequence, state, marks, reservedEnd, holesEnd), identity),
                (long) slot * SLOT_DISTANCE_BYTES);
        file.force();
    }

    @Override
    public synchronized void close() throws IOException {
        file.close();
    }
}
