/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.machine;

import static java.util.Objects.requireNonNull;

import io.quorate.logstore.DataDirectory;
import io.quorate.logstore.LogStore;
import io.quorate.logstore.LogStoreConfig;
import io.quorate.logstore.StorageException;
import io.quorate.logstore.StoreIdentity;
import io.quorate.logstore.io.Disk;
import io.quorate.logstore.sim.SimulatedDisk;
import io.quorate.logstore.sim.SimulatedDisk.Operation;
import io.quorate.node.replication.base.Base;
import io.quorate.node.replication.base.BaseFile;
import io.quorate.node.replication.base.DirectoryShelf;
import io.quorate.node.replication.hosting.GroupDirectories;
import io.quorate.raft.Prng;
import io.quorate.raft.log.HardState;
import io.quorate.raft.log.LogEntry;
import io.quorate.sim.invariant.Invariant;
import io.quorate.sim.invariant.Violation;
import io.quorate.sim.model.DurableImages;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * The disk of one machine, which outlives its processes. It also gives the checkers their view of the disk: the result
 * of the real recovery on only the forced bytes.
 */
public final class MachineDisk {
    public static final Path DATA_DIRECTORY = Path.of("/data");

    /** From the format of the log store. Headers do not rot here; a separate test covers a lost header. */
    public static final int SEGMENT_HEADER_BYTES = 4096;

    private static final Pattern SEGMENT = Pattern.compile("\\d{20}\\.log");
    private static final Pattern SNAPSHOT = Pattern.compile("\\d{20}\\.snapshot");
    private static final int SECTOR_BYTES = 512;
    private static final int JOURNAL_ROTS_ONE_IN = 4;

    private record CachedImage(long operations, Optional<DurableImages.Image> image) {}

    private final String clusterId;
    private final int nodeId;
    private final LogStoreConfig config;
    private final Prng prng;
    private final JournalImage journal = new JournalImage();
    private final Map<Long, CachedImage> images = new HashMap<>();
    private final Set<Long> underRepair = new TreeSet<>();
    /** Groups whose repair has ever started on this disk. */
    private final Set<Long> repaired = new TreeSet<>();

    private final Runnable onPowerLost;
    private SimulatedDisk current;
    /** The disk of another machine that is mounted by mistake, if any. */
    private @Nullable MachineDisk foreign;

    /** A backup or a disk from an earlier cluster that is mounted instead of the current disk, if any. */
    private @Nullable SimulatedDisk stale;
    /** How many disks the machine has had before this one. */
    private int replacements;

    private boolean forceFails;

    /** By group id: how often something has rotted in its files. */
    private final Map<Long, Integer> rots = new TreeMap<>();

    /** The ids of the groups whose rot is not repaired. The damage may outlast its file, in memory or in half a repair. */
    private final Set<Long> rottenLogs = new TreeSet<>();

    private final Set<Long> rottenBases = new TreeSet<>();

    /** The ids of the groups that had such rot at a backup. */
    private final Set<Long> rottenInBackups = new TreeSet<>();

    private boolean isFilled;
    private boolean everFilled;

    /** The ids of the groups that have got a base since the disk has room again. */
    private final Set<Long> basesWithRoom = new TreeSet<>();

    /** @param onPowerLost called during the disk operation in which the power fails */
    MachineDisk(String clusterId, int nodeId, LogStoreConfig config, Prng prng, Runnable onPowerLost) {
        this.clusterId = clusterId;
        this.nodeId = nodeId;
        this.config = config;
        this.prng = prng;
        this.onPowerLost = onPowerLost;
        this.current = new SimulatedDisk(prng.nextLong());
        this.current.whenPowerFails(onPowerLost);
    }

    /** The disk that the process sees. */
    Disk mounted() {
        if (stale != null) {
            return stale;
        }
        return foreign != null ? foreign.current : current;
    }

    /**
     * Returns a new disk with the current contents.
     *
     * @param copied true to copy file by file, false to copy block by block like a volume snapshot
     */
    public SimulatedDisk backup(boolean copied) {
        rottenInBackups.addAll(rottenLogs);
        rottenInBackups.addAll(rottenBases);
        return copied ? current.copy(prng.nextLong()) : current.snapshot(prng.nextLong());
    }

    /**
     * Mounts a stale disk while the machine is off. The checkers still see the node's current disk, until
     * {@link #replace} is called.
     */
    public void putInStale(SimulatedDisk other) {
        stale = other;
    }

