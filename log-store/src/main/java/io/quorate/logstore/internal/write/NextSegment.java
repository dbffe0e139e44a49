/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.logstore.internal.write;

import io.quorate.logstore.LogStoreConfig;
import io.quorate.logstore.io.Disk;
import io.quorate.logstore.io.DiskFile;
import io.quorate.logstore.io.DurableFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Prepares the file of the next segment in the background: it is zero-filled and forced under a temporary name. A roll
 * then only writes the header, forces one block and renames the file. If the file is not ready, the roll creates its
 * own.
 */
public final class NextSegment {
    public static final String NAME = "next" + DurableFile.TEMPORARY_SUFFIX;

    private final Disk disk;
    private final Path directory;
    private final Background background;
    private final int writeUnitBytes;
    private final long end;

    // Guarded by the gate.
    private boolean underWay;
    private @Nullable DiskFile ready;

    public NextSegment(Disk disk, Path directory, Background background, LogStoreConfig config, int writeUnitBytes) {
        this.disk = disk;
        this.directory = directory;
        this.background = background;
        this.writeUnitBytes = writeUnitBytes;
        this.end = ZeroFiller.initialEnd(config, writeUnitBytes);
    }

    Path path() {
        return directory.resolve(NAME);
    }

    /** Starts to prepare the file, unless that is running or done. */
    public void prepare() {
        synchronized (background.gate()) {
            if (underWay || ready != null) {
                return;
            }
            underWay = true;
        }
        background.run(this::make);
    }

    private void make() {
        boolean done = false;
        DiskFile file = null;
        try {
            synchronized (background.gate()) {
                if (background.isClosed()) {
                    return;
                }
                file = disk.create(path());
            }
            fill();
            file.force();
            synchronized (background.gate()) {
                if (!background.isClosed()) {
                    ready = file;
                    done = true;
                }
            }
        } catch (IOException e) {
            background.skipped();
        } finally {
            synchronized (background.gate()) {
                underWay = false;
                if (!done && file != null) {
                    abandon(file);
                }
            }
        }
    }

    private void fill() throws IOException {
        try (DiskFile filled = ZeroFiller.openToFill(disk, path(), writeUnitBytes)) {
            for (long at = 0; at < end; at += ZeroFiller.PIECE_BYTES) {
                synchronized (background.gate()) {
                    if (background.isClosed()) {
                        return;
                    }
                    ZeroFiller.fill(filled, at, Math.min(end, at + ZeroFiller.PIECE_BYTES));
                }
            }
        }
    }

    /** Deletes an unfinished file. After a failed force its pages may be lost, so it must never be used. */
    private void abandon(DiskFile file) {
        try {
            file.close();
            if (!background.isClosed()) {
                disk.delete(path());
            }
        } catch (IOException e) {
            background.skipped();
        }
    }

    public void close() throws IOException {
        Optional<DiskFile> unused = take();
        if (unused.isPresent()) {
            unused.get().close();
        }
    }

    /** Hands over the prepared file, still under its temporary name. */
    Optional<DiskFile> take() {
        synchronized (background.gate()) {
            Optional<DiskFile> taken = Optional.ofNullable(ready);
            ready = null;
            return taken;
        }
    }
}
