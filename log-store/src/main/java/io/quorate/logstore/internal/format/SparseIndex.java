/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.logstore.internal.format;

import io.quorate.raft.log.EntryId;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Optional;

/**
 * Tells a reader where to start searching in a segment. It lists the first frame and further frames at regular
 * distances, each with a summary of the entries before it.
 *
 * <p>A node keeps one such index in memory per partition, so it is limited to {@value #ENTRIES_MAX} entries. When it is
 * full, every second entry is dropped and the distance doubles. The last entry always stays near the end, because a
 * start reads the segment from there. One thread adds and cuts; any thread may look up.
 */
public final class SparseIndex {
    /** Size of one entry on disk. */
    public static final int ENTRY_BYTES = 48;

    /** The limit means 48 KiB of memory, and one entry every 128 KiB in a full segment of 128 MiB. */
    public static final int ENTRIES_MAX = 1_024;

    private final int intervalBytes;
    /** The minimum distance between entries, except between the last two. */
    private long spacingBytes;

    private long[] indexes;
    private long[] offsets;
    private long[] positions;
    /** This array and the next two summarise the entries before each indexed frame. */
    private long[] maxTimestamps;

    private long[] digests;
    private long[] termsBefore;
    private int size;

    /** One entry as a sidecar stores it. The last three fields describe the entries before the frame. */
    public record Entry(
            long index, long offset, long position, long maxTimestampBefore, long digestBefore, long termBefore) {
        /** The entry for the frame that follows {@code before}. */
        public static Entry after(SegmentExtent before) {
            return new Entry(
                    before.last().index() + 1,
                    before.nextOffset(),
                    before.end(),
                    before.maxTimestampMillis(),
                    before.digest(),
                    before.last().term());
        }

        static Entry decode(ByteBuffer source) {
            return new Entry(
                    source.getLong(),
                    source.getLong(),
                    source.getLong(),
                    source.getLong(),
                    source.getLong(),
                    source.getLong());
        }
    }

    public SparseIndex(int intervalBytes) {
        this(intervalBytes, 1);
    }

    private SparseIndex(int intervalBytes, int capacity) {
        this.intervalBytes = intervalBytes;
        this.spacingBytes = intervalBytes;
        indexes = new long[capacity];
        offsets = new long[capacity];
        positions = new long[capacity];
        maxTimestamps = new long[capacity];
        digests = new long[capacity];
        termsBefore = new long[capacity];
    }

    /** Indexes a frame if it is far enough from the last indexed one. {@code before} is the extent before it. */
    synchronized void note(FrameFormat.Header frame, long position, SegmentExtent before) {
        if (size == 0 || position - positions[size - 1] >= intervalBytes) {
            if (size > 1 && positions[size - 1] - positions[size - 2] < spacingBytes) {
                size--;
            }
            if (size >= ENTRIES_MAX) {
                thin();
            }
            add(
                    frame.index(),
                    frame.baseOffset(),
                    position,
                    before.maxTimestampMillis(),
                    before.digest(),
                    before.last().term());
        }
    }

    /** Drops every second entry. */
    private void thin() {
        int kept = 0;
        for (int from = 0; from < size; from += 2) {
            move(from, kept++);
        }
        size = kept;
        spacingBytes *= 2;
    }

    private void move(int from, int to) {
        indexes[to] = indexes[from];
        offsets[to] = offsets[from];
        positions[to] = positions[from];
        maxTimestamps[to] = maxTimestamps[from];
        digests[to] = digests[from];
        termsBefore[to] = termsBefore[from];
    }

    private void add(
            long index, long offset, long position, long maxTimestampBefore, long digestBefore, long termBefore) {
        if (size == indexes.length) {
            indexes = Arrays.copyOf(indexes, size * 2);
            offsets = Arrays.copyOf(offsets, size * 2);
            positions = Arrays.copyOf(positions, size * 2);
            maxTimestamps = Arrays.copyOf(maxTimestamps, size * 2);
            digests = Arrays.copyOf(digests, size * 2);
            termsBefore = Arrays.copyOf(termsBefore, size * 2);
        }
        indexes[size] = index;
        offsets[size] = offset;
        positions[size] = position;
        maxTimestamps[size] = maxTimestampBefore;
        digests[size] = digestBefore;
        termsBefore[size] = termBefore;
        size++;
    }

