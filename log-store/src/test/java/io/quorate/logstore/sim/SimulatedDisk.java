/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.logstore.sim;

import io.quorate.logstore.io.ClosedFileException;
import io.quorate.logstore.io.DiskFile;
import io.quorate.logstore.io.LockedException;
import io.quorate.logstore.io.NoHandleException;
import io.quorate.logstore.io.NoSpaceException;
import io.quorate.logstore.io.TamperableDisk;
import io.quorate.raft.Prng;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import java.util.function.Predicate;

/**
 * An in-memory disk that loses data and fails like a real one. The same seed and the same calls leave the same bytes.
 * Thread-safe.
 *
 * <p>A {@link #crash} keeps any subset of each file's unforced sectors, and its old size, its new size or one in
 * between. It also keeps any subset of the creations, renames and deletions whose directory was not forced. Afterwards
 * this object always throws {@link SimulatedCrash}; {@link #reopen} returns the disk for the next run.
 *
 * <p>The seed decides whether direct I/O uses blocks of 512 or 4096 bytes, or is not supported.
 */
public final class SimulatedDisk implements TamperableDisk {
    /** The operations that can get an injected fault. */
    public enum Operation {
        CREATE,
        OPEN,
        READ,
        WRITE,
        FORCE,
        RENAME,
        TRUNCATE
    }

    /** The possible block sizes of direct I/O. The seed selects one. */
    private static final int[] DIRECT_BLOCK_BYTES = {4096, 512, 0};

    private static final long UNLIMITED = Long.MAX_VALUE;
    private static final long NEVER = Long.MAX_VALUE;

    private final Platter platter;
    private boolean down;

    /** The number of files that this run has open. */
    private long openHandles;

    private long maxHandles = UNLIMITED;

    /** The state that all runs share. */
    private static final class Platter {
        final Prng random;
        final NamedFiles seen = new NamedFiles();
        final NamedFiles durable = new NamedFiles();
        final List<NameChange> unforced = new ArrayList<>();
        final TreeSet<Path> directories = new TreeSet<>();
        final TreeSet<Path> locks = new TreeSet<>();
        final List<Fault> faults = new ArrayList<>();
        long operations;
        long readBytes;
        long writtenBytes;
        /** Counts all files ever created, including those on the disks that this one was copied from. */
        long births;

        long crashAt = NEVER;
        long capacityBytes = UNLIMITED;
        int directBlockBytes;
        CrashPolicy crashPolicy = CrashPolicy.RANDOM;
        Runnable onPowerFailure = () -> {};
        volatile Runnable beforeChange = () -> {};

        Platter(long seed) {
            random = new Prng(seed);
            directBlockBytes = DIRECT_BLOCK_BYTES[(int) Math.floorMod(seed, (long) DIRECT_BLOCK_BYTES.length)];
        }

        SimulatedFile newFile() {
            births++;
            return new SimulatedFile(births);
        }
    }

    private record Fault(Operation operation, Predicate<Path> where, boolean once, boolean noSpace) {}

    /** A change of names that a crash keeps or loses as one. */
    private sealed interface NameChange {
        Path directory();

        void applyTo(NamedFiles names);
    }

    private record Created(Path path, SimulatedFile file) implements NameChange {
        @Override
        public Path directory() {
            return path.getParent();
        }

        @Override
        public void applyTo(NamedFiles names) {
            names.put(path, file);
        }
    }

    private record Renamed(Path from, Path to, SimulatedFile file) implements NameChange {
        @Override
        public Path directory() {
            return to.getParent();
        }

        @Override
        public void applyTo(NamedFiles names) {
            names.remove(from, file);
            names.put(to, file);
        }
    }

    private record RenamedDirectory(Path from, Path to) implements NameChange {
        @Override
        public Path directory() {
            return to.getParent();
        }

