/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.logstore;

import io.quorate.logstore.io.DiskFile;
import io.quorate.logstore.io.NioDisk;
import io.quorate.logstore.io.TamperableDisk;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** The real disk, with a directory as its root. So a test can use the paths that it uses on the simulated disk. */
final class VolumeDisk implements TamperableDisk {
    private final NioDisk disk = new NioDisk();
    private final List<DiskFile> opened = new ArrayList<>();
    private final Path root;
    private final boolean directIo;

    VolumeDisk(Path root, boolean directIo) {
        this.root = root;
        this.directIo = directIo;
    }

    /** These settings, with the kind of writes that this disk is to test. */
    LogStoreConfig adapt(LogStoreConfig config) {
        return new LogStoreConfig(
                config.segmentBytes(), config.zeroAheadBytes(), config.indexIntervalBytes(), directIo);
    }

    private Path real(Path path) {
        return root.resolve(path.getRoot().relativize(path));
    }

    private interface Call<T> {
        T run() throws IOException;
    }

    private static <T> T unchecked(Call<T> call) {
        try {
            return call.run();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private DiskFile noted(DiskFile file) {
        opened.add(file);
        return file;
    }

    @Override
    public byte[] contents(Path path) {
        return unchecked(() -> Files.readAllBytes(real(path)));
    }

    @Override
    public void plant(Path path, byte[] contents) {
        unchecked(() -> {
            try (DiskFile file = exists(path) ? disk.open(real(path)) : disk.create(real(path))) {
                file.write(ByteBuffer.wrap(contents), 0);
                file.truncate(contents.length);
                file.force();
                return path;
            }
        });
    }

    @Override
    public void lose(Path path) {
        unchecked(() -> Files.deleteIfExists(real(path)));
    }

    @Override
    public void crash() {
        reopen();
    }

    /** Closes all files, as the end of a process does. */
    @Override
    public VolumeDisk reopen() {
        return unchecked(() -> {
            for (DiskFile file : opened) {
                file.close();
            }
            opened.clear();
            return this;
        });
    }

    @Override
    public DiskFile create(Path path) throws IOException {
        return noted(disk.create(real(path)));
    }

    @Override
    public DiskFile open(Path path) throws IOException {
        return noted(disk.open(real(path)));
    }

    @Override
    public DiskFile openDirect(Path path) throws IOException {
        return noted(disk.openDirect(real(path)));
    }

    @Override
    public int directBlockBytes(Path directory) throws IOException {
        return disk.directBlockBytes(real(directory));
    }

    @Override
    public boolean exists(Path path) throws IOException {
        return disk.exists(real(path));
    }

    @Override
    public List<String> list(Path directory) {
        return unchecked(() -> disk.list(real(directory)));
    }

    @Override
    public void createDirectories(Path directory) throws IOException {
        disk.createDirectories(real(directory));
    }

    @Override
    public void rename(Path from, Path to) throws IOException {
        disk.rename(real(from), real(to));
    }

    @Override
    public void delete(Path path) throws IOException {
        disk.delete(real(path));
    }

    @Override
    public void forceDirectory(Path directory) throws IOException {
        disk.forceDirectory(real(directory));
    }

    @Override
    public long freeBytes(Path directory) throws IOException {
        return disk.freeBytes(real(directory));
    }

    @Override
    public AutoCloseable lock(Path path) throws IOException {
        return disk.lock(real(path));
    }
}
