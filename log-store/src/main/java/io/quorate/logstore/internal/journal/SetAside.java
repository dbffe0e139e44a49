/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.logstore.internal.journal;

import static java.util.Objects.requireNonNull;

import io.quorate.logstore.internal.format.IdentityFile;
import io.quorate.logstore.io.Disk;
import io.quorate.logstore.io.DurableFile;
import io.quorate.logstore.io.OpenDirectory;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * Keeps files that the node must not use any more, but that may have the only copy of records. They move to a new
 * directory in {@value #DIRECTORY}, which no node reads or deletes. Each call can be repeated after a failure.
 */
public final class SetAside {
    public static final String DIRECTORY = "set-aside";

    /** The name of a lost journal's directory from the first change of a salvage to its end. */
    private static final String LOST_JOURNAL = JournalFiles.DIRECTORY + ".lost";

    private SetAside() {}

    /** @param files the directory of a log */
    public static Path baseOf(Path root, Path files) {
        return root.resolve("bases").resolve(String.valueOf(files.getFileName()));
    }

    public static Path floorOf(Path root, Path files) {
        return root.resolve("stays").resolve(files.getFileName() + ".floor");
    }

    /**
     * Moves the files of a closed log and of its base, and copies its part of the journal. The result has the layout of a data
     * directory with this one log, so that the tools can read it.
     *
     * @param files the directory of the log; it need not exist
     */
    public static Path log(Disk disk, Path root, IdentityFile owner, Path files, Optional<JournaledLog> journaled)
            throws IOException {
        Path target = unused(disk, root, "group-" + files.getFileName(), IdentityFile.NAME);
        Path moved = target.resolve(root.relativize(files));
        disk.createDirectories(requireNonNull(moved.getParent()));
        // Another disk id, so that no peer takes a node on this directory for the old one.
        IdentityFile identity = new IdentityFile(owner.node(), ~owner.diskId(), journaled.isPresent());
        boolean hasTwoBases = !disk.list(baseOf(target, files)).isEmpty() && disk.exists(baseOf(root, files));
        if (hasTwoBases || (!disk.list(moved).isEmpty() && disk.exists(files))) {
            // An earlier attempt has moved the files, and the group has got new ones since. Both are kept.
            DurableFile.replace(disk, target.resolve(IdentityFile.NAME), identity.encode());
            return log(disk, root, owner, files, journaled);
        }
        if (journaled.isPresent()) {
            JournalFiles.writeCopy(
                    disk, target, identity, List.of(journaled.get().updateAfter(0)));
        }
        // If a crash comes between these, the floor shows that the log lacks its base.
        moveIfPresent(disk, baseOf(root, files), baseOf(target, files));
        move(disk, files, moved);
        moveIfPresent(disk, floorOf(root, files), floorOf(target, files));
        DurableFile.replace(disk, target.resolve(IdentityFile.NAME), identity.encode());
        return target;
    }

    /** Whether {@link #log} has moved some of these files, and has not finished. Until its first move, the log is whole. */
    public static boolean isUnfinished(Disk disk, Path root, Path files) throws IOException {
        Path target = unused(disk, root, "group-" + files.getFileName(), IdentityFile.NAME);
        return disk.exists(baseOf(target, files)) || disk.exists(target.resolve(root.relativize(files)));
    }

    /**
     * Reverses {@link #log} for a directory that has no journal any more, and deletes what is left of it.
     *
     * @param files where the log belongs; it has no other files there, unless an earlier call has moved them
     */
    public static void takeBack(Disk disk, Path root, Path kept, Path files) throws IOException {
        Path moved = kept.resolve(root.relativize(files));
        Path groups = requireNonNull(moved.getParent());
        if (disk.exists(groups)) {
            if (disk.exists(moved) && disk.list(moved).isEmpty()) {
                disk.delete(moved);
            }
            move(disk, moved, files);
        }
        moveIfPresent(disk, floorOf(kept, files), floorOf(root, files));
        moveIfPresent(disk, baseOf(kept, files), baseOf(root, files));
        Path journal = kept.resolve(JournalFiles.DIRECTORY);
        for (Path directory : List.of(journal, kept)) {
            if (disk.exists(directory)) {
                for (String name : disk.list(directory)) {
                    disk.delete(directory.resolve(name));
                }
                disk.forceDirectory(directory);
            }
        }
        if (disk.exists(kept)) {
            disk.delete(kept);
        }
        disk.forceDirectory(root.resolve(DIRECTORY));
    }

    /** The directory with the files of a lost journal, before or after {@link #beginJournal}. It need not exist. */
    static Path lostJournal(Disk disk, Path root) throws IOException {
        return root.resolve(disk.list(root.resolve(LOST_JOURNAL)).isEmpty() ? JournalFiles.DIRECTORY : LOST_JOURNAL);
    }

    /** Durably renames a closed journal, so that every start finds it missing. */
    public static void beginJournal(Disk disk, Path root) throws IOException {
        move(disk, root.resolve(JournalFiles.DIRECTORY), root.resolve(LOST_JOURNAL));
    }

    /** Moves the files of a closed journal. */
    public static Path journal(Disk disk, Path root) throws IOException {
        Path target = unused(disk, root, JournalFiles.DIRECTORY, "");
        disk.createDirectories(root.resolve(DIRECTORY));
        move(disk, lostJournal(disk, root), target);
        return target;
    }

    /** @param writtenLast a directory without this file was left unfinished, and is used again */
    private static Path unused(Disk disk, Path root, String name, String writtenLast) throws IOException {
        for (int number = 1; ; number++) {
            Path path = root.resolve(DIRECTORY).resolve(name + "-" + number);
            if (!disk.exists(path.resolve(writtenLast))) {
                return path;
            }
        }
    }

    /** An earlier attempt may have renamed it, and not forced the directories. */
    private static void moveIfPresent(Disk disk, Path from, Path to) throws IOException {
        if (disk.exists(from) || (disk.exists(to) && disk.exists(requireNonNull(from.getParent())))) {
            disk.createDirectories(requireNonNull(to.getParent()));
            move(disk, from, to);
        }
    }

    private static void move(Disk disk, Path from, Path to) throws IOException {
        try (OpenDirectory source = disk.openDirectory(requireNonNull(from.getParent()));
                OpenDirectory target = disk.openDirectory(requireNonNull(to.getParent()))) {
            if (disk.exists(from)) {
                disk.rename(from, to);
            }
            target.force();
            source.force();
        }
    }
}