        @Override
        public void applyTo(NamedFiles names) {
            for (Path path : names.below(from)) {
                SimulatedFile file = names.get(path);
                names.remove(path, file);
                names.put(to.resolve(from.relativize(path)), file);
            }
        }
    }

    private record Deleted(Path path, SimulatedFile file) implements NameChange {
        @Override
        public Path directory() {
            return path.getParent();
        }

        @Override
        public void applyTo(NamedFiles names) {
            names.remove(path, file);
        }
    }

    public SimulatedDisk(long seed) {
        this(new Platter(seed));
    }

    private SimulatedDisk(Platter platter) {
        this.platter = platter;
    }

    // --- controls for tests

    /** Cuts the power now. */
    @Override
    public void crash() {
        synchronized (platter) {
            checkUp();
            loseUnforced();
        }
    }

    /**
     * Cuts the power during change number {@code operations}, counted from now. That operation throws
     * {@link SimulatedCrash} and may take effect in part, like all unforced changes.
     */
    public void crashAfter(long operations) {
        synchronized (platter) {
            platter.crashAt = platter.operations + operations;
        }
    }

    /** Calls {@code listener} at each power failure of this and later runs, inside the interrupted call. */
    public void whenPowerFails(Runnable listener) {
        synchronized (platter) {
            platter.onPowerFailure = listener;
        }
    }

    /**
     * Calls {@code listener} before each change in this and later runs. It runs on the changing thread, outside the
     * disk's lock.
     */
    public void beforeEachChange(Runnable listener) {
        platter.beforeChange = listener;
    }

    /**
     * Returns the disk for the next run. Without a {@link #crash} this models a killed process, which loses nothing.
     */
    @Override
    public SimulatedDisk reopen() {
        synchronized (platter) {
            down = true;
            platter.locks.clear();
            platter.crashAt = NEVER;
            return new SimulatedDisk(platter);
        }
    }

    /** From now on {@code operation} fails on all files that {@code where} accepts. */
    public void inject(Operation operation, Predicate<Path> where) {
        synchronized (platter) {
            platter.faults.add(new Fault(operation, where, false, false));
        }
    }

    /** From now on {@code operation} reports a full disk for all files that {@code where} accepts. Not for forces. */
    public void injectNoSpace(Operation operation, Predicate<Path> where) {
        synchronized (platter) {
            platter.faults.add(new Fault(operation, where, false, true));
        }
    }

    /** Fails the next {@code operation} on a file that {@code where} accepts, only once. */
    public void injectOnce(Operation operation, Predicate<Path> where) {
        synchronized (platter) {
            platter.faults.add(new Fault(operation, where, true, false));
        }
    }

    /** Ends all injected faults. */
    public void heal() {
        synchronized (platter) {
            platter.faults.clear();
        }
    }

    /** Sets the policy for later power failures. */
    public void setCrashPolicy(CrashPolicy policy) {
        synchronized (platter) {
            platter.crashPolicy = policy;
        }
    }

    /** Sets the block size of direct I/O: a power of two from 512 to 65,536, or 0 for no direct I/O. */
    public void setDirectBlockBytes(int blockBytes) {
        synchronized (platter) {
            platter.directBlockBytes = blockBytes;
        }
    }

    /** Limits this run to {@code count} more open files and directories than it has now. */
    public void leaveHandles(long count) {
        synchronized (platter) {
            maxHandles = openHandles + count;
        }
    }

    /** How many files this run has open. */
    public long openHandles() {
        synchronized (platter) {
            return openHandles;
        }
    }

    /** Removes the limit of {@link #leaveHandles}. */
    public void returnHandles() {
        synchronized (platter) {
            maxHandles = UNLIMITED;
        }
    }

    /** Limits the total size of all files. A write beyond it writes the part that fits, then reports a full disk. */
    public void limitCapacity(long bytes) {
        synchronized (platter) {
            platter.capacityBytes = bytes;
        }
    }

