/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.archive;

import io.quorate.node.api.ArchiveTrouble;
import io.quorate.node.replication.base.StepName;
import io.quorate.node.replication.bucket.ArchiveSetup;
import io.quorate.node.replication.bucket.BucketShelf;
import io.quorate.node.replication.replica.Replica;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * Reads each object of a group once in each pass, at a limited rate, and tells the {@link FolderCheck} which ones fail.
 *
 * <p>A pass has {@value ArchiveSetup.Checks#SLOTS} slots. The cluster's time tells the present one, and an object's name
 * tells its own. So a new leader goes on where the last one was, and nothing is stored. Event loop only.
 */
final class ReadBack {

    private final ArchiveSetup.Checks settings;
    private final BucketShelf shelf;
    private final Replica replica;
    private final FolderCheck check;
    private final Errand errand;

    /**
     * The objects that the bucket has failed to give. They come last, so that they hold up no other. One that only an
     * older manifest names has the step of that manifest.
     */
    private final Map<ArchivedObject, Optional<StepName>> postponed = new LinkedHashMap<>();

    /** The last slot whose objects are read. */
    private long doneSlot;

    private long dueSinceNanos;

    ReadBack(Archive node, Leadership leader, Replica replica, FolderCheck check) {
        this.settings = node.setup().checks();
        this.shelf = leader.shelf();
        this.replica = replica;
        this.check = check;
        this.errand = new Errand(node, leader, replica, node.readBacks(), this::list);
        // The last leader may not have finished the present one.
        this.doneSlot = slot() - 1;
    }

    /** The groups change their slots at different moments. */
    long slot() {
        long slotMillis = settings.slotMillis();
        long shift = Math.floorMod(replica.name().groupId() * 0x9E3779B97F4A7C15L, slotMillis);
        return (replica.context().time().millis() + shift) / slotMillis;
    }

    Optional<ArchiveTrouble> trouble() {
        return errand.trouble();
    }

    /** Whether objects have waited for their reading for a whole pass. */
    boolean isBehind() {
        return errand.isBusy() && TimeUnit.NANOSECONDS.toMillis(nowNanos() - dueSinceNanos) > settings.passMillis();
    }

    private long nowNanos() {
        return replica.context().loop().clock().nanoTime();
    }

    void stop() {
        errand.end();
    }

    private boolean isDue(ArchivedObject object, long slot) {
        // The packs of a restored topic share their random part.
        return ArchiveSetup.Checks.isDue(
                object.at().step().random() + object.at().step().number(), doneSlot, slot);
    }

    /** Begins to read if one of these objects is due. The turn may come much later, so it takes a list of its own. */
    void onListed(List<ArchivedObject> objects) {
        long slot = slot();
        if (errand.isBusy() || settings.bytesPerSecond() == 0) {
            return;
        }
        if (objects.stream().anyMatch(object -> isDue(object, slot))) {
            dueSinceNanos = nowNanos();
            errand.begin();
        } else {
            doneSlot = slot;
        }
    }

    private void list() {
        long slot = slot();
        check.takeInventory(
                errand,
                inventory -> errand.call(() -> inventory.needs(List.of()), needs -> {
                    Map<ArchivedObject, StepName> neededBy = new LinkedHashMap<>();
                    postponed.entrySet().removeIf(each -> !each.getValue()
                            .map(inventory::keeps)
                            .orElse(needs.containsKey(each.getKey().name())));
                    postponed.forEach((object, by) -> by.ifPresent(step -> neededBy.put(object, step)));
                    Set<ArchivedObject> last = new LinkedHashSet<>(postponed.keySet());
                    Function<ArchiveManifest, List<ArchivedObject>> further = older -> {
                        List<ArchivedObject> own = addedBy(older, inventory, needs);
                        own.forEach(object ->
                                neededBy.putIfAbsent(object, older.base().name()));
                        return own.stream()
                                .filter(object -> !last.contains(object))
                                .toList();
                    };
                    List<ArchivedObject> due = needs.values().stream()
                            .map(Inventory.Need::object)
                            .filter(object -> isDue(object, slot) && !last.contains(object))
                            .toList();
                    readOn(new ObjectReading(shelf, due, further), neededBy, () -> {
                        doneSlot = slot;
                        readPostponed(further, neededBy);
                    });
                }));
    }

    /** The objects that only earlier times need, and that no kept manifest before this one names. */
    private static List<ArchivedObject> addedBy(
            ArchiveManifest older, Inventory inventory, Map<String, Inventory.Need> needs) {
        StepName name = older.base().name();
        if (!inventory.keeps(name) || name.compareTo(inventory.manifest().base().name()) >= 0) {
            return List.of();
        }
        StepName before = inventory.log().manifests().stream()
                .map(item -> item.at().step())
                .filter(step -> step.compareTo(name) < 0)
                .findFirst()
                .filter(inventory::keeps)
                .orElse(StepName.NONE);
        return ArchivedObject.namedBy(older).stream()
                .filter(object -> object.at().step().compareTo(before) > 0)
                .filter(object -> {
                    Inventory.Need need = needs.get(object.name());
                    return need == null || need.use().compareTo(Inventory.Use.LATEST) > 0;
                })
                .toList();
    }

    private void readPostponed(
            Function<ArchiveManifest, List<ArchivedObject>> further, Map<ArchivedObject, StepName> neededBy) {
        if (postponed.isEmpty()) {
            errand.end();
            return;
        }
        ArchivedObject object = postponed.keySet().iterator().next();
        readOn(new ObjectReading(shelf, List.of(object), further), neededBy, () -> {
            postponed.remove(object);
            readPostponed(further, neededBy);
        });
    }

    private void readOn(ObjectReading reading, Map<ArchivedObject, StepName> neededBy, Runnable then) {
        if (reading.isDone()) {
            then.run();
            return;
        }
        errand.call(
                reading::readOn,
                bytes -> {
                    report(reading, neededBy);
                    errand.after(1_000 * bytes / settings.bytesPerSecond(), () -> readOn(reading, neededBy, then));
                },
                () -> reading.current().ifPresent(object -> {
                    postponed.remove(object);
                    postponed.put(object, Optional.ofNullable(neededBy.get(object)));
                }));
    }

    private void report(ObjectReading reading, Map<ArchivedObject, StepName> neededBy) {
        for (ArchivedObject object : reading.faults().keySet()) {
            Optional.ofNullable(neededBy.get(object))
                    .ifPresentOrElse(step -> check.suspect(object, step), () -> check.suspect(object.name()));
        }
        reading.faults().clear();
    }
}
