/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.logstore.io;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.AccessMode;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;

/**
 * Finds out whether an operation failed because disk space or file handles are short. The JDK has no exception types
 * for that, and the system's error text depends on the locale. So this class probes: if the operation also fails on
 * another file, there is a shortage.
 *
 * <p>A shortage may end before the probe. So an operation is retried at once if the probe succeeds. After
 * {@value #ATTEMPTS} failures, the fault is blamed on the file itself.
 */
final class NioDiskCause {
    private static final int ATTEMPTS = 3;

    /** A file that can always be opened while a handle is free. */
    private static final Path ANY_FILE = Path.of("/dev/null");

    /** The extra space that a write may need for file system metadata. */
    private static final int MARGIN_BYTES = 64 << 10;

    /** With less, an empty file may fail for lack of a block for its directory or for a table of inodes. */
    private static final int ENOUGH_FOR_NAMES_BYTES = 4 << 20;

    private static final String PROBE_SUFFIX = ".room" + DurableFile.TEMPORARY_SUFFIX;

    private NioDiskCause() {}

    interface Operation<T> {
        T run() throws IOException;
    }

    /** See {@link Disk#exists}. The JDK's own method answers "no" to every error. */
    static boolean exists(Path path) throws IOException {
        try {
            path.getFileSystem().provider().checkAccess(path);
            return true;
        } catch (NoSuchFileException e) {
            // Java 25 reports ENOTDIR like this too. A file in the place of a directory is damage, not absence.
            Path parent = path.getParent();
            if (parent != null
                    && exists(parent)
                    && !Files.readAttributes(parent, BasicFileAttributes.class).isDirectory()) {
                throw new FileSystemException(path.toString(), null, "Not a directory");
            }
            return false;
        } catch (FileSystemException e) {
            throw withReason(e);
        }
    }

    /**
     * Runs an operation that opens a file or directory.
     *
     * @throws NoHandleException if nothing else can be opened either
     */
    static <T> T opening(Path path, Operation<T> open) throws IOException {
        for (int attempt = 1; ; attempt++) {
            try {
                return open.run();
            } catch (FileSystemException e) {
                if (hasSpecificType(e)) {
                    throw withReason(e);
                }
                if (!canOpen(ANY_FILE)) {
                    throw new NoHandleException(
                            path + ": no further file can be opened, by this process or on this machine", e);
                }
                if (attempt == ATTEMPTS) {
                    throw e;
                }
            }
        }
    }

    /**
     * Runs an operation that creates or renames a file or directory, and may open it.
     *
     * @throws NoSpaceException if there is no space for a probe file in the same directory either
     * @throws NoHandleException as {@link #opening}
     */
    static <T> T naming(Path path, Operation<T> change) throws IOException {
        for (int attempt = 1; ; attempt++) {
            try {
                return opening(path, change);
            } catch (FileSystemException e) {
                if (hasSpecificType(e)) {
                    throw e;
                }
                if (!hasRoomFor(ByteBuffer.allocate(MARGIN_BYTES), path)) {
                    String inodes = lacksInodesBeside(path, 1) ? " (there are free bytes, but no free inode)" : "";
                    throw new NoSpaceException(e.getMessage() + inodes, e);
                }
                if (attempt == ATTEMPTS) {
                    throw e;
                }
            }
        }
    }

    /**
     * Writes the remaining bytes of {@code source}.
     *
     * @throws NoSpaceException if the bytes do not fit into a probe file either
     */
    static void write(FileChannel channel, ByteBuffer source, long position, Path path) throws IOException {
        long at = position;
        for (int attempt = 1; source.hasRemaining(); ) {
            try {
                at += channel.write(source, at);
            } catch (ClosedChannelException closed) {
                throw NioDisk.named(path, "cannot write", closed);
            } catch (IOException e) {
                String message = path + ": cannot write at " + at + ": " + e.getMessage();
                if (!hasRoomFor(source, path)) {
                    throw new NoSpaceException(message, e);
                }
                if (attempt == ATTEMPTS) {
                    throw new IOException(message, e);
                }
                attempt++;
            }
        }
    }

