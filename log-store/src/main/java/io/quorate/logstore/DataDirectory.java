/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.logstore;

import io.quorate.logstore.internal.format.IdentityFile;
import io.quorate.logstore.internal.journal.JournalFiles;
import io.quorate.logstore.internal.journal.SetAside;
import io.quorate.logstore.io.Disk;
import io.quorate.logstore.io.DurableFile;
import io.quorate.logstore.io.LockedException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/**
 * A node's data directory. Opening it checks its owner and locks it against other processes.
 * <pre>
 * LOCK            locked while a node runs
 * IDENTITY        cluster, node and disk id, and whether there is a journal
 * journal/        the newest terms, votes and entries of all groups, see {@link Journal}
 * STAMPS          the starts on this directory, see {@link Stamps}
 * ORIGINAL-…      tells the directory from a copy, see {@code OriginalFile}
 * groups/&lt;id&gt;/    the log of one group, see {@link LogStore}
 * bases/&lt;id&gt;/     the records of a partition below the start of its log
 * set-aside/      logs and journals that are out of use, see {@link Journal#setAside}
 * </pre>
 *
 * <p>The disk id ({@link #incarnation}) distinguishes this directory from one that the same node has lost. A node with
 * a new disk has forgotten its votes, so the others must not mistake it for the old voter (promise P10). Thread-safe
 * once open.
 */
public final class DataDirectory implements AutoCloseable {
    /** The name of the directory with the logs and journals that are out of use. */
    public static final String SET_ASIDE = SetAside.DIRECTORY;

    /** The name of the file that every data directory has. */
    public static final String IDENTITY = IdentityFile.NAME;

    /** The name of the file that is locked while the directory is open. */
    public static final String LOCK = "LOCK";

    static final String GROUPS = "groups";

    private final Path root;
    private final AutoCloseable lock;
    private final long incarnation;
    private final boolean created;
    private final Stamps stamps;

    private DataDirectory(Path root, AutoCloseable lock, long incarnation, boolean created, Stamps stamps) {
        this.root = root;
        this.lock = lock;
        this.incarnation = incarnation;
        this.created = created;
        this.stamps = stamps;
    }

    /**
     * Creates or opens the directory and locks it.
     *
     * @param newIncarnation a random disk id; used only if the directory is new
     * @throws StorageException if another process uses the directory (the cause is a {@link LockedException}), if it
     *     belongs to another node or cluster (there is no cause), or if the operating system reports an error (the
     *     cause is that error)
     * @throws CorruptLogException if the identity is damaged, or missing although there is data
     */
    public static DataDirectory open(Disk disk, Path root, String clusterId, int nodeId, long newIncarnation) {
        IdentityFile wanted = new IdentityFile(new StoreIdentity(clusterId, nodeId, 0), newIncarnation, false);
        try {
            disk.createDirectories(root);
            disk.createDirectories(root.resolve(GROUPS));
            AutoCloseable lock = lock(disk, root);
            boolean done = false;
            try {
                boolean isNew = !disk.exists(root.resolve(IdentityFile.NAME));
                if (isNew) {
                    create(disk, root, wanted);
                }
                IdentityFile found = IdentityFile.read(disk, root.resolve(IdentityFile.NAME));
                found.checkIs(wanted, root);
                // An earlier process may have died after it created a file here and before it forced the directory.
                disk.forceDirectory(root);
                DataDirectory opened = new DataDirectory(root, lock, found.diskId(), isNew, Stamps.open(disk, root));
                done = true;
                return opened;
            } finally {
                if (!done) {
                    release(lock, root);
                }
            }
        } catch (IOException e) {
            throw StorageException.of(root, "cannot open the data directory", e);
        }
    }

    /**
     * Checks the owner as {@link #open} does, but changes and locks nothing. A directory without an identity passes.
     *
     * @throws StorageException if the directory belongs to another node or cluster, or its identity cannot be read
     */
    public static void checkOwner(Disk disk, Path root, String clusterId, int nodeId) {
        try {
            if (disk.exists(root.resolve(IDENTITY))) {
                IdentityFile.read(disk, root.resolve(IDENTITY))
                        .checkIs(new IdentityFile(new StoreIdentity(clusterId, nodeId, 0), 0, false), root);
            }
        } catch (IOException e) {
            throw StorageException.of(root, "cannot open the data directory", e);
        }
    }

    private static AutoCloseable lock(Disk disk, Path root) throws IOException {
        try {
            return disk.lock(root.resolve(LOCK));
        } catch (LockedException e) {
            throw new StorageException(root, "cannot lock the data directory; another node may be using it", e);
        }
    }

    private static void create(Disk disk, Path root, IdentityFile identity) throws IOException {
        List<String> groups = disk.list(root.resolve(GROUPS));
        if (!groups.isEmpty()) {
            throw new CorruptLogException(
                    root.resolve(IdentityFile.NAME),
                    0,
                    0,
                    "the identity is missing, but the directory has data of " + groups.size() + " groups");
        }
        if (disk.exists(JournalFiles.pathOf(root, 0)) || disk.exists(JournalFiles.pathOf(root, 1))) {
            // A new identity has no journal. The next journal would replace this one, which may hold whole logs.
            throw new CorruptLogException(
                    root.resolve(IdentityFile.NAME), 0, 0, "the identity is missing, but the directory has a journal");
        }
        DurableFile.replace(disk, root.resolve(IdentityFile.NAME), identity.encode());
    }

    public Path root() {
        return root;
    }

    /** The disk id: a random number that this directory got when it was created. */
    public long incarnation() {
        return incarnation;
    }

    /** Whether {@link #open} created the directory. */
    public boolean isNew() {
        return created;
    }

    /** The record of the starts on this directory, which also tells whether it is a copy. */
    public Stamps stamps() {
        return stamps;
    }

    /** The directory of a group's log. This call does not create it. */
    public Path groupDirectory(long groupId) {
        return groupDirectory(root, groupId);
    }

    /** The directory with the records below the start of a group's log. It is set aside together with the log. */
    public static Path baseDirectory(Path root, long groupId) {
        return SetAside.baseOf(root, groupDirectory(root, groupId));
    }

    /** The file that says how far a group's base reaches. It too is set aside together with the log. */
    public static Path floorFile(Path root, long groupId) {
        return SetAside.floorOf(root, groupDirectory(root, groupId));
    }

    static Path groupDirectory(Path root, long groupId) {
        if (groupId < 0) {
            throw new IllegalArgumentException("group " + groupId);
        }
        return root.resolve(GROUPS).resolve(Long.toString(groupId));
    }

    /** Releases the lock. */
    @Override
    public void close() {
        release(lock, root);
    }

    private static void release(AutoCloseable lock, Path root) {
        try {
            lock.close();
        } catch (Exception e) {
            throw new StorageException(root, "cannot unlock", e);
        }
    }
}
