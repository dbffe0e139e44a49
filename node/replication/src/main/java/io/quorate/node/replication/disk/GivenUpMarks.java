/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.disk;

import io.quorate.logstore.StorageException;
import io.quorate.logstore.io.Disk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Remembers the groups whose copies on this node gave way to another history, and may have had acknowledged records. Each has
 * an empty file in the directory {@code given-up}:
 *
 * <pre>
 *   GROUP.cut        the copy had records that the new history lacks
 *   GROUP.replaced   the copy could not be compared with the new history
 * </pre>
 *
 * <p>Only a warning depends on these files, and only an operator deletes them. Releases that do not know the directory ignore it.
 * All calls block, and throw a {@link StorageException} if the disk fails or is full.
 */
public final class GivenUpMarks {
    private static final Pattern NAME = Pattern.compile("([0-9]{1,18})\\.(cut|replaced)");

    /** @param isCut false if the copy was replaced */
    public record Mark(long groupId, boolean isCut) {}

    private final Disk disk;
    private final Path directory;

    public GivenUpMarks(Disk disk, Path dataDirectory) {
        this.disk = disk;
        this.directory = dataDirectory.resolve("given-up");
    }

    public Path directory() {
        return directory;
    }

    public List<Mark> list() {
        try {
            return disk.list(directory).stream()
                    .map(NAME::matcher)
                    .filter(Matcher::matches)
                    .map(name -> new Mark(
                            Long.parseLong(name.group(1)), name.group(2).equals("cut")))
                    .toList();
        } catch (IOException e) {
            throw StorageException.of(directory, "cannot be listed", e);
        }
    }

    /** Durably adds the marks that are missing. */
    public void add(List<Mark> marks) {
        if (marks.isEmpty()) {
            return;
        }
        try {
            disk.createDirectories(directory);
            for (Mark mark : marks) {
                Path path = directory.resolve(mark.groupId() + (mark.isCut() ? ".cut" : ".replaced"));
                if (!disk.exists(path)) {
                    disk.create(path).close();
                }
            }
            disk.forceDirectory(directory);
        } catch (IOException e) {
            throw StorageException.of(directory, "cannot be written", e);
        }
    }
}
