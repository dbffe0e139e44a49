/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.logstore;

import static io.quorate.logstore.DamageTest.CONFIG;
import static io.quorate.logstore.DamageTest.DIRECTORY;
import static io.quorate.logstore.DamageTest.STATE;
import static io.quorate.logstore.DamageTest.readOrFindDamage;
import static io.quorate.logstore.DamageTest.repair;
import static io.quorate.logstore.DamageTest.write;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.logstore.internal.format.FrameFormat;
import io.quorate.logstore.internal.format.Segment;
import io.quorate.logstore.internal.format.SegmentHeader;
import io.quorate.logstore.sim.SimulatedCrash;
import io.quorate.logstore.sim.SimulatedDisk;
import io.quorate.raft.log.EntryId;
import io.quorate.raft.log.HardState;
import io.quorate.raft.log.LogEntry;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** The cases of damage that need a power failure or an unreadable block, which only the simulated disk has. */
@DisplayName("A damaged log on the simulated disk")
class SimulatedDamageTest {
    @Test
    @DisplayName("is the old one or the repaired one after a power failure at any operation of a repair")
    void repairSurvivesCrashes() {
        List<LogEntry> entries = Logs.entries(EntryId.NONE, 0, 5, 30, 60);
        for (int at = 1; at <= 40; at++) {
            SimulatedDisk disk = new SimulatedDisk(at);
            write(disk, entries).close();
            disk = disk.reopen();
            disk.corrupt(DIRECTORY.resolve(Segment.fileName(1)), SegmentHeader.BYTES + 70, 1);
            LogStore store = Logs.open(disk, DIRECTORY, CONFIG);
            assertThrows(CorruptLogException.class, () -> store.read(2, 2, 100));
            disk.crashAfter(at);
            try {
                repair(store, entries);
                disk.crash();
            } catch (SimulatedCrash expected) {
                assertTrue(disk.isDown());
            }
            LogStore again = Logs.open(disk.reopen(), DIRECTORY, CONFIG);
            List<LogEntry> found = readOrFindDamage(again);
            if (again.damage().isPresent()) {
                repair(again, entries);
                found = readOrFindDamage(again);
            }
            assertEquals(entries, found, "crash at " + at);
        }
    }

    @Test
    @DisplayName("can replace the damage and all later segments, wherever the power fails")
    void replacesSuffix() {
        List<LogEntry> entries = Logs.entries(EntryId.NONE, 0, 5, 30, 60);
        List<LogEntry> others = Logs.entries(entries.get(3).id(), entries.get(3).nextOffset(), 6, 12, 90);
        for (int at = 1; at <= 60; at++) {
            SimulatedDisk disk = new SimulatedDisk(at);
            write(disk, entries).close();
            disk = disk.reopen();
            disk.corrupt(DIRECTORY.resolve(Segment.fileName(1)), positionOf(disk, 5) + 9, 1);
            LogStore store = Logs.open(disk, DIRECTORY, CONFIG);
            assertThrows(CorruptLogException.class, () -> store.read(5, 5, 100));
            assertEquals(5, store.damage().orElseThrow().firstIndex());
            disk.crashAfter(at);
            try {
                store.putHardState(new HardState(6, Optional.empty()));
                store.replaceSuffix(others);
                disk.crash();
            } catch (SimulatedCrash expected) {
                assertTrue(disk.isDown());
            }
            LogStore again = Logs.open(disk.reopen(), DIRECTORY, CONFIG);
            List<LogEntry> found = readOrFindDamage(again);
            assertTrue(
                    again.damage().isPresent() || found.equals(joined(entries, others)),
                    "crash at " + at + " left " + found.size() + " entries, and no damage");
            again.putHardState(new HardState(6, Optional.empty()));
            while (again.damage().isPresent()) {
                // Damage after the point where the two logs diverge is a leftover, and can be cut at once.
                long damaged = again.damage().get().firstIndex();
                if (damaged == others.get(0).index()) {
                    again.replaceSuffix(others);
                } else {
                    again.cutDamage(damaged);
                }
                readOrFindDamage(again);
            }
            assertEquals(joined(entries, others), readOrFindDamage(again), "crash at " + at);
        }
    }

    private static List<LogEntry> joined(List<LogEntry> entries, List<LogEntry> others) {
        List<LogEntry> joined =
                new ArrayList<>(entries.subList(0, (int) others.get(0).index() - 1));
        joined.addAll(others);
        return joined;
    }

