/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.logstore;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.logstore.internal.format.HardStateFile;
import io.quorate.logstore.internal.format.IndexFile;
import io.quorate.logstore.internal.format.SectorChecksums;
import io.quorate.logstore.internal.format.Segment;
import io.quorate.logstore.internal.format.SegmentHeader;
import io.quorate.logstore.internal.format.SnapshotFiles;
import io.quorate.logstore.io.OpenLogs;
import io.quorate.logstore.sim.SimulatedDisk;
import io.quorate.logstore.sim.SimulatedDisk.Operation;
import io.quorate.raft.log.EntryId;
import io.quorate.raft.log.EntryType;
import io.quorate.raft.log.HardState;
import io.quorate.raft.log.LogEntry;
import io.quorate.raft.log.NodeId;
import io.quorate.raft.log.Payload;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

@DisplayName("An unreadable block")
class UnreadableBlockTest {
    private static final Path DIRECTORY = Path.of("/data/groups/7");
    private static final Path HARD_STATE = DIRECTORY.resolve(HardStateFile.NAME);
    private static final LogStoreConfig CONFIG = new LogStoreConfig(32 << 10, 8 << 10, 4096);
    private static final HardState STATE = new HardState(3, Optional.of(new NodeId(2)));
    private static final int COUNT = 200;
    private static final int TRIMMED_TO = 100;

    private final List<LogEntry> entries = Logs.entries(EntryId.NONE, 0, 1, COUNT, 2_000);
    private final SimulatedDisk disk = new SimulatedDisk(0);

    @BeforeEach
    void write() {
        LogStore store = Logs.open(disk, DIRECTORY, CONFIG);
        store.putHardState(STATE);
        for (LogEntry entry : entries) {
            store.append(List.of(entry));
            store.force();
        }
        for (int index = TRIMMED_TO; index < TRIMMED_TO + 3; index++) {
            store.saveSnapshot(snapshotAt(index));
        }
        assertTrue(store.trimPrefix(TRIMMED_TO));
        store.close();
    }

    private Snapshot snapshotAt(int index) {
        LogEntry last = entries.get(index - 1);
        return new Snapshot(last.id(), last.nextOffset(), Payload.utf8("x".repeat(10_000)), Payload.EMPTY);
    }

    private LogStore open() {
        return Logs.open(disk, DIRECTORY, CONFIG);
    }

    private List<Path> files(String suffix) {
        return disk.list(DIRECTORY).stream()
                .filter(name -> name.endsWith(suffix))
                .map(DIRECTORY::resolve)
                .toList();
    }

    private void assertHasEverything(LogStore store) {
        assertEquals(Optional.empty(), store.damage());
        assertEquals(STATE, store.recovered().hardState());
        int first = (int) store.firstIndex();
        assertTrue(first > 1 && first <= TRIMMED_TO);
        assertEquals(entries.subList(first - 1, COUNT), store.read(first, COUNT, Integer.MAX_VALUE));
        assertTrue(store.latestSnapshot().isPresent());
    }

    @ParameterizedTest(name = "at {0}")
    @ValueSource(ints = {0, HardStateFile.SLOT_DISTANCE_BYTES})
    @DisplayName("in one copy of term and vote is repaired from the other copy")
    void hardState(int position) {
        for (int directBlockBytes : new int[] {0, 512, 4096}) {
            disk.setDirectBlockBytes(directBlockBytes);
            assertTrue(disk.spoil(HARD_STATE, position));
            try (LogStore store = open()) {
                assertHasEverything(store);
                assertTrue(store.recoveryReport().hardStateRepaired());
            }
            try (LogStore store = open()) {
                assertFalse(store.recoveryReport().hardStateRepaired());
            }
        }
    }

    @Test
    @DisplayName("in both copies of term and vote keeps the log from opening, but does not count as LOST")
    void bothCopies() {
        assertTrue(disk.spoil(HARD_STATE, 0));
        disk.corrupt(HARD_STATE, HardStateFile.SLOT_DISTANCE_BYTES + 40, 1);
        disk.inject(Operation.READ, HARD_STATE::equals);

        StorageException failure = assertThrows(StorageException.class, this::open);

        assertFalse(failure instanceof LostStateException, failure.toString());
        assertTrue(failure.getCause().getMessage().contains("not all can be read"), failure.toString());
    }

