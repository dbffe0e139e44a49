/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.bucket;

import static java.util.Objects.requireNonNull;

import io.quorate.logstore.io.Disk;
import io.quorate.logstore.io.DiskFile;
import io.quorate.logstore.io.NoSpaceException;
import io.quorate.node.api.ArchiveTrouble.Kind;
import io.quorate.node.replication.base.Shelf;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.ByteBuffer;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.function.LongSupplier;

/**
 * A bucket in a directory, which several nodes may share. It never creates that directory: an archive whose mount is absent
 * must not land on the node's own disk. The deadlines are those of the disks, which report one as an
 * {@link InterruptedIOException}.
 */
public final class DirectoryBucket implements Bucket {
    private static final int COPY_BYTES = 1 << 20;

    /** Another node may remove a folder that it has emptied, just as this one begins an upload there. */
    private static final int CREATIONS = 5;

    private final Path root;
    private final Disk disk;
    private final Disk readOnly;
    private final LongSupplier random;

    /** The folders in the root from which an object was read. A mount that ends leaves the root, but not these. */
    private final Set<Path> read = new ConcurrentSkipListSet<>();

    /**
     * @param readOnly opens the objects, so that a restore needs no right to write
     * @param random keeps the temporary files of all nodes apart; any thread
     */
    public DirectoryBucket(Path root, Disk disk, Disk readOnly, LongSupplier random) {
        this.root = root;
        this.disk = disk;
        this.readOnly = readOnly;
        this.random = random;
    }

    @Override
    public String url() {
        return root.toString();
    }

    @Override
    public Shelf.Upload put(String key) {
        Path temporary = root.resolve(key + "." + HexFormat.of().toHexDigits(random.getAsLong()) + ".tmp");
        return call(key, "cannot write", () -> {
            for (int attempt = 1; ; attempt++) {
                requireRoot();
                requireMount(key);
                try {
                    // Each level is forced, because the node that has created it may not have done so yet.
                    for (int slash = key.indexOf('/'); slash >= 0; slash = key.indexOf('/', slash + 1)) {
                        disk.createDirectories(root.resolve(key.substring(0, slash)));
                    }
                    closeToOthers(key);
                    return new Writing(key, temporary, disk.create(temporary));
                } catch (NoSuchFileException | FileAlreadyExistsException removed) {
                    if (attempt == CREATIONS) {
                        throw removed;
                    }
                }
            }
        });
    }

    @Override
    public byte[] get(String key, long position, int length) {
        return call(key, "cannot read", () -> {
            try (DiskFile file = readOnly.open(root.resolve(key))) {
                ByteBuffer bytes = ByteBuffer.allocate((int) Math.max(0, Math.min(length, file.size() - position)));
                if (file.read(bytes, position) < bytes.capacity()) {
                    throw new IOException("the file is shorter than its size");
                }
                read.add(topOf(key));
                return bytes.array();
            } catch (NoSuchFileException missing) {
                requireRoot();
                // A former folder that was removed leaves others. A missing receipt tells a node of a lost folder.
                if (!key.contains("/" + BucketShelf.RECEIPTS + "/")
                        && disk.list(root).isEmpty()) {
                    requireMount(key);
                }
                throw new BucketException(Kind.MISSING, key, "is missing in " + root, null);
            }
        });
    }

    @Override
    public List<Entry> list(String folder, String after) {
        return call(folder, "cannot list", () -> {
            List<Entry> entries = new ArrayList<>();
            for (String name : disk.list(root.resolve(folder))) {
                try {
                    if ((name + "/").compareTo(after) > 0) {
                        OptionalLong bytes = disk.fileBytes(root.resolve(folder + name));
                        entries.add(new Entry(bytes.isPresent() ? name : name + "/", bytes.orElse(0)));
                    }
                } catch (NoSuchFileException gone) {
                    // It was deleted or renamed since the directory was read.
                }
            }
            requireRoot();
            // A leader would take an empty folder for a new archive. Those who list receipts expect that they may be
            // gone.
            if (entries.isEmpty() && after.isEmpty()) {
                requireMount(folder);
            }
            return entries.stream()
                    .filter(entry -> entry.name().compareTo(after) > 0)
                    .sorted(Comparator.comparing(Entry::name))
                    .toList();
        });
    }

    @Override
    public void copy(String fromKey, String toKey) {
        try (Shelf.Upload copy = put(toKey)) {
            byte[] piece;
            long position = 0;
            do {
                piece = get(fromKey, position, COPY_BYTES);
                copy.write(ByteBuffer.wrap(piece));
                position += piece.length;
            } while (piece.length == COPY_BYTES);
            copy.commit();
        }
    }

