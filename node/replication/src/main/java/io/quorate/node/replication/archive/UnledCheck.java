/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.archive;

import io.quorate.logstore.StorageException;
import io.quorate.node.api.ArchiveFault;
import io.quorate.node.api.ArchiveTrouble;
import io.quorate.node.replication.archive.ArchivedReplica.Ending;
import io.quorate.node.replication.archive.ArchivedReplica.UnledGroup;
import io.quorate.node.replication.base.Location;
import io.quorate.node.replication.base.Manifest;
import io.quorate.node.replication.bucket.ArchiveSetup;
import io.quorate.node.replication.bucket.BucketShelf;
import io.quorate.node.replication.group.GroupName;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiPredicate;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Finds the missing and damaged objects of {@linkplain UnledGroup unled groups}, one group after the other, once in each slot.
 * Only the registry's leader does that. It mends nothing, because no disk has their records.
 *
 * <p>A round goes on past an object that the bucket does not give. It then ends as a failure, and the next one comes back to
 * that object. Event loop only.
 */
final class UnledCheck {
    /** The next check looks at the damaged objects again. Of more than these, it meets the rest in the next pass. */
    private static final int MAX_SUSPECTS = 1_000;

    private final Archive node;
    private final Leadership leader;
    private final ArchivedReplica source;
    private final ArchiveSetup.Checks settings;
    private final Errand errand;
    private final CheckCursor cursor;

    /** By the label of their groups: the fault that reaches the latest time. */
    private Map<String, ArchiveFault> faults = Map.of();

    /** By the key of their folders: the groups whose manifests the bucket has not given, and how far they are read. */
    private Map<String, Long> behind = Map.of();

    UnledCheck(Archive node, Leadership leader, ArchivedReplica source) {
        this.node = node;
        this.leader = leader;
        this.source = source;
        this.settings = node.setup().checks();
        this.errand = new Errand(node, leader, source.replica(), node.readBacks(), this::load);
        this.cursor = new CheckCursor(
                "checked-unled", settings, leader, source.replica().context());
    }

    CheckCursor cursor() {
        return cursor;
    }

    Optional<ArchiveTrouble> trouble() {
        return errand.trouble();
    }

    Stream<ArchiveFault> faults() {
        return faults.values().stream().filter(fault -> fault.beforeMillis() > node.keptFromMillis());
    }

    void begin() {
        if (source.replica().name().equals(GroupName.METADATA)) {
            errand.begin();
        }
    }

    void stop() {
        errand.end();
    }

    private void load() {
        cursor.load(
                errand,
                () -> errand.call(source.unledGroups(node.keptFromMillis()), groups -> {
                    if (!groups.isEmpty() && !cursor.isStored()) {
                        cursor.store();
                    }
                    new Round(groups).next();
                }));
    }

    private String labelOf(UnledGroup group) {
        long groupId = group.end().getGroupId();
        return (groupId == GroupName.METADATA.groupId() ? Optional.of(GroupName.METADATA) : source.nameOf(groupId))
                .filter(name -> group.shelf().folder() == leader.shelf().folder())
                .map(GroupName::label)
                .orElse(group.label());
    }

    private final class Round {
        private final Deque<UnledGroup> groups;
        private final CheckCursor.Span span = cursor.due();
        private final Set<String> oldSuspects = new TreeSet<>(cursor.suspects());
        private final Set<String> suspects = new LinkedHashSet<>();
        private final Map<String, ArchiveFault> found = new TreeMap<>();
        private final Map<String, Long> postponed = new TreeMap<>();
        private Optional<StorageException> failure = Optional.empty();

        Round(List<UnledGroup> all) {
            groups = new ArrayDeque<>(all);
        }

        void next() {
            if (groups.isEmpty()) {
                // A deposed leader may have taken the deletions of its successor for losses.
                if (found.isEmpty()) {
                    finish();
                } else {
                    leader.confirm(this::finish, errand::fail);
                }
                return;
            }
            UnledGroup group = groups.pop();
            errand.call(
                    () -> ArchivedLog.list(group.shelf())
                            .inHistoryOf(group.end().getTerm()),
                    log -> {
                        // The group's last leader may have deleted objects during the list.
                        long fromMillis = Math.max(group.fromMillis(), node.keptFromMillis());
                        if (fromMillis >= group.untilMillis()) {
                            next();
                        } else if (group.ending() == Ending.LOST_RECEIPT) {
                            note(
                                    group,
                                    new BucketShelf(
                                                            group.shelf().bucket(),
                                                            group.shelf().folder(),
                                                            BucketShelf.RECEIPTS)
                                                    .keyOf("")
                                            + " lacks the receipt whose name ends with " + (group.untilMillis() - 1));
                            next();
                        } else {
                            CheckCursor.Span due = spanOf(group);
                            errand.callOrElse(
                                    () -> new Comparison(
                                            log, group, fromMillis, (shelf, object) -> isDue(due, shelf, object)),
                                    comparison -> read(group, comparison),
                                    fault -> postpone(group, fault));
                        }
                    });
        }

        private CheckCursor.Span spanOf(UnledGroup group) {
            long fromMillis = behind.getOrDefault(group.shelf().keyOf(""), span.fromMillis());
            return new CheckCursor.Span(Math.min(fromMillis, span.fromMillis()), span.toMillis(), span.passMillis());
        }

