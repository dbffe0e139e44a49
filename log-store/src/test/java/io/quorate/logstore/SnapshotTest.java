/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.logstore;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.logstore.internal.format.HardStateFile;
import io.quorate.logstore.internal.format.Segment;
import io.quorate.logstore.internal.format.SnapshotFiles;
import io.quorate.logstore.internal.recovery.RecoveryActions;
import io.quorate.logstore.io.DurableFile;
import io.quorate.logstore.sim.CrashPolicy;
import io.quorate.logstore.sim.SimulatedCrash;
import io.quorate.logstore.sim.SimulatedDisk;
import io.quorate.logstore.sim.SimulatedDisk.Operation;
import io.quorate.raft.log.EntryId;
import io.quorate.raft.log.EntryType;
import io.quorate.raft.log.HardState;
import io.quorate.raft.log.LogEntry;
import io.quorate.raft.log.Payload;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

@DisplayName("A log with snapshots")
class SnapshotTest extends AbstractSnapshotTest<SimulatedDisk> {
    SnapshotTest() {
        super(new SimulatedDisk(1), SimulatedDisk::reopen);
    }

    @Test
    @DisplayName("returns the newest one, also after a restart, and keeps all from which the log continues")
    void keepsUsableSnapshots() {
        assertEquals(Optional.empty(), store.latestSnapshot());
        for (long index : new long[] {20, 40, 60}) {
            store.saveSnapshot(snapshotAt(index));
            assertEquals(Optional.of(snapshotAt(index)), store.latestSnapshot());
        }
        restart();
        assertEquals(Optional.of(snapshotAt(60)), store.latestSnapshot());
        assertEquals(
                List.of(SnapshotFiles.fileName(20), SnapshotFiles.fileName(40), SnapshotFiles.fileName(60)),
                snapshotFiles());
        trim(41);
        assertTrue(store.firstIndex() > 21);
        assertFalse(
                snapshotFiles().contains(SnapshotFiles.fileName(20)),
                "a snapshot from before the start of the log is deleted");
    }

    @Test
    @DisplayName("finds the newest one after which the log has every record from a given offset on")
    void findsBeginnings() {
        for (long index : new long[] {20, 40, 60}) {
            store.saveSnapshot(snapshotAt(index));
        }
        assertEquals(Optional.empty(), store.snapshotUpTo(entry(20).nextOffset() - 1));
        assertEquals(Optional.of(snapshotAt(20)), store.snapshotUpTo(entry(20).nextOffset()));
        assertEquals(Optional.of(snapshotAt(20)), store.snapshotUpTo(entry(40).nextOffset() - 1));
        assertEquals(Optional.of(snapshotAt(60)), store.snapshotUpTo(Long.MAX_VALUE));
        restart();
        disk.corrupt(file(40), 70, 1);
        assertEquals(
                Optional.of(snapshotAt(20)),
                store.snapshotUpTo(entry(40).nextOffset()),
                "a damaged snapshot is skipped");
    }

    @Test
    @DisplayName("finds entries of a type from an index on, by their headers")
    void findsEntriesOfAType() {
        List<LogEntry> found = new ArrayList<>();
        for (LogEntry entry : entries) {
            if (entry.type() == EntryType.NO_OP && entry.index() >= 30) {
                found.add(entry);
            }
        }
        assertFalse(found.isEmpty());
        assertEquals(found, store.entriesOfType(EntryType.NO_OP, 30));
        assertEquals(List.of(), store.entriesOfType(EntryType.MEMBERSHIP, 1));
        assertEquals(List.of(), store.entriesOfType(EntryType.NO_OP, COUNT + 1));
        long second = baseOfSegment(1);
        assertTrue(store.isSegmentStart(1) && store.isSegmentStart(second));
        assertFalse(store.isSegmentStart(second - 1) || store.isSegmentStart(COUNT + 1));
    }

