/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.archive;

import io.quorate.logstore.Snapshot;
import io.quorate.logstore.StorageException;
import io.quorate.node.api.ArchiveTrouble;
import io.quorate.node.api.Breaks;
import io.quorate.node.replication.base.DamagedBaseException;
import io.quorate.node.replication.base.EntryCursor;
import io.quorate.node.replication.base.Location;
import io.quorate.node.replication.base.Manifest;
import io.quorate.node.replication.base.Pack;
import io.quorate.node.replication.base.StepName;
import io.quorate.node.replication.bucket.Bucket;
import io.quorate.node.replication.bucket.BucketException;
import io.quorate.node.replication.bucket.BucketShelf;
import io.quorate.raft.log.LogEntry;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The objects in the folder of one group, as one list has shown them. Packs may overlap. An entry that no pack has intact is a
 * {@link StorageException}, and never skipped. Blocks.
 */
public final class ArchivedLog {

    /** An object, and what its name says. */
    public record Item(String name, long bytes, Location at) {

        public boolean isManifest() {
            return isNamed(Manifest.SUFFIX);
        }

        /** Whether it is a leader's note that the pack at its location is damaged. */
        public boolean isNoteOnPack() {
            return isNamed(Pack.SUFFIX + FolderCheck.NOTE_SUFFIX);
        }

        /** Whether it is a pack that was made from the log. */
        public boolean hasEntries() {
            return at.lastIndex() > 0 && isNamed(Pack.SUFFIX);
        }

        /** The suffix rules out most objects, and costs far less than the whole name. */
        private boolean isNamed(String suffix) {
            return name.endsWith(suffix) && name.equals(at.name(suffix));
        }
    }

    private final BucketShelf shelf;

    /** By step. */
    private final List<Item> items;

    private ArchivedLog(BucketShelf shelf, List<Item> items) {
        this.shelf = shelf;
        this.items = items;
    }

    public static ArchivedLog list(BucketShelf shelf) {
        return of(shelf, shelf.entries(""));
    }

    static ArchivedLog of(BucketShelf shelf, List<Bucket.Entry> entries) {
        return new ArchivedLog(
                shelf,
                entries.stream()
                        .flatMap(entry -> Location.ofName(shelf.folder(), entry.name())
                                .map(at -> new Item(entry.name(), entry.bytes(), at))
                                .stream())
                        .sorted(Comparator.comparing(item -> item.at().step()))
                        .toList());
    }

    public BucketShelf shelf() {
        return shelf;
    }

    public List<Item> items() {
        return items;
    }

    public ArchivedLog only(Predicate<Location> isWanted) {
        return new ArchivedLog(
                shelf, items.stream().filter(item -> isWanted.test(item.at())).toList());
    }

    ArchivedLog without(Set<String> names) {
        return new ArchivedLog(
                shelf,
                items.stream().filter(item -> !names.contains(item.name())).toList());
    }

    /** Leaves out the manifests and the entries that a log which ends at this index cannot use. */
    ArchivedLog upTo(long index) {
        return new ArchivedLog(
                shelf,
                items.stream()
                        .filter(item -> (item.isManifest()
                                        ? item.at().lastIndex()
                                        : item.at().firstIndex())
                                <= index)
                        .toList());
    }

    ArchivedLog with(Item written) {
        return new ArchivedLog(
                shelf,
                Stream.concat(items.stream(), Stream.of(written))
                        .sorted(Comparator.comparing(item -> item.at().step()))
                        .toList());
    }

    /** Leaves out the objects that a break separates from this generation, such as that of an accepted loss. */
    public ArchivedLog inHistoryOf(long generation) {
        return only(at -> !Breaks.lieBetween(at.step().generation(), generation)
                && !Breaks.lieBetween(generation, at.step().generation()));
    }

    /** The highest first. The names of two manifests order them, and their times do not. */
    public List<Item> manifests() {
        List<Item> manifests =
                new ArrayList<>(items.stream().filter(Item::isManifest).toList());
        Collections.reverse(manifests);
        return manifests;
    }

    public ArchiveManifest newestManifest() {
        return manifests().stream()
                .findFirst()
                .map(item -> ArchiveManifest.get(shelf, item.name()))
                .orElse(ArchiveManifest.NONE);
    }

    /** The last index up to which the packs have every entry after this one. */
    public long reachFrom(long index) {
        long reached = index;
        for (Item pack : packsByFirstIndex(index)) {
            if (pack.at().firstIndex() > reached + 1) {
                break;
            }
            reached = Math.max(reached, pack.at().lastIndex());
        }
        return reached;
    }

    /** The highest index that was archived. A manifest may be written before the tail reaches its last entry. */
    public long highestIndex() {
        return items.stream()
                .mapToLong(item -> item.isManifest()
                        ? item.at().firstIndex()
                        : item.hasEntries() ? item.at().lastIndex() : 0)
                .max()
                .orElse(0);
    }

    /** Leaves out the objects of all histories but the last. */
    public ArchivedLog inLastHistory() {
        return inHistoryOf(lastGeneration());
    }

    /** 0 if there is no object. */
    public long lastGeneration() {
        return items.isEmpty() ? 0 : items.get(items.size() - 1).at().step().generation();
    }

    /** About the highest manifest that was made by this time. The times come from several clocks, so it is a place to begin reading. */
    public ArchiveManifest manifestNear(long millis) {
        return manifestNear(millis, Long.MAX_VALUE);
    }

