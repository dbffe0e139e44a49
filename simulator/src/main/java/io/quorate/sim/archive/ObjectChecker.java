/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.archive;

import static io.quorate.sim.invariant.Violation.require;

import io.quorate.internal.v1.ArchiveReceipt;
import io.quorate.node.archive.restore.Folder;
import io.quorate.node.replication.archive.ArchiveManifest;
import io.quorate.node.replication.archive.ArchivedLog;
import io.quorate.node.replication.base.Location;
import io.quorate.node.replication.base.Manifest;
import io.quorate.node.replication.base.Pack;
import io.quorate.node.replication.bucket.BucketShelf;
import io.quorate.sim.invariant.Invariant;
import io.quorate.sim.invariant.Violation;
import io.quorate.sim.machine.SimulatedBucket;
import io.quorate.sim.workload.Ageing;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

/** Checks that no object goes while a manifest or a replica needs it, and finds the objects that must go. */
final class ObjectChecker {
    private final SimulatedBucket bucket;
    private final RotEffects rot;
    private final ManifestChecker manifests;
    private final Consumer<Violation> fail;

    /** That of the present life; 0 until it has a receipt. */
    private final LongSupplier folder;

    /** By the folder of a group: its objects when its present leader last wrote a manifest. */
    private final Map<String, ArchivedLog> atLastManifest = new TreeMap<>();

    /** The keys of the objects that were spoilt at their upload, and are not mended. */
    private final Set<String> neverIntact = new TreeSet<>();

    /** The ids of the deleted groups whose folders a node has begun to empty. */
    private final Set<String> expired = new TreeSet<>();

    ObjectChecker(
            SimulatedBucket bucket,
            RotEffects rot,
            ManifestChecker manifests,
            LongSupplier folder,
            Consumer<Violation> fail) {
        this.bucket = bucket;
        this.rot = rot;
        this.manifests = manifests;
        this.folder = folder;
        this.fail = fail;
    }

    void onNewLife() {
        atLastManifest.clear();
    }

    /** The present leader has written a manifest, and knows it. */
    void onManifest(BucketShelf shelf) {
        atLastManifest.put(shelf.keyOf(""), ArchivedLog.list(shelf));
    }

    void onSpoiltAtBirth(String key) {
        neverIntact.add(key);
    }

    void onMended(String key) {
        neverIntact.remove(key);
    }

    // ---- objects that must stay

    /** The node asks to delete this object. */
    void checkDeletion(int node, String key) {
        checkSuccessorOf(key);
        checkDeleter(node, key);
    }

    private void checkDeleter(int node, String key) {
        BucketShelf shelf = bucket.shelfOf(key);
        if (folder.getAsLong() == 0 || shelf.group().equals(BucketShelf.RECEIPTS)) {
            return;
        }
        if (!isOfLiveGroup(shelf, lastReceipt())) {
            expired.add(shelf.group());
        } else if (!manifests.mayDelete(shelf, node)) {
            fail.accept(Violation.of(
                    Invariant.MANIFESTS_FORM_ONE_LINE, "n%d deletes %s, but has written no manifest there", node, key));
        }
    }

    boolean hasExpired(long groupId) {
        return expired.contains(Long.toString(groupId));
    }

    /** The manifest by which a pack is deleted lies between the oldest and the newest, so it has the packs that both name. */
    private void checkSuccessorOf(String key) {
        BucketShelf shelf = bucket.shelfOf(key);
        if (!key.endsWith(Pack.SUFFIX) || neverIntact.stream().noneMatch(bad -> bad.startsWith(shelf.keyOf("")))) {
            return;
        }
        Location deleted = Location.ofName(shelf.folder(), key.substring(key.lastIndexOf('/') + 1))
                .orElseThrow();
        List<ArchivedLog.Item> all = ArchivedLog.list(shelf).manifests();
        if (all.isEmpty()
                || deleted.lastIndex() == 0
                || all.stream().anyMatch(item -> bucket.isSpoilt(shelf.keyOf(item.name())))) {
            return;
        }
        ArchiveManifest oldest =
                ArchiveManifest.get(shelf, all.get(all.size() - 1).name());
        for (Pack pack : ArchiveManifest.get(shelf, all.get(0).name()).base().packs()) {
            Location at = pack.location().orElseThrow();
            if (neverIntact.contains(shelf.keyOfPack(at))
                    && oldest.base().packs().contains(pack)
                    && at.firstIndex() <= deleted.firstIndex()
                    && deleted.lastIndex() <= at.lastIndex()) {
                fail.accept(Violation.of(Invariant.LAST_COPY_IS_KEPT, "%s goes for %s", key, shelf.keyOfPack(at)));
            }
        }
    }

