/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.logstore;

import io.quorate.logstore.internal.format.IdentityFile;
import io.quorate.logstore.internal.inspect.Findings;
import io.quorate.logstore.internal.journal.JournalFiles;
import io.quorate.logstore.io.Disk;
import io.quorate.logstore.io.LockedException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;

/**
 * Gives read-only access to the {@link DataDirectory} of a stopped node, or to one group in it. It holds a shared lock,
 * so no node can start meanwhile. A directory without a lock file, such as a copy, is read without a lock. Not
 * thread-safe.
 */
public final class DirectoryInspection implements AutoCloseable {
    private static final int MAX_DIGITS = 19;

    private final Disk disk;
    private final Path root;
    private final Optional<AutoCloseable> lock;
    private final Optional<Owner> owner;
    private final Optional<Finding> identityProblem;
    private final TreeSet<Long> groups;
    private final Optional<Journal> journal;

    private DirectoryInspection(
            Disk disk,
            Path root,
            Optional<AutoCloseable> lock,
            Optional<Owner> owner,
            Optional<Finding> identityProblem,
            TreeSet<Long> groups,
            boolean hasJournal) {
        this.disk = disk;
        this.root = root;
        this.lock = lock;
        this.owner = owner;
        this.identityProblem = identityProblem;
        this.groups = groups;
        this.journal = owner.map(known ->
                        new IdentityFile(new StoreIdentity(known.clusterId(), known.nodeId(), 0), 0, hasJournal))
                .map(identity -> Journal.inspect(disk, root, identity));
    }

    /**
     * The cluster and node that a directory belongs to.
     *
     * @param incarnation the disk id; empty if the caller supplied the owner
     */
    public record Owner(String clusterId, int nodeId, Optional<Long> incarnation) {}

    /**
     * Looks for logs at {@code directory}, and locks them.
     *
     * @param directory the absolute path of a data directory, or of one group's directory in it
     * @param assumed the owner to use if the identity is missing or damaged; logs cannot be read without an owner
     * @return empty if {@code directory} is neither kind of directory
     * @throws StorageException if a node uses the directory
     */
    public static Optional<DirectoryInspection> find(Disk disk, Path directory, Optional<Owner> assumed)
            throws IOException {
        Path groups = directory.resolve(DataDirectory.GROUPS);
        if (disk.exists(directory.resolve(IdentityFile.NAME)) || disk.exists(groups)) {
            TreeSet<Long> all = new TreeSet<>();
            disk.list(groups).forEach(name -> groupOf(name).ifPresent(all::add));
            DirectoryInspection whole = open(disk, directory, all, assumed);
            whole.journal.ifPresent(found -> all.addAll(found.groups()));
            return Optional.of(whole);
        }
        Path parent = directory.getParent();
        Path root = parent != null && parent.endsWith(DataDirectory.GROUPS) ? parent.getParent() : null;
        if (root == null || !disk.exists(directory)) {
            return Optional.empty();
        }
        Optional<Long> group = groupOf(directory.getFileName().toString());
        return group.isEmpty()
                ? Optional.empty()
                : Optional.of(open(disk, root, new TreeSet<>(List.of(group.get())), assumed));
    }

    private static Optional<Long> groupOf(String name) {
        boolean isNumber = !name.isEmpty()
                && name.length() <= MAX_DIGITS
                && name.chars().allMatch(c -> c >= '0' && c <= '9')
                && (name.length() == 1 || name.charAt(0) != '0');
        try {
            return isNumber ? Optional.of(Long.parseLong(name)) : Optional.empty();
        } catch (NumberFormatException tooLarge) {
            return Optional.empty();
        }
    }

    private static DirectoryInspection open(Disk disk, Path root, TreeSet<Long> groups, Optional<Owner> assumed)
            throws IOException {
        Optional<AutoCloseable> lock = lock(disk, root);
        Path path = root.resolve(IdentityFile.NAME);
        try {
            IdentityFile found = readIdentity(disk, path);
            Owner owner = new Owner(found.node().clusterId(), found.node().nodeId(), Optional.of(found.diskId()));
            return new DirectoryInspection(
                    disk, root, lock, Optional.of(owner), Optional.empty(), groups, found.hasJournal());
        } catch (StorageException e) {
            Findings findings = new Findings();
            findings.damage(e);
            return new DirectoryInspection(
                    disk,
                    root,
                    lock,
                    assumed,
                    Optional.of(findings.kept().get(0)),
                    groups,
                    disk.exists(JournalFiles.pathOf(root, 0)));
        }
    }

    private static Optional<AutoCloseable> lock(Disk disk, Path root) throws IOException {
        Path path = root.resolve(DataDirectory.LOCK);
        if (!disk.exists(path)) {
            return Optional.empty();
        }
        try {
            return Optional.of(disk.lock(path));
        } catch (LockedException e) {
            throw new StorageException(root, "a node is running on this directory; stop it, or look at a copy", e);
        }
    }

    private static IdentityFile readIdentity(Disk disk, Path path) {
        try {
            if (!disk.exists(path)) {
                throw new CorruptLogException(path, 0, 0, "the identity is missing");
            }
            return IdentityFile.read(disk, path);
        } catch (IOException e) {
            throw StorageException.of(path, "cannot be read", e);
        }
    }

    /** The data directory. */
    public Path root() {
        return root;
    }

    /** Whether this inspection holds a lock that keeps a node from starting. */
    public boolean isLocked() {
        return lock.isPresent();
    }

    /** The owner. Empty if the identity is unusable and no owner was assumed; then no group can be inspected. */
    public Optional<Owner> owner() {
        return owner;
    }

    /** The problem with the identity file, if it has one. */
    public Optional<Finding> identityProblem() {
        return identityProblem;
    }

    /** The torn round and the damaged blocks of the journal, or the reason why a start would refuse it. */
    public List<Finding> journalFindings() {
        Findings refusal = new Findings();
        journal.flatMap(Journal::failure).ifPresent(refusal::damage);
        return refusal.kept().isEmpty() ? journal.map(Journal::findings).orElse(List.of()) : refusal.kept();
    }

    public boolean isJournalDamaged() {
        return journalFindings().stream().anyMatch(found -> found.severity() == Finding.Severity.DAMAGE);
    }

    /** The group ids in ascending order. */
    public List<Long> groups() {
        return List.copyOf(groups);
    }

    /**
     * The log of one of {@link #groups}.
     *
     * @throws IllegalStateException if the {@link #owner} is not known
     */
    public LogInspection group(long id) {
        Owner known =
                owner.orElseThrow(() -> new IllegalStateException(root + ": the owner of the directory is unknown"));
        Path directory = root.resolve(DataDirectory.GROUPS).resolve(Long.toString(id));
        return new LogInspection(
                disk, directory, new StoreIdentity(known.clusterId(), known.nodeId(), id), journal.orElseThrow());
    }

    @Override
    public void close() throws IOException {
        if (lock.isPresent()) {
            try {
                lock.get().close();
            } catch (IOException | RuntimeException e) {
                throw e;
            } catch (Exception e) {
                throw new IOException(root + ": cannot unlock: " + e.getMessage(), e);
            }
        }
    }
}
