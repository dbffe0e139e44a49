/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.logstore;

import io.quorate.logstore.internal.format.FrameReader;
import io.quorate.logstore.internal.format.Scratches;
import io.quorate.logstore.internal.format.Segment;
import io.quorate.logstore.internal.format.SegmentHeader;
import io.quorate.logstore.internal.format.SegmentList;
import io.quorate.logstore.internal.format.SegmentScan;
import io.quorate.logstore.internal.format.SegmentTally;
import io.quorate.logstore.internal.format.UncachedFile;
import io.quorate.logstore.internal.log.SegmentFiles;
import io.quorate.logstore.internal.log.SharedSegments;
import io.quorate.logstore.io.Disk;
import io.quorate.logstore.io.DiskFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Reads the sealed segments of a log in small steps, to find silent damage before the entries are needed. It verifies
 * every frame, and each segment's digest. Damage appears in {@link LogStore#damage}. One thread at a time may scrub,
 * while other threads use the store.
 *
 * <p>It reads past the operating system's cache, which may still have the right bytes of a rotten block. On a file system without
 * direct I/O it cannot: Java has no other way to bypass that cache, or to empty it.
 */
public final class Scrub {
    private static final int BUFFER_BYTES = 64 << 10;

    private final Supplier<Optional<SharedSegments>> logs;
    private final LogStoreConfig config;
    private final Disk disk;
    private final Scratches scratches;
    private final BiConsumer<SharedSegments, Damage> onDamage;

    /** The segment that is being verified; null between two segments. */
    private @Nullable Cursor cursor;

    /** The lowest base index that this pass has not finished yet. */
    private long nextBase;

    /** A segment of {@code log}, with the tally of its frames that are verified so far. */
    private record Cursor(SharedSegments log, Segment segment, SegmentTally tally) {}

    Scrub(
            Supplier<Optional<SharedSegments>> logs,
            LogStoreConfig config,
            Disk disk,
            Scratches scratches,
            BiConsumer<SharedSegments, Damage> onDamage) {
        this.logs = logs;
        this.config = config;
        this.disk = disk;
        this.scratches = scratches;
        this.onDamage = onDamage;
    }

    /** Opens another file on the log's file system, to read it as this scrub reads segments. Close it exactly once. */
    public DiskFile openUncached(Disk owner, Path path) throws IOException {
        return UncachedFile.open(owner, path, scratches);
    }

    /**
     * Verifies the next frames of one segment. Stops after the frame that reaches {@code maxBytes}.
     *
     * @throws StorageException if the disk fails
     */
    public ScrubStep step(int maxBytes) {
        return logs.get().map(log -> step(log, maxBytes)).orElse(new ScrubStep(0, Optional.empty(), true));
    }

    private ScrubStep step(SharedSegments now, int maxBytes) {

        SegmentList segments = now.list();
        if (cursor == null || cursor.log() != now || !segments.isSealed(cursor.segment())) {
            Optional<Segment> next = segments.all().stream()
                    .filter(candidate -> candidate.baseIndex() >= nextBase && segments.isSealed(candidate))
                    .findFirst();
            if (next.isEmpty()) {
                cursor = null;
                nextBase = 0;
                return new ScrubStep(0, Optional.empty(), true);
            }
            cursor = new Cursor(now, next.get(), new SegmentTally(next.get().header(), config));
        }
        Segment segment = cursor.segment();
        try {
            return read(now, segment, cursor.tally(), maxBytes);
        } catch (IOException e) {
            if (!now.list().isSealed(segment)) {
                // The segment was trimmed or cut in the meantime, so there is nothing left to verify.
                return finishSegment(segment, 0, Optional.empty());
            }
            throw StorageException.of(segment.path(), "cannot read the segment for a scrub", e);
        }
    }

    private ScrubStep read(SharedSegments log, Segment segment, SegmentTally tally, int maxBytes) throws IOException {
        long start = tally.extent().end();
        long end = segment.extent().end();
        // The handle keeps a trim from recycling the file during the read.
        try (SegmentFiles.Handle held = log.acquire(segment);
                DiskFile file = openUncached(disk, segment.path())) {
            FrameReader reader =
                    new FrameReader(segment.path(), file, segment.seed(), (int) Math.min(BUFFER_BYTES, end - start));
            while (tally.extent().end() < end && tally.extent().end() - start < maxBytes) {
                long position = tally.extent().end();
                if (reader.look(position, end) != FrameReader.Look.FRAME
                        || !SegmentScan.follows(reader.header(), tally.extent())) {
                    long index = tally.extent().last().index() + 1;
                    onDamage.accept(
                            log, SegmentScan.damageAt(segment, reader, position, index, "found by reading it again"));
                    return finishSegment(segment, position - start, Optional.empty());
                }
                tally.add(reader.header());
            }
        }
        long bytes = tally.extent().end() - start;
        if (tally.extent().end() < end) {
            return new ScrubStep(bytes, Optional.empty(), false);
        }
        if (!tally.extent().equals(segment.extent())) {
            onDamage.accept(
                    log,
                    new Damage(
                            segment.path(),
                            SegmentHeader.BYTES,
                            segment.baseIndex(),
                            segment.lastIndex(),
                            "ROT: the entries do not match the segment's digest"));
            return finishSegment(segment, bytes, Optional.empty());
        }
        return finishSegment(segment, bytes, Optional.of(segment.info(true)));
    }

    private ScrubStep finishSegment(Segment segment, long bytes, Optional<SegmentInfo> verified) {
        nextBase = segment.baseIndex() + 1;
        cursor = null;
        return new ScrubStep(bytes, verified, false);
    }
}
