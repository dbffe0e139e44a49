/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.archive.restore;

import io.quorate.internal.v1.ArchiveReceipt;
import io.quorate.internal.v1.ArchivedEnd;
import io.quorate.logstore.StorageException;
import io.quorate.node.api.ArchiveTrouble;
import io.quorate.node.api.Breaks;
import io.quorate.node.archive.receipts.Receipt;
import io.quorate.node.archive.receipts.UnledGroups;
import io.quorate.node.replication.archive.ArchiveManifest;
import io.quorate.node.replication.archive.ArchivedLog;
import io.quorate.node.replication.base.Location;
import io.quorate.node.replication.base.Manifest;
import io.quorate.node.replication.base.Pack;
import io.quorate.node.replication.base.StepName;
import io.quorate.node.replication.bucket.ArchiveSetup;
import io.quorate.node.replication.bucket.BucketException;
import io.quorate.node.replication.bucket.BucketShelf;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiPredicate;

/**
 * Reads every byte that a restore from one folder could need, and names each object that is missing or damaged. The cluster may
 * go on writing and deleting meanwhile. Any other failure of the bucket is thrown.
 */
public final class Verification {

    /** Hears of the work, on the threads of the workers. */
    public interface Listener {
        void onRead(long bytes);

        void onFault(StorageException fault);

        /** The group's entries before this time were deleted before they were archived. */
        void onGap(long groupId, long untilMillis);
    }

    private final Folder folder;
    private final Listener listener;

    /** Earlier times may have expired. A cluster goes on deleting while its receipts stall, but keeps the last ones. */
    private final long keptFromMillis;

    /** The end of one history of a group, with the time of the last receipt that names it. */
    private record Reach(ArchivedEnd end, long untilMillis) {
        boolean isBeforeGapOf(ArchiveManifest manifest) {
            return untilMillis < manifest.madeMillis()
                    && end.getWholeSinceMs() != manifest.wholeSinceMillis()
                    && end.getIndex() < manifest.base().lastEntry().index();
        }

        Reach join(Reach other) {
            return new Reach(isLater(end, other.end) ? end : other.end, Math.max(untilMillis, other.untilMillis));
        }
    }

    private Verification(Folder folder, long nowMillis, Listener listener) {
        this.keptFromMillis = keptFromMillis(folder, nowMillis);
        this.folder = folder;
        this.listener = listener;
    }

    private static long keptFromMillis(Folder folder, long nowMillis) {
        long byKeep = Math.max(nowMillis, folder.untilMillis()) - folder.last().getKeepMs();
        return folder.receipts().stream()
                .skip(Math.max(0, folder.receipts().size() - ArchiveSetup.LAST_RECEIPTS))
                .mapToLong(Receipt::untilMillis)
                .reduce(Math.max(byKeep, folder.last().getKeptFromMs()), Math::min);
    }

    public static void run(Folder folder, long nowMillis, RestorePoint.Workers workers, Listener listener) {
        Verification verification = new Verification(folder, nowMillis, listener);
        BucketShelf receipts = Receipt.shelfOf(folder.bucket(), folder.id());
        // By group id: one for each stretch between breaks and gaps that a kept receipt names.
        Map<Long, List<Reach>> ends = Collections.synchronizedMap(new TreeMap<>());
        workers.forEach(
                folder.receipts(),
                receipt -> verification.check(receipts, receipt.name(), () -> {
                    ArchiveReceipt content = receipt.get(receipts);
                    listener.onRead(content.getSerializedSize());
                    if (receipt.untilMillis() >= verification.keptFromMillis) {
                        content.getEndsList().stream()
                                .filter(end -> end.getIndex() > 0)
                                .forEach(end -> ends.compute(
                                        end.getGroupId(),
                                        (groupId, known) -> with(
                                                known == null ? List.of() : known,
                                                new Reach(end, receipt.untilMillis()),
                                                Verification::shareStretch)));
                    }
                }));
        Folder.groupIds(folder.bucket(), folder.id())
                .forEach(groupId -> ends.putIfAbsent(
                        groupId,
                        List.of(new Reach(
                                ArchivedEnd.newBuilder().setGroupId(groupId).build(), folder.untilMillis()))));
        workers.forEach(List.copyOf(ends.values()), verification::checkGroup);
        verification.checkLostReceipts(receipts);
    }

