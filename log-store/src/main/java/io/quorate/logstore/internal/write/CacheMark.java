/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.logstore.internal.write;

import io.quorate.logstore.io.Disk;
import io.quorate.logstore.io.DurableFile;
import io.quorate.logstore.io.NoHandleException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/**
 * An empty file that exists while a log is written through the operating system's cache. A clean close deletes it.
 *
 * <p>After a failed force, the cache may hold entries that count as written but are not on the disk. The next start
 * bypasses the cache, so its log ends before these entries. But the next write to one of their pages would bring them
 * to the disk, after the new entries. A start that finds this file therefore truncates the segment at its end, which
 * drops those bytes from the cache.
 *
 * <p>The file is never forced, because a power failure also empties the cache. Writing thread only.
 */
public final class CacheMark {
    private static final String NAME = "cached" + DurableFile.TEMPORARY_SUFFIX;

    private final Disk disk;
    private final Path directory;
    private final boolean isNeeded;
    private boolean isSet;

    public CacheMark(Disk disk, Path directory, FrameWriter writer) {
        this.disk = disk;
        this.directory = directory;
        this.isNeeded = writer.blockBytes() == 1 && writer.readBlockBytes() > 0;
    }

    /** Whether the mark is among these file names. */
    public static boolean isIn(List<String> names) {
        return names.contains(NAME);
    }

    /** Creates the mark if the log needs one. Call this before the first entry is written. */
    public void set() throws IOException {
        if (isNeeded && !isSet) {
            Path path = directory.resolve(NAME);
            if (!disk.exists(path)) {
                disk.create(path).close();
            }
            isSet = true;
        }
    }

    /** Deletes the mark. Call this when all writes are forced and no more will follow. */
    public void clear() throws IOException {
        if (isSet) {
            try {
                disk.delete(directory.resolve(NAME));
                isSet = false;
            } catch (NoHandleException shortage) {
                // The mark may stay, as it does after a crash.
            }
        }
    }
}