    /** Like {@link #manifestNear(long)}, among those whose last entry is no later than this. */
    public ArchiveManifest manifestNear(long millis, long lastIndex) {
        long highest = Math.min(lastIndex, highestIndex());
        List<Item> manifests = manifests().stream()
                .filter(item -> item.at().lastIndex() <= highest)
                .toList();
        ArchiveManifest found = ArchiveManifest.NONE;
        int low = 0;
        // Most restores are for the latest time.
        for (int high = manifests.size(), at = 0; low < high; at = (low + high) >>> 1) {
            ArchiveManifest manifest =
                    ArchiveManifest.get(shelf, manifests.get(at).name());
            if (manifest.madeMillis() <= millis) {
                found = manifest;
                high = at;
            } else {
                low = at + 1;
            }
        }
        return found;
    }

    /** Empty if the manifest's tail begins at index 1. */
    public Optional<Snapshot> snapshotOf(ArchiveManifest manifest) {
        return manifest.snapshot().map(at -> ArchiveManifest.getSnapshot(shelf, at));
    }

    /** The packs with entries after this index. */
    public List<Item> packsByFirstIndex(long afterIndex) {
        return items.stream()
                .filter(item -> item.at().lastIndex() > afterIndex && item.hasEntries())
                .sorted(Comparator.comparingLong(item -> item.at().firstIndex()))
                .toList();
    }

    /** The manifest from which a log that ends at this index is restored. */
    public ArchiveManifest manifestFor(long index) {
        for (Item manifest : manifests()) {
            if (manifest.at().lastIndex() <= index && reachFrom(manifest.at().firstIndex()) >= index) {
                return ArchiveManifest.get(shelf, manifest.name());
            }
        }
        if (reachFrom(0) < index) {
            throw missing("no manifest and packs that lead up to index " + index);
        }
        return ArchiveManifest.NONE;
    }

    /** Whether the list has a start and all entries for a log that ends at this index. */
    boolean leadsUpTo(long index) {
        return reachFrom(0) >= index
                || manifests().stream()
                        .map(Item::at)
                        .anyMatch(at -> at.lastIndex() <= index && reachFrom(at.firstIndex()) >= index);
    }

    /** Like {@link #manifestFor}, with the longest tail. */
    public Optional<ArchiveManifest> oldestManifestFor(long index) {
        Set<String> names = new TreeSet<>(items.stream().map(Item::name).toList());
        return items.stream()
                .filter(item -> item.isManifest()
                        && item.at().lastIndex() <= index
                        && reachFrom(item.at().firstIndex()) >= index)
                .map(item -> ArchiveManifest.get(shelf, item.name()))
                // One that was written late may have outlived its snapshot.
                .filter(manifest ->
                        manifest.snapshot().stream().allMatch(at -> names.contains(at.name(Manifest.SNAPSHOT_SUFFIX))))
                .findFirst();
    }

    /**
     * Reads the entries between two indexes, inclusive, until the visitor returns false. Of two packs it takes the later: a
     * leader that has lost entries archives their indexes again. If that pack is damaged, it goes on in the other.
     */
    public void read(long fromIndex, long toIndex, Predicate<LogEntry> visitor) {
        Deque<Item> ahead = new ArrayDeque<>(packsByFirstIndex(fromIndex - 1));
        PriorityQueue<Item> begun = new PriorityQueue<>(
                Comparator.comparing((Item item) -> item.at().step()).reversed());
        long term = 0;
        StorageException damage = null;
        for (long index = fromIndex; index <= toIndex; ) {
            while (!ahead.isEmpty() && ahead.element().at().firstIndex() <= index) {
                begun.add(ahead.remove());
            }
            Item pack = begun.poll();
            if (pack == null) {
                throw damage == null ? missing("no pack with index " + index) : damage;
            }
            long last = Math.min(toIndex, lastIndexOf(pack, ahead));
            if (last < index) {
                continue;
            }
            boolean isVisiting = false;
            try (EntryCursor cursor =
                    new EntryCursor(pack.at(), shelf.pathOf(pack.name()), shelf.open(pack.at(), pack.bytes()))) {
                for (long skipped = pack.at().firstIndex(); skipped < index; skipped++) {
                    cursor.next();
                }
                for (; index <= last; index++) {
                    LogEntry entry = cursor.next();
                    if (entry.term() < term) {
                        throw missing("no pack with index " + index + " that follows generation " + term);
                    }
                    term = entry.term();
                    isVisiting = true;
                    if (!visitor.test(entry)) {
                        return;
                    }
                    isVisiting = false;
                }
                begun.add(pack);
            } catch (DamagedBaseException fault) {
                if (isVisiting) {
                    throw fault;
                }
                damage = fault;
            }
        }
    }

    /** A pack counts only until one of a later generation begins. */
    private static long lastIndexOf(Item pack, Deque<Item> ahead) {
        return ahead.stream()
                .map(Item::at)
                .takeWhile(at -> at.firstIndex() <= pack.at().lastIndex())
                .filter(at -> at.step().generation() > pack.at().step().generation())
                .mapToLong(at -> at.firstIndex() - 1)
                .findFirst()
                .orElse(pack.at().lastIndex());
    }

    private BucketException missing(String what) {
        return new BucketException(ArchiveTrouble.Kind.MISSING, shelf.keyOf(""), "has " + what, null);
    }

    /**
     * The objects that no restore from this manifest on needs. Each later manifest that descends from it names only its
     * objects and higher ones, so the list is still right if it is deleted late.
     */
    List<Item> obsoleteAfter(ArchiveManifest oldest) {
        Predicate<Item> isNeeded = oldest.needs();
        StepName name = oldest.base().name();
        return items.stream()
                .filter(item -> item.at().step().compareTo(name) < 0 && !isNeeded.test(item))
                .filter(item -> !item.hasEntries()
                        || item.at().lastIndex() <= oldest.snapshotIndex()
                        || Breaks.lieBetween(item.at().step().generation(), name.generation()))
                .toList();
    }
}