    @Test
    @DisplayName("has made a snapshot durable when it is saved")
    void savesDurably() {
        for (long seed = 1; seed <= 20; seed++) {
            SimulatedDisk other = new SimulatedDisk(seed);
            LogStore crashing = Logs.open(other, DIRECTORY, CONFIG);
            crashing.putHardState(STATE);
            crashing.append(entries);
            crashing.force();
            crashing.saveSnapshot(snapshotAt(60));
            other.crash();
            assertEquals(
                    Optional.of(snapshotAt(60)),
                    Logs.open(other.reopen(), DIRECTORY, CONFIG).latestSnapshot());
        }
    }

    @Test
    @DisplayName("refuses a snapshot that is older than the newest one or covers entries that are not durable")
    void refusesImpossibleSnapshots() {
        store.saveSnapshot(snapshotAt(60));
        assertThrows(IllegalArgumentException.class, () -> store.saveSnapshot(snapshotAt(59)));
        List<LogEntry> more = Logs.entries(entry(COUNT).id(), entry(COUNT).nextOffset(), 1, 1, 10);
        store.append(more);
        Snapshot early = new Snapshot(more.get(0).id(), more.get(0).nextOffset(), Payload.EMPTY, Payload.EMPTY);
        assertThrows(IllegalArgumentException.class, () -> store.saveSnapshot(early));
        store.force();
        store.saveSnapshot(early);
    }

    @ParameterizedTest(name = "closed before the restart: {0}")
    @ValueSource(booleans = {true, false})
    @DisplayName("can save one during a cut, and does not report the cut entries as missing afterwards")
    void savesWhileItIsCut(boolean closed) throws InterruptedException {
        Thread saving = new Thread(() -> store.saveSnapshot(snapshotAt(40)));
        disk.inject(Operation.FORCE, file -> {
            if (file.endsWith(HardStateFile.NAME) && saving.getState() == Thread.State.NEW) {
                saving.start();
                while (saving.getState() != Thread.State.BLOCKED) {
                    Thread.onSpinWait();
                }
            }
            return false;
        });

        store.truncateSuffix(61);
        saving.join();
        List<LogEntry> more = Logs.entries(entry(60).id(), entry(60).nextOffset(), 1, 4, 400);
        store.append(more);
        store.force();
        if (closed) {
            store.close();
        }
        disk.crash();

        disk = disk.reopen();
        store = Logs.open(disk, DIRECTORY, CONFIG);
        assertEquals(Optional.empty(), store.damage());
        assertEquals(more, store.read(61, COUNT, Integer.MAX_VALUE));
        assertEquals(Optional.of(snapshotAt(40)), store.latestSnapshot());
    }

    @Nested
    @DisplayName("that is trimmed")
    class Trimmed {
        @Test
        @DisplayName("deletes one whole segment per call, and only if the two newest snapshots cover it")
        void trimsWholeSegments() {
            assertFalse(store.trimPrefix(60), "no snapshot covers the segment");
            store.saveSnapshot(snapshotAt(60));
            int segments = store.segments().size();
            long second = baseOfSegment(1);
            assertFalse(store.trimPrefix(second - 1));
            assertTrue(store.trimPrefix(second));
            assertEquals(second, store.firstIndex());
            assertEquals(entry(second).baseOffset(), store.firstOffset());
            assertEquals(segments - 1, store.segments().size());

            trim(Long.MAX_VALUE);
            assertTrue(store.firstIndex() <= 61 && store.segments().get(0).lastIndex() > 60);
            store.saveSnapshot(snapshotAt(120));
            trim(Long.MAX_VALUE);
            assertTrue(store.firstIndex() <= 61, "the older snapshot still needs it");
        }

        @Test
        @DisplayName("deletes nothing unless a snapshot ends before the first record to keep")
        void keepsWhatASnapshotMustPrecede() {
            store.saveSnapshot(snapshotAt(60));
            store.saveSnapshot(snapshotAt(110));
            long kept = entry(60).nextOffset();
            assertFalse(store.trimPrefix(60, kept - 1), "the snapshot ends after a record that must be kept");
            assertTrue(store.trimPrefix(60, kept));
            assertEquals(Optional.of(snapshotAt(60)), store.snapshotUpTo(kept));
        }

