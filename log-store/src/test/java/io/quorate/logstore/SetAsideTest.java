/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.logstore;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.logstore.io.Disk;
import io.quorate.logstore.io.NioDisk;
import io.quorate.logstore.sim.SimulatedCrash;
import io.quorate.logstore.sim.SimulatedDisk;
import io.quorate.raft.log.EntryId;
import io.quorate.raft.log.HardState;
import io.quorate.raft.log.LogEntry;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@DisplayName("A log that is set aside")
class SetAsideTest {
    private static final Path ROOT = JournaledLogs.ROOT;
    private static final StoreIdentity LOG = new StoreIdentity("test-cluster", 1, 7);
    private static final List<LogEntry> ENTRIES = Logs.entries(EntryId.NONE, 0, 1, 9, 300);

    private static Journal open(Disk disk, Path root) {
        DataDirectory.open(disk, root, "test-cluster", 1, 42).close();
        return Journal.open(disk, root, JournaledLogs.SMALL, task -> {}, new WriteBuffer(4096));
    }

    /** The log has six entries in its segment, and three in the journal. */
    private static Journal withLog(Disk disk, Path root) {
        Journal journal = open(disk, root);
        journal.start();
        try (LogStore store = journal.openLog(disk, LOG, JournaledLogs.SMALL, Runnable::run)) {
            store.putHardState(new HardState(1, Optional.empty()));
            store.append(ENTRIES.subList(0, 6));
            store.force();
            store.appendToJournal(ENTRIES.subList(6, 9));
            store.force();
        }
        return journal;
    }

    private static List<LogEntry> entriesIn(Disk disk, Path root) {
        try (LogStore store =
                Journal.read(disk, root, new WriteBuffer(4096)).openLog(disk, LOG, JournaledLogs.SMALL, task -> {})) {
            return store.read(1, 99, 1 << 20);
        }
    }

    @Test
    @DisplayName("keeps its segments and its young entries where the tools read them, and its group starts empty")
    void onRealFiles(@TempDir Path root) throws IOException {
        NioDisk disk = new NioDisk();
        Path kept;
        try (Journal journal = withLog(disk, root)) {
            kept = journal.setAside(7);
        }

        try (DirectoryInspection found =
                DirectoryInspection.find(disk, kept, Optional.empty()).orElseThrow()) {
            assertEquals(List.of(7L), found.groups());
            assertFalse(found.group(7).verify(LogInspection.Progress.NONE).isDamaged());
        }
        assertEquals(ENTRIES, entriesIn(disk, kept));
        assertEquals(List.of(), entriesIn(disk, root));
    }

    @Test
    @DisplayName("is whole after a second attempt, wherever the power fails")
    void powerFailure() {
        for (int operation = 1; ; operation++) {
            SimulatedDisk disk = new SimulatedDisk(operation);
            Journal journal = withLog(disk, ROOT);
            disk.crashAfter(operation);
            try {
                journal.setAside(7);
                return;
            } catch (SimulatedCrash expected) {
                SimulatedDisk next = disk.reopen();
                open(next, ROOT).setAside(7);

                assertEquals(ENTRIES, entriesIn(next, ROOT.resolve("set-aside/group-7-1")));
                assertEquals(List.of(), entriesIn(next, ROOT));
            }
        }
    }

    @Test
    @DisplayName("takes its base and its floor along, and back again, wherever the power fails")
    void withBase() {
        Path kept = ROOT.resolve("set-aside/group-7-1");
        for (int operation = 1; ; operation++) {
            SimulatedDisk disk = new SimulatedDisk(operation);
            Journal journal = withLog(disk, ROOT);
            baseFiles(ROOT).forEach(file -> disk.plant(file, new byte[] {1}));
            disk.crashAfter(operation);
            boolean isAside = false;
            try {
                journal.setAside(7);
                isAside = true;
                assertTrue(baseFiles(kept).stream().allMatch(disk::exists));
                assertTrue(baseFiles(ROOT).stream().noneMatch(disk::exists));
                journal.takeBack(7, kept, JournaledLogs.SMALL);
                return;
            } catch (SimulatedCrash expected) {
                SimulatedDisk next = disk.reopen();
                Journal again = open(next, ROOT);
                if (!isAside) {
                    again.setAside(7);
                }
                again.takeBack(7, kept, JournaledLogs.SMALL);
                assertTrue(baseFiles(ROOT).stream().allMatch(next::exists), "at operation " + operation);
                assertEquals(ENTRIES, entriesIn(next, ROOT));
            }
        }
    }

    private static List<Path> baseFiles(Path root) {
        return List.of(DataDirectory.baseDirectory(root, 7).resolve("pack"), DataDirectory.floorFile(root, 7));
    }

    @Test
    @DisplayName("is finished by a second attempt, although its group has got new files since the first")
    void newFilesMeanwhile() {
        SimulatedDisk disk = new SimulatedDisk(1);
        Journal journal = open(disk, ROOT);
        Runnable write = () -> {
            try (LogStore store = journal.openLog(disk, LOG, JournaledLogs.SMALL, Runnable::run)) {
                store.putHardState(new HardState(1, Optional.empty()));
                store.append(ENTRIES);
                store.force();
            }
        };
        write.run();
        disk.inject(SimulatedDisk.Operation.RENAME, to -> to.endsWith("IDENTITY"));
        assertThrows(StorageException.class, () -> journal.setAside(7));
        disk.heal();
        write.run();

        Path second = journal.setAside(7);

        assertEquals(ENTRIES, entriesIn(disk, ROOT.resolve("set-aside/group-7-1")));
        assertEquals(ENTRIES, entriesIn(disk, second));
        assertEquals(List.of(), entriesIn(disk, ROOT));
    }

    @Test
    @DisplayName("is not replaced by a later log of its group")
    void twice() {
        SimulatedDisk disk = new SimulatedDisk(1);
        Path first = withLog(disk, ROOT).setAside(7);
        SimulatedDisk next = disk.reopen();

        Path second = withLog(next, ROOT).setAside(7);

        assertEquals(ROOT.resolve("set-aside/group-7-2"), second);
        assertEquals(ENTRIES, entriesIn(next, first));
    }
}