    /** The position of an entry in the first segment. */
    private static int positionOf(SimulatedDisk disk, long index) {
        ByteBuffer segment = ByteBuffer.wrap(disk.contents(DIRECTORY.resolve(Segment.fileName(1))));
        int position = SegmentHeader.BYTES;
        while (segment.getLong(position + 8) != index) {
            position += FrameFormat.paddedBytes(segment.getInt(position));
        }
        return position;
    }

    static Stream<Arguments> unreadable() {
        return Stream.of(
                Arguments.of("closed, sealed", true, 1),
                Arguments.of("not closed, sealed", false, 1),
                Arguments.of("closed, active", true, 2),
                Arguments.of("not closed, active", false, 2));
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("unreadable")
    @DisplayName("treats entries in an unreadable block as damaged, also after a restart, and can be repaired")
    void takesUnreadableBlocksForDamage(String what, boolean closed, int segment) {
        LogStoreConfig config = new LogStoreConfig(64 << 10, 0, 4096);
        List<LogEntry> entries = Logs.entries(EntryId.NONE, 0, 5, 30, 6_000);
        SimulatedDisk disk = new SimulatedDisk(1);
        LogStore store = Logs.open(disk, DIRECTORY, config);
        store.putHardState(STATE);
        for (LogEntry entry : entries) {
            store.append(List.of(entry));
            store.force();
        }
        assertEquals(2, store.segments().size());
        Path file = DIRECTORY.resolve(
                Segment.fileName(store.segments().get(segment - 1).baseIndex()));
        if (closed) {
            store.close();
        }
        int block = disk.contents(file).length / 4096 - 2;
        assertTrue(disk.spoil(file, block * 4096));
        if (closed) {
            store = Logs.open(disk, DIRECTORY, config);
        }
        readOrFindDamage(store);
        Damage found = store.damage().orElseThrow();
        assertEquals(file, found.file());
        assertTrue(found.position() < (block + 1) * 4096L && found.position() > (block - 3) * 4096L, found.toString());
        store.close();

        LogStore again = Logs.open(disk, DIRECTORY, config);
        for (int attempt = 0; readOrFindDamage(again).size() < entries.size(); attempt++) {
            assertTrue(attempt < 3, () -> "still " + again.damage());
            repair(again, entries);
        }
        assertEquals(entries, readOrFindDamage(again));
        again.close();
    }

    @Test
    @DisplayName("without any readable block reports a disk failure instead of damage")
    void takesManyUnreadableBlocksForAFailure() {
        LogStoreConfig config = new LogStoreConfig(256 << 10, 0, 4096);
        SimulatedDisk disk = new SimulatedDisk(1);
        try (LogStore store = Logs.open(disk, DIRECTORY, config)) {
            store.append(Logs.entries(EntryId.NONE, 0, 5, 60, 6_000));
            store.force();
            assertTrue(disk.contents(DIRECTORY.resolve(Segment.fileName(1))).length > 30 * 4096);
            disk.inject(SimulatedDisk.Operation.READ, path -> path.toString().endsWith(".log"));
            StorageException failure = assertThrows(StorageException.class, () -> store.read(1, 60, 1 << 20));
            assertFalse(failure instanceof CorruptLogException, failure.toString());
            assertTrue(
                    failure.getCause().getMessage().contains("16 blocks"),
                    failure.getCause().getMessage());
            assertEquals(Optional.empty(), store.damage());
        }
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("io.quorate.logstore.RecoveryTest#accepted")
    @DisplayName("is forced when recovery accepts it, so a power failure right afterwards changes nothing")
    void forcesWhatItAccepts(String row, RecoveryTest.Harm harm, int kept, boolean cut) {
        SimulatedDisk disk = new SimulatedDisk(1);
        RecoveryTest.write(disk);
        harm.inflict(new RecoveryTest.Files(disk));
        LogStore store = Logs.open(disk, DIRECTORY, RecoveryTest.CONFIG);
        disk.crash();
        try (LogStore again = Logs.open(disk.reopen(), DIRECTORY, RecoveryTest.CONFIG)) {
            assertEquals(store.recovered(), again.recovered());
            assertEquals(-1, again.recoveryReport().cutPosition());
        }
    }
}
