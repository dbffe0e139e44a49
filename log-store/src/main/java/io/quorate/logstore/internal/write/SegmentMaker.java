/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.logstore.internal.write;

import io.quorate.logstore.LogStoreConfig;
import io.quorate.logstore.StoreIdentity;
import io.quorate.logstore.internal.format.Segment;
import io.quorate.logstore.internal.format.SegmentHeader;
import io.quorate.logstore.io.Disk;
import io.quorate.logstore.io.DiskFile;
import io.quorate.logstore.io.DurableFile;
import io.quorate.logstore.io.NoHandleException;
import io.quorate.logstore.io.NoSpaceException;
import io.quorate.logstore.io.OpenDirectory;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;

/**
 * Creates the files of new segments. A file is zero-filled under a temporary name, gets its header, is forced and
 * renamed, and then the directory is forced. A failure leaves no file. Writing thread only.
 *
 * <p>These are the steps of {@link DurableFile}, with two differences. The temporary file may be prepared in advance.
 * And a failure after the rename deletes the segment, because the log continues in the old one.
 */
public final class SegmentMaker {
    private final Disk disk;
    private final Path directory;
    private final StoreIdentity identity;
    private final LogStoreConfig config;
    private final int writeUnitBytes;

    /**
     * Creates a maker for one log.
     *
     * @param writeUnitBytes {@link FrameWriter#blockBytes}
     */
    public SegmentMaker(Disk disk, Path directory, StoreIdentity identity, LogStoreConfig config, int writeUnitBytes) {
        this.disk = disk;
        this.directory = directory;
        this.identity = identity;
        this.config = config;
        this.writeUnitBytes = writeUnitBytes;
    }

    /**
     * An open segment.
     *
     * @param file a handle that uses the operating system's cache
     * @param written the handle for writing frames; the same as {@code file} without direct I/O
     */
    public record Files(DiskFile file, DiskFile written) {
        void close() throws IOException {
            file.close();
            written.close();
        }
    }

    public Files open(Path path) throws IOException {
        DiskFile file = disk.open(path);
        try {
            return new Files(file, writeUnitBytes == 1 ? file : disk.openDirect(path));
        } catch (IOException e) {
            file.close();
            throw e;
        }
    }

    /**
     * Creates the next active segment. Uses a spare if there is one, else the prepared file, else a new file.
     *
     * @throws NoSpaceException if the disk is full
     * @throws NoHandleException if file handles are short
     */
    public Files makeNext(SegmentHeader header, Optional<Recycler.Spare> spare, NextSegment prepared)
            throws IOException {
        try (OpenDirectory names = disk.openDirectory(directory)) {
            Path path = spare.isPresent()
                    ? name(spare.get().file(), spare.get().path(), header, names)
                    : nameNext(header, prepared, names);
            try {
                return open(path);
            } catch (NoHandleException e) {
                // The log continues in the old segment, so recovery must never find the new one.
                disk.delete(path);
                names.force();
                throw e;
            }
        }
    }

    private Path nameNext(SegmentHeader header, NextSegment prepared, OpenDirectory names) throws IOException {
        Optional<DiskFile> ready = prepared.take();
        return ready.isPresent() ? name(ready.get(), prepared.path(), header, names) : create(header, names);
    }

    /** Makes the first segment of a log. */
    public DiskFile make(SegmentHeader header) throws IOException {
        try (OpenDirectory names = disk.openDirectory(directory)) {
            return disk.open(create(header, names));
        }
    }

    private Path create(SegmentHeader header, OpenDirectory names) throws IOException {
        Path temporary = DurableFile.temporaryOf(directory.resolve(Segment.fileName(header.baseIndex())));
        if (disk.exists(temporary)) {
            disk.delete(temporary);
        }
        DiskFile file = disk.create(temporary);
        if (config.startsSmall()) {
            return name(file, temporary, header, names);
        }
        try (DiskFile filled = ZeroFiller.openToFill(disk, temporary, writeUnitBytes)) {
            ZeroFiller.fill(filled, 0, ZeroFiller.initialEnd(config, writeUnitBytes));
        } catch (IOException e) {
            file.close();
            deleteAfter(e, temporary);
            throw e;
        }
        return name(file, temporary, header, names);
    }

    private Path name(DiskFile file, Path temporary, SegmentHeader header, OpenDirectory names) throws IOException {
        Path path = directory.resolve(Segment.fileName(header.baseIndex()));
        try {
            try (file) {
                file.write(header.encode(identity), 0);
                file.force();
            }
            disk.rename(temporary, path);
        } catch (IOException e) {
            deleteAfter(e, temporary);
            throw e;
        }
        try {
            names.force();
        } catch (IOException e) {
            deleteAfter(e, path);
            throw e;
        }
        return path;
    }

    private void deleteAfter(IOException cause, Path path) {
        try {
            if (disk.exists(path)) {
                disk.delete(path);
            }
        } catch (IOException e) {
            cause.addSuppressed(e);
        }
    }
}
