/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.disk;

import io.quorate.logstore.StorageException;
import io.quorate.logstore.io.Disk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.regex.Pattern;

/**
 * Remembers the partitions in which an operator has asked to give up records. Each has an empty file in the directory {@code losses},
 * named by its group id. The file stays, because a recovery may take the registry back to a time before the loss. Thread-safe.
 */
public final class LossNotes {
    private static final Pattern NAME = Pattern.compile("[0-9]{1,18}");

    private final Disk disk;
    private final Path directory;
    private final Set<Long> groupIds = new ConcurrentSkipListSet<>();

    /** @throws StorageException if the disk fails */
    public LossNotes(Disk disk, Path dataDirectory) {
        this.disk = disk;
        this.directory = dataDirectory.resolve("losses");
        try {
            disk.list(directory).stream()
                    .filter(NAME.asMatchPredicate())
                    .forEach(name -> groupIds.add(Long.valueOf(name)));
        } catch (IOException e) {
            throw StorageException.of(directory, "cannot be listed", e);
        }
    }

    /** Does not block. */
    public List<Long> groupIds() {
        return List.copyOf(groupIds);
    }

    /**
     * Blocks until the note is durable.
     *
     * @throws StorageException if the disk fails or is full
     */
    public synchronized void add(long groupId) {
        Path path = directory.resolve(Long.toString(groupId));
        try {
            disk.createDirectories(directory);
            if (!disk.exists(path)) {
                disk.create(path).close();
            }
            disk.forceDirectory(directory);
            groupIds.add(groupId);
        } catch (IOException e) {
            throw StorageException.of(path, "cannot be written", e);
        }
    }
}
