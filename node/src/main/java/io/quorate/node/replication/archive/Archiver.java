/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.archive;

import io.quorate.logstore.SegmentInfo;
import io.quorate.logstore.StorageException;
import io.quorate.node.api.ArchiveTrouble;
import io.quorate.node.api.EventKind;
import io.quorate.node.replication.base.Location;
import io.quorate.node.replication.base.Manifest;
import io.quorate.node.replication.base.StepName;
import io.quorate.node.replication.bucket.BucketShelf;
import io.quorate.node.replication.replica.Replica;
import io.quorate.node.time.ClusterClock;
import io.quorate.raft.log.TermStarts;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes the folder of one group during one leadership, one step at a time. No append waits for it.
 *
 * <p>A deposed leader may still write and delete. Three rules make that harmless:
 *
 * <ol>
 *   <li>A new leader lists the folder, and continues the highest manifest.
 *   <li>After it has written a manifest, it passes the read barrier, and only then uses it. A later leader is elected after
 *       that, and lists it. So each manifest with a higher name descends from it.
 *   <li>It deletes only by a manifest that it has used, or by an ancestor of one; see {@link ArchivedLog#obsoleteAfter}.
 * </ol>
 *
 * <p>Event loop only.
 */
final class Archiver {

    private static final Logger LOG = LoggerFactory.getLogger(Archiver.class);

    /** A restore reads each pack of the tail, so a segment is sealed when it has that many. */
    private static final int MAX_TAIL_PACKS = 256;

    private static final long FIRST_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
    private static final long LONGEST_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final Archive node;
    private final ArchivedReplica source;
    private final Replica replica;
    private final ClusterClock time;
    private final Leadership leader;
    private final Vouches vouches;
    private final Rebase rebase;
    private final Runnable turn;

    private boolean isListed;
    private ArchiveManifest manifest = ArchiveManifest.NONE;

    /** Whether this leader has written the manifest, and has passed the barrier since. */
    private boolean isUsed;

    /** Whether a replica's base is to name the manifest's packs. */
    private boolean isWantedForBase;

    /** The bucket has all entries from the manifest's snapshot to here. */
    private long archivedIndex;

    private long wantedIndex;
    private int tailPacks;

    /** No full pack could be made while this was the newest snapshot. */
    private long unfitSnapshotIndex = -1;

    private boolean mayHaveObsolete;
    private String lastDeletedBy = "";
    private long lastDeletedMillis;

    /** The obsolete packs that the last deletion has left, because the replica's base still named them. */
    private Set<StepName> spared = Set.of();

    /** True from the request for the node's turn to the end of the step, or of the pause after a failure. */
    private boolean isBusy;

    private long pauseNanos;
    private Optional<ArchiveTrouble> trouble = Optional.empty();

    /** Only for a ready leader. */
    Archiver(Archive node, ArchivedReplica source, long folder) {
        this.node = node;
        this.source = source;
        this.replica = source.replica();
        this.time = replica.context().time();
        this.leader = new Leadership(node, replica, folder);
        this.vouches = new Vouches(leader, replica);
        this.rebase = new Rebase(leader, replica);
        this.turn = () ->
                replica.context().loop().execute(() -> next().orElse(this::end).run());
    }

    boolean isOver() {
        return leader.isOver();
    }

    Optional<ArchiveTrouble> trouble() {
        return trouble;
    }

    Vouches vouches() {
        return vouches;
    }

    /** See {@link Archive#usedManifest}. */
    Optional<ArchiveManifest> usedManifest() {
        isWantedForBase = true;
        enterIfDue();
        return Optional.of(manifest)
                .filter(used -> isUsed || (isListed && used.base().floor() == 0));
    }

    /** Has the entries up to this index archived soon, and returns how far they are. */
    long want(long index) {
        wantedIndex = Math.max(wantedIndex, Math.min(index, replica.appliedIndex()));
        tellArchived();
        enterIfDue();
        return archivedIndex;
    }

    void housekeep() {
        if (isListed && !source.isCompacted() && !replica.isBeingReplaced()) {
            List<SegmentInfo> segments = replica.store().segments();
            long activeFrom = segments.get(segments.size() - 1).baseIndex();
            if (activeFrom - 1 > manifest.snapshotIndex() && replica.appliedIndex() >= activeFrom - 1) {
                // A full pack ends at a snapshot. The next entry would bring that, but may not come.
                replica.upkeep().cover(activeFrom - 1, 1);
            } else if (tailPacks >= MAX_TAIL_PACKS) {
                replica.upkeep().sealSegment();
            }
        }
        enterIfDue();
    }

    /** Gives up the node's turn, which a bug in the replica may have kept. */
    void stop() {
        node.turns().leave(turn);
    }

    private void enterIfDue() {
        if (!isBusy && next().isPresent()) {
            isBusy = true;
            node.turns().enter(turn);
        }
    }

    /** Finds the next step that is due and possible. */
    private Optional<Runnable> next() {
        if (isOver() || replica.isBeingReplaced()) {
            return Optional.empty();
        }
        if (!isListed) {
            return Optional.of(this::list);
        }
        boolean isRebaseDue = rebase.isDue(manifest, source.isCompacted());
        Optional<Runnable> rebasing = Optional.<Runnable>of(this::rebase)
                .filter(step -> isRebaseDue && replica.base().isWhole() && !replica.isBehindBase());
        if (hasGap()) {
            return rebasing;
        }
        Optional<Runnable> tail = Optional.<Runnable>of(this::packTail).filter(step -> wantedIndex > archivedIndex);
        if (isRebaseDue || (trouble.isPresent() && tail.isPresent())) {
            return tail.or(() -> rebasing).or(this::renewal).or(this::deletion);
        }
        // A full pack spares the tail its entries.
        return fullPack().or(() -> tail).or(this::renewal).or(this::deletion);
    }

    private boolean hasGap() {
        return replica.store().firstIndex() > archivedIndex + 1;
    }

    // ---- steps

    private void list() {
        leader.onBucket(
                () -> ArchivedLog.list(leader.shelf()),
                all -> {
                    ArchivedLog own = all.inHistoryOf(leader.term()).only(this::fitsLog);
                    leader.onBucket(
                            own::newestManifest,
                            newest -> {
                                isListed = true;
                                manifest = newest;
                                archivedIndex = own.reachFrom(newest.snapshotIndex());
                                tailPacks = own.packsByFirstIndex(newest.snapshotIndex())
                                        .size();
                                mayHaveObsolete = !all.obsoleteAfter(newest).isEmpty();
                                succeed();
                            },
                            this::fail);
                },
                this::fail);
    }

    /** A leader that has lost entries, such as those of a journal, has given their indexes to later ones. */
    private boolean fitsLog(Location at) {
        TermStarts terms = replica.core().terms();
        long generation = at.step().generation();
        return generation <= leader.term()
                && at.lastIndex() <= replica.appliedIndex()
                && (!terms.knows(at.lastIndex()) || terms.termAt(at.lastIndex()) <= generation);
    }

    private void packTail() {
        packTail(this::succeed);
    }

    private void packTail(Runnable then) {
        long last = replica.store().segments().stream()
                .filter(segment -> segment.isSealed() && segment.lastIndex() > archivedIndex)
                .mapToLong(SegmentInfo::lastIndex)
                .reduce(replica.appliedIndex(), Math::min);
        new PackUpload(
                        leader,
                        leader.nextLocation(archivedIndex + 1, last),
                        Optional.empty(),
                        pack -> {
                            archivedIndex = last;
                            tailPacks++;
                            then.run();
                        },
                        this::fail)
                .start();
    }

    private Optional<Runnable> fullPack() {
        long snapshotIndex = replica.upkeep().snapshotIndex();
        if (source.isCompacted() || snapshotIndex == unfitSnapshotIndex) {
            return Optional.empty();
        }
        Manifest base = manifest.base();
        if (manifest.snapshotOffset() < base.floor()
                && archivedIndex < base.lastEntry().index()) {
            // The pack will begin at the floor, so only the tail can have the entries before it.
            return Optional.of(this::packTail);
        }
        return FullPack.ifDue(leader, source, manifest, node.packBytes())
                .map(pack -> () -> pack.start(
                        source.log().outcomesFrom(base.floor()),
                        made -> made.ifPresentOrElse(this::publish, () -> {
                            unfitSnapshotIndex = snapshotIndex;
                            succeed();
                        }),
                        this::fail));
    }

    private void rebase() {
        rebase.step(manifest, made -> made.ifPresentOrElse(this::publishAfterTail, this::succeed), this::fail);
    }

    /** The replica's snapshot may lie beyond the tail. The entries between them would be a gap. */
    private void publishAfterTail(ArchiveManifest content) {
        if (isOver() || replica.isBeingReplaced() || hasGap() || content.snapshotIndex() <= archivedIndex) {
            publish(content);
        } else {
            packTail(() -> publishAfterTail(content));
        }
    }

    /** Writes only a manifest: one without the packs that are trimmed, or the first one that this leader may use. */
    private Optional<Runnable> renewal() {
        Manifest base = manifest.base();
        boolean isDue = base.packsAfter(replica.lowWatermark()).size()
                        < base.packs().size()
                || (!isUsed
                        && ((isWantedForBase && base.floor() > 0) || expired().isPresent()));
        return isDue ? Optional.of(() -> publish(manifest)) : Optional.empty();
    }

    /** The manifest is completed at once, because its last entry must cover each trim and each outcome that it has. */
    private void publish(ArchiveManifest content) {
        if (isOver() || replica.isBeingReplaced()) {
            fail(leader.ended());
            return;
        }
        Manifest base =
                content.base().successor(leader.nextStep(), replica.appliedId()).trimmedTo(replica.lowWatermark());
        boolean endsGap = content.snapshotIndex() > archivedIndex && !hasEntriesBefore(content);
        ArchiveManifest next = content.after(
                manifest, Math.max(time.millis(), time.earliestMillis()), endsGap, node.expiredBefore(), node.setup());
        if (base.packs().isEmpty()) {
            put(next.withBase(base));
        } else {
            source.log()
                    .findAllBreaks(found -> found.ifOkOrElse(
                            breaks -> put(next.withBase(base.withBreaks(breaks))), unreadable -> fail(leader.ended())));
        }
    }

    /** Whether the snapshot is that of a full pack. */
    private static boolean hasEntriesBefore(ArchiveManifest content) {
        return content.snapshot().filter(at -> at.firstIndex() > 0).isPresent();
    }

    private void put(ArchiveManifest next) {
        leader.onBucket(
                () -> {
                    next.put(leader.shelf());
                    return next;
                },
                written -> leader.confirm(() -> use(written), this::fail),
                this::fail);
    }

    private void use(ArchiveManifest next) {
        if (next.wholeSinceMillis() != manifest.wholeSinceMillis() && archivedIndex > 0) {
            String gap = "the entries from " + (archivedIndex + 1) + " to " + next.snapshotIndex()
                    + " were deleted before they were archived; their times cannot be restored";
            LOG.warn("{}: {}", replica.name(), gap);
            replica.context().observer().onGroupEvent(replica.name().groupId(), EventKind.ARCHIVE_GAP, gap);
        }
        tailPacks = next.snapshotIndex() > manifest.snapshotIndex() ? 0 : tailPacks;
        archivedIndex = Math.max(archivedIndex, next.snapshotIndex());
        manifest = next;
        isUsed = true;
        mayHaveObsolete = true;
        rebase.onManifest();
        succeed();
    }

    /** The newest of the manifest and its ancestors that has expired, unless a deletion by it has nothing left to do. */
    private Optional<ArchiveManifest.Ancestor> expired() {
        long before = node.expiredBefore();
        return manifest.lineage().stream()
                .filter(each -> mayHaveObsolete && each.madeMillis() < before)
                // A restore cannot use it until then. The times say the same only while the clocks agree.
                .filter(each -> each.lastIndex() <= archivedIndex)
                .reduce((older, newer) -> newer)
                .filter(each ->
                        !each.name().equals(lastDeletedBy) || (!spared.isEmpty() && !held().containsAll(spared)));
    }

    private Optional<Runnable> deletion() {
        boolean mayDelete = isUsed
                && Math.abs(time.millis() - lastDeletedMillis) >= node.setup().deletionMillis();
        return expired()
                .filter(oldest -> mayDelete && source.sharesBaseWithAll())
                .map(oldest -> () -> delete(oldest.name()));
    }

    /** Every later base descends from the one that all members hold now, or takes its packs from a later manifest. */
    private Set<StepName> held() {
        Set<StepName> held = new TreeSet<>();
        replica.base().manifest().packs().forEach(pack -> pack.location().ifPresent(at -> held.add(at.step())));
        return held;
    }

    private void delete(String oldest) {
        Set<StepName> held = held();
        BucketShelf shelf = leader.shelf();
        leader.onBucket(
                () -> {
                    ArchivedLog all = ArchivedLog.list(shelf);
                    Set<StepName> left = new TreeSet<>();
                    // An earlier leader with a later clock may have deleted that manifest too.
                    if (all.manifests().stream().anyMatch(item -> item.name().equals(oldest))) {
                        List<ArchivedLog.Item> obsolete = all.obsoleteAfter(ArchiveManifest.get(shelf, oldest));
                        obsolete.stream()
                                .map(item -> item.at().step())
                                .filter(held::contains)
                                .forEach(left::add);
                        shelf.delete(obsolete.stream()
                                .filter(item -> !held.contains(item.at().step()))
                                .map(ArchivedLog.Item::name)
                                .toList());
                    }
                    return left;
                },
                left -> {
                    lastDeletedBy = oldest;
                    spared = left;
                    lastDeletedMillis = time.millis();
                    succeed();
                },
                this::fail);
    }

    // ---- the end of a step

    private void succeed() {
        trouble = Optional.empty();
        pauseNanos = 0;
        tellArchived();
        end();
    }

    private void tellArchived() {
        if (isListed && !isOver() && !replica.isBeingReplaced() && !hasGap()) {
            vouches.onArchived(archivedIndex, manifest.wholeSinceMillis());
            replica.upkeep().onArchived(archivedIndex);
        }
    }

    private void end() {
        node.turns().leave(turn);
        isBusy = false;
        enterIfDue();
    }

    private void fail(StorageException fault) {
        if (!(fault instanceof Leadership.Ended)) {
            trouble = Optional.of(node.note(replica.name().label(), fault, trouble));
        }
        node.turns().leave(turn);
        long longest = Math.min(
                LONGEST_PAUSE_NANOS, TimeUnit.MILLISECONDS.toNanos(node.setup().intervalMillis()));
        pauseNanos = Math.min(Math.max(FIRST_PAUSE_NANOS, 2 * pauseNanos), longest);
        replica.context().loop().schedule(pauseNanos, this::end);
    }
}
