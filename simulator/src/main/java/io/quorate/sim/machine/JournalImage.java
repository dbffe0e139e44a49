/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.machine;

import io.quorate.logstore.Journal;
import io.quorate.logstore.WriteBuffer;
import io.quorate.logstore.sim.SimulatedDisk;
import io.quorate.raft.Prng;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A machine's journal as a power failure would leave it. It is replayed only when its forced bytes have changed. */
final class JournalImage {
    private static final Path IDENTITY = MachineDisk.DATA_DIRECTORY.resolve("IDENTITY");
    private static final List<Path> FILES = List.of(
            MachineDisk.DATA_DIRECTORY.resolve("journal/0"), MachineDisk.DATA_DIRECTORY.resolve("journal/1"), IDENTITY);
    private static final int SECTOR_BYTES = 512;

    private final WriteBuffer writeBuffer = new WriteBuffer(4096);
    private List<List<Long>> versions = List.of();
    private @Nullable Journal journal;

    Journal forced(SimulatedDisk disk) {
        List<List<Long>> now = FILES.stream().map(disk::durableVersion).toList();
        if (journal == null || !now.equals(versions)) {
            journal = Journal.read(disk.forcedOnly(FILES), MachineDisk.DATA_DIRECTORY, writeBuffer);
            versions = now;
        }
        return journal;
    }

    List<Long> groups(SimulatedDisk disk) {
        return disk.durableVersion(IDENTITY).isEmpty()
                ? List.of()
                : forced(disk).groups();
    }

    /** Call when the machine gets another disk. */
    void forget() {
        journal = null;
    }

    /** Damages a block in the part of each file that every lap uses. The node must get over that without any loss. */
    static void rot(SimulatedDisk disk, Prng place) {
        for (Path file : FILES.subList(0, 2)) {
            int at = place.nextInt(24 << 10);
            switch (place.nextInt(3)) {
                case 0 -> disk.spoil(file, at);
                case 1 -> disk.rot(file, at / SECTOR_BYTES * SECTOR_BYTES, SECTOR_BYTES, 0);
                default -> disk.rot(file, at, 1, 1 << place.nextInt(8));
            }
        }
    }
}
