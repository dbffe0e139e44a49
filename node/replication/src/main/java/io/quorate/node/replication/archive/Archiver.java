/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.archive;

import io.quorate.logstore.SegmentInfo;
import io.quorate.logstore.StorageException;
import io.quorate.node.api.ArchiveFault;
import io.quorate.node.api.ArchiveTrouble;
import io.quorate.node.api.EventKind;
import io.quorate.node.replication.base.Location;
import io.quorate.node.replication.base.Manifest;
import io.quorate.node.replication.base.Pack;
import io.quorate.node.replication.bucket.Bucket;
import io.quorate.node.replication.replica.Replica;
import io.quorate.node.time.ClusterClock;
import io.quorate.raft.log.TermStarts;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;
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
 * <p>If an object of the manifest cannot be mended, the leader archives its replica anew. It collects that in a <em>draft</em>,
 * and writes no manifest until the draft has come as far. So no manifest needs entries that an earlier one has let go.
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
    private final FolderCheck check;
    private final ManifestExpiry expiry;
    private final PackJoin join;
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

    private Optional<ArchiveManifest> draft = Optional.empty();

    /** Whether the draft has the replica's base yet. Before, it has only the packs that need no second upload. */
    private boolean isDraftBased;

    /** The draft's snapshot must reach this index. */
    private long draftIndex;

    private boolean isRenewalWanted;

    /** The result of a join, until the next manifest takes it. */
    private Optional<Pack> joined = Optional.empty();

    /** No full pack could be made while this was the newest snapshot. */
    private long unfitSnapshotIndex = -1;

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
        this.rebase = new Rebase(leader, replica, node.setup().intervalMillis());
        this.check = new FolderCheck(node, this, leader, source);
        this.expiry = new ManifestExpiry(node, leader, source, check);
        this.join = new PackJoin(node, leader, source, check);
        this.turn = () ->
                replica.context().loop().execute(() -> next().orElse(this::end).run());
    }

    boolean isOver() {
        return leader.isOver();
    }

    Optional<ArchiveTrouble> trouble() {
        return trouble.or(expiry::trouble).or(check::trouble);
    }

    Optional<String> warning() {
        return replica.isBeingReplaced() ? Optional.empty() : join.warning(manifest.base());
    }

    FolderCheck check() {
        return check;
    }

    ArchiveManifest manifest() {
        return manifest;
    }

    long archivedIndex() {
        return archivedIndex;
    }

    /** Those of these packs that the replica's base has in the same place, and that are not trimmed. */
    List<Pack> heldAmong(Collection<Pack> packs) {
        Manifest held = replica.base().manifest();
        return packs.stream()
                .filter(pack -> pack.nextOffset() > replica.lowWatermark()
                        && held.packsAfter(pack.baseOffset()).stream().limit(1).anyMatch(pack::equals))
                .toList();
    }

    /** See {@link Archive#lostPacks}. */
    List<Pack> lostPacks() {
        return heldAmong(Stream.concat(check.lost().stream(), rebase.lost().stream())
                .distinct()
                .toList());
    }

    Optional<ArchiveFault> fault() {
        List<Pack> uncopied = heldAmong(rebase.lost());
        return uncopied.isEmpty()
                ? check.fault()
                : Optional.of(new ArchiveFault(
                        ArchiveFault.Harm.LOST,
                        replica.name().label(),
                        Archive.recordsOf(lostPacks()),
                        leader.shelf().keyOfPack(uncopied.get(0).location().orElseThrow()) + " is missing or damaged",
                        0));
    }

    /** Has a further manifest written soon. */
    void renew() {
        isRenewalWanted = manifest.madeMillis() != 0;
    }

    /** Begins a draft, if the manifest or its tail still needs one of these objects. */
    void replace(List<ArchivedObject> lost) {
        Predicate<ArchivedLog.Item> isNeeded = manifest.needs();
        long lastIndex =
                lost.stream().mapToLong(object -> object.at().lastIndex()).reduce(0, Math::max);
        if (draft.isEmpty()
                && (lastIndex > manifest.snapshotIndex()
                        || lost.stream()
                                .anyMatch(object ->
                                        isNeeded.test(new ArchivedLog.Item(object.name(), 0, object.at()))))) {
            beginDraft(
                    new LinkedHashSet<>(lost.stream()
                            .flatMap(object -> object.row().stream())
                            .toList()),
                    lastIndex);
        }
    }

    private void beginDraft(Set<Pack> lost, long lastIndex) {
        Manifest base = manifest.base();
        List<Pack> kept =
                base.packs().stream().filter(pack -> !lost.contains(pack)).toList();
        draft = Optional.of(
                manifest.withBase(base.withPacks(kept, base.floor())).withoutSnapshot());
        isDraftBased = false;
        draftIndex = Math.max(lastIndex, manifest.snapshotIndex());
        unfitSnapshotIndex = -1;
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
        if (isListed && !replica.isBeingReplaced()) {
            check.housekeep();
            if (draft.isEmpty() && keepsErased()) {
                beginDraft(Set.of(), 0);
            }
            if (isDraftBased && !isBusy && draft.isPresent() && next().isEmpty()) {
                endSegmentForDraft();
            }
        }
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

    /** Whether the manifest has records that compaction has dropped, and no {@link Rebase} is due to end that. */
    private boolean keepsErased() {
        Manifest held = replica.base().manifest();
        Manifest archived = manifest.base();
        // The full packs from before a topic became compacted may reach beyond its first sweeps.
        boolean staysBehind = source.isCompacted()
                ? held.floor() < archived.floor() && held.sweptOffset() > archived.sweptOffset()
                : held.floor() <= archived.floor();
        return staysBehind && Archive.isCompactedFurther(held, archived);
    }

    /** The manifest may come from a leader whose segments have ended elsewhere. */
    private void endSegmentForDraft() {
        List<SegmentInfo> segments = replica.store().segments();
        SegmentInfo active = segments.get(segments.size() - 1);
        if (replica.upkeep().snapshotIndex() < active.baseIndex() - 1) {
            if (replica.appliedIndex() >= active.baseIndex() - 1) {
                replica.upkeep().cover(active.baseIndex() - 1, 1);
            }
        } else if (source.log().stableOffset() >= active.baseOffset()) {
            unfitSnapshotIndex = -1;
            replica.upkeep().sealSegment();
        }
    }

    /** Gives up the node's turn, which a bug in the replica may have kept. */
    void stop() {
        node.turns().leave(turn);
        check.stop();
        expiry.stop();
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
        Optional<Runnable> tail = Optional.<Runnable>of(this::packTail).filter(step -> wantedIndex > archivedIndex);
        if (join.isBusy()) {
            // A full pack leaves the parts of the join as they are, and lets its segments leave the disks.
            return tail.filter(step -> !hasGap()).or(() -> needsOtherBase() ? Optional.empty() : fullPack());
        }
        if (joined.isPresent()) {
            return joined.map(pack -> () -> publishJoined(pack));
        }
        boolean isRebaseDue = rebase.isDue(manifest, source.isCompacted());
        Optional<Runnable> rebasing = Optional.<Runnable>of(this::rebase).filter(step -> isRebaseDue && mayRebase());
        if (hasGap()) {
            return rebasing;
        }
        if (draft.isPresent()) {
            // A manifest ends the draft, so only this leader's first one is written.
            return tail.or(() -> isUsed ? Optional.empty() : renewal()).or(() -> nextOfDraft(draft.orElseThrow()));
        }
        if (isRebaseDue || (trouble.isPresent() && tail.isPresent())) {
            return tail.or(() -> rebasing).or(this::renewal).or(this::deletion);
        }
        // A full pack spares the tail its entries.
        return fullPack().or(() -> tail).or(this::joining).or(this::renewal).or(this::deletion);
    }

    private boolean hasGap() {
        return replica.store().firstIndex() > archivedIndex + 1;
    }

    /** The end of the last gap; 0 if there was none, and the highest value while it lasts. */
    long gapEndMillis() {
        return hasGap() ? Long.MAX_VALUE : manifest.wholeSinceMillis();
    }

    private boolean mayRebase() {
        return replica.base().isWhole() && !replica.baseState().isLostOrAhead();
    }

    private Optional<Runnable> nextOfDraft(ArchiveManifest content) {
        Consumer<ArchiveManifest> extend = further -> {
            draft = Optional.of(further);
            isDraftBased = true;
            succeed();
        };
        if (!isDraftBased || rebase.isDue(content, source.isCompacted())) {
            return Optional.<Runnable>of(
                            () -> rebase.step(content, made -> made.ifPresentOrElse(extend, this::succeed), this::fail))
                    .filter(step -> mayRebase());
        }
        return content.snapshotIndex() >= draftIndex
                ? Optional.of(() -> publishAfterTail(content))
                : fullPack(content, extend);
    }

    // ---- steps

    private void list() {
        leader.onBucket(
                () -> {
                    List<Bucket.Entry> entries = leader.shelf().entries("");
                    return Map.entry(entries, ArchivedLog.of(leader.shelf(), entries));
                },
                listed -> {
                    check.findCursors(listed.getKey());
                    continueNewest(listed.getValue(), ownAmong(listed.getValue()));
                },
                this::fail);
    }

    private void continueNewest(ArchivedLog all, ArchivedLog own) {
        leader.onBucket(
                () -> ObjectReading.unlessDamaged(own::newestManifest),
                found -> {
                    if (found.isEmpty()) {
                        String damaged = own.manifests().get(0).name();
                        check.suspect(damaged);
                        continueNewest(all, own.without(Set.of(damaged)));
                        return;
                    }
                    isListed = true;
                    manifest = found.get();
                    archivedIndex = own.reachFrom(manifest.snapshotIndex());
                    tailPacks = own.packsByFirstIndex(manifest.snapshotIndex()).size();
                    expiry.onListed(all, manifest);
                    if (!all.items().isEmpty() || replica.base().floor() > 0) {
                        check.soon();
                    }
                    check.checkGap();
                    succeed();
                },
                this::fail);
    }

    /** Leaves out the objects of other histories. */
    ArchivedLog ownAmong(ArchivedLog all) {
        return all.inHistoryOf(leader.term()).only(this::fitsLog);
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
        long last = leader.lastIndexOfPackFrom(archivedIndex + 1);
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
        if (source.isCompacted() || replica.upkeep().snapshotIndex() == unfitSnapshotIndex) {
            return Optional.empty();
        }
        Manifest base = manifest.base();
        if (manifest.snapshotOffset() < base.floor()
                && archivedIndex < base.lastEntry().index()) {
            // The pack will begin at the floor, so only the tail can have the entries before it.
            return Optional.of(this::packTail);
        }
        return fullPack(manifest, this::publish);
    }

    private Optional<Runnable> fullPack(ArchiveManifest before, Consumer<ArchiveManifest> then) {
        long snapshotIndex = replica.upkeep().snapshotIndex();
        // Only a draft packs a compacted topic. If it went further than it must, compaction would never reach its
        // floor.
        long enoughIndex = source.isCompacted() ? draftIndex : Long.MAX_VALUE;
        return FullPack.ifDue(leader, source, before, node.packBytes(), enoughIndex)
                .filter(pack -> snapshotIndex != unfitSnapshotIndex)
                .map(pack -> () -> pack.start(
                        source.log().outcomesFrom(before.base().floor()),
                        made -> made.ifPresentOrElse(then, () -> {
                            unfitSnapshotIndex = snapshotIndex;
                            succeed();
                        }),
                        this::fail));
    }

    private Optional<Runnable> joining() {
        List<Pack> packs = trouble.isEmpty() ? join.due(manifest.base()) : List.of();
        if (!isUsed && !packs.isEmpty()) {
            // A failed join deletes its pack, and only a leader with a manifest of its own deletes.
            return Optional.of(() -> publish(manifest));
        }
        if (packs.isEmpty()) {
            return Optional.empty();
        }
        // One join follows the other while they are behind, so a deletion would never get its turn.
        return deletion().filter(step -> join.isBehind(manifest.base())).or(() -> Optional.of(() -> startJoin(packs)));
    }

    private void startJoin(List<Pack> packs) {
        join.start(node.beginJoin(leader), packs, this::needsOtherBase, result -> {
            joined = result;
            if (result.isEmpty()) {
                node.endJoin(leader);
            }
            enterIfDue();
        });
        end();
    }

    /** Whether the backup waits for a manifest that may lack the parts of a join. */
    private boolean needsOtherBase() {
        return replica.isBeingReplaced()
                || hasGap()
                || draft.isPresent()
                || rebase.isDue(manifest, source.isCompacted());
    }

    private void publishJoined(Pack pack) {
        joined = Optional.empty();
        publish(node.endJoin(leader) ? manifest.withBase(manifest.base().withJoined(pack)) : manifest);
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
        boolean isDue = isRenewalWanted
                || base.packsAfter(replica.lowWatermark()).size() < base.packs().size()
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
                    .generations()
                    .findAllBreaks(
                            base.breaks(),
                            found -> found.ifOkOrElse(
                                    breaks -> put(next.withBase(base.withBreaks(breaks))),
                                    unreadable -> fail(leader.ended())));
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
        draft = Optional.empty();
        isRenewalWanted = false;
        expiry.onManifest();
        rebase.onManifest();
        check.onManifest();
        succeed();
    }

    private Optional<ArchiveManifest.Ancestor> expired() {
        return expiry.expired(manifest, archivedIndex);
    }

    private Optional<Runnable> deletion() {
        boolean mayDelete = isUsed && expiry.mayDelete();
        return expired()
                .filter(oldest -> mayDelete && source.sharesBaseWithAll())
                .map(oldest -> () -> {
                    expiry.deleteBy(oldest);
                    succeed();
                });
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