    /** One that was listed is damaged, and named already, or has expired since. */
    private void checkLostReceipts(BucketShelf shelf) {
        for (long millis : UnledGroups.lostReceipts(shelf, folder.receipts(), keptFromMillis)) {
            if (folder.receipts().stream().noneMatch(receipt -> receipt.untilMillis() == millis)) {
                lacks(shelf, "receipt whose name ends with " + millis, millis);
            }
        }
    }

    private void checkGroup(List<Reach> stretches) {
        List<Reach> histories = List.of();
        for (Reach stretch : stretches) {
            histories = with(histories, stretch, Verification::shareHistory);
        }
        histories.forEach(history -> checkHistory(
                history,
                stretches.stream()
                        .filter(stretch -> shareHistory(stretch.end(), history.end()))
                        .toList()));
    }

    private static boolean shareHistory(ArchivedEnd one, ArchivedEnd other) {
        return !Breaks.lieBetween(0, Math.abs(one.getTerm() - other.getTerm()));
    }

    private static boolean shareStretch(ArchivedEnd one, ArchivedEnd other) {
        return shareHistory(one, other) && one.getWholeSinceMs() == other.getWholeSinceMs();
    }

    private static List<Reach> with(List<Reach> known, Reach added, BiPredicate<ArchivedEnd, ArchivedEnd> areAlike) {
        List<Reach> histories = new ArrayList<>();
        Reach joined = added;
        for (Reach other : known) {
            if (!areAlike.test(other.end(), added.end())) {
                histories.add(other);
            } else {
                joined = joined.join(other);
            }
        }
        histories.add(joined);
        return histories;
    }

    private static boolean isLater(ArchivedEnd one, ArchivedEnd other) {
        return one.getTerm() != other.getTerm() ? one.getTerm() > other.getTerm() : one.getIndex() > other.getIndex();
    }

    private void checkHistory(Reach history, List<Reach> stretches) {
        ArchivedEnd end = history.end();
        ArchivedLog all = folder.logOf(end.getGroupId());
        ArchivedLog log = end.getIndex() > 0 ? all.inHistoryOf(end.getTerm()) : all.inLastHistory();
        BucketShelf shelf = log.shelf();
        Set<String> seen = new TreeSet<>();
        long reach = log.reachFrom(0);
        StepName oldestKept = oldestKept(log);
        for (ArchivedLog.Item item :
                log.items().stream().filter(ArchivedLog.Item::isManifest).toList()) {
            long reachBefore = reach;
            check(shelf, item.name(), () -> {
                ArchiveManifest manifest = ArchiveManifest.get(shelf, item.name());
                listener.onRead(item.bytes());
                if (item.at().step().compareTo(oldestKept) >= 0) {
                    checkNamed(shelf, manifest, seen);
                }
                // Nothing need lead up to a manifest that has expired, or to index 1, where a restored topic begins.
                if (manifest.snapshotIndex() > Math.max(1, reachBefore)
                        && manifest.madeMillis() > Math.max(folder.fromMillis(), keptFromMillis)) {
                    if (manifest.wholeSinceMillis() == manifest.madeMillis()) {
                        listener.onGap(end.getGroupId(), manifest.madeMillis());
                        // Entries that a receipt has named before the gap are not a part of it.
                        stretches.stream()
                                .filter(stretch -> stretch.isBeforeGapOf(manifest)
                                        && stretch.end().getIndex() > reachBefore)
                                .mapToLong(Reach::untilMillis)
                                .max()
                                .ifPresent(millis -> lacks(shelf, reachBefore, millis));
                    } else {
                        lacks(shelf, reachBefore, manifest.madeMillis());
                    }
                }
            });
            reach = Math.max(reach, log.reachFrom(item.at().firstIndex()));
        }
        if (reach < end.getIndex()) {
            lacks(shelf, reach, history.untilMillis() < folder.untilMillis() ? history.untilMillis() : Long.MAX_VALUE);
        }
        for (ArchivedLog.Item pack : log.packsByFirstIndex(0)) {
            if (seen.add(pack.name())) {
                check(
                        shelf,
                        pack.name(),
                        () -> readPack(shelf, pack.at(), pack.at().step(), 0, pack.bytes()));
            }
        }
    }