        @Test
        @DisplayName("deletes nothing if the log would then continue only from a snapshot beyond the given index")
        void keepsAnEarlySnapshot() {
            store.saveSnapshot(snapshotAt(60));
            store.saveSnapshot(snapshotAt(110));
            assertFalse(store.trimPrefix(60, Long.MAX_VALUE, 59));
            assertTrue(store.trimPrefix(60, Long.MAX_VALUE, 60));
        }

        @Test
        @DisplayName("returns its first snapshot for an offset that is already trimmed")
        void remembersWhatTheTrimReliedOn() {
            store.saveSnapshot(snapshotAt(60));
            store.saveSnapshot(snapshotAt(110));
            assertTrue(store.trimPrefix(60, entry(60).nextOffset()));
            for (int run = 0; run < 2; run++) {
                assertTrue(store.firstIndex() < 60);
                assertEquals(Optional.of(snapshotAt(60)), store.snapshotUpTo(0));
                restart();
            }
        }

        @Test
        @DisplayName("serves the rest by index, offset and time, also after a restart, and refuses trimmed entries")
        void servesTheRest() {
            store.saveSnapshot(snapshotAt(60));
            trim(60);
            long first = store.firstIndex();
            for (int run = 0; run < 2; run++) {
                assertEquals(first, store.firstIndex());
                assertEquals(
                        entries.subList((int) first - 1, COUNT), store.read(first, Long.MAX_VALUE, Integer.MAX_VALUE));
                assertThrows(IllegalArgumentException.class, () -> store.read(first - 1, COUNT, 1000));
                assertThrows(IllegalArgumentException.class, () -> store.indexOfOffset(store.firstOffset() - 1));
                assertEquals(first, store.indexOfTimestamp(0));
                for (long offset = store.firstOffset(); offset < entry(COUNT).nextOffset(); offset++) {
                    LogEntry found = entry(store.indexOfOffset(offset));
                    assertTrue(found.baseOffset() <= offset && offset < found.nextOffset());
                }
                restart();
                assertEquals(entry(first - 1).id(), store.recovered().terms().before());
                assertEquals(entry(COUNT).id(), store.recovered().terms().last());
                assertEquals(STATE, store.recovered().hardState());
            }
        }

        @Test
        @DisplayName("TRIMMED: deletes the leftovers of an interrupted trim at the next start")
        void finishesATrim() {
            Path first = DIRECTORY.resolve(Segment.fileName(1));
            byte[] contents = disk.contents(first);
            store.saveSnapshot(snapshotAt(60));
            assertTrue(store.trimPrefix(60));
            long kept = store.firstIndex();
            disk.plant(first, contents);
            restart();
            assertEquals(kept, store.firstIndex());
            assertFalse(disk.exists(first));
        }

        @Test
        @DisplayName("forgets the timestamps of trimmed entries")
        void forgetsTrimmedTimestamps() {
            long latest = entry(18).timestampMillis() * 1000;
            SimulatedDisk other = new SimulatedDisk(2);
            LogStore jumping = Logs.open(other, DIRECTORY, CONFIG);
            jumping.putHardState(STATE);
            List<LogEntry> withJump = entries.stream()
                    .map(e -> e.index() == 3
                            ? new LogEntry(e.id(), e.type(), e.baseOffset(), e.recordCount(), latest, e.payload())
                            : e)
                    .toList();
            jumping.append(withJump);
            jumping.force();
            assertEquals(3, jumping.indexOfTimestamp(latest));
            jumping.saveSnapshot(snapshotAt(60));
            assertTrue(jumping.trimPrefix(60));
            assertEquals(COUNT + 1, jumping.indexOfTimestamp(latest));
        }
    }

