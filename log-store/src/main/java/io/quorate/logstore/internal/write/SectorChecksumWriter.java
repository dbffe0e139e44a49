/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.logstore.internal.write;

import io.quorate.logstore.StoreIdentity;
import io.quorate.logstore.internal.format.Hashes;
import io.quorate.logstore.internal.format.SectorChecksums;
import io.quorate.logstore.internal.format.SegmentExtent;
import io.quorate.logstore.internal.format.SegmentHeader;
import io.quorate.logstore.io.Disk;
import io.quorate.logstore.io.DiskFile;
import io.quorate.logstore.io.DurableFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.zip.CRC32C;

/**
 * Computes the {@link SectorChecksums} of the active segment and writes them in the background. They take 8 bytes per
 * KiB. They are written a few blocks at a time, so memory does not grow with the segment. The file gets its final name
 * when the segment is sealed.
 *
 * <p>Correctness never depends on this class: a segment without sector checksums is not recycled. Only the writing
 * thread calls {@link #note}, {@link #finish} and {@link #abandon}.
 */
public final class SectorChecksumWriter {
    /** The checksums are abandoned if more blocks wait for the background. Each block covers half a MiB of log. */
    private static final int MAX_WAITING = 64;

    /** The background is woken only for this many blocks, because it takes the processor from the writing thread. */
    private static final int BLOCKS_PER_WAKEUP = 4;

    /** Holds the checksums of the first 32 KiB. */
    private static final int SMALL_BLOCK_BYTES = 256;
    /** Placeholder until the first checksum. Most groups write little and need no block. */
    private static final ByteBuffer NONE = ByteBuffer.allocate(0);

    private final Disk disk;
    private final Path directory;
    private final StoreIdentity identity;
    private final long baseIndex;
    private final long seed;
    private final Background background;

    // Writing thread only.
    private final CRC32C crc = new CRC32C();
    private ByteBuffer block = NONE;
    private long blockNumber = 1;
    private long next = SegmentHeader.BYTES;
    private int maxWaiting = MAX_WAITING;

    // Guarded by waiting, so that the writing thread need not wait for the gate. Lock order: gate, then waiting.
    private final ArrayDeque<Block> waiting = new ArrayDeque<>(0);
    private boolean abandoned;

    // Guarded by the gate.
    private boolean writing;

    /** Open from the first block to the last. */
    private Optional<DiskFile> file = Optional.empty();

    private record Block(ByteBuffer bytes, long position, Optional<BooleanSupplier> wanted) {}

    SectorChecksumWriter(Disk disk, Path directory, StoreIdentity identity, long baseIndex, Background background) {
        this.disk = disk;
        this.directory = directory;
        this.identity = identity;
        this.baseIndex = baseIndex;
        this.seed = Hashes.seed(identity, baseIndex);
        this.background = background;
    }

    /**
     * Checksums the new sectors that end at or before {@code end}.
     *
     * @param blocks the bytes that are written at {@code position}, from index 0; unchanged on return
     * @param position start of a block, at or before the first new sector
     */
    void note(ByteBuffer blocks, long position, long end) {
        int before = blocks.position();
        int limit = blocks.limit();
        while (next + SectorChecksums.SECTOR_BYTES <= end) {
            int at = (int) (next - position);
            blocks.limit(at + SectorChecksums.SECTOR_BYTES).position(at);
            crc.reset();
            crc.update(blocks);
            blockWithRoomFor(1).putInt((int) crc.getValue());
            handOverIfFull();
            next += SectorChecksums.SECTOR_BYTES;
        }
        blocks.limit(limit).position(before);
    }

    /** Adds the checksums of the sectors from before this start. Raises the limit of waiting blocks to fit them. */
    void noteKnown(int[] checksums) {
        maxWaiting += checksums.length / SectorChecksums.CHECKSUMS_PER_BLOCK;
        note(checksums, 0, checksums.length);
    }

    /** Adds the known checksums of the next {@code count} sectors, from {@code checksums[first]} on. */
    void note(int[] checksums, int first, int count) {
        for (int done = 0; done < count; ) {
            int step = Math.min(count - done, SectorChecksums.CHECKSUMS_PER_BLOCK - block.position() / Integer.BYTES);
            blockWithRoomFor(step).asIntBuffer().put(checksums, first + done, step);
            block.position(block.position() + step * Integer.BYTES);
            handOverIfFull();
            done += step;
        }
        next += (long) count * SectorChecksums.SECTOR_BYTES;
    }

