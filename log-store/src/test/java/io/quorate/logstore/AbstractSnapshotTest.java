/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.logstore;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.logstore.internal.format.FrameFormat;
import io.quorate.logstore.internal.format.IndexFile;
import io.quorate.logstore.internal.format.Segment;
import io.quorate.logstore.internal.format.SegmentHeader;
import io.quorate.logstore.internal.format.SnapshotFiles;
import io.quorate.logstore.io.TamperableDisk;
import io.quorate.raft.log.EntryId;
import io.quorate.raft.log.HardState;
import io.quorate.raft.log.LogEntry;
import io.quorate.raft.log.NodeId;
import io.quorate.raft.log.Payload;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;

/** A log of several segments, and the steps that the tests of snapshots share. */
abstract class AbstractSnapshotTest<D extends TamperableDisk> {
    static final Path DIRECTORY = Path.of("/data/groups/7");
    static final LogStoreConfig CONFIG = new LogStoreConfig(8192, 2048, 256);
    static final HardState STATE = new HardState(1, Optional.of(new NodeId(2)));
    static final int COUNT = 120;

    final List<LogEntry> entries = Logs.entries(EntryId.NONE, 0, 1, COUNT, 400);
    static final HardState TERM_7 = new HardState(7, Optional.of(new NodeId(3)));
    final Snapshot installed =
            new Snapshot(new EntryId(7, 500), 1000, Payload.utf8("of another replica"), Payload.utf8("1,2,3"));

    D disk;
    LogStore store;
    private final UnaryOperator<D> reopen;

    AbstractSnapshotTest(D disk, UnaryOperator<D> reopen) {
        this.disk = disk;
        this.reopen = reopen;
        store = Logs.open(disk, DIRECTORY, CONFIG);
        store.putHardState(STATE);
        store.append(entries);
        store.force();
    }

    LogEntry entry(long index) {
        return entries.get((int) index - 1);
    }

    Snapshot snapshotAt(long index) {
        return new Snapshot(
                entry(index).id(), entry(index).nextOffset(), Payload.utf8("state at " + index), Payload.utf8("1,2,3"));
    }

    void restart() {
        store.close();
        disk = reopen.apply(disk);
        store = Logs.open(disk, DIRECTORY, CONFIG);
    }

    static Path file(long index) {
        return DIRECTORY.resolve(SnapshotFiles.fileName(index));
    }

    void trim(long firstIndexToKeep) {
        while (store.trimPrefix(firstIndexToKeep)) {
            assertTrue(store.firstIndex() > 1);
        }
    }

    long baseOfSegment(int at) {
        return store.segments().get(at).baseIndex();
    }

    List<String> snapshotFiles() {
        return disk.list(DIRECTORY).stream()
                .filter(name -> name.endsWith(".snapshot"))
                .toList();
    }

    /** Damages these entries and reopens the log. */
    void openDamaged(long... damaged) {
        store.close();
        disk = reopen.apply(disk);
        for (long index : damaged) {
            corruptEntry(index);
        }
        store = Logs.open(disk, DIRECTORY, CONFIG);
        assertEquals(damaged[0], store.damage().orElseThrow().firstIndex());
    }

    /** Damages an entry's payload. Also deletes the segment's sidecar, so that a start finds the damage. */
    void corruptEntry(long index) {
        long base = 1;
        for (String name : disk.list(DIRECTORY)) {
            long found = Segment.baseIndexOf(name, Segment.SUFFIX);
            base = found > 0 && found <= index ? Math.max(base, found) : base;
        }
        int position = SegmentHeader.BYTES;
        for (long before = base; before < index; before++) {
            position += FrameFormat.paddedBytes(
                    FrameFormat.HEADER_BYTES + entry(before).payload().size());
        }
        disk.corrupt(DIRECTORY.resolve(Segment.fileName(base)), position + FrameFormat.HEADER_BYTES, 1);
        disk.lose(DIRECTORY.resolve(IndexFile.fileName(base)));
    }
}
