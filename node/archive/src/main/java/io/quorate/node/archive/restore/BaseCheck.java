/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.archive.restore;

import io.quorate.logstore.StorageException;
import io.quorate.node.api.StoredBatch;
import io.quorate.node.replication.archive.ArchiveManifest;
import io.quorate.node.replication.archive.ArchivedLog;
import io.quorate.node.replication.base.Location;
import io.quorate.node.replication.base.Manifest;
import io.quorate.node.replication.base.Pack;
import io.quorate.node.replication.base.Salvage;
import io.quorate.node.replication.base.StepName;
import io.quorate.node.replication.bucket.Bucket;
import io.quorate.node.replication.bucket.BucketShelf;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Checks the packs of a cut's base, and finds the best substitute for those that are missing or damaged:
 *
 * <ol>
 *   <li>the pack in a former folder, from which it was copied;
 *   <li>a new pack on the disk, if {@link PackRescue} finds all records;
 *   <li>an older manifest with a longer tail;
 *   <li>a new pack with the records that are left.
 * </ol>
 */
final class BaseCheck {

    /**
     * @param rescued the names of the packs that must be made anew
     * @param faults of all bad packs, also those that have a whole substitute
     */
    record Checked(GroupCut cut, List<String> rescued, List<Loss> losses, List<String> faults) {
        /** Its list and its manifest may be others than those of the first cut. */
        long rows() {
            return (long) cut.log().items().size() + cut.manifestRows() + losses.size() + faults.size();
        }
    }

    private final Folder folder;
    private final GroupCut cut;
    private final BucketShelf shelf;
    private final ArchivedLog all;
    private final Set<Bucket.Entry> objects = new LinkedHashSet<>();
    private final Set<Location> noted = new LinkedHashSet<>();
    private final boolean reads;
    private final Map<Location, Optional<String>> faults = new LinkedHashMap<>();

    private BaseCheck(Folder folder, GroupCut cut, boolean reads) {
        this.folder = folder;
        this.cut = cut;
        this.reads = reads;
        this.shelf = cut.log().shelf();
        this.all = ArchivedLog.list(shelf);
        all.items().forEach(item -> objects.add(new Bucket.Entry(item.name(), item.bytes())));
        all.items().stream().filter(ArchivedLog.Item::isNoteOnPack).forEach(note -> noted.add(note.at()));
    }

    /** @param reads false to check only the names and sizes, and the packs that the cluster has found damaged */
    static Checked of(Folder folder, GroupCut cut, boolean reads) {
        return cut.manifest().base().packs().isEmpty()
                ? new Checked(cut, List.of(), List.of(), List.of())
                : new BaseCheck(folder, cut, reads).run();
    }

    private Checked run() {
        Manifest base = cut.manifest().base();
        List<String> found =
                base.packs().stream().flatMap(pack -> faultOf(pack).stream()).toList();
        for (long former : folder.last().getFormerFoldersList()) {
            base = base.withPlaces(originalsIn(former, badIn(base)));
        }
        GroupCut moved = with(cut.log(), cut.manifest().withBase(base));
        List<Pack> bad = badIn(base);
        List<Loss> losses = bad.isEmpty() ? List.of() : lossesIn(bad);
        return (losses.isEmpty() ? Optional.<GroupCut>empty() : olderThan(bad))
                .map(older -> new Checked(older, List.of(), List.of(), found))
                .orElse(new Checked(moved, bad.stream().map(Pack::name).toList(), losses, found));
    }

    private GroupCut with(ArchivedLog log, ArchiveManifest manifest) {
        return new GroupCut(cut.name(), log, manifest, cut.lastIndex(), cut.nextOffset(), cut.isVouched());
    }

    private List<Pack> badIn(Manifest base) {
        return base.packs().stream().filter(pack -> faultOf(pack).isPresent()).toList();
    }

    private Optional<String> faultOf(Pack pack) {
        return faults.computeIfAbsent(pack.location().orElseThrow(), at -> {
            boolean isListed = at.folder() == shelf.folder();
            if (isListed && !objects.contains(new Bucket.Entry(at.name(Pack.SUFFIX), pack.bytes()))) {
                return Optional.of(shelf.keyOfPack(at) + " is missing, or a part of it");
            }
            return isListed && !reads && !noted.contains(at)
                    ? Optional.empty()
                    : Intact.faultOf(() ->
                                    Intact.readPack(shelf, at, pack.step(), pack.part(), pack.bytes(), bytes -> {}))
                            .map(StorageException::getMessage);
        });
    }

    /** The intact pack in a former folder from which this one was copied. */
    static Optional<Pack> originalOf(Folder folder, GroupCut cut, Pack pack) {
        BaseCheck check = new BaseCheck(folder, cut, true);
        return folder.last().getFormerFoldersList().stream()
                .flatMap(former -> check.originalsIn(former, List.of(pack)).stream())
                .findFirst();
    }

    private List<Pack> originalsIn(long former, List<Pack> bad) {
        if (bad.isEmpty()) {
            return bad;
        }
        Set<Pack> rows = new LinkedHashSet<>(
                bad.stream().map(pack -> pack.at(Optional.empty())).toList());
        ArchivedLog log = ArchivedLog.list(new BucketShelf(shelf.bucket(), former, shelf.group()));
        return log.manifests().stream()
                .flatMap(item -> Intact.read(() -> ArchiveManifest.get(log.shelf(), item.name())).stream())
                .limit(1)
                .flatMap(manifest -> manifest.base().packs().stream())
                .filter(pack -> rows.contains(pack.at(Optional.empty()))
                        && faultOf(pack).isEmpty())
                .toList();
    }

    private List<Loss> lossesIn(List<Pack> bad) {
        PackRescue rescue = new PackRescue(cut);
        List<Loss> losses = new ArrayList<>();
        for (Pack pack : bad) {
            rescue.walk(pack, new Salvage.Visitor() {
                @Override
                public boolean onBatch(StoredBatch batch) {
                    return true;
                }

                @Override
                public void onLost(long fromOffset, long toOffset) {
                    long from = Math.max(fromOffset, cut.manifest().base().startOffset());
                    if (from < toOffset) {
                        losses.add(new Loss(
                                cut.name(),
                                from,
                                toOffset,
                                pack.minAppendMillis(),
                                faultOf(pack).orElseThrow()));
                    }
                }
            });
        }
        return losses;
    }

    /** The newest intact manifest from before all these packs. */
    private Optional<GroupCut> olderThan(List<Pack> bad) {
        StepName first = Collections.min(
                bad.stream().map(pack -> pack.location().orElseThrow().step()).toList());
        Set<Location> later = new LinkedHashSet<>();
        all.manifests().stream()
                .map(ArchivedLog.Item::at)
                .filter(at -> at.step().compareTo(first) > 0)
                .forEach(later::add);
        ArchivedLog log =
                all.inHistoryOf(cut.manifest().base().name().generation()).only(at -> !later.contains(at));
        return wholeCutIn(log).or(() -> wholeCutIn(Intact.manifestsOf(log)));
    }

    private Optional<GroupCut> wholeCutIn(ArchivedLog log) {
        return Intact.read(() -> with(log, log.manifestFor(cut.lastIndex())))
                .filter(older -> badIn(older.manifest().base()).isEmpty()
                        && Intact.faultOf(older::snapshot).isEmpty()
                        && Intact.hasTail(log, older.manifest(), cut.lastIndex()));
    }
}