    /** The next leader continues it. */
    void checkNewestManifest(BucketShelf shelf) {
        ArchivedLog log = ArchivedLog.list(shelf);
        if (log.manifests().stream().limit(1).anyMatch(item -> bucket.isSpoilt(shelf.keyOf(item.name())))) {
            return;
        }
        ArchiveManifest newest = log.newestManifest();
        Stream.concat(
                        newest.base().packs().stream()
                                .flatMap(pack -> pack.location().stream())
                                .map(shelf::keyOfPack),
                        newest.snapshot().stream().map(at -> shelf.keyOf(at.name(Manifest.SNAPSHOT_SUFFIX))))
                .filter(key -> !rot.mayLack(key))
                .forEach(key -> checkObject(key, "the manifest " + newest.name()));
    }

    void checkPacks(BucketShelf shelf, List<Pack> packs, String owner) {
        packs.forEach(pack -> pack.location().ifPresent(at -> checkObject(shelf.keyOfPack(at), owner)));
    }

    private void checkObject(String key, String owner) {
        require(!neverIntact.contains(key), Invariant.LAST_COPY_IS_KEPT, "%s relies on %s", owner, key);
        require(bucket.objects().containsKey(key), Invariant.BASE_HAS_ITS_OBJECTS, "%s needs %s", owner, key);
    }

    // ---- objects that must go

    /**
     * The keys of the objects that must go once they have expired: those of deleted groups, and those that a manifest has replaced.
     * The latter may be the last good copies in a folder that has rotted, and may stay there.
     */
    List<String> findObsolete() {
        ArchiveReceipt last = lastReceipt();
        Set<String> kept = new TreeSet<>(List.of(BucketShelf.RECEIPTS));
        last.getEndsList().forEach(end -> kept.add(Long.toString(end.getGroupId())));
        List<String> obsolete = new ArrayList<>();
        for (String key : bucket.objects().keySet()) {
            BucketShelf shelf = bucket.shelfOf(key);
            if (shelf.folder() == folder.getAsLong()
                    && !kept.contains(shelf.group())
                    && Long.parseLong(shelf.group()) < last.getNextGroupId()) {
                obsolete.add(key);
            }
        }
        for (ArchivedLog log : atLastManifest.values()) {
            if (log.shelf().folder() == folder.getAsLong()
                    && !bucket.hasRotted(log.shelf().keyOf(""))
                    && log.manifests().stream().limit(1).allMatch(item -> isThere(log, item))) {
                ArchiveManifest newest = log.newestManifest();
                log.items().stream()
                        .filter(item -> item.at().step().compareTo(newest.base().name()) < 0
                                && !newest.needs().test(item)
                                && (!item.hasEntries() || item.at().lastIndex() <= newest.snapshotIndex()))
                        .forEach(item -> obsolete.add(log.shelf().keyOf(item.name())));
            }
        }
        return obsolete;
    }

    /** Whether the time lets this obsolete object expire. In a live group, the newest manifest must grow old for that. */
    boolean willExpire(String key, Ageing ageing) {
        BucketShelf shelf = bucket.shelfOf(key);
        return ageing.areClocksRight()
                || (ageing.goesOn()
                        && (!isOfLiveGroup(shelf, lastReceipt())
                                || ageing.reaches(
                                        ArchivedLog.list(shelf).newestManifest().madeMillis())));
    }

    private boolean isThere(ArchivedLog log, ArchivedLog.Item item) {
        return bucket.objects().containsKey(log.shelf().keyOf(item.name()));
    }

    private ArchiveReceipt lastReceipt() {
        return Folder.read(bucket.direct(), folder.getAsLong()).orElseThrow().last();
    }

    boolean isOfLiveGroup(BucketShelf shelf, ArchiveReceipt last) {
        return shelf.folder() == folder.getAsLong()
                && last.getEndsList().stream()
                        .anyMatch(end -> Long.toString(end.getGroupId()).equals(shelf.group()));
    }
}
