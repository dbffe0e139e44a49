/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.archive;

import io.quorate.node.api.ArchiveTrouble;
import io.quorate.node.replication.base.Location;
import io.quorate.node.replication.base.Manifest;
import io.quorate.node.replication.base.Pack;
import io.quorate.node.replication.base.StepName;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiConsumer;

/**
 * Compares a list of a group's folder with all that readers and restores need. It asks the bucket nothing. Any thread.
 *
 * @param all the whole list. After a break, the replica's base may still name packs of the history before
 * @param log the objects of the leader's history
 * @param manifest the newest before the list began
 * @param archivedIndex as of then
 * @param held the replica's base
 * @param oldest the manifest for the earliest time that is kept; empty if that time needs the entries from index 1 on
 */
record Inventory(
        ArchivedLog all,
        ArchivedLog log,
        ArchiveManifest manifest,
        long archivedIndex,
        Manifest held,
        long lowWatermark,
        Optional<Location> oldest) {
    /** Tells who needs an object. */
    enum Use {
        /** The disks lack its records. */
        READERS,
        /** A restore to the latest time, or the next step of tiering. */
        LATEST,
        /** A restore to an earlier time. */
        EARLIER,
        /** Nothing fails without it. */
        SPARE
    }

    record Need(ArchivedObject object, Use use) {}

    /** @param object of a hole between packs, a pack with its indexes and without a step */
    record Flaw(ArchivedObject object, Use use, ArchiveTrouble.Kind kind) {
        boolean isHole() {
            return object.at().step().equals(StepName.NONE);
        }
    }

    /** Whether a time that is kept may need the manifest of this step. */
    boolean keeps(StepName step) {
        return step.compareTo(start().map(Location::step).orElse(StepName.NONE)) >= 0;
    }

    /** A restore takes an earlier manifest in place of one that is lost. */
    private Optional<Location> start() {
        return oldest.flatMap(wanted -> wanted.step().equals(manifest.base().name())
                ? oldest
                : log.manifests().stream()
                        .map(ArchivedLog.Item::at)
                        .filter(at -> at.step().compareTo(wanted.step()) <= 0)
                        .findFirst());
    }

    /** Restores need the entries after this index. */
    long startIndex() {
        return start().map(Location::firstIndex).orElse(0L);
    }

    /**
     * By name, in an order in which each can help to mend the next.
     *
     * @param earlier objects that older manifests name
     */
    Map<String, Need> needs(Collection<ArchivedObject> earlier) {
        Map<String, Need> needs = new LinkedHashMap<>();
        BiConsumer<ArchivedObject, Use> add = (object, use) -> needs.merge(
                object.name(), new Need(object, use), (one, other) -> one.use().compareTo(use) <= 0 ? one : other);
        long folder = log.shelf().folder();
        for (Pack pack : manifest.base().packs()) {
            ArchivedObject object = ArchivedObject.of(pack);
            add.accept(object, pack.nextOffset() > lowWatermark ? Use.LATEST : Use.EARLIER);
            if (object.at().lastIndex() > 0) {
                boolean mayBecomeFloor = pack.nextOffset() > Math.max(lowWatermark, held.floor());
                add.accept(ArchivedObject.snapshotAt(object.at()), mayBecomeFloor ? Use.LATEST : Use.SPARE);
            }
        }
        held.packsAfter(lowWatermark).stream()
                .filter(pack ->
                        pack.location().filter(at -> at.folder() == folder).isPresent())
                .forEach(pack -> add.accept(ArchivedObject.of(pack), Use.READERS));
        manifest.snapshot().ifPresent(at -> add.accept(ArchivedObject.snapshotAt(at), Use.LATEST));
        earlier.forEach(object -> add.accept(object, Use.EARLIER));
        for (ArchivedLog.Item pack : log.packsByFirstIndex(startIndex())) {
            needs.putIfAbsent(
                    pack.name(),
                    new Need(ArchivedObject.of(pack), useOfIndex(pack.at().lastIndex())));
        }
        // The search for any time may meet any manifest.
        log.manifests().forEach(item -> add.accept(ArchivedObject.of(item), Use.LATEST));
        if (manifest.madeMillis() != 0) {
            Location at = Location.ofName(folder, manifest.name()).orElseThrow();
            add.accept(new ArchivedObject(at, Manifest.SUFFIX, 0, Optional.empty()), Use.LATEST);
        }
        return needs;
    }

    private Use useOfIndex(long index) {
        return index > manifest.snapshotIndex() ? Use.LATEST : Use.EARLIER;
    }

    /** By name. */
    Map<String, Long> sizes() {
        Map<String, Long> sizes = new TreeMap<>();
        all.items().forEach(item -> sizes.put(item.name(), item.bytes()));
        return sizes;
    }

    /** @param damaged the names of the objects that have failed a reading */
    List<Flaw> flaws(Collection<Need> needs, Set<String> damaged) {
        Map<String, Long> sizes = sizes();
        List<Flaw> flaws = new ArrayList<>();
        for (Need need : needs) {
            if (!sizes.containsKey(need.object().name())) {
                flaws.add(new Flaw(need.object(), need.use(), ArchiveTrouble.Kind.MISSING));
            } else if (damaged.contains(need.object().name())) {
                flaws.add(new Flaw(need.object(), need.use(), ArchiveTrouble.Kind.DAMAGED));
            }
        }
        long reached = startIndex();
        for (ArchivedLog.Item pack : log.packsByFirstIndex(reached)) {
            addHole(reached + 1, Math.min(archivedIndex, pack.at().firstIndex() - 1), flaws);
            reached = Math.max(reached, pack.at().lastIndex());
        }
        addHole(reached + 1, archivedIndex, flaws);
        return flaws;
    }

    private void addHole(long first, long last, List<Flaw> flaws) {
        if (first <= last) {
            Location at = new Location(log.shelf().folder(), StepName.NONE, first, last);
            flaws.add(new Flaw(
                    new ArchivedObject(at, Pack.SUFFIX, 0, Optional.empty()),
                    useOfIndex(last),
                    ArchiveTrouble.Kind.MISSING));
        }
    }
}