    /** Sets the capacity so that {@code bytes} are free, as if other programs had filled the disk. */
    public void leaveFree(long bytes) {
        synchronized (platter) {
            platter.capacityBytes = usedBytes() + bytes;
        }
    }

    /** Whether the power has failed or a later run has taken over. Every disk operation then throws. */
    public boolean isDown() {
        synchronized (platter) {
            return down;
        }
    }

    /**
     * Returns a new disk with only the forced contents of {@code directory}, which would survive any power failure.
     * This disk is not changed.
     */
    public SimulatedDisk forcedOnly(Path directory) {
        return forcedOnly(directory, path -> false);
    }

    /** A value that changes whenever a force or a crash changes the durable bytes of this file. */
    public List<Long> durableVersion(Path path) {
        synchronized (platter) {
            SimulatedFile file = platter.durable.get(path);
            return file == null ? List.of() : List.of(file.birth(), file.durableVersion());
        }
    }

    /** Like {@link #forcedOnly(Path)}, for single files. */
    public SimulatedDisk forcedOnly(List<Path> files) {
        synchronized (platter) {
            SimulatedDisk image = new SimulatedDisk(0);
            files.stream()
                    .filter(platter.durable::has)
                    .forEach(path -> image.platter.seen.put(
                            path, platter.durable.get(path).forcedCopy()));
            return image;
        }
    }

    /** The files with rotten or unreadable bytes. */
    public List<Path> rotten(Path directory) {
        synchronized (platter) {
            return platter.durable.below(directory).stream()
                    .filter(path -> platter.durable.get(path).isRotten())
                    .sorted()
                    .toList();
        }
    }

    /**
     * Like {@link #forcedOnly(Path)}, but files that {@code withRot} accepts keep their rotten bytes. All blocks are
     * readable.
     */
    public SimulatedDisk forcedOnly(Path directory, Predicate<Path> withRot) {
        synchronized (platter) {
            SimulatedDisk image = new SimulatedDisk(0);
            for (Path path : platter.durable.below(directory)) {
                SimulatedFile copy = platter.durable.get(path).forcedCopy(withRot.test(path));
                image.platter.seen.put(path, copy);
                image.platter.durable.put(path, copy);
                image.makeDirectories(path.getParent());
            }
            return image;
        }
    }

    /**
     * Returns a file-by-file copy, in which every file has a new creation time. This disk may be in use, and is not
     * changed.
     */
    public SimulatedDisk copy(long seed) {
        synchronized (platter) {
            SimulatedDisk copy = new SimulatedDisk(seed);
            copy.platter.births = platter.births;
            platter.directories.forEach(copy::makeDirectories);
            platter.seen.sorted().forEach((path, file) -> copy.plant(path, file.contents()));
            return copy;
        }
    }

    /** Returns a block-by-block copy, like a volume snapshot. Files keep their creation times. */
    public SimulatedDisk snapshot(long seed) {
        synchronized (platter) {
            SimulatedDisk snapshot = new SimulatedDisk(seed);
            snapshot.platter.births = platter.births;
            platter.directories.forEach(snapshot::makeDirectories);
            platter.seen.sorted().forEach((path, file) -> {
                SimulatedFile same = new SimulatedFile(file.birth());
                same.replace(file.contents());
                snapshot.platter.seen.put(path, same);
                snapshot.platter.durable.put(path, same);
            });
            return snapshot;
        }
    }

    /** How many bytes the reads of files have asked for so far. */
    public long readBytes() {
        synchronized (platter) {
            return platter.readBytes;
        }
    }

    /** How many bytes the writes of files have brought so far. */
    public long writtenBytes() {
        synchronized (platter) {
            return platter.writtenBytes;
        }
    }

    /** How many changing operations (creations, writes, forces, renames, ...) there were so far. */
    public long operations() {
        synchronized (platter) {
            return platter.operations;
        }
    }

    @Override
    public byte[] contents(Path path) {
        synchronized (platter) {
            SimulatedFile file = platter.seen.get(path);
            if (file == null) {
                throw new IllegalArgumentException("no file " + path);
            }
            return file.contents();
        }
    }