    @Nested
    @DisplayName("that is replaced")
    class Replaced {
        @Test
        @DisplayName("starts empty after the snapshot, keeps term and vote, and accepts entries")
        void startsAfterTheSnapshot() {
            store.saveSnapshot(snapshotAt(60));
            assertThrows(IllegalArgumentException.class, () -> store.resetTo(installed), "of a later term");
            store.putHardState(new HardState(7, Optional.empty()));
            store.resetTo(installed);
            assertEquals(501, store.firstIndex());
            assertEquals(1000, store.firstOffset());
            assertEquals(installed.last(), store.recovered().terms().last());
            assertEquals(1000, store.recovered().nextOffset());
            assertEquals(Optional.of(installed), store.latestSnapshot());
            store.putHardState(new HardState(8, Optional.empty()));
            List<LogEntry> more = Logs.entries(installed.last(), 1000, 8, 40, 400);
            store.append(more);
            store.force();
            restart();
            assertEquals(more, store.read(501, Long.MAX_VALUE, Integer.MAX_VALUE));
            assertEquals(installed.last(), store.recovered().terms().before());
            assertEquals(8, store.recovered().hardState().term());
            assertEquals(Optional.of(installed), store.latestSnapshot());
        }

        @Test
        @DisplayName("RESET: is the old log or the new one after a power failure at any operation")
        void survivesCrashes() {
            boolean done = false;
            int at = 0;
            while (!done) {
                at++;
                SimulatedDisk crashing = new SimulatedDisk(at);
                LogStore old = Logs.open(crashing, DIRECTORY, CONFIG);
                old.putHardState(STATE);
                old.append(entries);
                old.force();
                old.saveSnapshot(snapshotAt(60));
                old.putHardState(TERM_7);
                old.force();
                crashing.crashAfter(at);
                try {
                    old.resetTo(installed);
                    done = true;
                    crashing.crash();
                } catch (SimulatedCrash expected) {
                    assertTrue(crashing.isDown());
                }
                try (LogStore again = Logs.open(crashing.reopen(), DIRECTORY, CONFIG)) {
                    assertEquals(TERM_7, again.recovered().hardState());
                    if (again.firstIndex() == 1) {
                        assertEquals(entries, again.read(1, COUNT, Integer.MAX_VALUE), "crash at " + at);
                    } else {
                        assertEquals(installed.last(), again.recovered().terms().last(), "crash at " + at);
                        assertEquals(Optional.of(installed), again.latestSnapshot());
                        assertEquals(1, segmentFiles(crashing.reopen()), "crash at " + at);
                    }
                }
            }
            assertTrue(at > 40, "after " + at + " operations");
        }

        @ParameterizedTest(name = "{0}")
        @EnumSource(CrashPolicy.class)
        @DisplayName("RESET: is the old log or the new one after a power failure, even if the old log is longer and "
                + "conflicts")
        void survivesCrashesOverAConflictingTail(CrashPolicy policy) {
            long end = baseOfSegment(3) - 1;
            Snapshot conflicting =
                    new Snapshot(new EntryId(7, end), 1000, Payload.utf8("of the leader"), Payload.EMPTY);
            Set<String> outcomes = new TreeSet<>();
            boolean done = false;
            for (int at = 1; !done; at++) {
                SimulatedDisk crashing = new SimulatedDisk(at);
                crashing.setCrashPolicy(policy);
                LogStore old = Logs.open(crashing, DIRECTORY, CONFIG);
                old.putHardState(STATE);
                old.append(entries);
                old.force();
                old.saveSnapshot(snapshotAt(20));
                old.putHardState(TERM_7);
                old.force();
                crashing.crashAfter(at);
                try {
                    old.resetTo(conflicting);
                    done = true;
                    crashing.crash();
                } catch (SimulatedCrash expected) {
                    assertTrue(crashing.isDown());
                }
                String when = "crash at " + at;
                try (LogStore again = Logs.open(crashing.reopen(), DIRECTORY, CONFIG)) {
                    assertEquals(Optional.empty(), again.damage(), when);
                    assertEquals(TERM_7, again.recovered().hardState(), when);
                    boolean isOld = again.firstIndex() == 1;
                    outcomes.add(isOld ? "old" : "new");
                    assertEquals(Optional.of(isOld ? snapshotAt(20) : conflicting), again.latestSnapshot(), when);
                    if (isOld) {
                        assertEquals(entries, again.read(1, COUNT, Integer.MAX_VALUE), when);
                        again.resetTo(conflicting);
                    }
                    assertEquals(conflicting.last(), again.recovered().terms().last(), when);
                    List<LogEntry> more = Logs.entries(conflicting.last(), 1000, 7, 5, 400);
                    again.append(more);
                    again.force();
                    assertEquals(more, again.read(end + 1, end + 5, Integer.MAX_VALUE), when);
                }
            }
            assertEquals(Set.of("old", "new"), outcomes);
        }

