/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.logstore.io;

import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.MappedByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.ReadableByteChannel;
import java.nio.channels.SeekableByteChannel;
import java.nio.channels.WritableByteChannel;
import java.nio.file.AccessMode;
import java.nio.file.CopyOption;
import java.nio.file.DirectoryStream;
import java.nio.file.FileStore;
import java.nio.file.FileSystem;
import java.nio.file.FileSystemException;
import java.nio.file.LinkOption;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.PathMatcher;
import java.nio.file.StandardOpenOption;
import java.nio.file.WatchService;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.FileAttributeView;
import java.nio.file.attribute.UserPrincipalLookupService;
import java.nio.file.spi.FileSystemProvider;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Wraps the real file system as a small volume with German error messages. Its exceptions have no specific type, and
 * the text that Linux gives with {@code LC_ALL=de_DE.UTF-8}. Not thread-safe.
 */
final class GermanFileSystem extends FileSystem {
    private static final String NO_SPACE = "Auf dem Gerät ist kein Speicherplatz mehr verfügbar";
    private static final String BROKEN = "Eingabe-/Ausgabefehler";
    private static final String READ_ONLY = "Das Dateisystem ist nur lesbar";

    private final Provider provider = new Provider();

    private long freeBytes = Long.MAX_VALUE;

    /** How many more files and directories can be created. */
    private long freeNames = Long.MAX_VALUE;

    private boolean readOnly;
    private boolean hasDirectIo = true;
    private Predicate<Path> broken = path -> false;
    private Predicate<Path> unknown = path -> false;
    private Runnable beforeCreatingDirectory = () -> {};
    private Runnable onFailure = () -> {};

    Path on(Path real) {
        return (Path) Proxy.newProxyInstance(
                GermanFileSystem.class.getClassLoader(), new Class<?>[] {Path.class}, (proxy, method, args) -> {
                    if (method.getName().equals("getFileSystem")) {
                        return this;
                    }
                    Object[] known = args == null ? new Object[0] : args.clone();
                    for (int i = 0; i < known.length; i++) {
                        known[i] = known[i] instanceof Path path ? real(path) : known[i];
                    }
                    try {
                        Object result = method.invoke(real, known);
                        return result instanceof Path path ? on(path) : result;
                    } catch (InvocationTargetException e) {
                        throw e.getCause();
                    }
                });
    }

    private static Path real(Path path) {
        return Path.of(path.toString());
    }

    void leaveBytes(long bytes) {
        freeBytes = bytes;
    }

    void leaveNames(long names) {
        freeNames = names;
    }

    /** Rejects all further changes, as after a disk fault. */
    void becomeReadOnly() {
        readOnly = true;
    }

    void refuseDirectIo() {
        hasDirectIo = false;
    }

    /** Writes to these files fail, however much room there is. */
    void breakFiles(Predicate<Path> which) {
        broken = which;
    }

    /** Look-ups of these names fail, and so does reading them as directories. */
    void breakLookUps(Predicate<Path> which) {
        unknown = which;
    }

    /** Stands for another thread that acts just before a directory is created. */
    void beforeCreatingDirectory(Runnable action) {
        beforeCreatingDirectory = action;
    }

    private Path lookUp(Path path) throws FileSystemException {
        if (unknown.test(real(path))) {
            throw failed(new FileSystemException(path.toString(), null, BROKEN));
        }
        return real(path);
    }

    /** Runs right after an operation has failed. */
    void whenItFails(Runnable action) {
        onFailure = action;
    }

    private <E extends IOException> E failed(E failure) {
        onFailure.run();
        return failure;
    }

    private void takeName(Path path) throws FileSystemException {
        if (readOnly) {
            throw failed(new FileSystemException(path.toString(), null, READ_ONLY));
        }
        if (freeNames == 0) {
            throw failed(new FileSystemException(path.toString(), null, NO_SPACE));
        }
        freeNames--;
    }

    private final class Channel extends FileChannel {
        private final FileChannel file;
        private final Path path;
        private final boolean deleted;
        private long taken;

        Channel(FileChannel file, Path path, boolean deleted) {
            this.file = file;
            this.path = path;
            this.deleted = deleted;
        }

        @Override
        public int write(ByteBuffer source, long position) throws IOException {
            if (readOnly) {
                throw failed(new IOException(READ_ONLY));
            }
            if (broken.test(path)) {
                throw failed(new IOException(BROKEN));
            }
            long fits = Math.min(source.remaining(), Math.max(0, file.size() - position) + freeBytes);
            if (fits == 0) {
                throw failed(new IOException(NO_SPACE));
            }
            long before = file.size();
            ByteBuffer part = source.duplicate().limit(source.position() + (int) fits);
            int count = file.write(part, position);
            source.position(source.position() + count);
            freeBytes -= file.size() - before;
            taken += file.size() - before;
            return count;
        }

        @Override
        public int read(ByteBuffer target, long position) throws IOException {
            return file.read(target, position);
        }

        @Override
        public long size() throws IOException {
            return file.size();
        }

        @Override
        public void force(boolean metaData) throws IOException {
            file.force(metaData);
        }

        @Override
        protected void implCloseChannel() throws IOException {
            file.close();
            if (deleted) {
                freeBytes += taken;
                freeNames++;
            }
        }

        @Override
        public FileChannel truncate(long size) {
            throw new UnsupportedOperationException();
        }

        @Override
        public int read(ByteBuffer target) {
            throw new UnsupportedOperationException();
        }

        @Override
        public long read(ByteBuffer[] targets, int offset, int length) {
            throw new UnsupportedOperationException();
        }

        @Override
        public int write(ByteBuffer source) {
            throw new UnsupportedOperationException();
        }