    /** Durably creates or replaces a file, unnoticed by the code under test. */
    @Override
    public void plant(Path path, byte[] contents) {
        synchronized (platter) {
            SimulatedFile file = platter.seen.has(path) ? platter.seen.get(path) : platter.newFile();
            file.replace(contents);
            platter.seen.put(path, file);
            platter.durable.put(path, file);
            makeDirectories(path.getParent());
        }
    }

    /**
     * Silently damages forced bytes: flips the bits in {@code mask}, or zeroes the bytes if it is 0.
     * {@link #forcedOnly} still returns the original bytes. A file has only one rotten place at a time.
     *
     * @return whether any byte changed; unforced bytes and files that are already rotten do not change
     */
    public boolean rot(Path path, int position, int bytes, int mask) {
        synchronized (platter) {
            SimulatedFile file = platter.seen.get(path);
            if (file == null || file != platter.durable.get(path) || file.isRotten()) {
                return false;
            }
            byte[] contents = file.contents();
            boolean rotted = false;
            for (int at = position; at < Math.min(position + bytes, contents.length); at++) {
                int flips = mask == 0 ? contents[at] : mask;
                rotted |= flips != 0 && file.rot(at, flips);
            }
            return rotted;
        }
    }

    /**
     * Makes a block of {@value SimulatedFile#BLOCK_BYTES} bytes unreadable until it is overwritten. {@link #forcedOnly}
     * still returns its bytes.
     *
     * @return false if nothing changed, because the block is not forced or the file is already rotten
     */
    public boolean spoil(Path path, int position) {
        synchronized (platter) {
            SimulatedFile file = platter.seen.get(path);
            return file != null && file == platter.durable.get(path) && !file.isRotten() && file.spoil(position);
        }
    }

    /** Damages a forced byte so that only a direct read sees it, until the power fails. */
    public void rotBelowCache(Path path, int position) {
        synchronized (platter) {
            platter.seen.get(path).rotBelowCache(position);
        }
    }

    /** Durably removes a file, unnoticed by the code under test. */
    @Override
    public void lose(Path path) {
        synchronized (platter) {
            platter.seen.remove(path, platter.seen.get(path));
            platter.durable.remove(path, platter.durable.get(path));
        }
    }

    // --- the disk

    private void checkUp() {
        if (down) {
            throw new SimulatedCrash("used after a crash");
        }
    }

    private void loseUnforced() {
        down = true;
        for (NameChange change : platter.unforced) {
            boolean keep =
                    platter.crashPolicy.isTorn() ? platter.random.nextInt(2) == 0 : platter.crashPolicy.keepsNames();
            if (keep) {
                change.applyTo(platter.durable);
            }
        }
        platter.unforced.clear();
        platter.seen.replaceWith(platter.durable);
        platter.seen.sorted().forEach((path, file) -> {
            // A surviving file keeps its directory.
            makeDirectories(path.getParent());
            file.crash(platter.random, platter.crashPolicy);
        });
        platter.locks.clear();
        platter.crashAt = NEVER;
        platter.onPowerFailure.run();
    }

    private void checkHandles(Path path) throws NoHandleException {
        if (openHandles >= maxHandles) {
            throw new NoHandleException(path + ": no further file can be opened", null);
        }
    }

    /** Counts a change; true if the power fails in the middle of it. */
    private boolean begin() {
        checkUp();
        platter.operations++;
        return platter.operations >= platter.crashAt;
    }

    private void crashIn(String what) {
        loseUnforced();
        throw new SimulatedCrash(what);
    }

    private SimulatedFile existing(Path path) throws FileSystemException {
        SimulatedFile file = platter.seen.get(path);
        if (file == null && platter.directories.contains(path)) {
            throw new FileSystemException(path.toString(), null, "is a directory");
        }
        if (file == null) {
            throw new NoSuchFileException(path.toString());
        }
        return file;
    }

