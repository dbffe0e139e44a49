/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.logstore;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.logstore.sim.SimulatedDisk;
import io.quorate.logstore.sim.SimulatedDisk.Operation;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("Damage on a disk with a journal:")
class JournalDamageTest {
    private static final int BLOCK = 4096;
    private static final Path CURRENT = JournaledLogs.FILES.get(0);

    /** The checkpoint has blocks 0 and 1. The rounds have blocks 2 and 3, 4 to 6, and 7 and 8. */
    private static final int USED_BLOCKS = 9;

    private static final int SECOND_ENTRY = 4096 + 56 + 60;

    private final JournaledLogs logs = JournaledLogs.started(JournaledLogs.SMALL);
    private final SimulatedDisk intact;

    /** Group 1 has entries 1 to 6 in its segment and 7 to 9 in the journal. */
    JournalDamageTest() {
        logs.vote(1);
        logs.store(1).append(logs.next(1, 6, 300));
        logs.force();
        logs.vote(2);
        logs.append(2, 12, 1_000);
        logs.force();
        logs.vote(1);
        logs.append(1, 3, 300);
        logs.force();
        intact = logs.disk;
    }

    private SimulatedDisk copyWith(int from, int to, int value) {
        SimulatedDisk copy = intact.snapshot(0);
        byte[] bytes = copy.contents(CURRENT);
        Arrays.fill(bytes, from, to, (byte) value);
        copy.plant(CURRENT, bytes);
        return copy;
    }

    private void assertRefused(SimulatedDisk disk) {
        long before = disk.operations();
        assertThrows(
                LostStateException.class,
                () -> Journal.open(
                        disk, JournaledLogs.ROOT, JournaledLogs.SMALL, Runnable::run, new WriteBuffer(4096)));
        assertEquals(before, disk.operations(), "nothing is changed");
    }

    @Test
    @DisplayName("a flipped bit in any sector, and in any byte of a sector, is reported and loses nothing")
    void flippedBits() {
        int lastRound = 7 * BLOCK;
        for (int at = 0; at < USED_BLOCKS * BLOCK; at += at >= lastRound - 101 && at < lastRound + 512 ? 1 : 101) {
            SimulatedDisk copy = intact.snapshot(2);
            copy.corrupt(CURRENT, at, 1 << at % 8);

            logs.startOn(copy);

            logs.assertRecovered();
            assertEquals(at - at % BLOCK, logs.journal.findings().get(0).position());
        }
    }

    @Test
    @DisplayName("any block may become zeros, garbage or unreadable, even in the last round")
    void lostBlocks() {
        for (int at = 0; at < (USED_BLOCKS + 2) * BLOCK; at += BLOCK) {
            SimulatedDisk unreadable = intact.snapshot(0);
            assertTrue(unreadable.spoil(CURRENT, at));
            for (SimulatedDisk copy : List.of(unreadable, copyWith(at, at + BLOCK, 0), copyWith(at, at + BLOCK, 7))) {
                logs.startOn(copy);
                logs.assertRecovered();
            }
        }
    }

    @Test
    @DisplayName("two lost blocks of a stripe are refused, and not taken for the end")
    void twoBlocks() {
        for (int block : List.of(0, 2, 4, 5)) {
            assertRefused(copyWith(block * BLOCK, (block + 2) * BLOCK, 0));
        }
        assertRefused(copyWith(7 * BLOCK, 9 * BLOCK, 7));
        logs.stop();
        assertRefused(copyWith(7 * BLOCK, 9 * BLOCK, 0));
    }

    @Test
    @DisplayName("a file that is missing, short or erased is refused, and the lap before it does not count")
    void lostFile() {
        logs.losePower();
        Path newest = JournaledLogs.FILES.get(1);
        byte[] bytes = logs.disk.contents(newest);

        logs.disk.plant(newest, Arrays.copyOf(bytes, bytes.length / 2));
        assertRefused(logs.disk);
        logs.disk.plant(newest, new byte[bytes.length]);
        assertRefused(logs.disk);
        logs.disk.lose(newest);
        assertRefused(logs.disk);
    }