        @ParameterizedTest(name = "damage in entry {0}")
        @ValueSource(longs = {26, 40, 54, 70})
        @DisplayName("RESET: ignores the snapshot of an unfinished replacement, even if the log is damaged")
        void ignoresWhatNeverReplacedADamagedLog(long damaged) {
            long end = baseOfSegment(3) - 1;
            assertEquals(54, end);
            store.saveSnapshot(snapshotAt(20));
            store.putHardState(TERM_7);
            store.force();
            disk.inject(Operation.WRITE, path -> path.endsWith(HardStateFile.NAME));
            Snapshot conflicting =
                    new Snapshot(new EntryId(7, end), 1000, Payload.utf8("of the leader"), Payload.EMPTY);
            assertThrows(StorageException.class, () -> store.resetTo(conflicting));
            disk.heal();
            disk.crash();
            disk = disk.reopen();
            assertTrue(disk.exists(file(end)));
            corruptEntry(damaged);

            store = Logs.open(disk, DIRECTORY, CONFIG);

            assertEquals(damaged, store.damage().orElseThrow().firstIndex());
            assertEquals(Optional.of(snapshotAt(20)), store.latestSnapshot());
            store.repair(List.of(entry(damaged)));
            assertEquals(Optional.empty(), store.damage());
            assertEquals(Optional.of(snapshotAt(20)), store.latestSnapshot());
            assertFalse(disk.exists(file(end)), "the repair deletes the unused snapshot");
        }

        @ParameterizedTest(name = "a snapshot of {0}")
        @ValueSource(longs = {40, 54, 110})
        @DisplayName("only at its start keeps the later entries through a power failure at any operation")
        void keepsWhatIsBehindThroughCrashes(long end) {
            openDamaged(26);
            store.close();
            Set<String> outcomes = new TreeSet<>();
            boolean done = false;
            for (int at = 1; !done; at++) {
                SimulatedDisk crashing = new SimulatedDisk(at);
                for (String name : disk.list(DIRECTORY)) {
                    crashing.plant(DIRECTORY.resolve(name), disk.contents(DIRECTORY.resolve(name)));
                }
                LogStore old = Logs.open(crashing, DIRECTORY, CONFIG);
                crashing.crashAfter(at);
                try {
                    assertTrue(old.beginBehind(snapshotAt(end)));
                    done = true;
                    crashing.crash();
                } catch (SimulatedCrash expected) {
                    assertTrue(crashing.isDown());
                }
                String when = "crash at " + at;
                try (LogStore again = Logs.open(crashing.reopen(), DIRECTORY, CONFIG)) {
                    boolean isOld = again.damage().isPresent();
                    outcomes.add(isOld ? "old" : "new");
                    assertEquals(isOld ? 1 : end + 1, again.firstIndex(), when);
                    assertEquals(
                            entries.subList((int) end, COUNT), again.read(end + 1, COUNT, Integer.MAX_VALUE), when);
                    assertTrue(!isOld || again.beginBehind(snapshotAt(end)), when);
                    assertEquals(Optional.empty(), again.damage(), when);
                    assertEquals(Optional.of(snapshotAt(end)), again.latestSnapshot(), when);
                }
            }
            assertEquals(Set.of("old", "new"), outcomes);
        }