    private void changeNames(NameChange change) {
        boolean crash = begin();
        change.applyTo(platter.seen);
        platter.unforced.add(change);
        if (crash) {
            crashIn(change.toString());
        }
    }

    @Override
    public DiskFile create(Path path) throws IOException {
        platter.beforeChange.run();
        synchronized (platter) {
            checkUp();
            if (platter.seen.has(path) || platter.directories.contains(path)) {
                throw new FileAlreadyExistsException(path.toString());
            }
            requireDirectory(path.getParent());
            checkHandles(path);
            failIfInjected(Operation.CREATE, path);
            SimulatedFile file = platter.newFile();
            changeNames(new Created(path, file));
            return new Handle(path, file);
        }
    }

    @Override
    public DiskFile open(Path path) throws IOException {
        synchronized (platter) {
            checkUp();
            checkHandles(path);
            failIfInjected(Operation.OPEN, path);
            return new Handle(path, existing(path));
        }
    }

    @Override
    public int directBlockBytes(Path directory) {
        synchronized (platter) {
            checkUp();
            return platter.directBlockBytes;
        }
    }

    @Override
    public DiskFile openDirect(Path path) throws IOException {
        synchronized (platter) {
            checkUp();
            if (platter.directBlockBytes == 0) {
                throw new FileSystemException(path.toString(), null, "no direct I/O on this file system");
            }
            checkHandles(path);
            failIfInjected(Operation.OPEN, path);
            return new DirectHandle(path, existing(path));
        }
    }

    @Override
    public boolean exists(Path path) {
        synchronized (platter) {
            checkUp();
            requireNoFile(path.getParent());
            return platter.seen.has(path) || platter.directories.contains(path);
        }
    }

    @Override
    public List<String> list(Path directory) {
        synchronized (platter) {
            checkUp();
            requireNoFile(directory);
            List<String> names = new ArrayList<>(platter.seen.namesIn(directory));
            for (Path path : platter.directories.tailSet(firstIn(directory))) {
                if (!path.startsWith(directory)) {
                    break;
                }
                if (path.getNameCount() == directory.getNameCount() + 1) {
                    names.add(path.getFileName().toString());
                }
            }
            return names.stream().sorted().distinct().toList();
        }
    }

    /**
     * A path that sorts just before all paths in {@code directory}. They are adjacent, because paths compare bytewise.
     */
    private static Path firstIn(Path directory) {
        return directory.resolve("\u0001");
    }

    @Override
    public void createDirectories(Path directory) {
        synchronized (platter) {
            checkUp();
            requireNoFile(directory);
            makeDirectories(directory);
        }
    }

    private void makeDirectories(Path directory) {
        for (Path path = directory; path != null; path = path.getParent()) {
            platter.directories.add(path);
        }
    }

    /** A real disk fails here too. Unchecked, so that tests can look at this disk without handling exceptions. */
    private void requireNoFile(Path directory) {
        if (directory != null && platter.seen.has(directory)) {
            throw new UncheckedIOException(new NotDirectoryException(directory.toString()));
        }
    }

    private void requireDirectory(Path directory) throws NoSuchFileException {
        if (!platter.directories.contains(directory)) {
            throw new NoSuchFileException(directory + " (directory)");
        }
    }

    @Override
    public void rename(Path from, Path to) throws IOException {
        platter.beforeChange.run();
        synchronized (platter) {
            checkUp();
            failIfInjected(Operation.RENAME, to);
            requireDirectory(to.getParent());
            changeNames(
                    platter.directories.contains(from)
                            ? beginRenameOfDirectory(from, to)
                            : new Renamed(from, to, existing(from)));
        }
    }

