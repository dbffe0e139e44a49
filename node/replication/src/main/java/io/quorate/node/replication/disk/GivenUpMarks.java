/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.disk;

import io.quorate.logstore.DiskFullException;
import io.quorate.logstore.StorageException;
import io.quorate.logstore.io.Disk;
import io.quorate.node.replication.group.GroupName;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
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
 *
 * <p>A replica calls {@link #note} when it decides to give way, and {@link #saveBeforeCut} in the task that changes its log. So no
 * crash leaves a changed log without its mark. Any thread may call. Calls that block throw a {@link StorageException} if the disk
 * fails or is full.
 */
public final class GivenUpMarks {
    private static final Pattern NAME = Pattern.compile("([0-9]{1,18})\\.(cut|replaced)");

    /** @param isCut false if the copy was replaced */
    public record Mark(long groupId, boolean isCut) {}

    private final Disk disk;
    private final Path directory;

    // The sets have their own locks, because that of this object is held while the disk works.
    private final Set<Mark> unsaved = Collections.synchronizedSet(new LinkedHashSet<>());
    private final Set<Mark> known = Collections.synchronizedSet(new LinkedHashSet<>());

    public GivenUpMarks(Disk disk, Path dataDirectory) {
        this.disk = disk;
        this.directory = dataDirectory.resolve("given-up");
    }

    public Path directory() {
        return directory;
    }

    /** Adds a mark in memory, unless it is for the registry. Does not block. */
    public void note(Mark mark) {
        if (mark.groupId() != GroupName.METADATA.groupId()) {
            unsaved.add(mark);
            known.add(mark);
        }
    }

    /** The marks that the last {@link #saveAndList} has found, and those that were noted since. Does not block. */
    public List<Mark> known() {
        return List.copyOf(known);
    }

    /** Makes the group's marks durable. Blocks only if it has an unsaved one. */
    public void saveBeforeCut(long groupId) {
        if (unsaved.contains(new Mark(groupId, true)) || unsaved.contains(new Mark(groupId, false))) {
            try {
                save(any -> true); // After a restore, one force serves many groups.
            } catch (DiskFullException full) {
                save(mark -> mark.groupId() == groupId); // This cut may make room for the others.
            }
        }
    }

    /** Makes all marks durable, and forgets those that an operator has deleted. Blocks. */
    public synchronized void saveAndList() {
        save(any -> true);
        Set<Mark> found = new LinkedHashSet<>(list());
        known.addAll(found);
        known.removeIf(mark -> !found.contains(mark) && !unsaved.contains(mark));
    }

    private List<Mark> list() {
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

    private synchronized void save(Predicate<Mark> which) {
        List<Mark> marks = List.copyOf(unsaved).stream().filter(which).toList();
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
            marks.forEach(unsaved::remove);
        } catch (IOException e) {
            throw StorageException.of(directory, "cannot be written", e);
        }
    }
}