    @Test
    @DisplayName("a power failure does not bring back the lap before an erased file")
    void lostFileAfterPowerFailure() {
        logs.losePower();
        logs.vote(1);
        logs.force();
        SimulatedDisk durable = logs.disk.forcedOnly(JournaledLogs.ROOT);
        Path newest = JournaledLogs.FILES.get(1);

        durable.plant(newest, new byte[durable.contents(newest).length]);

        assertRefused(durable);
    }

    @Test
    @DisplayName("a disk that cannot be read does not count as lost")
    void failingDisk() {
        SimulatedDisk copy = intact.snapshot(0);
        copy.inject(Operation.READ, CURRENT::equals);

        assertEquals(
                StorageException.class,
                assertThrows(StorageException.class, () -> logs.startOn(copy)).getClass());
    }

    @Test
    @DisplayName("a renewal removes any damage, because memory has the whole journal")
    void renewal() {
        intact.plant(CURRENT, new byte[intact.contents(CURRENT).length]);

        logs.journal.renew();

        logs.losePower();
        logs.assertRecovered();
    }

    @Test
    @DisplayName("a log whose files are gone is refused, and the other logs open")
    void lostDirectory() {
        intact.lose(JournaledLogs.firstSegment(1));
        intact.lose(JournaledLogs.firstSegment(1).resolveSibling("hardstate"));
        logs.losePower();

        assertThrows(LostStateException.class, () -> logs.store(1));
        assertEquals(logs.entries(2), logs.store(2).read(1, 99, 1 << 20));
    }

    @Test
    @DisplayName("young entries wait in the journal while their segment is damaged, and follow it after the repair")
    void repair() {
        intact.corrupt(JournaledLogs.firstSegment(1), SECOND_ENTRY, 1);
        logs.losePower();
        logs.store(1).settle();
        logs.losePower();
        assertEquals(logs.entries(1).subList(2, 9), logs.store(1).read(3, 9, 1 << 20));

        logs.store(1).repair(logs.entries(1).subList(1, 2));

        logs.assertRecovered();
        logs.losePower();
        logs.assertRecovered();
    }

    @Test
    @DisplayName(
            "a segment that has lost its end is damaged, and a repair that replaces the end drops the young entries")
    void lostEnd() {
        intact.plant(
                JournaledLogs.firstSegment(1),
                Arrays.copyOf(intact.contents(JournaledLogs.firstSegment(1)), 4096 + 56));
        logs.losePower();
        assertEquals(2, logs.store(1).damage().orElseThrow().firstIndex());

        logs.vote(1);
        logs.keep(1, 1);
        logs.store(1).replaceSuffix(logs.next(1, 2, 50));
        logs.force();

        logs.losePower();
        logs.assertRecovered();
    }

    @Test
    @DisplayName("a rotten payload just before the young entries is one damaged entry, and not the end of the log")
    void lastSettledEntry() {
        int end = 4096
                + logs.entries(1).subList(0, 6).stream()
                        .mapToInt(entry -> (56 + entry.payload().size() + 7) / 8 * 8)
                        .sum();
        intact.corrupt(JournaledLogs.firstSegment(1), end - 10, 1);
        logs.losePower();
        assertEquals(6, logs.store(1).damage().orElseThrow().lastIndex());
        assertEquals(1, logs.store(1).lostEntries().size());

        logs.store(1).repair(logs.entries(1).subList(5, 6));

        logs.assertRecovered();
    }

    @Test
    @DisplayName("an inspection reports the mended block, and shows logs that are only in the journal")
    void inspection() throws IOException {
        try (DirectoryInspection found = DirectoryInspection.find(
                        copyWith(4 * BLOCK, 5 * BLOCK, 7), JournaledLogs.ROOT, Optional.empty())
                .orElseThrow()) {
            LogReport report = found.group(1).verify(LogInspection.Progress.NONE);

            assertTrue(found.isJournalDamaged());
            assertEquals(List.of(1L, 2L), found.groups());
            assertFalse(report.isDamaged(), report::toString);
            assertEquals(Optional.of(new LogReport.JournalPart(2, 2, 6, 9)), report.journal());
            assertFalse(found.group(2).verify(LogInspection.Progress.NONE).isDamaged());
        }
    }
}