    /** The names in the directory become durable first, as in a file system with a journal. It has no directories. */
    private NameChange beginRenameOfDirectory(Path from, Path to) throws IOException {
        requireDirectory(to.getParent());
        if (!list(to).isEmpty()) {
            throw new FileSystemException(to.toString(), null, "directory not empty");
        }
        forceNames(from);
        platter.directories.remove(from);
        platter.directories.add(to);
        return new RenamedDirectory(from, to);
    }

    private void forceNames(Path directory) {
        platter.unforced.removeIf(change -> {
            boolean here = directory.equals(change.directory());
            if (here) {
                change.applyTo(platter.durable);
            }
            return here;
        });
    }

    @Override
    public void delete(Path path) throws IOException {
        platter.beforeChange.run();
        synchronized (platter) {
            checkUp();
            if (platter.directories.contains(path)) {
                if (!list(path).isEmpty()) {
                    throw new FileSystemException(path.toString(), null, "directory not empty");
                }
                platter.directories.remove(path);
                return;
            }
            changeNames(new Deleted(path, existing(path)));
        }
    }

    @Override
    public void forceDirectory(Path directory) throws IOException {
        platter.beforeChange.run();
        synchronized (platter) {
            checkUp();
            checkHandles(directory);
            boolean crash = begin();
            if (crash) {
                crashIn("force of " + directory);
            }
            requireDirectory(directory);
            failIfInjected(Operation.FORCE, directory);
            forceNames(directory);
        }
    }

    @Override
    public long birth(Path path) throws IOException {
        synchronized (platter) {
            checkUp();
            return existing(path).birth();
        }
    }

    @Override
    public long freeBytes(Path directory) {
        synchronized (platter) {
            checkUp();
            return platter.capacityBytes == UNLIMITED ? UNLIMITED : Math.max(0, platter.capacityBytes - usedBytes());
        }
    }

    private long usedBytes() {
        long used = 0;
        for (SimulatedFile file : platter.seen.all()) {
            used += file.size();
        }
        return used;
    }

    @Override
    public AutoCloseable lock(Path path) throws IOException {
        synchronized (platter) {
            checkUp();
            requireDirectory(path.getParent());
            if (!platter.locks.add(path)) {
                throw new LockedException(path.toString(), "in use by another process");
            }
            boolean[] released = {false};
            return () -> {
                synchronized (platter) {
                    if (!down && !released[0]) {
                        platter.locks.remove(path);
                    }
                    released[0] = true;
                }
            };
        }
    }

    private void failIfInjected(Operation operation, Path path) throws IOException {
        for (int i = 0; i < platter.faults.size(); i++) {
            Fault fault = platter.faults.get(i);
            if (fault.operation() == operation && fault.where().test(path)) {
                if (fault.once()) {
                    platter.faults.remove(i);
                }
                throw fault.noSpace()
                        ? new NoSpaceException(path + ": no space left on device, injected into " + operation, null)
                        : new IOException(path + ": injected failure of " + operation);
            }
        }
    }

    /** Accepts only whole, aligned blocks, like a real system. So tests catch code that forgets this. */
    private final class DirectHandle extends Handle {
        DirectHandle(Path path, SimulatedFile file) {
            super(path, file);
        }

        @Override
        public int read(ByteBuffer target, long position) throws IOException {
            checkBlocks("read", target, position);
            return super.read(target, position);
        }

        @Override
        int readBytes(ByteBuffer target, long position) {
            return file.readMedium(target, position);
        }

        @Override
        boolean isThroughCache() {
            return false;
        }

        @Override
        public void write(ByteBuffer source, long position) throws IOException {
            checkBlocks("write", source, position);
            super.write(source, position);
        }

        private void checkBlocks(String what, ByteBuffer bytes, long position) {
            int block = platter.directBlockBytes;
            if (position % block != 0
                    || bytes.remaining() % block != 0
                    || !bytes.isDirect()
                    || bytes.alignmentOffset(bytes.position(), block) != 0) {
                throw new IllegalArgumentException(path + ": a direct " + what + " of " + bytes.remaining()
                        + " bytes at " + position + " is not in blocks of " + block);
            }
        }
    }