    @ParameterizedTest(name = "unreadable: {0}")
    @ValueSource(booleans = {true, false})
    @DisplayName("or a wrong byte anywhere in a large entry ends a read before that entry")
    void largeEntry(boolean unreadable) {
        Path directory = Path.of("/data/groups/8");
        List<LogEntry> two = new ArrayList<>(entries.subList(0, 1));
        byte[] large = new byte[100_001];
        new Random(1).nextBytes(large);
        two.add(new LogEntry(new EntryId(1, 2), EntryType.RECORDS, two.get(0).nextOffset(), 1, 0, Payload.wrap(large)));
        for (int position = 8 << 10; position < large.length; position += 4096) {
            SimulatedDisk own = new SimulatedDisk(0);
            try (LogStore store = Logs.open(own, directory, new LogStoreConfig(1 << 20, 8 << 10, 4096))) {
                store.putHardState(STATE);
                store.append(two);
                store.force();
                assertEquals(two, store.read(1, 2, 1 << 20));
                Path segment = directory.resolve(Segment.fileName(1));
                if (unreadable) {
                    assertTrue(own.spoil(segment, position));
                } else {
                    own.corrupt(segment, position, 1);
                }

                assertEquals(two.subList(0, 1), store.read(1, 2, 1 << 20));
                assertThrows(CorruptLogException.class, () -> store.read(2, 2, 1 << 20));
            }
        }
    }

    private static Stream<String> restorable() {
        return Stream.of(Segment.SUFFIX, IndexFile.SUFFIX, SectorChecksums.SUFFIX);
    }

    @ParameterizedTest(name = "*{0}")
    @MethodSource("restorable")
    @DisplayName("at the start of a segment, a sidecar or sector checksums loses nothing and needs no second repair")
    void beginnings(String suffix) {
        List<Path> files = files(suffix);
        assertTrue(files.size() > 1, files.toString());
        for (Path file : files) {
            assertTrue(disk.spoil(file, 0), file.toString());
            try (LogStore store = open()) {
                assertHasEverything(store);
            }
            try (LogStore store = open()) {
                assertHasEverything(store);
                RecoveryReport report = store.recoveryReport();
                assertEquals(0, report.rewrittenHeaders(), file.toString());
                assertEquals(0, report.rebuiltIndexes(), file.toString());
            }
        }
    }

    @Test
    @DisplayName("in the sector checksums of a segment does not prevent its trim")
    void checksumsOfTrimmed() {
        Path first = files(Segment.SUFFIX).get(0);
        try (LogStore store = open()) {
            assertTrue(disk.spoil(
                    DIRECTORY.resolve(SectorChecksums.fileName(
                            Segment.baseIndexOf(first.getFileName().toString(), Segment.SUFFIX))),
                    0));
            assertTrue(store.trimPrefix(TRIMMED_TO));
            assertHasEverything(store);
        }
    }

    @Test
    @DisplayName("in the newest snapshot makes a running log use the previous snapshot")
    void snapshotWhileRunning() {
        try (LogStore store = open()) {
            assertTrue(disk.spoil(DIRECTORY.resolve(SnapshotFiles.fileName(TRIMMED_TO + 2)), 5_000));
            assertEquals(
                    TRIMMED_TO + 1, store.latestSnapshot().orElseThrow().last().index());
            store.saveSnapshot(snapshotAt(TRIMMED_TO + 3));
            assertTrue(store.trimPrefix(TRIMMED_TO));
        }
    }

    @Test
    @DisplayName("in every snapshot of a trimmed log keeps the log from opening, but does not count as LOST")
    void allSnapshots() {
        for (Path file : files(SnapshotFiles.SUFFIX)) {
            assertTrue(disk.spoil(file, 5_000));
        }
        List<String> before = disk.list(DIRECTORY);

        StorageException failure = assertThrows(StorageException.class, this::open);

        assertFalse(failure instanceof LostStateException, failure.toString());
        assertEquals(before, disk.list(DIRECTORY));
    }

    @Test
    @DisplayName("at every position of a segment counts as a disk failure, and the log is not opened")
    void wholeSegment() {
        Path active = files(Segment.SUFFIX).get(files(Segment.SUFFIX).size() - 1);
        disk.inject(Operation.READ, active::equals);
        assertThrows(StorageException.class, this::open);

        disk.heal();
        try (LogStore store = open()) {
            assertHasEverything(store);
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 512, 4096})
    @DisplayName("before a cut counts as damage, and does not fail the store")
    void cut(int directBlockBytes) {
        LogStore store = open();
        SegmentInfo sealed = store.segments().get(store.segments().size() - 2);
        store.close();
        Path file = DIRECTORY.resolve(Segment.fileName(sealed.baseIndex()));
        int damaged = 0;
        for (int position = SegmentHeader.BYTES; position < sealed.bytes(); position += 4096) {
            for (long from = sealed.baseIndex(); from <= sealed.lastIndex(); from++) {
                SimulatedDisk copy = disk.forcedOnly(DIRECTORY);
                copy.setDirectBlockBytes(directBlockBytes);
                LogStore cut = Logs.open(copy, DIRECTORY, CONFIG);
                assertTrue(copy.spoil(file, position));
                try {
                    cut.truncateSuffix(from);
                } catch (CorruptLogException unreadable) {
                    damaged++;
                    long first = cut.damage().orElseThrow().firstIndex();
                    assertTrue(first < from, "the damage at " + first + " must be before the cut at " + from);
                    cut.cutDamage(first);
                }
                long next = cut.segments().get(cut.segments().size() - 1).lastIndex() + 1;
                cut.append(List.of(entries.get((int) next - 1)));
                cut.force();
                cut.close();
            }
        }
        assertTrue(damaged > 0, "everything could be read");
    }