        /** Keeps all that is known of the group. */
        private void postpone(UnledGroup group, StorageException fault) {
            String folder = group.shelf().keyOf("");
            failure = Optional.of(fault);
            postponed.put(folder, spanOf(group).fromMillis());
            oldSuspects.stream().filter(key -> key.startsWith(folder)).forEach(suspects::add);
            Optional.ofNullable(faults.get(labelOf(group))).ifPresent(known -> keepLater(labelOf(group), known));
            next();
        }

        /** Any thread. */
        private boolean isDue(CheckCursor.Span due, BucketShelf shelf, ArchivedObject object) {
            return settings.bytesPerSecond() > 0
                    && (due.has(object) || oldSuspects.contains(shelf.keyOf(object.name())));
        }

        private void read(UnledGroup group, Comparison comparison) {
            if (!comparison.reading.isDone()) {
                errand.callOrElse(
                        comparison.reading::readOn,
                        bytes -> errand.after(1_000 * bytes / settings.bytesPerSecond(), () -> read(group, comparison)),
                        fault -> {
                            failure = Optional.of(fault);
                            comparison.skipped.add(comparison.reading.skip());
                            read(group, comparison);
                        });
                return;
            }
            errand.call(comparison::flaws, flaws -> {
                comparison.suspects().forEach(name -> suspects.add(group.shelf().keyOf(name)));
                if (!flaws.isEmpty()) {
                    note(group, FolderCheck.causeOf(group.shelf(), flaws));
                }
                if (comparison.hasGapAfterReceipt) {
                    groups.push(group.upToReceipt());
                }
                next();
            });
        }

        private void note(UnledGroup group, String cause) {
            keepLater(
                    labelOf(group),
                    new ArchiveFault(
                            ArchiveFault.Harm.HISTORY,
                            labelOf(group),
                            ArchiveFault.NO_RECORDS,
                            cause,
                            group.untilMillis()));
        }

        private void keepLater(String label, ArchiveFault fault) {
            found.merge(label, fault, (one, other) -> one.beforeMillis() >= other.beforeMillis() ? one : other);
        }

        private void finish() {
            faults = found;
            behind = postponed;
            cursor.advanceTo(span.toMillis());
            cursor.setSuspects(suspects.stream().limit(MAX_SUSPECTS).toList());
            // The next leader would not know which groups are behind.
            if (behind.isEmpty() && (cursor.isStored() || !found.isEmpty())) {
                cursor.store();
            }
            failure.ifPresentOrElse(errand::fail, errand::end);
        }
    }

    /** Compares the list of one group with its newest and its oldest kept manifest. The others are read when they are due. Blocks. */
    private static final class Comparison {
        /** The newest manifest does not lead back across a gap, and no receipt has told of this one. */
        final boolean hasGapAfterReceipt;

        final ObjectReading reading;
        final List<ArchivedObject> skipped = new ArrayList<>();
        private final Inventory inventory;

        /** The objects that only manifests between those two name, each with the name of such a manifest. */
        private final Map<ArchivedObject, String> namedBetween = new LinkedHashMap<>();

        private final List<ArchivedObject> namedByOldest;

        Comparison(ArchivedLog all, UnledGroup group, long fromMillis, BiPredicate<BucketShelf, ArchivedObject> isDue) {
            long endIndex = group.end().getIndex();
            ArchivedLog log = group.ending() == Ending.RECEIPT ? all.upTo(endIndex) : all;
            BucketShelf shelf = log.shelf();
            Function<String, Optional<ArchiveManifest>> get =
                    name -> ObjectReading.unlessLost(() -> ArchiveManifest.get(shelf, name));
            ArchiveManifest newest = log.manifests().stream()
                    .map(item -> get.apply(item.name()))
                    .flatMap(Optional::stream)
                    .findFirst()
                    .orElse(ArchiveManifest.NONE);
            hasGapAfterReceipt =
                    group.ending() == Ending.FOLDER && endIndex > 0 && newest.wholeSinceMillis() > group.endMillis();
            Optional<String> oldest = newest.startFor(fromMillis).map(ArchiveManifest.Ancestor::name);
            inventory = new Inventory(
                    all,
                    log,
                    newest,
                    endIndex,
                    Manifest.NONE.withPacks(List.of(), newest.base().floor()),
                    0,
                    oldest.flatMap(name -> Location.ofName(shelf.folder(), name)));
            namedByOldest = oldest.flatMap(get).map(ArchivedObject::namedBy).orElse(List.of());
            Map<String, Inventory.Need> needs = inventory.needs(namedByOldest);
            reading = new ObjectReading(
                    shelf,
                    needs.values().stream()
                            .filter(need -> need.use() != Inventory.Use.SPARE && isDue.test(shelf, need.object()))
                            .map(Inventory.Need::object)
                            .toList(),
                    older -> {
                        List<ArchivedObject> added = ReadBack.addedBy(older, inventory, needs);
                        added.forEach(object -> namedBetween.put(object, older.name()));
                        return added;
                    });
        }

        /** The names of the objects whose reading shows the faults again, or makes up for those that were skipped. */
        List<String> suspects() {
            return Stream.concat(reading.faults().keySet().stream(), skipped.stream())
                    .map(object -> namedBetween.getOrDefault(object, object.name()))
                    .toList();
        }

        List<Inventory.Flaw> flaws() {
            List<ArchivedObject> earlier = Stream.concat(namedByOldest.stream(), namedBetween.keySet().stream())
                    .toList();
            return inventory.flaws(inventory.needs(earlier).values(), reading.damaged()).stream()
                    .filter(flaw -> flaw.use() != Inventory.Use.SPARE)
                    .toList();
        }
    }
}
