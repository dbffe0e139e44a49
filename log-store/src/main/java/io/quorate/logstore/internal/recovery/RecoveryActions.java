/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.logstore.internal.recovery;

import io.quorate.logstore.Damage;
import io.quorate.logstore.LogStoreConfig;
import io.quorate.logstore.RecoveryReport;
import io.quorate.logstore.StoreIdentity;
import io.quorate.logstore.internal.format.HardStateFile;
import io.quorate.logstore.internal.format.IndexFile;
import io.quorate.logstore.internal.format.SectorChecksums;
import io.quorate.logstore.internal.format.Segment;
import io.quorate.logstore.internal.format.SegmentExtent;
import io.quorate.logstore.internal.format.SegmentHeader;
import io.quorate.logstore.internal.format.SegmentTally;
import io.quorate.logstore.internal.format.SnapshotFiles;
import io.quorate.logstore.internal.write.CacheMark;
import io.quorate.logstore.internal.write.Recycler;
import io.quorate.logstore.internal.write.SegmentMaker;
import io.quorate.logstore.io.Disk;
import io.quorate.logstore.io.DiskFile;
import io.quorate.logstore.io.DurableFile;
import io.quorate.logstore.io.NoSpaceException;
import io.quorate.raft.log.TermStarts;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Collects the decisions of {@link Recovery} and carries them out at the end. If the log is damaged, it carries out
 * none of them.
 */
public final class RecoveryActions {
    /** Suffix of large files that have left the log and are deleted in the background. */
    public static final String GONE_SUFFIX = ".gone" + DurableFile.TEMPORARY_SUFFIX;

    private static final long NO_CUT = -1;

    private final Disk disk;
    private final Path directory;
    private final StoreIdentity identity;
    private final LogStoreConfig config;
    private final SegmentMaker maker;

    private List<String> names = List.of();
    private HardStateFile.Marks marks = HardStateFile.Marks.INITIAL;
    private Optional<SnapshotFiles> snapshots = Optional.empty();
    private Optional<HardStateFile> hardState = Optional.empty();
    private Optional<DiskFile> active = Optional.empty();
    private Optional<SegmentTally> activeTally = Optional.empty();
    private Optional<int[]> activeChecksums = Optional.empty();
    private final List<SegmentTally> missingIndexes = new ArrayList<>();
    private final List<SegmentHeader> damagedHeaders = new ArrayList<>();
    private final List<Path> gone = new ArrayList<>();
    private long cutPosition = NO_CUT;
    private long forgottenFrom = NO_CUT;
    private boolean hasStaleCopy;
    private boolean isForceDeferred;

    /** The journal knows that the segments are durable up to this index; -1 without a journal. */
    private long settledIndex = -1;

    RecoveryActions(Disk disk, Path directory, StoreIdentity identity, LogStoreConfig config, int writeUnitBytes) {
        this.disk = disk;
        this.directory = directory;
        this.identity = identity;
        this.config = config;
        this.maker = new SegmentMaker(disk, directory, identity, config, writeUnitBytes);
    }

    void setHardState(HardStateFile found) {
        hardState = Optional.of(found);
        hasStaleCopy = found.isDirty();
    }

    void setSettledIndex(long index) {
        settledIndex = index;
    }

    boolean hasHardState() {
        return hardState.isPresent();
    }

    HardStateFile hardState() {
        return hardState.get();
    }

    void setFound(List<String> foundNames, HardStateFile.Marks foundMarks, SnapshotFiles foundSnapshots) {
        names = foundNames;
        marks = foundMarks;
        snapshots = Optional.of(foundSnapshots);
    }

    void setActive(DiskFile file) {
        active = Optional.of(file);
    }

    void setActiveTally(SegmentTally tally) {
        activeTally = Optional.of(tally);
    }

    void setActiveChecksums(int[] checksums) {
        activeChecksums = Optional.of(checksums);
    }

    void rebuildIndex(SegmentTally sealed) {
        missingIndexes.add(sealed);
    }

    void rewriteHeader(SegmentHeader derived) {
        damagedHeaders.add(derived);
    }

    void cutActiveAt(long position) {
        cutPosition = position;
    }

