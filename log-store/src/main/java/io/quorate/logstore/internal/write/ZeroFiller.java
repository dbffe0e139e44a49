/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.logstore.internal.write;

import io.quorate.logstore.LogStoreConfig;
import io.quorate.logstore.StorageException;
import io.quorate.logstore.internal.format.Segment;
import io.quorate.logstore.internal.format.SegmentHeader;
import io.quorate.logstore.io.Disk;
import io.quorate.logstore.io.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;

/**
 * Keeps zero-filled, forced blocks in front of the active segment's writer. A flush then only overwrites allocated
 * blocks, and needs no new size, extent or journal commit. Correctness never depends on it: a writer that overtakes the
 * filler simply appends.
 * <pre>
 *   frames ... | zeros, forced | zeros being written | nothing
 *            writer         zeroedTo              target
 * </pre>
 *
 * <p>The filler never overwrites the writer's bytes. Below {@code zeroedTo}, the filler is done. Before the writer goes
 * above it, it raises {@code claimed} under the gate. The filler writes small pieces under the gate, and only from
 * {@code claimed} on.
 *
 * <p>The filler has its own handle, so the system reports a failed write-back to both filler and writer. A failed force
 * of the filler fails the store. A failed write, as on a full disk, only ends this fill; the writer will get the same
 * error if it persists.
 */
public final class ZeroFiller {
    /** The size of the zero-filled part of a new segment, and the initial step size. */
    static final int INITIAL_BYTES = 1 << 20;

    /** A segment that {@link LogStoreConfig#startsSmall} gets no zeros below this size. */
    private static final int SMALL_SEGMENT_BYTES = 8 << 10;

    private static final int BLOCK_BYTES = 4096;
    static final int PIECE_BYTES = 256 << 10;
    /** Filling stops when free space is below this multiple of {@code zeroAheadBytes}. Other logs need the space. */
    private static final int ROOM_FACTOR = 4;

    /** Limits the unforced zeros that a force by the writer may have to write too. */
    private static final int FORCE_EVERY_BYTES = 1 << 20;

    private static final ByteBuffer ZEROS = ByteBuffer.allocateDirect(PIECE_BYTES + Disk.MAX_DIRECT_BLOCK_BYTES)
            .alignedSlice(Disk.MAX_DIRECT_BLOCK_BYTES)
            .slice(0, PIECE_BYTES)
            .asReadOnlyBuffer();

    private final Disk disk;
    private final Path directory;
    private final Path path;
    private final int blockBytes;
    private final int writeUnitBytes;
    private final Background background;
    private final LogStoreConfig config;
    private final long capBytes;
    private volatile long zeroedTo;
    private int stepBytes;

    // Guarded by the gate.
    private long claimed;
    private boolean filling;
    private boolean retired;

    /**
     * Creates the filler of one segment.
     *
     * @param writeUnitBytes {@link FrameWriter#blockBytes}
     * @param zeroedTo the position up to which the file is known to be written
     * @param stepBytes how much to fill next time, or 0 to start small
     */
    public ZeroFiller(
            Disk disk,
            Segment segment,
            int writeUnitBytes,
            Background background,
            LogStoreConfig config,
            long writePosition,
            long zeroedTo,
            int stepBytes) {
        this.disk = disk;
        this.directory = segment.directory();
        this.path = segment.path();
        this.blockBytes = Math.max(BLOCK_BYTES, writeUnitBytes);
        this.writeUnitBytes = writeUnitBytes;
        this.background = background;
        this.config = config;
        this.capBytes = alignUp(Math.max(config.segmentBytes(), SegmentHeader.BYTES));
        this.claimed = writePosition;
        this.zeroedTo = zeroedTo;
        this.stepBytes = Math.max(stepBytes, initialBytes(config));
    }

    private static int initialBytes(LogStoreConfig config) {
        return Math.min(INITIAL_BYTES, Math.min(config.zeroAheadBytes(), config.segmentBytes()));
    }

    /** The position up to which a new segment is zero-filled, including its header. */
    static long initialEnd(LogStoreConfig config, int writeUnitBytes) {
        return alignUp(SegmentHeader.BYTES + (long) initialBytes(config), writeUnitBytes);
    }

