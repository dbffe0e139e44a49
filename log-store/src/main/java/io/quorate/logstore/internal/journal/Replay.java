/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.logstore.internal.journal;

import io.quorate.logstore.Finding;
import io.quorate.logstore.LostStateException;
import io.quorate.logstore.internal.format.IdentityFile;
import io.quorate.logstore.internal.format.UncachedFile;
import io.quorate.logstore.io.Disk;
import io.quorate.logstore.io.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * The result of reading a journal. The file with the newest lap counts, unless its checkpoint is torn. The other file
 * is then still whole, because it is spoilt only after the next checkpoint is durable.
 *
 * @param file the number of the file that counts
 * @param lap the highest lap of any sector, including torn ones
 */
public record Replay(int file, long lap, int fileBlocks, List<Finding> findings) {
    /**
     * Reads both files, changes nothing, and passes the updates on in order.
     *
     * @param readBlockBytes the block size of reads that bypass the operating system's cache; 0 to use the cache
     * @throws LostStateException if the journal is missing or damaged beyond repair
     */
    static Replay run(Disk disk, Path root, IdentityFile owner, int readBlockBytes, Consumer<LogUpdate> apply)
            throws IOException {
        Sectors sectors = new Sectors(owner);
        UncachedFile.Scratch scratch = new UncachedFile.Scratch(readBlockBytes);
        Path firstPath = existing(disk, JournalFiles.pathOf(root, 0));
        Path secondPath = existing(disk, JournalFiles.pathOf(root, 1));
        try (DiskFile first = UncachedFile.open(disk, firstPath, scratch);
                DiskFile second = UncachedFile.open(disk, secondPath, scratch)) {
            return choose(
                    List.of(
                            new RoundReader(firstPath, new BlockWindow(first, sectors)),
                            new RoundReader(secondPath, new BlockWindow(second, sectors))),
                    apply);
        }
    }

    private static Path existing(Disk disk, Path path) throws IOException {
        if (!disk.exists(path)) {
            throw new LostStateException(
                    path, "this file of the journal is missing; it may have held votes and entries");
        }
        return path;
    }

    private static Replay choose(List<RoundReader> readers, Consumer<LogUpdate> apply) throws IOException {
        int newer = readers.get(1).newest().isAfter(readers.get(0).newest()) ? 1 : 0;
        Sectors.Tag newest = readers.get(newer).newest();
        readers.forEach(reader -> reader.checkHas(newest.fileBlocks()));
        for (int file : List.of(newer, 1 - newer)) {
            RoundReader reader = readers.get(file);
            applyAll(reader, apply);
            if (reader.position() > 0) {
                return new Replay(file, newest.lap(), newest.fileBlocks(), reader.findings());
            }
        }
        for (RoundReader reader : readers) {
            reader.checkReadable();
        }
        throw new LostStateException(
                readers.get(newer).path(), "the journal has no checkpoint: it is damaged, or comes from another node");
    }

    private static void applyAll(RoundReader reader, Consumer<LogUpdate> apply) throws IOException {
        long position = reader.position();
        for (Optional<ByteBuffer> round = reader.next(); round.isPresent(); round = reader.next()) {
            try {
                while (round.get().hasRemaining()) {
                    apply.accept(LogUpdate.read(round.get()));
                }
            } catch (IllegalArgumentException impossible) {
                throw new LostStateException(
                        reader.path(),
                        position,
                        "the round before position " + reader.position() + " is intact but impossible: "
                                + impossible.getMessage());
            }
            position = reader.position();
        }
    }
}