    /**
     * Plans to drop the active segment's bytes from {@code position} on. They are only in the cache (see
     * {@link CacheMark}), or are left from the file's earlier use.
     */
    void forgetFrom(long position) {
        forgottenFrom = position;
    }

    boolean cuts() {
        return cutPosition != NO_CUT;
    }

    void closeFiles() throws IOException {
        if (active.isPresent()) {
            active.get().close();
        }
        if (hardState.isPresent()) {
            hardState.get().close();
        }
    }

    /** Replaces the contents of the directory with a new, empty log. */
    Recovery.Result begin(SegmentHeader header) throws IOException {
        disk.createDirectories(directory);
        int leftovers = putAsideSegments() + deleteLeftovers(List.of(), true);
        int badSnapshots = snapshots.get().badCount();
        if (leftovers > 0 || marks.resetTo() > 0) {
            disk.forceDirectory(directory);
        }
        active = Optional.of(makeFirst(header));
        activeTally = Optional.of(new SegmentTally(header, config));
        List<Segment> segments = List.of(new Segment(directory, header, identity, SegmentExtent.empty(header)));
        if (marks.resetTo() > 0) {
            // The new log's snapshot may be older than all other snapshots, and than the start of the old log.
            snapshots.get().deleteAllBut(marks.resetTo() - 1);
        } else {
            snapshots.get().deleteObsolete(marks.firstSegment());
        }
        HardStateFile.Marks fresh = HardStateFile.Marks.startingAt(header.baseIndex());
        return makeDurable(
                segments,
                new TermStarts(header.before()),
                header.baseOffset(),
                new Outcome(true, leftovers, badSnapshots),
                marks.willLackEntries() ? fresh.durableTo(marks.durableIndex()) : fresh,
                marks.willLackEntries() ? Optional.of(lacking(segments.get(0))) : Optional.empty());
    }

    private static Damage lacking(Segment segment) {
        return new Damage(
                segment.path(),
                segment.extent().end(),
                segment.baseIndex(),
                Damage.OPEN_END,
                "LACKING: a snapshot replaced a damaged log, and the entries after it are missing");
    }

    /** Removes the leftovers of a crash, and accepts the log. */
    Recovery.Result accept(List<Segment> segments, TermStarts terms, long nextOffset) throws IOException {
        if (forgottenFrom != NO_CUT) {
            // This must happen before the cache mark is deleted.
            active.get().truncate(forgottenFrom);
        }
        int leftovers = deleteLeftovers(segments, false);
        int badSnapshots = snapshots.get().badCount();
        snapshots.get().deleteObsolete(marks.firstSegment());
        for (SegmentHeader header : damagedHeaders) {
            try (DiskFile file = disk.open(directory.resolve(Segment.fileName(header.baseIndex())))) {
                file.write(header.encode(identity), 0);
                file.force();
            }
        }
        if (cuts()) {
            active.get().truncate(cutPosition);
        }
        long lastSegment = segments.get(segments.size() - 1).baseIndex();
        return makeDurable(
                segments,
                terms,
                nextOffset,
                new Outcome(false, leftovers, badSnapshots),
                marks.recovered(lastSegment, terms.lastIndex()),
                Optional.empty());
    }

    private record Outcome(boolean created, int leftovers, int badSnapshots) {}

    private Recovery.Result makeDurable(
            List<Segment> segments,
            TermStarts terms,
            long nextOffset,
            Outcome outcome,
            HardStateFile.Marks newMarks,
            Optional<Damage> damage)
            throws IOException {
        isForceDeferred = isDurable(outcome, newMarks);
        if (!isForceDeferred) {
            active.get().force();
            if (hardState.isEmpty()) {
                hardState = Optional.of(HardStateFile.create(disk, directory, identity));
            }
            hardState.get().mark(old -> newMarks);
            hardState.get().force();
            disk.forceDirectory(directory);
        }
        RecoveryReport report = new RecoveryReport(
                outcome.created(),
                segments.size(),
                cutPosition,
                hasStaleCopy,
                missingIndexes.size(),
                outcome.leftovers(),
                damagedHeaders.size(),
                outcome.badSnapshots());
        return result(segments, terms, nextOffset, missingIndexes, damage, report);
    }