    /**
     * Opens a file to fill it.
     *
     * @param writeUnitBytes {@link FrameWriter#blockBytes}
     */
    static DiskFile openToFill(Disk disk, Path path, int writeUnitBytes) throws IOException {
        return writeUnitBytes > 1 ? disk.openDirect(path) : disk.open(path);
    }

    /**
     * Writes zeros to [{@code from}, {@code to}). Both are multiples of the write unit. No other thread may write to
     * this range.
     */
    static void fill(DiskFile file, long from, long to) throws IOException {
        for (long at = from; at < to; ) {
            int piece = (int) Math.min(PIECE_BYTES, to - at);
            file.write(ZEROS.duplicate().limit(piece), at);
            at += piece;
        }
    }

    /** Whether the disk has enough free space for zeros and spares. */
    static boolean hasRoom(Disk disk, Path directory, LogStoreConfig config) throws IOException {
        return disk.freeBytes(directory) >= (long) ROOM_FACTOR * config.zeroAheadBytes();
    }

    public int stepBytes() {
        return stepBytes;
    }

    /** Reserves the bytes before {@code end} for the writer. They are never zero-filled afterwards. */
    public void claim(long end) {
        if (end > zeroedTo) {
            synchronized (background.gate()) {
                claimed = Math.max(claimed, end);
            }
        }
    }

    /** Starts the next fill if at most half a step of zeros is left after {@code position}. */
    public void advance(long position) {
        if (config.startsSmall()) {
            if (position < SMALL_SEGMENT_BYTES) {
                return;
            }
            // The step is doubled below, so the file grows to about twice its data.
            stepBytes = (int) Math.min(config.zeroAheadBytes(), position / 2);
        }
        long from = alignUp(Math.max(position, zeroedTo), writeUnitBytes);
        if (config.zeroAheadBytes() == 0 || from >= capBytes || from - position > stepBytes / 2) {
            return;
        }
        synchronized (background.gate()) {
            // A fill may have ended since zeroedTo was read. The writer uses its range without a claim.
            if (filling || retired || from < zeroedTo) {
                return;
            }
            filling = true;
            claimed = Math.max(claimed, from);
        }
        stepBytes = (int) Math.min(config.zeroAheadBytes(), 2L * stepBytes);
        long to = Math.min(capBytes, alignUp(from + stepBytes));
        background.run(() -> fillInBackground(from, to));
    }

    private long alignUp(long position) {
        return alignUp(position, blockBytes);
    }

    private static long alignUp(long position, int unit) {
        return position + unit - 1 & -unit;
    }

    private void fillInBackground(long from, long to) {
        try {
            if (hasRoom(disk, directory, config)) {
                fillRange(from, to);
            }
        } catch (IOException e) {
            background.skipped();
        } finally {
            synchronized (background.gate()) {
                filling = false;
            }
        }
    }

    private void fillRange(long from, long to) throws IOException {
        try (DiskFile file = openToFill(disk, path, writeUnitBytes)) {
            for (long at = from; at < to; ) {
                long end = Math.min(to, at + FORCE_EVERY_BYTES);
                if (!fillPieces(file, at, end)) {
                    return;
                }
                try {
                    file.force();
                } catch (IOException e) {
                    background.fail(new StorageException(path, "cannot force the zero-filled blocks", e));
                    return;
                }
                synchronized (background.gate()) {
                    if (retired || background.isClosed()) {
                        return;
                    }
                    zeroedTo = end;
                }
                at = end;
            }
        }
    }

    private boolean fillPieces(DiskFile file, long from, long to) throws IOException {
        for (long at = from; at < to; ) {
            synchronized (background.gate()) {
                if (retired || background.isClosed()) {
                    return false;
                }
                long start = Math.max(at, claimed);
                long end = Math.min(to, at + PIECE_BYTES);
                if (start < end) {
                    fill(file, start, end);
                }
                at = end;
            }
        }
        return true;
    }

    /** Stops filling this segment. No zeros are written after this returns. */
    public void retire() {
        synchronized (background.gate()) {
            retired = true;
        }
    }
}