        @Override
        public long write(ByteBuffer[] sources, int offset, int length) {
            throw new UnsupportedOperationException();
        }

        @Override
        public long position() {
            throw new UnsupportedOperationException();
        }

        @Override
        public FileChannel position(long newPosition) {
            throw new UnsupportedOperationException();
        }

        @Override
        public long transferTo(long position, long count, WritableByteChannel target) {
            throw new UnsupportedOperationException();
        }

        @Override
        public long transferFrom(ReadableByteChannel source, long position, long count) {
            throw new UnsupportedOperationException();
        }

        @Override
        public MappedByteBuffer map(MapMode mode, long position, long size) {
            throw new UnsupportedOperationException();
        }

        @Override
        public FileLock lock(long position, long size, boolean shared) {
            throw new UnsupportedOperationException();
        }

        @Override
        public FileLock tryLock(long position, long size, boolean shared) {
            throw new UnsupportedOperationException();
        }
    }

    private final class Provider extends FileSystemProvider {
        private final FileSystemProvider machine = Path.of("").getFileSystem().provider();

        @Override
        public FileChannel newFileChannel(Path path, Set<? extends OpenOption> options, FileAttribute<?>... attributes)
                throws IOException {
            if (options.contains(NioDisk.DIRECT) && !hasDirectIo) {
                throw failed(new FileSystemException(path.toString(), null, "Das Argument ist ungültig"));
            }
            if (options.contains(StandardOpenOption.CREATE_NEW)) {
                takeName(path);
            }
            return new Channel(
                    machine.newFileChannel(real(path), options, attributes),
                    real(path),
                    options.contains(StandardOpenOption.DELETE_ON_CLOSE));
        }

        @Override
        public void createDirectory(Path directory, FileAttribute<?>... attributes) throws IOException {
            beforeCreatingDirectory.run();
            takeName(directory);
            machine.createDirectory(real(directory), attributes);
        }

        @Override
        public void move(Path source, Path target, CopyOption... options) throws IOException {
            takeName(target);
            machine.move(real(source), real(target), options);
            freeNames++;
        }

        @Override
        public void checkAccess(Path path, AccessMode... modes) throws IOException {
            if (readOnly && Set.of(modes).contains(AccessMode.WRITE)) {
                throw new FileSystemException(path.toString(), null, READ_ONLY);
            }
            machine.checkAccess(lookUp(path), modes);
        }

        @Override
        public void delete(Path path) throws IOException {
            machine.delete(real(path));
        }

        @Override
        public <A extends BasicFileAttributes> A readAttributes(Path path, Class<A> type, LinkOption... options)
                throws IOException {
            return machine.readAttributes(lookUp(path), type, options);
        }

        @Override
        public Map<String, Object> readAttributes(Path path, String attributes, LinkOption... options)
                throws IOException {
            return machine.readAttributes(real(path), attributes, options);
        }

        @Override
        public FileStore getFileStore(Path path) throws IOException {
            return machine.getFileStore(real(path));
        }

        @Override
        public boolean isSameFile(Path one, Path other) throws IOException {
            return machine.isSameFile(real(one), real(other));
        }

        @Override
        public boolean isHidden(Path path) throws IOException {
            return machine.isHidden(real(path));
        }

        @Override
        public <V extends FileAttributeView> V getFileAttributeView(Path path, Class<V> type, LinkOption... options) {
            return machine.getFileAttributeView(real(path), type, options);
        }

        @Override
        public DirectoryStream<Path> newDirectoryStream(Path directory, DirectoryStream.Filter<? super Path> filter)
                throws IOException {
            return machine.newDirectoryStream(real(directory), entry -> {
                lookUp(directory);
                return filter.accept(entry);
            });
        }

        @Override
        public String getScheme() {
            return "german";
        }

        @Override
        public FileSystem newFileSystem(URI uri, Map<String, ?> environment) {
            throw new UnsupportedOperationException();
        }

        @Override
        public FileSystem getFileSystem(URI uri) {
            return GermanFileSystem.this;
        }

        @Override
        public Path getPath(URI uri) {
            throw new UnsupportedOperationException();
        }

        @Override
        public SeekableByteChannel newByteChannel(
                Path path, Set<? extends OpenOption> options, FileAttribute<?>... attributes) {
            throw new UnsupportedOperationException();
        }

        @Override
        public void copy(Path source, Path target, CopyOption... options) {
            throw new UnsupportedOperationException();
        }

        @Override
        public void setAttribute(Path path, String attribute, Object value, LinkOption... options) {
            throw new UnsupportedOperationException();
        }
    }

    @Override
    public FileSystemProvider provider() {
        return provider;
    }

    @Override
    public boolean isOpen() {
        return true;
    }

    @Override
    public void close() {
        throw new UnsupportedOperationException();
    }

    @Override
    public boolean isReadOnly() {
        return readOnly;
    }

    @Override
    public String getSeparator() {
        return "/";
    }

    @Override
    public Iterable<Path> getRootDirectories() {
        throw new UnsupportedOperationException();
    }

    @Override
    public Iterable<FileStore> getFileStores() {
        throw new UnsupportedOperationException();
    }

    @Override
    public Set<String> supportedFileAttributeViews() {
        return Set.of("basic");
    }

    @Override
    public Path getPath(String first, String... more) {
        return on(Path.of(first, more));
    }

    @Override
    public PathMatcher getPathMatcher(String pattern) {
        throw new UnsupportedOperationException();
    }

    @Override
    public UserPrincipalLookupService getUserPrincipalLookupService() {
        throw new UnsupportedOperationException();
    }

    @Override
    public WatchService newWatchService() {
        throw new UnsupportedOperationException();
    }
}