    /** An older manifest may outlive its objects, if its upload was late or their deletion was interrupted. */
    private StepName oldestKept(ArchivedLog log) {
        try {
            return log.manifestNear(keptFromMillis).base().name();
        } catch (StorageException fault) {
            // Each manifest is read again, and the fault is judged then.
            return ArchiveManifest.NONE.base().name();
        }
    }

    private void checkNamed(BucketShelf shelf, ArchiveManifest manifest, Set<String> seen) {
        List<Location> snapshots = new ArrayList<>(manifest.snapshot().stream().toList());
        for (Pack pack : manifest.base().packs()) {
            Location at = pack.location().orElseThrow();
            if (!seen.contains(at.name(Pack.SUFFIX))
                    && check(
                            shelf,
                            manifest.name(),
                            () -> readPack(shelf, at, pack.step(), pack.part(), pack.bytes()))) {
                seen.add(at.name(Pack.SUFFIX));
            }
            if (at.lastIndex() > 0) {
                snapshots.add(at);
            }
        }
        for (Location at : snapshots) {
            Runnable read = () -> listener.onRead(
                    ArchiveManifest.getSnapshot(shelf, at).state().size());
            if (!seen.contains(at.name(Manifest.SNAPSHOT_SUFFIX)) && check(shelf, manifest.name(), read)) {
                seen.add(at.name(Manifest.SNAPSHOT_SUFFIX));
            }
        }
    }

    private void readPack(BucketShelf shelf, Location at, StepName step, int part, long bytes) {
        Intact.readPack(shelf, at, step, part, bytes, listener::onRead);
    }

    private void lacks(BucketShelf shelf, long reach, long untilMillis) {
        lacks(shelf, "pack with index " + (reach + 1), untilMillis);
    }

    /** @param untilMillis no later time needs that object. It may have expired since this verification began */
    private void lacks(BucketShelf shelf, String object, long untilMillis) {
        if (Folder.read(folder.bucket(), folder.id(), fault -> {})
                .filter(now -> untilMillis < keptFromMillis(now, 0))
                .isPresent()) {
            return;
        }
        listener.onFault(new BucketException(ArchiveTrouble.Kind.MISSING, shelf.keyOf(""), "has no " + object, null));
    }

    /**
     * @param reason the object that makes this check necessary. It may have expired since it was listed
     * @return false if it has, so that the check has told nothing
     */
    private boolean check(BucketShelf shelf, String reason, Runnable check) {
        try {
            check.run();
        } catch (StorageException fault) {
            ArchiveTrouble.Kind kind = BucketException.kindOf(fault);
            if (kind != ArchiveTrouble.Kind.MISSING && kind != ArchiveTrouble.Kind.DAMAGED) {
                throw fault;
            }
            if (kind == ArchiveTrouble.Kind.MISSING && hasExpired(shelf, reason)) {
                return false;
            }
            listener.onFault(fault);
        }
        return true;
    }

    private boolean hasExpired(BucketShelf shelf, String name) {
        List<String> names = shelf.list();
        BucketShelf receipts = Receipt.shelfOf(folder.bucket(), folder.id());
        // The last receipt never expires.
        if (names.isEmpty() && receipts.list().isEmpty()) {
            throw new BucketException(ArchiveTrouble.Kind.ABSENT, receipts.keyOf(""), "is gone; is it mounted?", null);
        }
        return !names.contains(name);
    }
}