    @Override
    public void delete(List<String> keys) {
        call(keys.isEmpty() ? "" : keys.get(0), "cannot delete", () -> {
            Set<Path> folders = new TreeSet<>();
            for (String key : keys) {
                deleteIfThere(root.resolve(key));
                folders.add(folderOf(root.resolve(key)));
            }
            for (Path folder : folders) {
                settle(folder);
            }
            return requireRoot();
        });
    }

    @Override
    public void close() {
        // Each call closes its own files.
    }

    private void deleteIfThere(Path path) throws IOException {
        try {
            disk.delete(path);
        } catch (NoSuchFileException gone) {
            // Another node was first.
        }
    }

    /** Makes the deletions in a folder durable. A folder goes with its last object, as in S3. */
    private void settle(Path folder) throws IOException {
        try {
            disk.forceDirectory(folder);
            for (Path empty = folder; !empty.equals(root); empty = folderOf(empty)) {
                // The folder may be a link, which Linux deletes whatever is behind it.
                if (!disk.list(empty).isEmpty()) {
                    return;
                }
                deleteIfThere(empty);
                read.remove(empty);
            }
        } catch (NoSuchFileException | DirectoryNotEmptyException settled) {
            // The folder is gone, or still in use.
        }
    }

    /** The folder of a cluster has its records, and the hashes of its passwords. The root may serve others too. */
    private void closeToOthers(String key) throws IOException {
        try {
            if (key.contains("/")) {
                disk.closeToOthers(topOf(key));
            }
        } catch (NoSuchFileException removed) {
            throw removed;
        } catch (FileSystemException refused) {
            throw new BucketException(
                    Kind.REFUSING,
                    key,
                    "cannot write in " + root + ": every user of this machine could read it, and " + topOf(key)
                            + " cannot be given the mode 0700",
                    "run `chmod o-rwx` on the directory, or mount it with such a mode",
                    refused);
        }
    }

    private Path topOf(String key) {
        return root.resolve(key.substring(0, key.indexOf('/') + 1));
    }

    private static Path folderOf(Path path) {
        return requireNonNull(path.getParent());
    }

    private Path requireRoot() throws IOException {
        if (!disk.exists(root)) {
            throw new IOException("the directory does not exist; create or mount it");
        }
        return root;
    }

    private void requireMount(String key) throws IOException {
        if (read.contains(topOf(key)) && !disk.exists(topOf(key))) {
            throw new IOException("the folder " + topOf(key) + " is gone; mount the directory again");
        }
    }

    private interface Work<T> {
        T run() throws IOException;
    }

    private <T> T call(String key, String what, Work<T> work) {
        try {
            return work.run();
        } catch (AccessDeniedException denied) {
            throw new BucketException(
                    Kind.REFUSING,
                    key,
                    what + " in " + root + ": permission denied",
                    "check the owner and mode of the directory and of all in it; this user must be allowed to read,"
                            + " and a node's user also to write",
                    null);
        } catch (IOException fault) {
            Kind kind = fault instanceof NoSpaceException
                    ? Kind.FULL
                    : fault instanceof InterruptedIOException ? Kind.SLOW : Kind.ABSENT;
            throw new BucketException(kind, key, what + " in " + root, fault);
        }
    }

    private final class Writing implements Shelf.Upload {
        private final String key;
        private final Path temporary;
        private final DiskFile file;
        private long position;
        private boolean isCommitted;

        Writing(String key, Path temporary, DiskFile file) {
            this.key = key;
            this.temporary = temporary;
            this.file = file;
        }

        @Override
        public void write(ByteBuffer bytes) {
            // A write that has passed its deadline may go on, and must not move the caller's buffer then.
            ByteBuffer own = bytes.slice();
            bytes.position(bytes.limit());
            position = call(key, "cannot write", () -> {
                file.write(own, position);
                return position + own.capacity();
            });
        }

        @Override
        public void commit() {
            isCommitted = call(key, "cannot write", () -> {
                file.force();
                // Some mounts store a file only when it is closed.
                file.close();
                disk.rename(temporary, root.resolve(key));
                disk.forceDirectory(folderOf(temporary));
                return true;
            });
        }

        @Override
        public void close() {
            try {
                if (!isCommitted) {
                    file.close();
                    deleteIfThere(temporary);
                    settle(folderOf(temporary));
                }
            } catch (IOException left) {
                // A list shows the remains, and a later deletion takes them.
            }
        }
    }
}
