/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.logstore.internal.write;

import io.quorate.logstore.LogStoreConfig;
import io.quorate.logstore.StoreIdentity;
import io.quorate.logstore.internal.format.SectorChecksums;
import io.quorate.logstore.internal.format.Segment;
import io.quorate.logstore.internal.format.SegmentHeader;
import io.quorate.logstore.internal.format.StaleSectors;
import io.quorate.logstore.io.Disk;
import io.quorate.logstore.io.DiskFile;
import io.quorate.logstore.io.DurableFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;

/**
 * Reuses the file of a trimmed segment for a later segment. A log that trims as fast as it grows then only overwrites
 * allocated blocks, with flushes of any size.
 * <pre>
 *   trimmed segment   00..1.log  --renamed-->  00..1.spare.tmp  --cut to the checksummed part, forced-->  spare
 *   its checksums     00..1.sums --stay until no segment holds old bytes that they describe
 *   roll              spare: new header, forced, renamed to 00..9.log
 *   not recycled      00..1.log  --renamed-->  00..1.spare.tmp  --cut away piece by piece, deleted
 * </pre>
 *
 * <p>Old frames are never mistaken for new ones: a frame's checksum covers its segment's base index, and the later
 * segment has a higher one. Recovery recognises old bytes by their {@link SectorChecksums}. So a file is recycled only
 * if its sector checksums are durable and the log is written directly, in whole sectors.
 *
 * <p>At most {@value #MAX_SPARES} spares are kept, and none if the disk is nearly full. A restart deletes them like
 * all temporary files.
 *
 * <p>A start never deletes the sector checksums of trimmed segments, because the active segment may reuse one of their files.
 */
public final class Recycler {
    public static final String SPARE_SUFFIX = ".spare" + DurableFile.TEMPORARY_SUFFIX;
    private static final int MAX_SPARES = 2;

    /** A file system needs several milliseconds to free more than this at once. */
    private static final int FREED_AT_ONCE_BYTES = 16 << 20;

    private final Disk disk;
    private final Path directory;
    private final StoreIdentity identity;
    private final LogStoreConfig config;
    private final Background background;
    private final int writeUnitBytes;

    private volatile boolean allowed = true;

    // Guarded by the gate.
    private final ArrayDeque<Spare> spares = new ArrayDeque<>(MAX_SPARES);
    /** Base indexes of the segments that are becoming spares. */
    private final Collection<Long> underWay = new ArrayList<>();
    /** Base indexes of trimmed segments whose sector checksums still exist. */
    private final TreeSet<Long> keptChecksums = new TreeSet<>();

    private volatile boolean hasSpare;

    /**
     * A file that is ready to become a segment.
     *
     * @param origin base index of the segment that the file held
     */
    public record Spare(DiskFile file, Path path, long origin) {}

    /**
     * Finds the sector checksums that earlier runs have left.
     *
     * @param writeUnitBytes {@link FrameWriter#blockBytes}
     * @param firstSegment base index of the first segment
     */
    public Recycler(
            Disk disk,
            Path directory,
            StoreIdentity identity,
            LogStoreConfig config,
            Background background,
            int writeUnitBytes,
            long firstSegment)
            throws IOException {
        this.disk = disk;
        this.directory = directory;
        this.identity = identity;
        this.config = config;
        this.background = background;
        this.writeUnitBytes = writeUnitBytes;
        if (firstSegment > 1) {
            keptChecksums.addAll(StaleSectors.basesBefore(disk.list(directory), firstSegment));
        }
    }

    /** Whether writes in this unit ({@link FrameWriter#blockBytes}) cover whole sectors. */
    public static boolean writesSectors(int writeUnitBytes) {
        return writeUnitBytes >= SectorChecksums.SECTOR_BYTES;
    }

    /**
     * Creates the checksum writer for the active segment. Empty if writes are not whole sectors, or if the segment has
     * entries whose sector checksums are unknown.
     *
     * @param known the checksums of all complete sectors that the segment already has
     */
    public Optional<SectorChecksumWriter> collector(Segment active, Optional<int[]> known) {
        if (!writesSectors(writeUnitBytes) || !active.isEmpty() && known.isEmpty()) {
            return Optional.empty();
        }
        SectorChecksumWriter collector =
                new SectorChecksumWriter(disk, directory, identity, active.baseIndex(), background);
        known.ifPresent(collector::noteKnown);
        return Optional.of(collector);
    }

    /** Allows or forbids new spares, and the use of those that wait. Any thread. */
    public void setAllowed(boolean isAllowed) {
        allowed = isAllowed;
    }

    /** How much of a sealed segment's file can be recycled, in bytes; 0 if it cannot. */
    public long recyclableBytes(Segment trimmed) throws IOException {
        if (!allowed
                || !writesSectors(writeUnitBytes)
                || trimmed.extent().end() > config.segmentBytes()
                || !ZeroFiller.hasRoom(disk, directory, config)) {
            return 0;
        }
        return SectorChecksums.describedEnd(disk, directory, identity, trimmed) & -writeUnitBytes;
    }

    private Path sparePath(long origin) {
        return directory.resolve(Segment.stem(origin) + SPARE_SUFFIX);
    }

