/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.logstore.internal.recovery;

import io.quorate.logstore.CorruptLogException;
import io.quorate.logstore.Damage;
import io.quorate.logstore.StoreIdentity;
import io.quorate.logstore.internal.format.FrameFormat;
import io.quorate.logstore.internal.format.FrameReader;
import io.quorate.logstore.internal.format.HardStateFile;
import io.quorate.logstore.internal.format.Hashes;
import io.quorate.logstore.internal.format.IndexFile;
import io.quorate.logstore.internal.format.SectorChecksums;
import io.quorate.logstore.internal.format.Segment;
import io.quorate.logstore.internal.format.SegmentExtent;
import io.quorate.logstore.internal.format.SegmentHeader;
import io.quorate.logstore.internal.format.SegmentList;
import io.quorate.logstore.internal.format.SegmentScan;
import io.quorate.logstore.internal.format.SnapshotFiles;
import io.quorate.logstore.internal.format.StaleSectors;
import io.quorate.logstore.internal.journal.YoungEntries;
import io.quorate.logstore.internal.write.FrameWriter;
import io.quorate.logstore.internal.write.SegmentOutput;
import io.quorate.logstore.io.Disk;
import io.quorate.logstore.io.DiskFile;
import io.quorate.logstore.io.DurableFile;
import io.quorate.raft.log.EntryId;
import io.quorate.raft.log.EntryType;
import io.quorate.raft.log.LogEntry;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/**
 * Repairs damage in the files of a log that no other thread uses. It writes the intact and the fetched entries to a
 * temporary file, forces it, and renames it over the damaged segment. A crash leaves the old file or the new one.
 *
 * <p>The fetched entries must fit between their neighbours, and match every intact header of a damaged payload. If the end
 * of the log is replaced, the later segments are deleted first; a crash in between leaves damage. While only a part has been
 * repaired, the mark of durable entries keeps the log damaged.
 *
 * <p>If a snapshot covers the damage, the entries after it in the same segment are copied to {@code <base index>.log.kept.tmp}
 * and forced. The next write of the marks makes that file the first segment.
 *
 * @param segments the segments of the log when the damage was found
 */
