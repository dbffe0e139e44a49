/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.testkit;

import io.quorate.logstore.io.Disk;
import io.quorate.logstore.io.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * A disk that can be taken away from a node. It does the part of the operating system when a process is killed: no
 * further call reaches the files, and all open files and locks are closed. Thread-safe.
 */
final class RevocableDisk implements Disk {
    private final Disk disk;
    private final Set<AutoCloseable> open = ConcurrentHashMap.newKeySet();
    private volatile boolean revoked;

    RevocableDisk(Disk disk) {
        this.disk = disk;
    }

    /** Fails all later calls. A call that has begun still ends. */
    void revoke() {
        revoked = true;
    }

    /** Closes everything that the node has left open. Call it when the node's threads have ended. */
    void closeAll() {
        for (AutoCloseable handle : open) {
            try {
                forget(handle).close();
            } catch (Exception failure) {
                throw new IllegalStateException("cannot close a file of the node", failure);
            }
        }
    }

    private <T> T checked(T target) throws IOException {
        if (revoked) {
            throw new IOException("the test has killed this node");
        }
        return target;
    }

    private <T extends AutoCloseable> T remember(T handle) {
        open.add(handle);
        return handle;
    }

    private <T extends AutoCloseable> T forget(T handle) {
        open.remove(handle);
        return handle;
    }

    @Override
    public DiskFile create(Path path) throws IOException {
        return new RevocableFile(remember(checked(disk).create(path)));
    }

    @Override
    public DiskFile open(Path path) throws IOException {
        return new RevocableFile(remember(checked(disk).open(path)));
    }

    @Override
    public DiskFile openDirect(Path path) throws IOException {
        return new RevocableFile(remember(checked(disk).openDirect(path)));
    }

    @Override
    public int directBlockBytes(Path directory) throws IOException {
        return checked(disk).directBlockBytes(directory);
    }

    @Override
    public boolean exists(Path path) throws IOException {
        return checked(disk).exists(path);
    }

    @Override
    public List<String> list(Path directory) throws IOException {
        return checked(disk).list(directory);
    }

    @Override
    public void createDirectories(Path directory) throws IOException {
        checked(disk).createDirectories(directory);
    }

    @Override
    public void rename(Path from, Path to) throws IOException {
        checked(disk).rename(from, to);
    }

    @Override
    public void delete(Path path) throws IOException {
        checked(disk).delete(path);
    }

    @Override
    public void forceDirectory(Path directory) throws IOException {
        checked(disk).forceDirectory(directory);
    }

    @Override
    public long birth(Path path) throws IOException {
        return checked(disk).birth(path);
    }

    @Override
    public long freeBytes(Path directory) throws IOException {
        return checked(disk).freeBytes(directory);
    }

    @Override
    public boolean lacksInodes(Path directory) {
        return disk.lacksInodes(directory);
    }

    @Override
    public AutoCloseable lock(Path path) throws IOException {
        AutoCloseable lock = remember(checked(disk).lock(path));
        return () -> forget(lock).close();
    }

    private final class RevocableFile implements DiskFile {
        private final DiskFile file;

        RevocableFile(DiskFile file) {
            this.file = file;
        }

        @Override
        public int read(ByteBuffer target, long position) throws IOException {
            return checked(file).read(target, position);
        }

        @Override
        public void write(ByteBuffer source, long position) throws IOException {
            checked(file).write(source, position);
        }

        @Override
        public void force() throws IOException {
            checked(file).force();
        }

        @Override
        public long size() throws IOException {
            return checked(file).size();
        }

        @Override
        public void truncate(long size) throws IOException {
            checked(file).truncate(size);
        }

        @Override
        public void close() throws IOException {
            forget(file).close();
        }
    }
}