    /**
     * Takes over the file of a trimmed segment that has no readers. It becomes a spare if {@code keptBytes} is more
     * than a header and another spare is needed. The caller holds the gate, and calls {@link #settle} next.
     */
    public void takeOver(Segment trimmed, long keptBytes) throws IOException {
        long origin = trimmed.baseIndex();
        disk.rename(trimmed.path(), sparePath(origin));
        if (keptBytes > SegmentHeader.BYTES && spares.size() + underWay.size() < MAX_SPARES) {
            keptChecksums.add(origin);
            underWay.add(origin);
            hasSpare = true;
        } else {
            deleteChecksums(origin);
        }
    }

    /**
     * Makes the file from {@link #takeOver} a spare, or deletes it. Call this when its new name is durable.
     *
     * @param keptBytes its size as a spare
     */
    public void settle(long origin, long keptBytes) {
        boolean isSpare;
        synchronized (background.gate()) {
            isSpare = underWay.contains(origin);
        }
        background.run(isSpare ? () -> makeSpare(origin, keptBytes) : () -> discard(sparePath(origin)));
    }

    /** Frees a file that is not part of the log any more, in the background. */
    public void discardLater(Path gone) {
        background.run(() -> discard(gone));
    }

    private void makeSpare(long origin, long keptBytes) {
        Optional<DiskFile> file = Optional.empty();
        boolean done = false;
        try {
            synchronized (background.gate()) {
                if (background.isClosed()) {
                    return;
                }
                file = Optional.of(disk.open(sparePath(origin)));
                file.get().truncate(keptBytes);
            }
            file.get().force();
            synchronized (background.gate()) {
                if (!background.isClosed() && allowed) {
                    spares.add(new Spare(file.get(), sparePath(origin), origin));
                    done = true;
                }
            }
        } catch (IOException e) {
            background.skipped();
        } finally {
            synchronized (background.gate()) {
                underWay.remove(origin);
                hasSpare = !spares.isEmpty() || !underWay.isEmpty();
            }
            if (!done) {
                file.ifPresent(this::close);
                discard(sparePath(origin));
            }
        }
    }

    private void close(DiskFile file) {
        try {
            file.close();
        } catch (IOException e) {
            background.skipped();
        }
    }

    /** Frees a file in small steps, because other threads wait for the file system and the gate during each step. */
    private void discard(Path path) {
        try {
            for (long size = sizeOf(path); size > 0; ) {
                size = Math.max(0, size - FREED_AT_ONCE_BYTES);
                synchronized (background.gate()) {
                    if (background.isClosed()) {
                        return;
                    }
                    if (size > 0) {
                        try (DiskFile file = disk.open(path)) {
                            file.truncate(size);
                        }
                    } else {
                        disk.delete(path);
                    }
                }
            }
        } catch (IOException e) {
            background.skipped();
        }
    }

    private long sizeOf(Path path) throws IOException {
        synchronized (background.gate()) {
            if (background.isClosed()) {
                return 0;
            }
            try (DiskFile file = disk.open(path)) {
                return Math.max(1, file.size());
            }
        }
    }

    /**
     * Hands over a spare under its temporary name. The new segment needs the sector checksums of the spare's origin.
     */
    public Optional<Spare> take() {
        return allowed ? takeAny() : Optional.empty();
    }

    private Optional<Spare> takeAny() {
        synchronized (background.gate()) {
            Optional<Spare> taken = Optional.ofNullable(spares.poll());
            hasSpare = !spares.isEmpty() || !underWay.isEmpty();
            return taken;
        }
    }

    /** Whether there is a spare, or will be soon. */
    public boolean hasSpare() {
        return hasSpare;
    }

    /** Deletes the spares to free disk space. */
    public void giveUp() {
        for (Optional<Spare> spare = takeAny(); spare.isPresent(); spare = takeAny()) {
            close(spare.get().file());
            discard(spare.get().path());
        }
    }

    /**
     * Deletes the old sector checksums that neither the new active segment nor a spare needs. Call this after a roll,
     * when all earlier segments are durable.
     *
     * @param origin base index of the segment whose file was reused, or 0 for a new file
     */
    public void rolled(long origin) {
        List<Long> done = new ArrayList<>();
        synchronized (background.gate()) {
            for (long base : keptChecksums) {
                boolean ofSpare = underWay.contains(base) || spares.stream().anyMatch(spare -> spare.origin() == base);
                if (base != origin && !ofSpare) {
                    done.add(base);
                }
            }
            keptChecksums.removeAll(done);
        }
        if (!done.isEmpty()) {
            background.run(() -> deleteAll(done));
        }
    }

    private void deleteAll(List<Long> baseIndexes) {
        try {
            for (long base : baseIndexes) {
                deleteChecksums(base);
            }
        } catch (IOException e) {
            background.skipped();
        }
    }

    /** Deletes the sector checksums of a segment that is deleted or rewritten, if they exist. */
    public void deleteChecksums(long baseIndex) throws IOException {
        synchronized (background.gate()) {
            Path path = directory.resolve(SectorChecksums.fileName(baseIndex));
            if (!background.isClosed() && disk.exists(path)) {
                disk.delete(path);
            }
        }
    }

    /** Closes the spares. Call this after the background is closed. */
    public void close() throws IOException {
        for (Optional<Spare> unused = take(); unused.isPresent(); unused = take()) {
            unused.get().file().close();
        }
    }
}