    /** Whether the exception's type gives the reason. The JDK has subclasses for the most common reasons. */
    private static boolean hasSpecificType(FileSystemException e) {
        return e.getClass() != FileSystemException.class;
    }

    /** Adds the reason to the message. The JDK gives it only by the type, which users do not see. */
    @SuppressWarnings("ReferenceEquality") // It asks whether the exception was replaced.
    private static FileSystemException withReason(FileSystemException e) {
        if (e.getReason() != null) {
            return e;
        }
        FileSystemException explained = e;
        if (e instanceof AccessDeniedException) {
            explained = new AccessDeniedException(e.getFile(), e.getOtherFile(), "permission denied");
        } else if (e instanceof NoSuchFileException) {
            explained = new NoSuchFileException(e.getFile(), e.getOtherFile(), "no such file or directory");
        } else if (e instanceof FileAlreadyExistsException) {
            explained = new FileAlreadyExistsException(e.getFile(), e.getOtherFile(), "there is a file of this name");
        }
        if (explained != e) {
            explained.initCause(e);
        }
        return explained;
    }

    private static boolean canOpen(Path path) {
        try (FileChannel opened = FileChannel.open(path, StandardOpenOption.READ)) {
            return opened.isOpen();
        } catch (FileSystemException e) {
            return hasSpecificType(e);
        } catch (IOException e) {
            return true;
        }
    }

    /**
     * Whether a new file beside {@code path} can hold these bytes and a margin. Writes the real bytes, because some
     * file systems compress. Uses a file, because the count of free bytes ignores quotas.
     */
    private static boolean hasRoomFor(ByteBuffer bytes, Path path) {
        Path probe = path.resolveSibling(path.getFileName() + PROBE_SUFFIX);
        // On Unix the probe is unlinked before the first write, so it is never left behind.
        try (FileChannel file = FileChannel.open(
                probe, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE, StandardOpenOption.DELETE_ON_CLOSE)) {
            long end = (long) bytes.remaining() + MARGIN_BYTES;
            for (long at = 0; at < end; ) {
                for (ByteBuffer piece = bytes.duplicate(); piece.hasRemaining(); ) {
                    at += file.write(piece, at);
                }
            }
            return true;
        } catch (NoSuchFileException | AccessDeniedException e) {
            // These errors do not mean a lack of space.
            return true;
        } catch (IOException e) {
            // A file system that has become read-only, as after a disk fault, is not full either.
            return refusesWrites(path.resolveSibling("."));
        }
    }

    /** Whether this many empty files cannot be created beside {@code path}, although there are free bytes. */
    static boolean lacksInodesBeside(Path path, int files) {
        return path.resolveSibling(".").toFile().getUsableSpace() >= ENOUGH_FOR_NAMES_BYTES
                && refusesFiles(path.resolveSibling(path.getFileName() + PROBE_SUFFIX), files);
    }

    /** Each probe loses its name at once, and keeps its inode while it is open. */
    private static boolean refusesFiles(Path probe, int files) {
        try (FileChannel held = FileChannel.open(
                probe, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE, StandardOpenOption.DELETE_ON_CLOSE)) {
            return held.isOpen() && files > 1 && refusesFiles(probe, files - 1);
        } catch (FileSystemException e) {
            return !hasSpecificType(e) && canOpen(ANY_FILE) && !refusesWrites(probe.resolveSibling("."));
        } catch (IOException e) {
            return false;
        }
    }

    /** Whether the directory is read-only or cannot be looked up. A lack of space causes neither. */
    private static boolean refusesWrites(Path directory) {
        try {
            directory.getFileSystem().provider().checkAccess(directory, AccessMode.WRITE);
            return false;
        } catch (IOException e) {
            return true;
        }
    }
}