public record Repair(
        Disk disk,
        Path directory,
        StoreIdentity identity,
        FrameWriter writer,
        SnapshotFiles snapshots,
        HardStateFile hardState,
        SegmentList segments) {

    /** Suffix of the new first segment from {@link #beginBehind}, until {@link Recovery} renames it. */
    private static final String KEPT_SUFFIX = ".kept" + DurableFile.TEMPORARY_SUFFIX;

    /** Fills the place of damaged entries. No frame starts with this byte, and it does not look unwritten. */
    private static final byte NO_FRAME = (byte) 0xFF;

    /** A repair has its own buffer, so that it does not delay the flushes of other groups. */
    private static final int BUFFER_BYTES = 256 << 10;

    public Repair(
            Disk disk,
            Path directory,
            StoreIdentity identity,
            SnapshotFiles snapshots,
            HardStateFile hardState,
            SegmentList segments) {
        this(disk, directory, identity, new FrameWriter(BUFFER_BYTES), snapshots, hardState, segments);
    }

    /** One kind of repair. */
    public interface Mending {
        void apply(Repair repair) throws IOException;
    }

    /**
     * Replaces the damaged entries with {@code entries}.
     *
     * @throws IllegalArgumentException if they have another range or do not fit their neighbours; nothing is changed
     */
    public void fill(Damage damage, List<LogEntry> entries) throws IOException {
        checkRange(damage, entries);
        place(damage, entries, Keep.BEHIND);
    }

    /**
     * Like {@link #fill}, but with substitutes for payloads that are lost.
     *
     * @param areFromPeer a peer may have lost the header of a change of members too, and guessed an empty entry
     */
    public void fillLost(Damage damage, List<LogEntry> entries, boolean areFromPeer) throws IOException {
        checkRange(damage, entries);
        place(damage, entries, areFromPeer ? Keep.BEHIND_SAME_MEMBERS : Keep.BEHIND_OTHER_PAYLOADS);
    }

    /**
     * Lets open-ended damage end at the settled entry. It writes the last segment anew, with a gap in which recovery
     * finds no room for an entry after the young ones.
     *
     * @param young must not be empty, and must start after the first damaged entry
     */
    public void closeBefore(Damage damage, YoungEntries young) throws IOException {
        Segment segment = segments.active();
        try (DiskFile source = disk.open(segment.path())) {
            Old old = new Old(
                    SegmentScan.reader(segment.path(), source, segment.seed(), source.size()), source.size(), false);
            hardState.mark(marks -> marks.cutFrom(young.settled().index() + 1, segment.baseIndex()));
            hardState.force();
            replace(segment.header(), (file, output) -> {
                long end = segment.extent().end();
                copyBefore(old, segment.header(), damage.firstIndex(), end);
                GapBeforeYoung gap = GapBeforeYoung.at(old.reader(), end, damage.firstIndex(), young, old.size());
                leaveGap(output, file, gap.endOfShortestGarbage() - end);
                writer.finish();
                if (gap.hasHeader()) {
                    file.write(old.reader().header().movedTo(end), end);
                }
            });
        }
    }

    /** The parts of a segment that a rewrite keeps. */
    private enum Keep {
        BEFORE,
        /** Also the entries after the damage. The first new entry must match its old header, if that is intact. */
        BEHIND,
        /** Like {@link #BEHIND}, but only the term must match the old header, because the payload is lost. */
        BEHIND_OTHER_PAYLOADS,
        /** {@link #BEHIND} for a change of members, and otherwise {@link #BEHIND_OTHER_PAYLOADS}. */
        BEHIND_SAME_MEMBERS;

        boolean needsPayloadOf(FrameFormat.Header old) {
            return this == BEHIND || (this == BEHIND_SAME_MEMBERS && old.typeCode() == EntryType.MEMBERSHIP.code());
        }
    }

    /**
     * Writes {@code entries} at the start of the damage, and drops the rest of that segment.
     *
     * @throws IllegalArgumentException if they start elsewhere or do not follow the previous entry; nothing is changed
     */
    public void fillFirst(Damage damage, List<LogEntry> entries) throws IOException {
        checkFirst(damage, entries);
        place(damage, entries, Keep.BEFORE);
    }

    /**
     * Like {@link #fillFirst}, and also deletes all later segments. They are deleted first, because the new entries may
     * overlap them, and recovery refuses overlapping segments. The marks keep the log damaged until the repair is
     * complete.
     */
    public void replaceFrom(Damage damage, List<LogEntry> entries) throws IOException {
        checkFirst(damage, entries);
        int kept = segments.ofIndex(damage.firstIndex());
        Segment segment = segments.get(kept);
        if (isIn(segment, damage)) {
            try (DiskFile file = disk.open(segment.path())) {
                FrameReader reader = SegmentScan.reader(segment.path(), file, segment.seed(), file.size());
                checkFitsBefore(reader, segment, damage, entries);
            }
        } else {
            SegmentExtent before = endBefore(damage.firstIndex());
            checkFollow(before.last(), before.nextOffset(), entries);
        }
        hardState.mark(
                marks -> marks.cutFrom(Long.MAX_VALUE, segment.baseIndex()).durableTo(damage.firstIndex()));
        hardState.force();
        int lastKept = segment.baseIndex() <= damage.firstIndex() ? kept : -1;
        for (int i = segments.size() - 1; i > lastKept; i--) {
            disk.delete(segments.get(i).path());
            disk.forceDirectory(directory);
        }
        place(damage, entries, Keep.BEFORE);
    }

    static boolean isIn(Segment segment, Damage damage) {
        return segment.baseIndex() <= damage.firstIndex() && segment.path().equals(damage.file());
    }

    private void checkFirst(Damage damage, List<LogEntry> entries) {
        if (entries.isEmpty() || entries.get(0).index() != damage.firstIndex()) {
            throw new IllegalArgumentException("entries from "
                    + (entries.isEmpty() ? 0 : entries.get(0).index()) + " on do not repair damage from index "
                    + damage.firstIndex() + " on");
        }
        checkTerm(entries);
    }

    private void place(Damage damage, List<LogEntry> entries, Keep keep) throws IOException {
        Segment segment = segments.get(segments.ofIndex(damage.firstIndex()));
        if (isIn(segment, damage)) {
            rewrite(segment, damage, entries, keep);
        } else {
            SegmentExtent before = endBefore(damage.firstIndex());
            checkFollow(before.last(), before.nextOffset(), entries);
            SegmentHeader header = new SegmentHeader(before.last(), before.nextOffset());
            if (damage.isOpenEnded()) {
                // The new file becomes the last segment, even if the marks named a later one.
                hardState.mark(marks -> marks.cutFrom(Long.MAX_VALUE, header.baseIndex()));
                hardState.force();
            }
            write(header, entries, Optional.empty(), damage);
        }
    }

    private void checkRange(Damage damage, List<LogEntry> entries) {
        long needed = damage.isOpenEnded()
                ? Math.max(hardState.marks().durableIndex(), damage.firstIndex())
                : damage.lastIndex();
        long first = entries.isEmpty() ? 0 : entries.get(0).index();
        long last = entries.isEmpty() ? 0 : entries.get(entries.size() - 1).index();
        if (first != damage.firstIndex() || last < needed || !damage.isOpenEnded() && last > needed) {
            throw new IllegalArgumentException("entries " + first + " to " + last + " do not repair damage from index "
                    + damage.firstIndex() + " to " + needed + (damage.isOpenEnded() ? " or later" : ""));
        }
        checkTerm(entries);
    }

    private void checkTerm(List<LogEntry> entries) {
        long term = hardState.state().term();
        if (entries.get(entries.size() - 1).term() > term) {
            throw new IllegalArgumentException("entries of term "
                    + entries.get(entries.size() - 1).term() + ", but the hard state has term " + term);
        }
    }

    /** Where the log ends before a segment that is missing. */
    private SegmentExtent endBefore(long index) throws IOException {
        for (Segment segment : segments.all()) {
            if (segment.lastIndex() == index - 1) {
                return segment.extent();
            }
        }
        if (index == 1) {
            return SegmentExtent.empty(new SegmentHeader(EntryId.NONE, 0));
        }
        return snapshots
                .endAt(index - 1)
                .map(snapshot -> SegmentExtent.empty(new SegmentHeader(snapshot.last(), snapshot.nextOffset())))
                .orElseThrow(() -> new IllegalArgumentException("there is no known entry before index " + index
                        + "; the log can only be replaced by a snapshot"));
    }

    private static SegmentExtent checkFollow(EntryId before, long nextOffset, List<LogEntry> entries) {
        EntryId last = before;
        long offset = nextOffset;
        for (LogEntry entry : entries) {
            if (entry.index() != last.index() + 1 || entry.term() < last.term() || entry.baseOffset() != offset) {
                throw new IllegalArgumentException("entry " + entry.id() + " with offset " + entry.baseOffset()
                        + " cannot follow " + last + ", which ends before offset " + offset);
            }
            last = entry.id();
            offset = entry.nextOffset();
        }
        return new SegmentExtent(0, last, offset, 0, 0);
    }

    private void rewrite(Segment segment, Damage damage, List<LogEntry> entries, Keep keep) throws IOException {
        try (DiskFile file = disk.open(segment.path())) {
            long size = file.size();
            FrameReader reader = SegmentScan.reader(segment.path(), file, segment.seed(), size);
            checkFitsBefore(reader, segment, damage, entries);
            if (keep != Keep.BEFORE) {
                checkFitsBehind(reader, damage, entries, size, keep);
            }
            write(segment.header(), entries, Optional.of(new Old(reader, size, keep != Keep.BEFORE)), damage);
        }
    }

    /**
     * The damaged file that is being rewritten.
     *
     * @param keepsBehind whether the entries after the damage are kept
     */
    private record Old(FrameReader reader, long size, boolean keepsBehind) {}

    private void checkFitsBefore(FrameReader reader, Segment segment, Damage damage, List<LogEntry> entries)
            throws IOException {
        EntryId last = segment.header().before();
        long offset = segment.header().baseOffset();
        for (long at = SegmentHeader.BYTES; last.index() + 1 < damage.firstIndex(); at = reader.after(at)) {
            if (reader.look(at, damage.position()) != FrameReader.Look.FRAME) {
                throw reader.corrupt(at, last.index() + 1);
            }
            last = new EntryId(reader.header().term(), reader.header().index());
            offset = reader.header().baseOffset() + reader.header().recordCount();
        }
        checkFollow(last, offset, entries);
    }

    /** Checks the new entries against the damaged entry's header, if it is intact, and against the next entry. */
    private static void checkFitsBehind(FrameReader reader, Damage damage, List<LogEntry> entries, long size, Keep keep)
            throws IOException {
        if (reader.look(damage.position(), size) == FrameReader.Look.DAMAGED
                && reader.header().index() == damage.firstIndex()
                && !(keep.needsPayloadOf(reader.header())
                        ? reader.header().isOf(entries.get(0))
                        : reader.header().term() == entries.get(0).term())) {
            throw new IllegalArgumentException(
                    "entry " + entries.get(0).id() + " does not match the intact header of the damaged entry");
        }
        LogEntry last = entries.get(entries.size() - 1);
        long next = headerOf(reader, damage.position(), last.index() + 1, size);
        if (next >= 0
                && (reader.header().term() < last.term() || reader.header().baseOffset() != last.nextOffset())) {
            throw new IllegalArgumentException("entry " + last.id() + " cannot precede the intact entry "
                    + reader.header().term() + "/" + reader.header().index() + " after the damage");
        }
    }

    /** The position of the intact header of entry {@code index}, -1 if there is none. */
    private static long headerOf(FrameReader reader, long from, long index, long size) throws IOException {
        long position = reader.nextHeader(from, size);
        while (position >= 0 && reader.header().index() != index) {
            position = reader.nextHeader(reader.after(position), size);
        }
        return position;
    }

    private void write(SegmentHeader header, List<LogEntry> entries, Optional<Old> old, Damage damage)
            throws IOException {
        hardState.reserve(entries.get(entries.size() - 1).nextOffset(), entries.stream());
        long seed = Hashes.seed(identity, header.baseIndex());
        replace(header, (file, output) -> {
            if (old.isPresent()) {
                copyBefore(old.get(), header, damage.firstIndex(), damage.position());
            }
            for (LogEntry entry : entries) {
                writer.put(entry, FrameFormat.FLAG_FLUSH_START, seed);
            }
            if (old.isPresent() && old.get().keepsBehind()) {
                copyBehind(
                        old.get(), file, damage, entries.get(entries.size() - 1).index() + 1, seed);
            } else {
                writer.finish();
            }
        });
    }

    private interface Frames {
        void writeTo(DiskFile file, SegmentOutput output) throws IOException;
    }

    /** Durably makes or replaces a segment. The writer stands after its header when {@code frames} is called. */
    private void replace(SegmentHeader header, Frames frames) throws IOException {
        Path path = directory.resolve(Segment.fileName(header.baseIndex()));
        Path temporary = DurableFile.temporaryOf(path);
        DurableFile.write(disk, temporary, file -> {
            file.write(header.encode(identity), 0);
            SegmentOutput output = SegmentOutput.open(disk, temporary, file, 1, Optional.empty());
            writer.begin(output, SegmentHeader.BYTES);
            frames.writeTo(file, output);
        });
        deleteSidecars(header.baseIndex());
        DurableFile.name(disk, temporary, path);
    }

    /** Copies the frames before {@code index}, which must be intact and end at {@code position}. */
    private void copyBefore(Old old, SegmentHeader header, long index, long position) throws IOException {
        long end = copy(
                old, SegmentHeader.BYTES, header.baseIndex(), index - 1, Hashes.seed(identity, header.baseIndex()));
        if (end != position) {
            throw old.reader().corrupt(end, index);
        }
    }

    /**
     * Copies intact frames from {@code position} up to {@code lastIndex}. Returns the position of the first frame that
     * was not copied. Every frame gets the flush-start flag, which is true because the whole file is forced before it
     * is renamed.
     */
    private long copy(Old old, long position, long firstIndex, long lastIndex, long seed) throws IOException {
        long at = position;
        for (long index = firstIndex; index <= lastIndex; index++) {
            if (old.reader().lookWithPayload(at, old.size()) != FrameReader.Look.FRAME
                    || old.reader().header().index() != index) {
                return at;
            }
            writer.put(old.reader().entry(), FrameFormat.FLAG_FLUSH_START, seed);
            at = old.reader().after(at);
        }
        return at;
    }

    private boolean isUnwritten(Old old, long from) throws IOException {
        List<String> names = disk.list(directory);
        try (StaleSectors stale = StaleSectors.find(
                disk, directory, identity, names, hardState.marks().firstSegment())) {
            return stale.isMissing(old.reader(), from, old.size());
        }
    }

    /**
     * Copies the intact frames after the damage, and then the other bytes, such as more damage. These move if the new
     * entries have another size than the old ones. Their intact headers then get the checksums of the new positions.
     */
    private void copyBehind(Old old, DiskFile target, Damage damage, long nextIndex, long seed) throws IOException {
        long position = headerOf(old.reader(), damage.position(), nextIndex, old.size());
        if (position < 0) {
            writer.finish();
            return;
        }
        long rest = copy(old, position, nextIndex, Long.MAX_VALUE, seed);
        long shift = writer.finish() - rest;
        if (isUnwritten(old, rest)) {
            return;
        }
        for (long at = rest; at < old.size(); ) {
            ByteBuffer piece = old.reader().bytes(at, old.size());
            int count = piece.remaining();
            if (count == 0) {
                break;
            }
            target.write(piece, at + shift);
            at += count;
        }
        FrameReader reader = old.reader();
        for (long at = shift == 0 ? -1 : reader.nextHeader(rest, old.size());
                at >= 0;
                at = reader.nextHeader(reader.after(at), old.size())) {
            target.write(reader.header().movedTo(at + shift), at + shift);
        }
    }

    /**
     * Removes {@code fromIndex} and all later entries, including the damage.
     *
     * @throws IllegalArgumentException if the known damage is before {@code fromIndex}, or the log starts after it
     * @throws CorruptLogException if earlier damage is found; nothing is changed
     */
    public void cut(Damage damage, long fromIndex) throws IOException {
        if (fromIndex > damage.firstIndex() || fromIndex < segments.first().baseIndex()) {
            throw new IllegalArgumentException("cannot cut at " + fromIndex + ": the log starts at "
                    + segments.first().baseIndex() + " and is damaged from " + damage.firstIndex() + " on");
        }
        int kept = segments.ofIndex(fromIndex);
        Segment segment = segments.get(kept);
        try (DiskFile file = disk.open(segment.path())) {
            long end = endBefore(fromIndex, segment, file);
            hardState.mark(marks -> marks.cutFrom(fromIndex, segment.baseIndex()));
            hardState.force();
            for (int i = segments.size() - 1; i > kept; i--) {
                disk.delete(segments.get(i).path());
                disk.forceDirectory(directory);
            }
            deleteSidecars(segment.baseIndex());
            file.truncate(end);
            file.force();
        }
    }

    private static long endBefore(long fromIndex, Segment segment, DiskFile file) throws IOException {
        long size = file.size();
        FrameReader reader = SegmentScan.reader(segment.path(), file, segment.seed(), size);
        long end = SegmentHeader.BYTES;
        for (long index = segment.baseIndex(); index < fromIndex; index++) {
            if (reader.lookAtHeader(end, size) != FrameReader.Look.FRAME) {
                throw reader.corrupt(end, index);
            }
            end = reader.after(end);
        }
        // Truncating inside a block may make the system read that block, so it must be readable.
        if (fromIndex > segment.baseIndex() && !reader.canRead(end - 1, size)) {
            throw reader.corrupt(end - 1, fromIndex - 1);
        }
        return end;
    }

    /** The temporary name of the segment that becomes the start of the log at {@code firstSegment}. */
    public static String keptName(long firstSegment) {
        return Segment.fileName(firstSegment) + KEPT_SUFFIX;
    }

    /**
     * Lets the log start right after a durable snapshot, and keeps all later entries. One write of the marks is the
     * commit point. A crash before it leaves the old log and a temporary file; after it, {@link Recovery} finishes the
     * work. So the intact entries after the snapshot are on the disk at all times.
     *
     * @param before the header of the new first segment
     */
    public void beginBehind(SegmentHeader before) throws IOException {
        long first = before.baseIndex();
        Segment segment = segments.get(segments.ofIndex(first));
        if (segment.baseIndex() != first) {
            deleteSidecars(first);
            writeKept(before, segment);
        }
        hardState.mark(marks -> marks.beginningAt(first));
        hardState.force();
    }

    private void writeKept(SegmentHeader header, Segment old) throws IOException {
        Path temporary = directory.resolve(keptName(header.baseIndex()));
        DurableFile.write(disk, temporary, file -> {
            file.write(header.encode(identity), 0);
            if (old.baseIndex() < header.baseIndex()) {
                try (DiskFile source = disk.open(old.path())) {
                    copyKept(old, source, header.baseIndex(), file, temporary);
                }
            }
        });
        disk.forceDirectory(directory);
    }

    /**
     * Copies all intact entries from {@code firstIndex} on. Damaged entries leave gaps of their original size, because
     * a later repair may have to keep the following bytes in place.
     */
    private void copyKept(Segment old, DiskFile source, long firstIndex, DiskFile target, Path path)
            throws IOException {
        boolean isActive = old == segments.active();
        long size = isActive ? source.size() : old.extent().end();
        FrameReader reader = SegmentScan.reader(old.path(), source, old.seed(), size);
        SegmentOutput output = SegmentOutput.open(disk, path, target, 1, Optional.empty());
        writer.begin(output, SegmentHeader.BYTES);
        long next = firstIndex;
        long done = SegmentHeader.BYTES;
        for (long at = reader.nextHeader(done, size); at >= 0; at = reader.nextHeader(reader.after(at), size)) {
            boolean isIntact = reader.lookWithPayload(at, size) == FrameReader.Look.FRAME;
            long index = reader.header().index();
            if (index >= next && isIntact) {
                if (index > next) {
                    leaveGap(output, target, at - done);
                }
                writer.put(reader.entry(), FrameFormat.FLAG_FLUSH_START, Hashes.seed(identity, firstIndex));
                next = index + 1;
            }
            if (index < next) {
                done = reader.after(at);
            }
        }
        if (next <= old.lastIndex() || isActive && !isTorn(reader, done, size)) {
            leaveGap(
                    output,
                    target,
                    Math.max(SectorChecksums.SECTOR_BYTES, old.extent().end() - done));
        }
        writer.finish();
    }

    private void leaveGap(SegmentOutput output, DiskFile target, long bytes) throws IOException {
        long end = writer.finish();
        byte[] piece = new byte[(int) Math.min(bytes, BUFFER_BYTES)];
        Arrays.fill(piece, NO_FRAME);
        for (long done = 0; done < bytes; done += piece.length) {
            target.write(ByteBuffer.wrap(piece, 0, (int) Math.min(piece.length, bytes - done)), end + done);
        }
        writer.begin(output, end + bytes);
    }

    /** Whether the bytes at {@code from} are unwritten or belong to a torn flush. */
    boolean isTorn(FrameReader reader, long from, long size) throws IOException {
        List<String> names = disk.list(directory);
        try (StaleSectors stale = StaleSectors.find(
                disk, directory, identity, names, hardState.marks().firstSegment())) {
            return TornTail.isExplained(reader, stale, from, size);
        }
    }

    /** Deletes a segment's sidecar and sector checksums before the segment changes. They describe the old frames. */
    private void deleteSidecars(long baseIndex) throws IOException {
        for (String name : List.of(IndexFile.fileName(baseIndex), SectorChecksums.fileName(baseIndex))) {
            Path sidecar = directory.resolve(name);
            if (disk.exists(sidecar)) {
                disk.delete(sidecar);
            }
        }
        disk.forceDirectory(directory);
    }
}
