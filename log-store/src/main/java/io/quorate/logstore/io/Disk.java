/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.logstore.io;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * The file operations that the store needs. Changes by {@link #create}, {@link #rename} and {@link #delete} are durable
 * only after {@link #forceDirectory} of the parent. Thread-safe.
 *
 * <p>Every {@link IOException} has the path in its message. {@link #create}, {@link #createDirectories},
 * {@link #rename} and {@link DiskFile#write} throw {@link NoSpaceException} on a full file system. A method that opens
 * a file or directory, even to force or list it, throws {@link NoHandleException} if no handle is left; it has then
 * changed nothing.
 */
public interface Disk {
    /** Larger blocks are not worth their padding. */
    int MAX_DIRECT_BLOCK_BYTES = 64 << 10;

    /** Creates a file that must not exist, for reading and writing. */
    DiskFile create(Path path) throws IOException;

    /** Opens an existing file for reading and writing. */
    DiskFile open(Path path) throws IOException;

    /**
     * Finds the block size of direct I/O in {@code directory} with a test write. It is a power of two from 512 to
     * {@value #MAX_DIRECT_BLOCK_BYTES}, or 0 if the file system has no direct I/O.
     *
     * @throws IOException if the disk fails; that never counts as "no direct I/O"
     * @throws NoSpaceException if the disk is full and the directory has no file that could be read instead
     */
    int directBlockBytes(Path directory) throws IOException;

    /**
     * Opens an existing file for direct I/O, which bypasses the operating system's cache. Writes need much less
     * processor time, and other handles see them. Reads return the bytes on the disk.
     *
     * <p>Buffers must be direct. Their addresses, and all positions and sizes, must be multiples of
     * {@link #directBlockBytes}. Reads and writes throw {@link IllegalArgumentException} otherwise. A read is short only
     * at the end of the file, which may be inside a block.
     *
     * @throws IOException also if {@link #directBlockBytes} is 0
     */
    DiskFile openDirect(Path path) throws IOException;

    /**
     * Whether there is a file or directory of this name.
     *
     * @throws IOException if the file system cannot tell. A failed look-up never counts as "no"
     */
    boolean exists(Path path) throws IOException;

    /** File names (not paths) in a directory, sorted; empty if the directory does not exist. */
    List<String> list(Path directory) throws IOException;

    /** The size of a file; empty for a directory. This default takes an empty directory for a file, and so fails. */
    default OptionalLong fileBytes(Path path) throws IOException {
        if (!list(path).isEmpty()) {
            return OptionalLong.empty();
        }
        try (DiskFile file = open(path)) {
            return OptionalLong.of(file.size());
        }
    }

    /** Creates the directory and its missing parents, and makes their names durable. */
    void createDirectories(Path directory) throws IOException;

    /**
     * Gives a directory the mode 0700 if every user of the machine could enter it. If it or its parent admits only a group,
     * somebody has chosen that, and it stays.
     */
    default void closeToOthers(Path directory) throws IOException {
        // Only a real file system has other users.
    }

    /** Renames a file atomically, and replaces the target if it exists. A directory can get an unused name. */
    void rename(Path from, Path to) throws IOException;

    /** Deletes a file or an empty directory. */
    void delete(Path path) throws IOException;

    void forceDirectory(Path directory) throws IOException;

    /** Opens a directory that is about to be changed, to force it afterwards. */
    default OpenDirectory openDirectory(Path directory) throws IOException {
        return new OpenDirectory() {
            @Override
            public void force() throws IOException {
                forceDirectory(directory);
            }

            @Override
            public void close() {
                // Nothing is open.
            }
        };
    }

    /**
     * The creation time of a file, in nanoseconds of the file system's clock. It never changes, and a copy gets a new
     * one even if its attributes are copied. This call may change the file's modification time.
     *
     * @return 0 if the creation time is unknown
     */
    default long birth(Path path) throws IOException {
        return 0;
    }

    /** Keeps files open until it is closed. Close it exactly once. */
    interface Hold extends AutoCloseable {
        @Override
        void close();
    }

    /**
     * Keeps the handles of this disk ready for use. A disk from {@link OpenLogs} closes unused files and opens them
     * again on demand. A change of several steps takes a hold first, so that it cannot run out of handles halfway.
     *
     * @throws NoHandleException if the files cannot be opened again; nothing has changed
     */
    default Hold hold() throws IOException {
        return () -> {};
    }

    /** Bytes that can still be written to the file system of {@code directory}. */
    long freeBytes(Path directory) throws IOException;

    /**
     * Whether the file system of {@code directory} has free bytes, but too few inodes for new files. Java cannot count
     * inodes, so this is false until the creation of a file has failed.
     */
    default boolean lacksInodes(Path directory) {
        return false;
    }

    /** The counters of the device that holds {@code directory}; empty if they are not to be had. */
    default Optional<DeviceCounters> counters(Path directory) throws IOException {
        return Optional.empty();
    }

    /**
     * Takes an exclusive lock, held until closed or until the process dies.
     *
     * @throws LockedException if the file is already locked
     */
    AutoCloseable lock(Path path) throws IOException;
}