    /** Undoes {@link #putInStale} while the machine is off. */
    public void takeOutStale() {
        stale = null;
    }

    boolean isStale() {
        return stale != null;
    }

    public int replacements() {
        return replacements;
    }

    /** The data directory as a power failure would leave it now. */
    public Disk forced() {
        return current.forcedOnly(DATA_DIRECTORY);
    }

    /** Replaces the disk with an empty one while the machine is off. */
    void replace() {
        current = new SimulatedDisk(prng.nextLong());
        current.whenPowerFails(onPowerLost);
        images.clear();
        journal.forget();
        underRepair.clear();
        repaired.clear();
        rots.clear();
        rottenLogs.clear();
        rottenBases.clear();
        rottenInBackups.clear();
        isFilled = false;
        everFilled = false;
        stale = null;
        replacements++;
    }

    /** Mounts the disk of another machine while this machine is off. Its own disk stays unchanged. */
    public void putIn(MachineDisk other) {
        foreign = other;
    }

    /** Undoes {@link #putIn} while the machine is off. */
    public void putBack() {
        foreign = null;
    }

    public boolean isForeign() {
        return foreign != null;
    }

    /** Closes the disk for the process that has ended. The next process finds it without injected errors. */
    void endProcess() {
        if (isForeign()) {
            return;
        }
        if (stale != null) {
            stale = stale.reopen();
            return;
        }
        // A killed process leaves its written bytes in the kernel, but a power failure loses unforced bytes. After a
        // failed force, only a power failure reveals the true contents of the medium.
        boolean powerLost = forceFails || prng.nextInt(2) == 0;
        if (!current.isDown() && powerLost) {
            current.crash();
        }
        if (prng.nextInt(JOURNAL_ROTS_ONE_IN) == 0) {
            // Only a start reads the journal, so this is the moment at which its rot matters.
            JournalImage.rot(current, prng);
        }
        current.heal();
        current.beforeEachChange(() -> {});
        forceFails = false;
        current = current.reopen();
    }

    /** Makes the power fail after the given number of further disk operations. */
    public void losePowerAfter(int operations) {
        current.crashAfter(1 + operations);
    }

    /** Makes the power fail in the first disk operation of this process after that snapshot is durable. */
    public void losePowerAfterSnapshot(long groupId, long lastIndex) {
        Path file = DATA_DIRECTORY.resolve(String.format(Locale.ROOT, "groups/%d/%020d.snapshot", groupId, lastIndex));
        current.beforeEachChange(() -> {
            if (!current.durableVersion(file).isEmpty()) {
                losePowerAfter(0);
            }
        });
    }

    /** Makes every force fail until the process ends. */
    public void failForces() {
        forceFails = true;
        current.inject(Operation.FORCE, path -> true);
    }

    /** Makes the next force fail and drop its data. A retry then reports success. */
    public void failOneForce() {
        forceFails = true;
        current.injectOnce(Operation.FORCE, path -> true);
    }

    /** Fills the disk, as another program would, until only {@code bytes} are free. */
    public void leaveFree(long bytes) {
        current.leaveFree(bytes);
        isFilled = true;
        everFilled = true;
        basesWithRoom.clear();
    }

    /** Notes that a replica has a whole base, at a time when its node sees plenty of space. */
    public void onBase(long groupId) {
        if (!isFilled) {
            basesWithRoom.add(groupId);
        }
    }

    /** Whether the disk has been filled at any time since the group last had a whole base. */
    public boolean wasFilledSinceBase(long groupId) {
        return everFilled && !basesWithRoom.contains(groupId);
    }

    /** Undoes {@link #leaveFree}. */
    public void free() {
        current.limitCapacity(Long.MAX_VALUE);
        isFilled = false;
    }