    /** The first block grows on demand, so that a short log takes little memory. */
    private ByteBuffer blockWithRoomFor(int checksums) {
        int needed = block.position() + checksums * Integer.BYTES;
        growBlock(needed > SMALL_BLOCK_BYTES || blockNumber > 1 ? SectorChecksums.BLOCK_BYTES : SMALL_BLOCK_BYTES);
        return block;
    }

    private void growBlock(int bytes) {
        if (block.capacity() < bytes) {
            block = ByteBuffer.allocate(bytes).put(block.array(), 0, block.position());
        }
    }

    private void handOverIfFull() {
        if (block.position() == SectorChecksums.CHECKSUMS_PER_BLOCK * Integer.BYTES) {
            handOver();
        }
    }

    private void handOver() {
        growBlock(SectorChecksums.BLOCK_BYTES);
        SectorChecksums.seal(block, seed, blockNumber);
        if (submit(new Block(block.clear(), blockNumber * SectorChecksums.BLOCK_BYTES, Optional.empty()))) {
            background.run(this::drain);
        }
        blockNumber++;
        block = NONE;
    }

    /**
     * Completes the file of a segment that was sealed with {@code extent}. The background forces the file, and renames
     * it if {@code wanted} is still true under the gate.
     */
    public void finish(SegmentExtent extent, BooleanSupplier wanted) {
        if (block.position() > 0) {
            handOver();
        }
        ByteBuffer header = SectorChecksums.encodeHeader(identity, baseIndex, next, extent.digest());
        submit(new Block(header, 0, Optional.of(wanted)));
        background.run(this::drain);
    }

    /** Discards the checksums, because they no longer match the segment. */
    void abandon() {
        synchronized (background.gate()) {
            giveUpWaiting();
        }
        background.run(this::drain);
    }

    private void giveUpWaiting() {
        synchronized (waiting) {
            abandoned = true;
            waiting.clear();
        }
    }

    private Optional<Block> poll() {
        synchronized (waiting) {
            return abandoned ? Optional.empty() : Optional.ofNullable(waiting.poll());
        }
    }

    private boolean isAbandoned() {
        synchronized (waiting) {
            return abandoned;
        }
    }

    /** Queues a block. Returns whether the background should be woken. */
    private boolean submit(Block complete) {
        synchronized (waiting) {
            if (abandoned) {
                return false;
            }
            abandoned = waiting.size() >= maxWaiting;
            waiting.add(complete);
            return abandoned || waiting.size() >= BLOCKS_PER_WAKEUP;
        }
    }

    /** Writes the waiting blocks. The background may have several threads, but only one writes at a time. */
    private void drain() {
        synchronized (background.gate()) {
            if (writing) {
                return;
            }
            writing = true;
        }
        boolean more = true;
        while (more) {
            more = writeNext();
        }
    }

    private boolean writeNext() {
        try {
            Optional<BooleanSupplier> complete;
            synchronized (background.gate()) {
                Optional<Block> next = background.isClosed() ? Optional.empty() : poll();
                if (next.isEmpty()) {
                    writing = false;
                    if (background.isClosed() || isAbandoned()) {
                        giveUp();
                    }
                    return false;
                }
                openFile().write(next.get().bytes(), next.get().position());
                complete = next.get().wanted();
            }
            if (complete.isPresent()) {
                name(complete.get());
            }
        } catch (IOException e) {
            background.skipped();
            giveUpWaiting();
        }
        return true;
    }

    private Path path() {
        return directory.resolve(SectorChecksums.fileName(baseIndex));
    }

    private Path temporary() {
        return DurableFile.temporaryOf(path());
    }

    private DiskFile openFile() throws IOException {
        if (file.isEmpty()) {
            if (disk.exists(temporary())) {
                disk.delete(temporary());
            }
            file = Optional.of(disk.create(temporary()));
        }
        return file.get();
    }

    private void name(BooleanSupplier wanted) throws IOException {
        file.get().force();
        synchronized (background.gate()) {
            if (background.isClosed() || isAbandoned() || !wanted.getAsBoolean()) {
                giveUpWaiting();
            } else {
                file.get().close();
                file = Optional.empty();
                disk.rename(temporary(), path());
            }
        }
    }

    /** Closes and deletes the unfinished file. If the store is closed, the next start deletes it. */
    private void giveUp() throws IOException {
        giveUpWaiting();
        if (file.isPresent()) {
            DiskFile unfinished = file.get();
            file = Optional.empty();
            unfinished.close();
            if (!background.isClosed()) {
                disk.delete(temporary());
            }
        }
    }

    /** Closes the file. Call this after the background is closed. */
    void close() throws IOException {
        synchronized (background.gate()) {
            if (!writing) {
                giveUp();
            }
        }
    }
}