    /**
     * Whether nothing was changed, and the journal knows all entries to be durable. A start then needs no force for
     * this log.
     */
    private boolean isDurable(Outcome outcome, HardStateFile.Marks newMarks) {
        return newMarks.durableIndex() == settledIndex
                && newMarks.equals(marks)
                && outcome.equals(new Outcome(false, 0, 0))
                && !cuts()
                && !hasStaleCopy;
    }

    /** Opens a damaged log without changing any file. */
    Recovery.Result leave(List<Segment> segments, TermStarts terms, Damage damage) throws IOException {
        RecoveryReport report = new RecoveryReport(
                false, segments.size(), NO_CUT, false, 0, 0, 0, snapshots.get().badCount());
        long nextOffset = segments.get(0).header().baseOffset();
        return result(segments, terms, nextOffset, List.of(), Optional.of(damage), report);
    }

    private Recovery.Result result(
            List<Segment> segments,
            TermStarts terms,
            long nextOffset,
            List<SegmentTally> toIndex,
            Optional<Damage> damage,
            RecoveryReport report)
            throws IOException {
        return new Recovery.Result(
                List.copyOf(segments),
                active.get(),
                activeTally.get(),
                damage.isEmpty() ? activeChecksums : Optional.empty(),
                active.get().size(),
                terms,
                nextOffset,
                hardState.get(),
                snapshots.get(),
                List.copyOf(toIndex),
                List.copyOf(gone),
                damage,
                report,
                isForceDeferred);
    }

    private DiskFile makeFirst(SegmentHeader header) throws IOException {
        try {
            return maker.make(header);
        } catch (NoSpaceException full) {
            if (gone.isEmpty()) {
                throw full;
            }
            // The new log needs the space of the old one now.
            for (Path path : gone) {
                disk.delete(path);
            }
            gone.clear();
            disk.forceDirectory(directory);
            return maker.make(header);
        }
    }

    /**
     * Renames all segments and spares, so that the background can delete them. Deleting a large log takes long, and
     * this thread also writes other logs.
     */
    private int putAsideSegments() throws IOException {
        List<String> kept = new ArrayList<>();
        for (String name : names) {
            if (name.endsWith(GONE_SUFFIX)) {
                gone.add(directory.resolve(name));
            } else if (name.endsWith(Segment.SUFFIX) || name.endsWith(Recycler.SPARE_SUFFIX)) {
                Path aside = directory.resolve(name + GONE_SUFFIX);
                disk.rename(directory.resolve(name), aside);
                gone.add(aside);
            } else {
                kept.add(name);
            }
        }
        names = kept;
        return gone.size();
    }

    /**
     * Deletes temporary files, trimmed or replaced segments, and sidecars without a sealed segment. Sector checksums of
     * trimmed segments stay, because the active segment may reuse one of those files.
     */
    private int deleteLeftovers(List<Segment> segments, boolean allSegments) throws IOException {
        int deleted = 0;
        for (String name : names) {
            long indexBase = Segment.baseIndexOf(name, IndexFile.SUFFIX);
            boolean staleIndex = indexBase >= 0 && !isSealed(segments, indexBase);
            long base = Segment.baseIndexOf(name, Segment.SUFFIX);
            boolean staleSegment = base >= 0 && (allSegments || base < marks.firstSegment());
            long checksumsBase = Segment.baseIndexOf(name, SectorChecksums.SUFFIX);
            boolean staleChecksums = checksumsBase >= marks.firstSegment() && !isSealed(segments, checksumsBase)
                    || checksumsBase >= 0 && allSegments;
            if (name.endsWith(DurableFile.TEMPORARY_SUFFIX) || staleIndex || staleSegment || staleChecksums) {
                disk.delete(directory.resolve(name));
                deleted++;
            }
        }
        return deleted;
    }

    private static boolean isSealed(List<Segment> segments, long base) {
        for (int i = 0; i < segments.size() - 1; i++) {
            if (segments.get(i).baseIndex() == base) {
                return true;
            }
        }
        return false;
    }
}