    /**
     * Damages a random place in a log, and returns a description of it. Does nothing if the damage would look like a
     * torn flush (docs/internals/design.md, "A torn flush is told from rot"), or if recovery could not tell what was
     * lost.
     *
     * @param where  the seed that picks the place
     * @param sector true to zero a sector of a sealed segment, false to flip a bit. Sometimes a block becomes
     *               unreadable instead
     */
    public Optional<String> rot(long where, boolean sector) {
        Prng place = new Prng(where);
        List<Long> groups = directories();
        if (groups.isEmpty()) {
            return Optional.empty();
        }
        long group = groups.get(place.nextInt(groups.size()));
        Path directory = DATA_DIRECTORY.resolve("groups").resolve(Long.toString(group));
        List<String> segments = current.list(directory).stream()
                .filter(name -> name.endsWith(".log"))
                .sorted()
                .toList();
        int candidates = sector ? segments.size() - 1 : segments.size();
        if (candidates < 1) {
            return Optional.empty();
        }
        Path file = directory.resolve(segments.get(place.nextInt(candidates)));
        int used = usedBytes(current.contents(file));
        if (used <= SEGMENT_HEADER_BYTES) {
            return Optional.empty();
        }
        int at = SEGMENT_HEADER_BYTES + place.nextInt(used - SEGMENT_HEADER_BYTES);
        int position = sector ? at / SECTOR_BYTES * SECTOR_BYTES : at;
        int bytes = sector ? SECTOR_BYTES : 1;
        int mask = sector ? 0 : 1 << place.nextInt(8);
        if (place.nextInt(4) == 0) {
            return spoil(group, directory, file, at);
        }
        if (!isNoticed(group, directory, file, position, copy -> flip(copy, file, position, bytes, mask))
                || !current.rot(file, position, bytes, mask)) {
            return Optional.empty();
        }
        noteRot(rottenLogs, group);
        return Optional.of(file + " at " + position + (sector ? ", a sector" : ", a bit"));
    }

    private Optional<String> spoil(long group, Path directory, Path file, int position) {
        if (!isNoticed(group, directory, file, position, copy -> copy.spoil(file, position))
                || !current.spoil(file, position)) {
            return Optional.empty();
        }
        noteRot(rottenLogs, group);
        return Optional.of(file + " at " + position + ", a block that cannot be read");
    }

    private static void flip(SimulatedDisk disk, Path file, int position, int bytes, int mask) {
        byte[] contents = disk.contents(file);
        for (int at = position; at < Math.min(contents.length, position + bytes); at++) {
            contents[at] = mask == 0 ? 0 : (byte) (contents[at] ^ mask);
        }
        disk.plant(file, contents);
    }

    private static int usedBytes(byte[] contents) {
        int used = contents.length;
        while (used > 0 && contents[used - 1] == 0) {
            used--;
        }
        return used;
    }

    /** Finds the payload of an entry on this disk. Empty unless the entry and a later one are durable. */
    public Optional<PlaceOnDisk> whereIs(long group, LogEntry entry) {
        boolean others = forced(group)
                .filter(image -> image.lastIndex() > entry.index()
                        && image.entry(entry.index()).filter(entry::equals).isPresent())
                .isPresent();
        Path directory = DATA_DIRECTORY.resolve("groups").resolve(Long.toString(group));
        String payload = new String(entry.payload().toByteArray(), StandardCharsets.ISO_8859_1);
        for (String name : others ? current.list(directory) : List.<String>of()) {
            Path file = directory.resolve(name);
            int at = name.endsWith(".log")
                    ? new String(current.contents(file), StandardCharsets.ISO_8859_1).indexOf(payload)
                    : -1;
            if (at >= 0) {
                return Optional.of(new PlaceOnDisk(file, at));
            }
        }
        return Optional.empty();
    }

    public record PlaceOnDisk(Path file, int position) {}

    /** Flips a bit in the entry's payload. */
    public void rot(long group, LogEntry entry, Prng where) {
        PlaceOnDisk place = whereIs(group, entry).orElseThrow();
        int position = place.position() + where.nextInt(entry.payload().size());
        if (current.rot(place.file(), position, 1, 1 << where.nextInt(8))) {
            noteRot(rottenLogs, group);
        }
    }

    /** Whether recovery would cope with the damage: it neither mistakes it for the end of the log nor fails. */
    private boolean isNoticed(long group, Path directory, Path file, int position, Consumer<SimulatedDisk> harm) {
        SimulatedDisk copy = current.forcedOnly(directory);
        if (isBeingRemoved(copy, directory)
                || !copy.list(directory).contains(file.getFileName().toString())
                || copy.contents(file).length <= position) {
            return false;
        }
        long last = forced(group).map(DurableImages.Image::lastIndex).orElse(0L);
        harm.accept(copy);
        try (LogStore store = open(group, copy)) {
            return store.damage().isPresent() || store.recovered().terms().lastIndex() == last;
        } catch (StorageException refused) {
            return false;
        }
    }

    private void noteRot(Set<Long> rotten, long groupId) {
        rotten.add(groupId);
        rots.merge(groupId, 1, Integer::sum);
    }

    public boolean everRotted() {
        return !rots.isEmpty();
    }