    /** Forgets the indexed frames from {@code index} on. */
    synchronized void truncateFrom(long index) {
        size = floor(indexes, index - 1) + 1;
    }

    /** The extent before the last indexed frame at or below {@code index}; empty if there is none. */
    synchronized Optional<SegmentExtent> before(long index) {
        int at = floor(indexes, index);
        return at < 0
                ? Optional.empty()
                : Optional.of(new SegmentExtent(
                        positions[at],
                        new EntryId(termsBefore[at], indexes[at] - 1),
                        offsets[at],
                        maxTimestamps[at],
                        digests[at]));
    }

    /** The position of the last indexed frame at or below {@code index}, or else of the first frame. */
    public synchronized long positionForIndex(long index) {
        return positionAt(floor(indexes, index));
    }

    /** The position of the last indexed frame whose base offset is at most {@code offset}. */
    public synchronized long positionForOffset(long offset) {
        return positionAt(floor(offsets, offset));
    }

    /** The position of the last indexed frame before which all timestamps are below {@code millis}. */
    public synchronized long positionForTimestamp(long millis) {
        return positionAt(millis == Long.MIN_VALUE ? -1 : floor(maxTimestamps, millis - 1));
    }

    /** The position of the last indexed frame before {@code position}, or else of the first frame. */
    public synchronized long positionBefore(long position) {
        return positionAt(floor(positions, position - 1));
    }

    private long positionAt(int at) {
        return at < 0 ? SegmentHeader.BYTES : positions[at];
    }

    /** Finds the last key that is at most {@code key}; -1 if there is none. Keys are sorted and may repeat. */
    private int floor(long[] keys, long key) {
        int low = 0;
        int high = size;
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (keys[middle] <= key) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low - 1;
    }

    synchronized int size() {
        return size;
    }

    /**
     * Writes six longs per entry: the frame's index, base offset and position, then the highest timestamp, the digest
     * and the last term of the entries before it.
     */
    synchronized void encode(ByteBuffer target) {
        for (int i = 0; i < size; i++) {
            target.putLong(indexes[i]).putLong(offsets[i]).putLong(positions[i]);
            target.putLong(maxTimestamps[i]).putLong(digests[i]).putLong(termsBefore[i]);
        }
    }

    /**
     * Reads {@code count} entries, and thins them out if they exceed the limit.
     *
     * @param header the segment's header
     * @param extent the segment's extent
     * @throws IllegalArgumentException if an entry is impossible, such as a position outside the segment
     */
    static SparseIndex decode(
            ByteBuffer source, int count, int intervalBytes, SegmentHeader header, SegmentExtent extent) {
        int step = (count + ENTRIES_MAX - 1) / ENTRIES_MAX;
        SparseIndex index = new SparseIndex(intervalBytes, count / step + 2);
        index.spacingBytes = (long) intervalBytes * step;
        long lastIndex = header.baseIndex() - 1;
        long lastOffset = header.baseOffset();
        long lastPosition = SegmentHeader.BYTES - 1;
        for (int i = 0; i < count; i++) {
            Entry entry = Entry.decode(source);
            long entryIndex = entry.index();
            long offset = entry.offset();
            long position = entry.position();
            boolean isInOrder = entryIndex > lastIndex && offset >= lastOffset && position > lastPosition;
            if (!isInOrder
                    || entryIndex > extent.last().index()
                    || offset > extent.nextOffset()
                    || position >= extent.end()) {
                throw new IllegalArgumentException("entry " + entryIndex + " with offset " + offset + " at position "
                        + position + " after entry " + lastIndex);
            }
            long termBefore = entry.termBefore();
            if (termBefore < 0) {
                throw new IllegalArgumentException("entry " + entryIndex + " after term " + termBefore);
            }
            lastIndex = entryIndex;
            lastOffset = offset;
            lastPosition = position;
            if (i % step == 0 || i == count - 1) {
                index.add(entryIndex, offset, position, entry.maxTimestampBefore(), entry.digestBefore(), termBefore);
            }
        }
        return index;
    }
}
