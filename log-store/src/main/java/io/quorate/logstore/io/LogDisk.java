/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.logstore.io;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/** The disk as one log of {@link OpenLogs} sees it. It tells {@link LogHandles} of every open file and changed name. */
final class LogDisk implements Disk {
    private final Disk disk;
    private final LogHandles handles;

    LogDisk(Disk disk, LogHandles handles) {
        this.disk = disk;
        this.handles = handles;
    }

    @Override
    public Hold hold() throws IOException {
        return handles.hold();
    }

    @Override
    public DiskFile create(Path path) throws IOException {
        return handles.add(path, false, () -> disk.create(path));
    }

    @Override
    public DiskFile open(Path path) throws IOException {
        return handles.add(path, false, () -> disk.open(path));
    }

    @Override
    public DiskFile openDirect(Path path) throws IOException {
        return handles.add(path, true, () -> disk.openDirect(path));
    }

    @Override
    public void rename(Path from, Path to) throws IOException {
        try (Hold held = hold()) {
            disk.rename(from, to);
            handles.nameChanged(from);
            handles.nameChanged(to);
        }
    }

    @Override
    public void delete(Path path) throws IOException {
        try (Hold held = hold()) {
            disk.delete(path);
            handles.nameChanged(path);
        }
    }

    @Override
    public OpenDirectory openDirectory(Path directory) throws IOException {
        return handles.despiteShortage(() -> disk.openDirectory(directory));
    }

    @Override
    public List<String> list(Path directory) throws IOException {
        return handles.despiteShortage(() -> disk.list(directory));
    }

    @Override
    public void forceDirectory(Path directory) throws IOException {
        disk.forceDirectory(directory);
    }

    @Override
    public void createDirectories(Path directory) throws IOException {
        disk.createDirectories(directory);
    }

    @Override
    public int directBlockBytes(Path directory) throws IOException {
        return disk.directBlockBytes(directory);
    }

    @Override
    public long freeBytes(Path directory) throws IOException {
        return disk.freeBytes(directory);
    }

    @Override
    public boolean exists(Path path) throws IOException {
        return disk.exists(path);
    }

    @Override
    public long birth(Path path) throws IOException {
        return disk.birth(path);
    }

    @Override
    public AutoCloseable lock(Path path) throws IOException {
        return disk.lock(path);
    }
}