    /** Groups share no file that rots, so only this excuses a quarantine. */
    boolean hasRottenLog(long groupId) {
        return (isStale() ? rottenInBackups : rottenLogs).contains(groupId);
    }

    /** The result tells whether the group's log or base has been rotten at any time from now on. */
    public BooleanSupplier watchForRot(long groupId) {
        boolean isRotten = hasRottenLog(groupId) || rottenBases.contains(groupId);
        int before = rots.getOrDefault(groupId, 0);
        return () -> isRotten || rots.getOrDefault(groupId, 0) != before;
    }

    /** The replica takes its log for whole, after a start or a repair. Only rot that it has not found yet is left. */
    void onLogOpened(long groupId) {
        if (current.rotten(DATA_DIRECTORY.resolve("groups/" + groupId)).isEmpty()) {
            rottenLogs.remove(groupId);
        }
    }

    /** The replica holds a new base. It may share rotten files with the last one. */
    void onNewBase(long groupId) {
        if (current.rotten(baseOf(groupId)).isEmpty()) {
            rottenBases.remove(groupId);
        }
    }

    public boolean hasLostPower() {
        return current.isDown();
    }

    /** Whether a force has failed or may fail. Errors of the process are expected then. */
    public boolean failsForces() {
        return forceFails;
    }

    /** Cancels a scheduled power failure and frees the disk's space. */
    public void makeReliable() {
        current.beforeEachChange(() -> {});
        current.crashAfter(Long.MAX_VALUE / 2);
        free();
    }

    /** The groups that have a directory or are in the journal, in order. */
    public List<Long> groups() {
        Set<Long> all = new TreeSet<>(directories());
        all.addAll(journal.groups(current));
        return List.copyOf(all);
    }

    private List<Long> directories() {
        return current.list(DATA_DIRECTORY.resolve("groups")).stream()
                .map(Long::valueOf)
                .sorted()
                .toList();
    }

    public List<String> filesOfBase(long groupId) {
        return current.list(baseOf(groupId));
    }

    private static Path baseOf(long groupId) {
        return DataDirectory.baseDirectory(DATA_DIRECTORY, groupId);
    }

    /** The newest base of the group as a power failure would leave it now, with all rot undone. */
    public Optional<Base> forcedBase(long groupId) {
        return Base.newestOn(new DirectoryShelf(current.forcedOnly(baseOf(groupId)), baseOf(groupId)));
    }

    /** Flips a bit in the manifest of a base or in another of its files, and returns that file. */
    public Optional<Path> rotBase(long groupId, long where) {
        Prng place = new Prng(where);
        return forcedBase(groupId).map(Base::manifest).flatMap(manifest -> {
            List<BaseFile> files = place.nextInt(2) == 0 ? List.of(manifest.file()) : manifest.allFiles();
            BaseFile picked = files.get(place.nextInt(files.size()));
            Path file = baseOf(groupId).resolve(picked.name());
            boolean rotted = filesOfBase(groupId).contains(picked.name())
                    && current.rot(file, place.nextInt((int) picked.bytes()), 1, 1 << place.nextInt(8));
            if (rotted) {
                noteRot(rottenBases, groupId);
            }
            return rotted ? Optional.of(file) : Optional.empty();
        });
    }

    /** Passes on every file of the data directory, with its bytes as text. */
    public void forEachFile(BiConsumer<Path, String> visitor) {
        forEachFile(DATA_DIRECTORY, visitor);
    }

    private void forEachFile(Path directory, BiConsumer<Path, String> visitor) {
        for (String name : current.list(directory)) {
            Path path = directory.resolve(name);
            if (isFile(path)) {
                visitor.accept(path, new String(current.contents(path), StandardCharsets.ISO_8859_1));
            } else {
                forEachFile(path, visitor);
            }
        }
    }

    private boolean isFile(Path path) {
        try {
            current.list(path);
            return false;
        } catch (UncheckedIOException noDirectory) {
            return true;
        }
    }

    /** The first index of the newest segment of a group's log; 0 if there is none. */
    public long newestSegment(long groupId) {
        return indexesOf(SEGMENT, groupId).max().orElse(0);
    }

    /** Where a group's log begins; 0 if it has no segment. One that a snapshot replaces may still have later segments. */
    public long firstIndex(long groupId) {
        return Math.min(
                indexesOf(SEGMENT, groupId).min().orElse(0),
                indexesOf(SNAPSHOT, groupId).max().orElse(0) + 1);
    }