    private class Handle implements DiskFile {
        final Path path;
        final SimulatedFile file;
        private boolean closed;

        Handle(Path path, SimulatedFile file) {
            this.path = path;
            this.file = file;
            file.opened();
            openHandles++;
        }

        private void checkOpen() throws IOException {
            checkUp();
            if (closed) {
                throw new ClosedFileException(path);
            }
        }

        private void checkOpen(long position) throws IOException {
            if (position < 0) {
                throw new IllegalArgumentException(path + ": negative position " + position);
            }
            checkOpen();
        }

        @Override
        public int read(ByteBuffer target, long position) throws IOException {
            synchronized (platter) {
                checkOpen(position);
                failIfInjected(Operation.READ, path);
                platter.readBytes += target.remaining();
                if (file.isSpoilt(position, target.remaining())) {
                    throw new IOException(path + ": Input/output error");
                }
                int count = readBytes(target, position);
                if (isThroughCache()) {
                    file.cache(position, count);
                }
                return count;
            }
        }

        int readBytes(ByteBuffer target, long position) {
            return file.read(target, position);
        }

        boolean isThroughCache() {
            return true;
        }

        @Override
        public void write(ByteBuffer source, long position) throws IOException {
            platter.beforeChange.run();
            synchronized (platter) {
                checkOpen(position);
                boolean crash = begin();
                failIfInjected(Operation.WRITE, path);
                int count = source.remaining();
                platter.writtenBytes += count;
                if (isThroughCache() && file.isSpoiltAround(position, count)) {
                    // A partial write must first read the block, unless it is cached.
                    throw new IOException(path + ": Input/output error");
                }
                if (crash) {
                    file.write(source, wholeSectors(platter.random.nextInt(count + 1), position, count), position);
                    crashIn("write of " + path);
                }
                long room = platter.capacityBytes == UNLIMITED
                        ? UNLIMITED
                        : Math.max(0, file.size() - position) + Math.max(0, platter.capacityBytes - usedBytes());
                file.write(source, (int) Math.min(count, room), position);
                if (isThroughCache()) {
                    file.dirty(position, (int) Math.min(count, room));
                    file.cache(position, (int) Math.min(count, room));
                }
                if (room < count) {
                    throw new NoSpaceException(path + ": no space left on device", null);
                }
            }
        }

        /** Rounds a partial write down to a sector boundary, because disks and caches write whole sectors. */
        private int wholeSectors(int part, long position, int count) {
            long end = (position + part) / SimulatedFile.SECTOR_BYTES * SimulatedFile.SECTOR_BYTES;
            return part == count ? count : (int) Math.max(0, end - position);
        }

        @Override
        public void force() throws IOException {
            platter.beforeChange.run();
            synchronized (platter) {
                checkOpen();
                if (begin()) {
                    crashIn("force of " + path);
                }
                try {
                    failIfInjected(Operation.FORCE, path);
                } catch (IOException e) {
                    file.forgetUnforced();
                    throw e;
                }
                file.force();
            }
        }

        @Override
        public long size() throws IOException {
            synchronized (platter) {
                checkOpen();
                return file.size();
            }
        }

        @Override
        public void truncate(long size) throws IOException {
            platter.beforeChange.run();
            synchronized (platter) {
                checkOpen(size);
                boolean crash = begin();
                failIfInjected(Operation.TRUNCATE, path);
                if (size < file.size() && file.isSpoiltAround(size, 0)) {
                    // Truncating zeroes the rest of the block. That must first read the block, unless it is cached.
                    throw new IOException(path + ": Input/output error");
                }
                file.truncate(size);
                if (crash) {
                    crashIn("truncation of " + path);
                }
            }
        }

        @Override
        public void close() {
            synchronized (platter) {
                if (!closed) {
                    closed = true;
                    file.closed();
                    openHandles--;
                }
            }
        }
    }
}