    @ParameterizedTest
    @ValueSource(ints = {512, 4096})
    @DisplayName("at the end of the log does not prevent undoing a direct append on a full disk")
    void undo(int directBlockBytes) {
        for (int count = 20; count < 40; count++) {
            for (int left = 0; left < 70_000; left += 6_000) {
                SimulatedDisk full = new SimulatedDisk(count);
                full.setDirectBlockBytes(directBlockBytes);
                LogStore store = Logs.open(full, DIRECTORY, new LogStoreConfig(32 << 10, 0, 4096));
                store.putHardState(STATE);
                store.append(entries.subList(0, count));
                store.force();
                SegmentInfo active = store.segments().get(store.segments().size() - 1);
                Path file = DIRECTORY.resolve(Segment.fileName(active.baseIndex()));
                assertTrue(full.spoil(file, (int) active.bytes() - 1));
                full.leaveFree(left);
                List<LogEntry> more = entries.subList(count, COUNT);

                assertThrows(DiskFullException.class, () -> store.append(more), count + ", " + left);
                full.limitCapacity(Long.MAX_VALUE);
                store.append(more);
                store.force();

                assertEquals(more, store.read(count + 1, COUNT, Integer.MAX_VALUE), count + ", " + left);
                store.close();
            }
        }
    }

    @Test
    @DisplayName("before damage that is being cut off is reported as earlier damage, and nothing is cut")
    void cutDamageBehind() {
        Path active = files(Segment.SUFFIX).get(files(Segment.SUFFIX).size() - 1);
        disk.corrupt(active, SegmentHeader.BYTES + 20, 1);
        try (LogStore store = open()) {
            Damage known = store.damage().orElseThrow();
            SegmentInfo sealed = store.segments().get(store.segments().size() - 2);
            assertEquals(sealed.lastIndex() + 1, known.firstIndex());
            Path file = DIRECTORY.resolve(Segment.fileName(sealed.baseIndex()));
            assertTrue(disk.spoil(file, 2 * 4096));

            assertThrows(IllegalArgumentException.class, () -> store.cutDamage(sealed.lastIndex()));

            Damage earlier = store.damage().orElseThrow();
            assertEquals(file, earlier.file());
            assertTrue(earlier.firstIndex() <= sealed.lastIndex(), earlier.toString());
            store.cutDamage(earlier.firstIndex());
            assertEquals(Optional.empty(), store.damage());
            long first = store.firstIndex();
            assertEquals(
                    entries.subList((int) first - 1, (int) earlier.firstIndex() - 1),
                    store.read(first, earlier.firstIndex() - 1, Integer.MAX_VALUE));
        }
    }

    @Test
    @DisplayName("at the end of an idle log that uses the cache is repairable damage for the next append")
    void endOfIdleLog() {
        disk.setDirectBlockBytes(0);
        OpenLogs logs = new OpenLogs(disk, 1);
        try (LogStore store = Logs.open(logs.diskOfLog(), DIRECTORY, CONFIG)) {
            logs.closeUnused();
            logs.closeUnused();
            List<Path> segments = files(Segment.SUFFIX);
            long end = store.segments().get(segments.size() - 1).bytes();
            assertTrue(disk.spoil(segments.get(segments.size() - 1), (int) end - 1));
            LogEntry last = entries.get(COUNT - 1);
            List<LogEntry> next = Logs.entries(last.id(), last.nextOffset(), 1, 1, 10);

            assertThrows(CorruptLogException.class, () -> store.append(next));

            store.replaceSuffix(
                    entries.subList((int) store.damage().orElseThrow().firstIndex() - 1, COUNT));
            store.append(next);
            store.force();
            assertHasEverything(store);
            assertEquals(next, store.read(COUNT + 1, COUNT + 1, Integer.MAX_VALUE));
        }
    }
}