    /** The last index of the newest snapshot that ends before this index; 0 if there is none. */
    public long snapshotBefore(long groupId, long index) {
        return indexesOf(SNAPSHOT, groupId).filter(last -> last < index).max().orElse(0);
    }

    private LongStream indexesOf(Pattern files, long groupId) {
        return current.list(DATA_DIRECTORY.resolve("groups").resolve(Long.toString(groupId))).stream()
                .filter(files.asMatchPredicate())
                .mapToLong(name -> Long.parseLong(name.substring(0, 20)));
    }

    /**
     * Notes that the repair of a replica starts. The repair may replace the log with a snapshot, so accepted entries
     * are missing until peers send them again. Rot is to blame for that, so the checkers see the previous image
     * meanwhile.
     */
    void onRepairStarted(long groupId) {
        forced(groupId);
        underRepair.add(groupId);
        repaired.add(groupId);
    }

    void onRepairFinished(long groupId) {
        underRepair.remove(groupId);
    }

    /** The group's state as a power failure would leave it now, with all rot undone. */
    public Optional<DurableImages.Image> forced(long groupId) {
        long operations = current.operations();
        CachedImage cached = images.get(groupId);
        if (cached == null || cached.operations() != operations) {
            cached = new CachedImage(operations, recover(groupId));
            images.put(groupId, cached);
        }
        return cached.image();
    }

    private Optional<DurableImages.Image> recover(long groupId) {
        Path directory = DATA_DIRECTORY.resolve("groups").resolve(Long.toString(groupId));
        SimulatedDisk copy = current.forcedOnly(directory);
        try {
            if ((copy.list(directory).isEmpty() && !journal.groups(current).contains(groupId))
                    || isBeingRemoved(copy, directory)) {
                return Optional.empty();
            }
            LogStore store = open(groupId, copy);
            if (store.damage().isPresent() && underRepair.contains(groupId)) {
                return requireNonNull(images.get(groupId), "the image is cached when a repair starts")
                        .image();
            }
            return Optional.of(requireIntact(store));
        } catch (StorageException refused) {
            // A repair can rely on rotten bytes, such as the end of a segment. So retry with the rot left in.
            List<Path> accepted = repaired.contains(groupId) ? current.rotten(directory) : List.of();
            for (Path rotten : accepted) {
                try {
                    return Optional.of(requireIntact(open(groupId, current.forcedOnly(directory, rotten::equals))));
                } catch (StorageException both) {
                    refused.addSuppressed(both);
                }
            }
            throw new Violation(
                    Invariant.FORCED_IS_RECOVERABLE,
                    "node " + nodeId + " could not recover from its forced bytes: " + refused.getMessage(),
                    refused);
        }
    }

    private LogStore open(long groupId, SimulatedDisk disk) {
        StoreIdentity identity = new StoreIdentity(clusterId, nodeId, groupId);
        return journal.forced(current).copyFor(groupId).openLog(disk, identity, config, Runnable::run);
    }

    /** @throws StorageException if the log is damaged */
    private static DurableImages.Image requireIntact(LogStore store) {
        store.damage().ifPresent(damage -> {
            throw damage.asException();
        });
        return new ForcedLog(store);
    }

    /** Whether the directory is marked for removal. A node deletes such a directory instead of opening it. */
    private static boolean isBeingRemoved(SimulatedDisk disk, Path directory) {
        return disk.list(directory).contains(GroupDirectories.REMOVAL_MARK);
    }

    /** A recovered log. The store is never closed, because it holds only memory. */
    private static final class ForcedLog implements DurableImages.Image {
        private static final int BYTES_AT_ONCE = 64 << 10;

        private final LogStore store;
        private List<LogEntry> lastRead = List.of();

        private ForcedLog(LogStore store) {
            this.store = store;
        }

        @Override
        public HardState hardState() {
            return store.recovered().hardState();
        }

        @Override
        public long firstIndex() {
            return store.firstIndex();
        }

        @Override
        public long lastIndex() {
            return store.recovered().terms().lastIndex();
        }

        @Override
        public Optional<LogEntry> entry(long index) {
            if (index < store.firstIndex() || index > lastIndex()) {
                return Optional.empty();
            }
            if (lastRead.isEmpty()
                    || index < lastRead.get(0).index()
                    || index > lastRead.get(lastRead.size() - 1).index()) {
                lastRead = store.read(index, lastIndex(), BYTES_AT_ONCE);
            }
            return Optional.of(lastRead.get((int) (index - lastRead.get(0).index())));
        }
    }
}
