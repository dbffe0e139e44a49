/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.logstore;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.logstore.io.Disk;
import io.quorate.logstore.io.DiskFile;
import io.quorate.logstore.io.DurableFile;
import io.quorate.logstore.io.OpenLogs;
import io.quorate.logstore.sim.CrashPolicy;
import io.quorate.logstore.sim.SimulatedDisk;
import io.quorate.raft.log.EntryId;
import io.quorate.raft.log.HardState;
import io.quorate.raft.log.LogEntry;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@DisplayName("An idle log")
class IdleLogTest {
    private static final Path GROUPS = Path.of("/data/groups");
    private static final LogStoreConfig CONFIG = new LogStoreConfig(20_000, 0, 1000);
    private static final List<LogEntry> ENTRIES = Logs.entries(EntryId.NONE, 0, 1, 60, 1500);

    private final SimulatedDisk disk = new SimulatedDisk(1);
    private final OpenLogs logs = new OpenLogs(disk, 2);

    private LogStore logWith(String name, int entries) {
        LogStore store = Logs.open(logs.diskOfLog(), GROUPS.resolve(name), CONFIG);
        store.putHardState(new HardState(1, Optional.empty()));
        store.append(ENTRIES.subList(0, entries));
        store.force();
        return store;
    }

    private void becomeIdle() {
        logs.closeUnused();
        logs.closeUnused();
    }

    private static List<LogEntry> all(LogStore store) {
        return store.read(1, ENTRIES.size(), Integer.MAX_VALUE);
    }

    @ParameterizedTest(name = "one of {0} logs: an entry every {1} KiB")
    @CsvSource({"1, 16", "1024, 16", "1025, 256", "12000, 2048"})
    @DisplayName("keeps a smaller index if its node has thousands of logs")
    void sparserIndex(int count, int intervalKib) {
        assertEquals(intervalKib << 10, LogStoreConfig.DEFAULT.asOneOf(count).indexIntervalBytes());
    }

    @Test
    @DisplayName("has no open file, and can still be appended to, cut and read")
    void noFiles() {
        LogStore store = logWith("a", 5);
        logs.closeUnused();
        assertTrue(disk.openHandles() > 0, "it was used a moment ago");
        logs.closeUnused();
        assertEquals(0, disk.openHandles());

        store.append(ENTRIES.subList(5, 60));
        store.force();
        becomeIdle();
        store.truncateSuffix(11);
        becomeIdle();

        assertEquals(ENTRIES.subList(0, 10), all(store));
        becomeIdle();
        assertEquals(0, disk.openHandles());
    }

    @Test
    @DisplayName("gives up its files when more logs are used than the limit allows")
    void limit() {
        logWith("a", 5);
        logWith("b", 5);
        long ofTwo = disk.openHandles();

        logWith("c", 5);
        logWith("d", 5);

        assertEquals(ofTwo, disk.openHandles());
    }

    @Test
    @DisplayName("takes the handles of another log when the process has none left")
    void takesHandles() {
        LogStore store = logWith("a", 5);
        becomeIdle();
        logWith("b", 5);
        disk.leaveHandles(0);

        assertEquals(ENTRIES.subList(0, 5), all(store));
    }

    @Test
    @DisplayName("reports a shortage and no damage when its files cannot be opened, and works afterwards")
    void shortage() {
        LogStore store = logWith("a", 5);
        becomeIdle();
        disk.leaveHandles(1);

        assertThrows(TooManyOpenFilesException.class, () -> all(store));
        assertThrows(TooManyOpenFilesException.class, () -> store.append(ENTRIES.subList(5, 60)));
        assertThrows(TooManyOpenFilesException.class, () -> store.truncateSuffix(1));
        assertEquals(0, disk.openHandles());

        disk.returnHandles();
        store.append(ENTRIES.subList(5, 60));
        store.force();
        assertEquals(ENTRIES, all(store));
    }

    @Test
    @DisplayName("makes an append durable without a new handle when its files were closed before the force")
    void closedBeforeForce() {
        LogStore store = logWith("a", 5);
        store.append(ENTRIES.subList(5, 8));
        becomeIdle();
        disk.leaveHandles(0);

        store.force();

        disk.setCrashPolicy(CrashPolicy.LOSE_ALL);
        disk.crash();
        assertEquals(ENTRIES.subList(0, 8), all(Logs.open(disk.reopen(), GROUPS.resolve("a"), CONFIG)));
    }

    @Test
    @DisplayName("fails its next force if the disk failed while its files were being closed")
    void keepsFailure() {
        LogStore store = logWith("a", 5);
        store.append(ENTRIES.subList(5, 8));
        disk.injectOnce(SimulatedDisk.Operation.FORCE, path -> true);
        becomeIdle();

        assertThrows(StorageException.class, store::force);
    }

    @Test
    @DisplayName("keeps a file open whose name now belongs to another file")
    void replacedFile() throws IOException {
        Disk ofLog = logs.diskOfLog();
        Path path = GROUPS.resolve("file");
        ofLog.createDirectories(GROUPS);
        DurableFile.replace(ofLog, path, ByteBuffer.allocate(1));
        try (DiskFile old = ofLog.open(path)) {
            becomeIdle();
            DurableFile.replace(ofLog, path, ByteBuffer.allocate(2));
            becomeIdle();

            assertEquals(1, old.size());
        }
    }
}
