/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.logstore.internal.inspect;

import io.quorate.logstore.Damage;
import io.quorate.logstore.LogReport;
import io.quorate.logstore.LogReport.NextStart;
import io.quorate.logstore.LogReport.SegmentReport;
import io.quorate.logstore.LogReport.SnapshotReport;
import io.quorate.logstore.LogStoreConfig;
import io.quorate.logstore.RecoveryReport;
import io.quorate.logstore.StorageException;
import io.quorate.logstore.StoreIdentity;
import io.quorate.logstore.internal.format.HardStateFile;
import io.quorate.logstore.internal.format.IndexFile;
import io.quorate.logstore.internal.format.SectorChecksums;
import io.quorate.logstore.internal.format.Segment;
import io.quorate.logstore.internal.format.SnapshotFiles;
import io.quorate.logstore.internal.format.StaleSectors;
import io.quorate.logstore.internal.journal.JournaledLog;
import io.quorate.logstore.internal.recovery.Repair;
import io.quorate.logstore.internal.recovery.Verdicts;
import io.quorate.logstore.io.Disk;
import io.quorate.logstore.io.DurableFile;
import io.quorate.raft.log.EntryId;
import io.quorate.raft.log.NodeId;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Builds the {@link LogReport} of one group. First {@link #examine} reads the files. Then {@link #opened} or
 * {@link #refused} adds the outcome of a dry run of recovery. Not thread-safe.
 */
public final class ReportBuilder {
    /** The configuration for scans and for the dry run. */
    public static final LogStoreConfig CONFIG = new LogStoreConfig(128 << 20, 0, 16 << 10, false);

    private final Disk disk;
    private final Path directory;
    private final StoreIdentity identity;
    private final Optional<JournaledLog> journaled;
    private final Verdicts verdicts;
    private final Findings findings = new Findings();
    private final List<Long> bases = new ArrayList<>();
    private final List<SnapshotReport> snapshots = new ArrayList<>();
    private final List<String> otherFiles = new ArrayList<>();
    private FileReports.HardStateReport hardState = FileReports.HardStateReport.NO_FILE;
    private List<SegmentReport> segments = List.of();

    /** Receives the current position in a file of {@code size} bytes. */
    public interface Progress {
        void at(Path file, long position, long size);
    }

    public ReportBuilder(Disk disk, Path directory, StoreIdentity identity, Optional<JournaledLog> journaled) {
        this.journaled = journaled;
        this.disk = disk;
        this.directory = directory;
        this.identity = identity;
        this.verdicts = new Verdicts(disk, directory, identity);
    }

    /**
     * Reads the files and collects the findings.
     *
     * @param everything whether sealed segments with a usable sidecar are read too
     */
    public void examine(boolean everything, Progress progress) throws IOException {
        List<String> names = disk.list(directory);
        sortFiles(names);
        Optional<HardStateFile.Slot> newest = hardState.newest().map(this::withJournal);
        HardStateFile.Marks marks = newest.map(HardStateFile.Slot::marks).orElse(HardStateFile.Marks.INITIAL);
        try (StaleSectors stale = StaleSectors.find(disk, directory, identity, names, marks.firstSegment())) {
            segments = new LogWalk(disk, directory, identity, findings, stale, marks, everything, progress)
                    .segments(bases);
        }
        if (hardState.copies().isEmpty()) {
            findings.check(() -> verdicts.checkNewborn(bases.size(), lastEntry().index() > 0));
        }
        newest.ifPresent(this::compareWithSegments);
        otherFiles.forEach(this::reportOtherFile);
    }

    private HardStateFile.Slot withJournal(HardStateFile.Slot slot) {
        return journaled
                .map(log -> new HardStateFile.Slot(
                        slot.sequence(),
                        HardStateFile.isLater(log.state(), slot.state()) ? log.state() : slot.state(),
                        slot.marks().durableTo(log.young().settled().index()),
                        slot.reservedEnd(),
                        slot.holesEnd()))
                .orElse(slot);
    }

    /** Sorts the files by kind, and reads the hard state and the snapshots. */
    private void sortFiles(List<String> names) {
        FileReports files = new FileReports(disk, identity, findings);
        if (names.contains(HardStateFile.NAME)) {
            hardState = files.hardState(directory.resolve(HardStateFile.NAME));
        }
        for (String name : names) {
            long base = Segment.baseIndexOf(name, Segment.SUFFIX);
            if (base > 0) {
                bases.add(base);
            } else if (name.endsWith(SnapshotFiles.SUFFIX)) {
                snapshots.add(files.snapshot(directory.resolve(name), name));
            } else if (!name.equals(HardStateFile.NAME) && !isSidecar(name)) {
                otherFiles.add(name);
            }
        }
    }

    private static boolean isSidecar(String name) {
        return Segment.baseIndexOf(name, IndexFile.SUFFIX) > 0 || Segment.baseIndexOf(name, SectorChecksums.SUFFIX) > 0;
    }

    private EntryId lastEntry() {
        if (segments.isEmpty()) {
            return EntryId.NONE;
        }
        SegmentReport last = segments.get(segments.size() - 1);
        return new EntryId(last.lastTerm(), last.lastIndex());
    }

    private void compareWithSegments(HardStateFile.Slot newest) {
        Path file = directory.resolve(HardStateFile.NAME);
        HardStateFile.Marks marks = newest.marks();
        if (marks.resetTo() > 0) {
            findings.note(file, 0, marks.resetTo(), "RESET: the log is being replaced, so its segments are ignored");
        } else if (otherFiles.contains(Repair.keptName(marks.firstSegment()))) {
            findings.note(file, 0, marks.firstSegment(), "KEPT: the next start gives the first segment its name");
        } else {
            findings.check(() -> verdicts.checkTerm(newest.state(), lastEntry()));
            findings.check(() -> checkMarkedSegments(marks));
        }
    }

    private void checkMarkedSegments(HardStateFile.Marks marks) {
        List<Long> kept =
                bases.stream().filter(base -> base >= marks.firstSegment()).toList();
        verdicts.missingFirstSegment(marks, kept).ifPresent(findings::damage);
        verdicts.missingLastSegment(
                        marks, kept.get(kept.size() - 1), lastEntry().index())
                .ifPresent(findings::damage);
    }

    private void reportOtherFile(String name) {
        if (name.endsWith(Segment.SUFFIX)) {
            findings.check(() -> verdicts.checkSegmentName(name));
        } else if (!name.endsWith(DurableFile.TEMPORARY_SUFFIX)) {
            findings.note(directory.resolve(name), 0, 0, "not a file of this store; left alone");
        }
    }

    /** Completes the report for a log that a start would open. */
    public LogReport opened(Optional<Damage> damage, RecoveryReport recovery, List<String> fileChanges) {
        List<String> changes = new ArrayList<>(fileChanges);
        if (recovery.hardStateRepaired()) {
            changes.add("writes a copy of the hard state again");
        }
        if (recovery.rewrittenHeaders() > 0) {
            changes.add("writes " + recovery.rewrittenHeaders() + " damaged segment headers again");
        }
        if (recovery.rebuiltIndexes() > 0) {
            changes.add("makes " + recovery.rebuiltIndexes() + " sidecars again from their segments");
        }
        Optional<String> repair = damage.map(found -> found.asException().getMessage());
        return build(new NextStart(Optional.empty(), repair, changes));
    }

    /** Completes the report for a log that a start would refuse. */
    public LogReport refused(StorageException refusal) {
        // Some reasons show in no single file, such as a missing snapshot.
        if (!findings.hasDamage()) {
            findings.damage(refusal);
        }
        return build(new NextStart(Optional.of(refusal.getMessage()), Optional.empty(), List.of()));
    }

    private LogReport build(NextStart nextStart) {
        return new LogReport(
                identity.groupId(),
                directory,
                hardState.copies(),
                segments,
                snapshots,
                otherFiles,
                findings.kept(),
                findings.more(),
                findings.moreDamage(),
                nextStart,
                journaled.map(ReportBuilder::partOf));
    }

    private static LogReport.JournalPart partOf(JournaledLog log) {
        return new LogReport.JournalPart(
                log.state().term(),
                log.state().votedFor().map(NodeId::value).orElse(0),
                log.young().settled().index(),
                log.young().last().index());
    }
}
