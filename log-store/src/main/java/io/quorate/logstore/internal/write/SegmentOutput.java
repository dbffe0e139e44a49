/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.logstore.internal.write;

import io.quorate.logstore.internal.format.Segment;
import io.quorate.logstore.io.Disk;
import io.quorate.logstore.io.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Optional;

/**
 * Writes the frames of the active segment to its file. With direct I/O it writes whole blocks and bypasses the
 * operating system's cache. Otherwise it writes the exact bytes through the cache.
 * <pre>
 *   file:  ... frames | block with the last frames, then zeros |
 *                     ^ blockStart(end)     ^ end
 * </pre>
 *
 * <p>This class keeps the bytes of the last, partial block and writes them again with the next flush. That cannot harm
 * durable bytes: the disk writes each sector atomically, and those bytes get the same values. The cache does the same
 * with pages. Writing thread only.
 */
public final class SegmentOutput implements AutoCloseable {
    private final DiskFile file;
    private final boolean ownsFile;
    private final int blockBytes;
    /** The bytes of the last, partial block. It grows on demand, because most idle logs hold only a few bytes. */
    private byte[] tail = new byte[0];

    private Optional<SectorChecksumWriter> checksums;
    private Listener listener = (blocks, position, end) -> {};

    /** Gets the arguments of each {@link #write} that has succeeded. */
    private interface Listener {
        void onWritten(ByteBuffer blocks, long position, long end);
    }

    private SegmentOutput(DiskFile file, boolean ownsFile, int blockBytes, Optional<SectorChecksumWriter> checksums) {
        this.file = file;
        this.ownsFile = ownsFile;
        this.blockBytes = blockBytes;
        this.checksums = checksums;
    }

    /**
     * Opens the output. Call {@link #resume} next.
     *
     * @param cached a handle that uses the cache; the caller closes it
     * @param blockBytes unit of direct writes, or 1 to write through the cache
     * @param checksums receives every sector that is written directly
     */
    public static SegmentOutput open(
            Disk disk, Path path, DiskFile cached, int blockBytes, Optional<SectorChecksumWriter> checksums)
            throws IOException {
        return of(
                new SegmentMaker.Files(cached, blockBytes == 1 ? cached : disk.openDirect(path)),
                blockBytes,
                checksums);
    }

    /** Like {@link #open}, for files that are already open. */
    @SuppressWarnings("ReferenceEquality") // A segment may be open twice.
    public static SegmentOutput of(SegmentMaker.Files files, int blockBytes, Optional<SectorChecksumWriter> checksums) {
        return new SegmentOutput(
                files.written(),
                files.written() != files.file(),
                blockBytes,
                blockBytes == 1 ? Optional.empty() : checksums);
    }

    /**
     * Prepares to write the next frame at {@code end}.
     *
     * @param known the bytes of the last block up to {@code end}; the rest of the array is ignored
     */
    public void resume(byte[] known, long end) {
        System.arraycopy(known, 0, tailFor(end), 0, (int) (end - blockStart(end)));
    }

    /** Returns {@link #tail} with room for the last block up to {@code end}. Its contents may be lost. */
    private byte[] tailFor(long end) {
        int bytes = (int) (end - blockStart(end));
        if (tail.length < bytes) {
            tail = new byte[Math.min(blockBytes, Math.max(bytes, 2 * tail.length))];
        }
        return tail;
    }

    public long blockStart(long position) {
        return position & -blockBytes;
    }

    public long blockEnd(long position) {
        return position + blockBytes - 1 & -blockBytes;
    }

    /** Copies the bytes of the last block up to {@code end} into {@code target}. */
    void putTail(ByteBuffer target, long end) {
        target.put(tail, 0, (int) (end - blockStart(end)));
    }

    /**
     * Records {@code count} known checksums for the sectors that start at {@code from}. Earlier sectors must be
     * complete, and are checksummed first.
     *
     * @param blocks as for {@link #write}, filled at least up to {@code from}; unchanged on return
     * @param from start of a sector
     */
    void note(ByteBuffer blocks, long position, long from, int[] sectorChecksums, int first, int count) {
        checksums.ifPresent(collector -> {
            collector.note(blocks, position, from);
            collector.note(sectorChecksums, first, count);
        });
    }

    /**
     * Writes whole blocks, and keeps the bytes of the last one up to {@code end}.
     *
     * @param blocks starts at a block boundary and holds whole blocks
     */
    void write(ByteBuffer blocks, long position, long end) throws IOException {
        int last = (int) (blockStart(end) - position);
        if (last < blocks.limit()) {
            blocks.get(last, tailFor(end), 0, (int) (end - blockStart(end)));
        }
        checksums.ifPresent(collector -> collector.note(blocks, position, end));
        file.write(blocks, position);
        listener.onWritten(blocks, position, end);
    }

    /** Copies the next writes into this cache, as bytes of this segment. */
    public void copyInto(SegmentCache cache, Segment segment) {
        listener = (blocks, position, end) -> cache.put(segment, blocks, position, end);
    }

    /** Hands over the checksum writer, after the last write to this segment. */
    public Optional<SectorChecksumWriter> takeChecksums() {
        Optional<SectorChecksumWriter> taken = checksums;
        checksums = Optional.empty();
        return taken;
    }

    /** Discards the sector checksums, because the segment is about to be cut. */
    public void abandonChecksums() {
        takeChecksums().ifPresent(SectorChecksumWriter::abandon);
    }

    public void force() throws IOException {
        file.force();
    }

    @Override
    public void close() throws IOException {
        if (checksums.isPresent()) {
            checksums.get().close();
        }
        if (ownsFile) {
            file.close();
        }
    }
}