        private static long segmentFiles(SimulatedDisk disk) {
            return disk.list(DIRECTORY).stream()
                    .filter(name -> name.contains(Segment.SUFFIX) || name.endsWith(DurableFile.TEMPORARY_SUFFIX))
                    .count();
        }

        @ParameterizedTest(name = "room: {0}")
        @ValueSource(booleans = {true, false})
        @DisplayName("deletes its old segments in the background, unless the new log needs their space at once")
        void freesInTheBackground(boolean isRoom) {
            Queue<Runnable> background = new ArrayDeque<>();
            store.close();
            disk = disk.reopen();
            store = Logs.open(disk, DIRECTORY, CONFIG, background::add);
            int segments = store.segments().size();
            store.putHardState(TERM_7);
            store.force();
            if (!isRoom) {
                disk.injectNoSpace(
                        Operation.WRITE,
                        path -> path.toString().endsWith(Segment.SUFFIX + DurableFile.TEMPORARY_SUFFIX)
                                && disk.list(DIRECTORY).stream()
                                        .anyMatch(name -> name.endsWith(RecoveryActions.GONE_SUFFIX)));
            }

            store.resetTo(installed);

            long left = disk.list(DIRECTORY).stream()
                    .filter(name -> name.endsWith(RecoveryActions.GONE_SUFFIX))
                    .count();
            assertEquals(isRoom ? segments : 0, left);
            while (!background.isEmpty()) {
                background.poll().run();
            }
            assertEquals(1, segmentFiles(disk));
            List<LogEntry> more = Logs.entries(installed.last(), 1000, 7, 40, 400);
            store.append(more);
            store.force();
            assertEquals(more, store.read(501, Long.MAX_VALUE, Integer.MAX_VALUE));
        }

        @ParameterizedTest(name = "segments of {0} bytes, zero-filled {1} bytes ahead")
        @CsvSource({"8192, 2048", "8192, 16384", "4096, 16384", "4096, 0"})
        @DisplayName("on a nearly full disk either succeeds or reports a full disk and stays unchanged")
        void littleRoom(int segmentBytes, int zeroAheadBytes) {
            LogStoreConfig config = new LogStoreConfig(segmentBytes, zeroAheadBytes, 256);
            List<LogEntry> few = entries.subList(0, 3);
            int replaced = 0;
            for (long room = 0; room < 32_768; room += 512) {
                SimulatedDisk small = new SimulatedDisk(1);
                LogStore tight = Logs.open(small, DIRECTORY, config, task -> {});
                tight.putHardState(TERM_7);
                tight.append(few);
                tight.force();
                small.leaveFree(room);
                try {
                    tight.resetTo(installed);
                    replaced++;
                    assertEquals(installed.last(), tight.recovered().terms().last());
                } catch (DiskFullException full) {
                    assertEquals(few, tight.read(1, few.size(), Integer.MAX_VALUE));
                }
                tight.putHardState(new HardState(8, Optional.empty()));
                tight.force();
                tight.close();
            }
            assertTrue(replaced > 0, "there was never room");
        }

        @Test
        @DisplayName("twice before the background has run leaves no old files")
        void replacedAgain() {
            Queue<Runnable> background = new ArrayDeque<>();
            store.close();
            disk = disk.reopen();
            store = Logs.open(disk, DIRECTORY, CONFIG, background::add);
            store.putHardState(TERM_7);
            store.resetTo(snapshotAt(60));
            store.append(entries.subList(60, COUNT).stream()
                    .map(entry -> new LogEntry(
                            new EntryId(7, entry.index()),
                            entry.type(),
                            entry.baseOffset(),
                            entry.recordCount(),
                            entry.timestampMillis(),
                            entry.payload()))
                    .toList());
            store.force();
            store.resetTo(installed);
            while (!background.isEmpty()) {
                background.poll().run();
            }
            assertEquals(1, segmentFiles(disk));
        }
    }
}
