/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.archive;

import static io.quorate.sim.invariant.Violation.require;

import io.quorate.internal.v1.ArchiveReceipt;
import io.quorate.logstore.StorageException;
import io.quorate.node.api.Breaks;
import io.quorate.node.api.ClusterView.SpaceLevel;
import io.quorate.node.api.LostRecords;
import io.quorate.node.archive.receipts.Receipt;
import io.quorate.node.archive.restore.Folder;
import io.quorate.node.archive.restore.GroupCut;
import io.quorate.node.archive.restore.Holdings;
import io.quorate.node.archive.restore.RestorePoint;
import io.quorate.node.archive.restore.Verification;
import io.quorate.node.cluster.recovery.RecoveryRefusedException;
import io.quorate.node.replication.archive.ArchiveManifest;
import io.quorate.node.replication.archive.ArchivedLog;
import io.quorate.node.replication.base.Location;
import io.quorate.node.replication.base.Manifest;
import io.quorate.node.replication.base.Pack;
import io.quorate.node.replication.base.StepName;
import io.quorate.node.replication.bucket.ArchiveSetup;
import io.quorate.node.replication.bucket.BucketException;
import io.quorate.node.replication.bucket.BucketShelf;
import io.quorate.node.replication.group.GroupName;
import io.quorate.node.replication.group.ReplicaObserver;
import io.quorate.raft.Prng;
import io.quorate.raft.log.EntryId;
import io.quorate.raft.log.LogEntry;
import io.quorate.raft.log.Payload;
import io.quorate.sim.check.GivenUp;
import io.quorate.sim.coverage.RareState;
import io.quorate.sim.coverage.Sightings;
import io.quorate.sim.invariant.Invariant;
import io.quorate.sim.invariant.Violation;
import io.quorate.sim.machine.SimulatedBucket;
import io.quorate.sim.time.NodeClock;
import io.quorate.sim.time.Timeline;
import io.quorate.sim.time.VirtualTime;
import io.quorate.sim.workload.Ageing;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Owns the bucket of a run. It watches each change, and now and then works out a restore from the objects. */
public final class ArchiveChecker implements SimulatedBucket.Watcher {
    private static final int LOOK_MILLIS = 700;
    private static final int AIMS_PER_LOOK = 4;

    /** The time of a node runs at most this far ahead of the clocks, and that of a receipt ahead of the truth. */
    private static final int EARLY_MILLIS = 250;

    /** With right clocks, the time of a node is at most this far from the true time. */
    private static final int SKEW_MILLIS = 1_250;

    /** The folder of a group in a message. A path drops the last slash. */
    private static final Pattern GROUP_FOLDER = Pattern.compile("(\\p{XDigit}{16}/\\d+)[/:]");

    private final VirtualTime time;
    private final Prng prng;
    private final Sightings sightings;
    private final Consumer<Runnable> judge;
    private final BooleanSupplier areClocksRight;

    /** How much further a fast monotonic clock may carry the time of a node ahead. */
    private final LongSupplier leadMillis;

    private final LongSupplier latestClock;
    private final SimulatedBucket bucket;
    private final GivenUp givenUp;
    private final RestoreChecker restores;
    private final ManifestChecker manifests = new ManifestChecker();
    private final Gaps gaps = new Gaps();

    /** By group id. */
    private final Map<Long, AppliedEntries> groups = new TreeMap<>();

    /** The folders of earlier lives, each as the start of its keys. */
    private final Set<String> closed = new TreeSet<>();

    /** The folders of groups that have changed since the last look. */
    private final Set<String> changed = new TreeSet<>();

    /** By the folder of a group: its objects when its present leader last wrote a manifest. */
    private final Map<String, ArchivedLog> atLastManifest = new TreeMap<>();

    /** By the folder of a group: the packs of the manifest that was written last. */
    private final Map<String, List<Pack>> lastPacks = new TreeMap<>();

    /** Times that a random draw would hardly hit, and whether each is still to be restored. */
    private final Map<Long, Boolean> aimedTimes = new TreeMap<>();

    /** That of the newest receipt of the present life; 0 if it has none. */
    private long folder;

    /** The keys of the objects that were spoilt at their upload, and are not mended. */
    private final Set<String> neverIntact = new TreeSet<>();

    /** The ids of the deleted groups whose folders a node has begun to empty. */
    private final Set<String> expired = new TreeSet<>();

    private long untilMillis;
    private int receipts;
    private boolean hasDeleted;

    /** The earliest time that each deletion so far had to spare. */
    private long keptFromMillis;

    private int segmentBytes = Integer.MAX_VALUE;

    /**
     * @param judge runs a check, and ends the run if that throws
     * @param areClocksRight whether all clocks have been right so far
     * @param latestClock gives the latest time that any node tells
     */
    public ArchiveChecker(
            VirtualTime time,
            Prng prng,
            Sightings sightings,
            Timeline timeline,
            GivenUp givenUp,
            Consumer<Runnable> judge,
            BooleanSupplier areClocksRight,
            LongSupplier leadMillis,
            LongSupplier latestClock) {
        this.time = time;
        this.prng = prng;
        this.sightings = sightings;
        this.judge = judge;
        this.areClocksRight = areClocksRight;
        this.leadMillis = leadMillis;
        this.latestClock = latestClock;
        this.givenUp = givenUp;
        this.restores = new RestoreChecker(sightings, givenUp);
        this.bucket = new SimulatedBucket(time, prng.split(), sightings, timeline, this);
    }

    public SimulatedBucket bucket() {
        return bucket;
    }

    /** Makes the limits of joins so small that a run reaches them. Call it before the first node starts. */
    void expectJoins(int largeFromPacks, int bytesOfSegment) {
        segmentBytes = bytesOfSegment;
        bucket.joinBy(new ArchiveSetup.Joins(3, largeFromPacks, 3L * bytesOfSegment));
    }

    private long now() {
        return NodeClock.START_MILLIS + time.nowMillis();
    }

    private AppliedEntries appliedIn(long groupId) {
        return groups.computeIfAbsent(groupId, AppliedEntries::new);
    }

    /** Counts the receipts that state a time. */
    public int receipts() {
        return receipts;
    }

    /** The time of the newest receipt of the present life. */
    public long untilMillis() {
        return untilMillis;
    }

    /** All nodes are down, and will start in another life, or as twins. The folders so far are not theirs. */
    public void onNewLife() {
        bucket.direct().list("", "").forEach(entry -> closed.add(entry.name()));
        groups.values().forEach(AppliedEntries::onNewLife);
        atLastManifest.clear();
        gaps.onNewLife();
        folder = 0;
        untilMillis = 0;
    }

    /** The group begins with the records of the source, which is deleted. */
    public void onTopicRestored(long sourceId, long groupId) {
        appliedIn(groupId).inherit(appliedIn(sourceId));
    }

    /** Whether an accepted loss or a low disk has left a group without the entries for this time. */
    public boolean isInGap(long millis) {
        return gaps.all().anyMatch(gap -> gap.has(millis));
    }

    /** Whether the group's folder has ever had a lost or damaged object. */
    boolean hasRotted(long groupId) {
        return hasRotted(new BucketShelf(bucket.direct(), folder, groupId).keyOf(""));
    }

    private boolean hasRotted(String groupFolder) {
        return bucket.everSpoilt().stream().anyMatch(key -> key.startsWith(groupFolder));
    }

    // ---- the nodes

    @Override
    public ReplicaObserver newObserver() {
        Map<Long, EntryId> applied = new TreeMap<>();
        return new ReplicaObserver() {
            private boolean isLow;

            @Override
            public void onRestored(long groupId, EntryId last) {
                applied.put(groupId, last);
                appliedIn(groupId).onRestored(last);
                noteIfLow(groupId, last);
            }

            @Override
            public void onApplied(long groupId, LogEntry entry) {
                EntryId previous = Objects.requireNonNullElse(applied.put(groupId, entry.id()), EntryId.NONE);
                appliedIn(groupId).onApplied(new AppliedEntries.Applied(entry, previous, now()));
                noteIfLow(groupId, entry.id());
            }

            @Override
            public void onSnapshot(long groupId, EntryId last, Payload state) {
                appliedIn(groupId).onSnapshot(last, state);
            }

            @Override
            public void onLossAccepted(long groupId, LostRecords lost) {
                givenUp.onAccepted(groupId, lost);
            }

            @Override
            public void onSpaceLevel(SpaceLevel level) {
                isLow = level != SpaceLevel.PLENTY;
                applied.forEach(this::noteIfLow);
            }

            private void noteIfLow(long groupId, EntryId last) {
                if (isLow) {
                    gaps.onLowDisk(groupId, last.index());
                }
            }
        };
    }

    @Override
    public void onAsked(int node, String key, boolean isWrite) {
        boolean isRepair = bucket.wasSpoilt(key.replace(".damaged", ""));
        if (!isWrite && !isRepair) {
            checkSuccessorOf(key);
            checkDeleter(node, key);
        }
        if (closed.contains(key.substring(0, key.indexOf('/') + 1))) {
            fail(Violation.of(Invariant.LIFE_KEEPS_TO_ITS_FOLDER, "n%d writes or deletes %s", node, key));
        }
    }

    private void checkDeleter(int node, String key) {
        BucketShelf shelf = shelfOf(key);
        if (folder == 0 || shelf.group().equals(BucketShelf.RECEIPTS)) {
            return;
        }
        if (!isOfLiveGroup(shelf, lastReceipt())) {
            expired.add(shelf.group());
        } else if (!manifests.mayDelete(shelf, node)) {
            fail(Violation.of(
                    Invariant.MANIFESTS_FORM_ONE_LINE, "n%d deletes %s, but has written no manifest there", node, key));
        }
    }

    boolean hasExpired(long groupId) {
        return expired.contains(Long.toString(groupId));
    }

    /** Damages or loses an object before any node can have read it. */
    void spoilAtBirth(String key) {
        bucket.spoil(key);
        neverIntact.add(key);
    }

    /** The manifest by which a pack is deleted lies between the oldest and the newest, so it has the packs that both name. */
    private void checkSuccessorOf(String key) {
        BucketShelf shelf = shelfOf(key);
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
                fail(Violation.of(Invariant.LAST_COPY_IS_KEPT, "%s goes for %s", key, shelf.keyOfPack(at)));
            }
        }
    }

    @Override
    public void onMended(String key) {
        neverIntact.remove(key);
        sightings.met(RareState.OBJECT_MENDED);
        onChanged(key);
    }

    private void fail(Violation violation) {
        judge.accept(() -> {
            throw violation;
        });
    }

    private ArchiveReceipt lastReceipt() {
        return Folder.read(bucket.direct(), folder).orElseThrow().last();
    }

    private boolean isOfLiveGroup(BucketShelf shelf, ArchiveReceipt last) {
        return shelf.folder() == folder
                && last.getEndsList().stream()
                        .anyMatch(end -> Long.toString(end.getGroupId()).equals(shelf.group()));
    }

    @Override
    public void onPut(int node, String key, boolean isAnswered) {
        BucketShelf shelf = shelfOf(key);
        String name = key.substring(key.lastIndexOf('/') + 1);
        if (closed.contains(BucketShelf.nameOf(shelf.folder()))) {
            return;
        }
        if (shelf.group().equals(BucketShelf.RECEIPTS)) {
            Receipt.ofName(name).filter(receipt -> receipt.untilMillis() > 0).ifPresent(receipt -> {
                folder = shelf.folder();
                untilMillis = receipt.untilMillis();
                receipts++;
                onChanged(key);
            });
        } else if (name.endsWith(Manifest.SUFFIX)) {
            AppliedEntries applied = appliedIn(Long.parseLong(shelf.group()));
            long nowMillis = now();
            judge.accept(() -> manifests.onPut(shelf, name, applied, nowMillis, bucket::wasSpoilt));
            if (isAnswered) {
                manifests.onAnswered(shelf, node);
            }
            ArchiveManifest manifest = ArchiveManifest.get(shelf, name);
            gaps.onManifest(shelf, manifest, untilMillis, leadMillis.getAsLong());
            noteJoin(shelf, manifest.base().packs());
            long term = applied.last(any -> true).term();
            if (StepName.ofFile(name).orElseThrow().generation() < term) {
                sightings.met(RareState.MANIFEST_OF_DEPOSED_LEADER);
            } else if (isAnswered) {
                atLastManifest.put(shelf.keyOf(""), ArchivedLog.list(shelf));
            }
            onChanged(key);
        }
    }

    private void noteJoin(BucketShelf shelf, List<Pack> packs) {
        List<Pack> before = Objects.requireNonNullElse(lastPacks.put(shelf.keyOf(""), packs), List.of());
        for (Pack pack : packs) {
            long parts = before.stream()
                    .filter(part -> pack.baseOffset() <= part.baseOffset() && part.nextOffset() <= pack.nextOffset())
                    .count();
            if (parts > 1 && pack.isVerbatim()) {
                sightings.met(pack.batchBytes() > segmentBytes ? RareState.LARGE_PACKS_JOINED : RareState.PACKS_JOINED);
            }
        }
    }

    @Override
    public void onDeleted(String key) {
        hasDeleted = true;
        keptFromMillis = Math.max(
                keptFromMillis, latestClock.getAsLong() - bucket.keepMillis() + EARLY_MILLIS + leadMillis.getAsLong());
        onChanged(key);
    }

    private BucketShelf shelfOf(String key) {
        String[] path = key.split("/");
        return new BucketShelf(bucket.direct(), HexFormat.fromHexDigitsToLong(path[0]), path[1]);
    }

    private void onChanged(String key) {
        if (changed.isEmpty()) {
            time.schedule(1_000_000L * prng.nextInt(2 * LOOK_MILLIS), "look-at-bucket", () -> judge.accept(this::look));
        }
        changed.add(key.substring(0, key.lastIndexOf('/') + 1));
    }

    // ---- checks

    private void look() {
        List<String> folders = List.copyOf(changed);
        changed.clear();
        Folder life = folder == 0 ? null : Folder.read(bucket.direct(), folder).orElse(null);
        require(folder == 0 || life != null, Invariant.KEPT_TIME_IS_RESTORABLE, "all receipts are deleted");
        if (life == null) {
            return;
        }
        folders.stream()
                .map(this::shelfOf)
                .filter(shelf -> isOfLiveGroup(shelf, life.last()))
                .forEach(this::checkNewestManifest);
        check(life, drawTime(life));
        aimedTimes.entrySet().stream()
                .filter(aim -> aim.getValue() && aim.getKey() >= keptFromMillis && life.covers(aim.getKey()))
                .filter(aim -> areClocksRight.getAsBoolean())
                .limit(AIMS_PER_LOOK)
                .toList()
                .forEach(aim -> {
                    aim.setValue(false);
                    check(life, OptionalLong.of(aim.getKey()));
                });
        if (areClocksRight.getAsBoolean() && prng.nextInt(8) == 0) {
            verify(life);
        }
        if (areClocksRight.getAsBoolean() && keptFromMillis > life.fromMillis() && prng.nextInt(4) == 0) {
            checkExpired(life);
        }
    }

    /** Empty if a restore to the last receipt works. A wrong result is a violation. */
    Optional<String> whyNotRestorable() {
        return Folder.read(bucket.direct(), folder).flatMap(life -> whyNotRestorable(life, OptionalLong.empty()));
    }

    private Optional<String> whyNotRestorable(Folder life, OptionalLong atMillis) {
        try {
            RestorePoint point = RestorePoint.find(life, atMillis, RestorePoint.Workers.ONE);
            return checkUnlessLost(point).map(key -> "a restore needs " + key);
        } catch (RecoveryRefusedException | StorageException refused) {
            return Optional.of("a restore fails: " + refused.getMessage());
        }
    }

    /** If the restore needs a pack that rot has taken, this checks its rescue instead, and returns its key. */
    private Optional<String> checkUnlessLost(RestorePoint point) {
        for (GroupCut cut : point.cuts()) {
            long groupId = cut.name().groupId();
            for (Pack pack : hasRotted(groupId) ? cut.manifest().base().packs() : List.<Pack>of()) {
                String key = cut.log().shelf().keyOfPack(pack.location().orElseThrow());
                if (isLost(key)) {
                    restores.checkRescue(Holdings.of(point, Long.MAX_VALUE), groupId, appliedIn(groupId), this::isLost);
                    return Optional.of(key);
                }
            }
        }
        check(point);
        return Optional.empty();
    }

    /** The refusal of a torn transaction names no folder. Any group may be its cause. */
    private static boolean mayConcern(RuntimeException failure, String groupFolder) {
        Matcher named = GROUP_FOLDER.matcher(String.valueOf(failure.getMessage()));
        return !named.find() || groupFolder.startsWith(named.group(1) + "/");
    }

    private boolean isDueToRot(RuntimeException failure) {
        return bucket.everSpoilt().stream().anyMatch(key -> mayConcern(failure, key));
    }

    /** With a wrong clock, times do not tell whether the last receipt lies in the gap of a low disk. */
    private boolean isDueToGap(RuntimeException failure, Folder life, OptionalLong atMillis) {
        return gaps.all()
                .filter(gap -> mayConcern(failure, gap.folder()))
                .anyMatch(gap -> atMillis.isPresent()
                        ? gap.has(atMillis.getAsLong())
                        : !gap.isOfLoss() && (gap.has(life.untilMillis()) || !areClocksRight.getAsBoolean()));
    }

    private boolean isLost(String key) {
        return bucket.isSpoilt(key) || !bucket.objects().containsKey(key);
    }

    /** Each finding of {@code quorate archive verify} that has no known cause is a false alarm or a fault. */
    private void verify(Folder life) {
        Verification.run(
                life, keptFromMillis + bucket.keepMillis(), RestorePoint.Workers.ONE, new Verification.Listener() {
                    @Override
                    public void onRead(long bytes) {}

                    @Override
                    public void onFault(StorageException fault) {
                        require(
                                isDueToRot(fault),
                                Invariant.KEPT_TIME_IS_RESTORABLE,
                                "the verification finds %s",
                                fault.getMessage());
                    }

                    @Override
                    public void onGap(long groupId, long untilMillis) {
                        String groupFolder = new BucketShelf(bucket.direct(), folder, groupId).keyOf("");
                        require(
                                hasRotted(groupFolder)
                                        || gaps.all()
                                                .anyMatch(gap -> gap.folder().equals(groupFolder)
                                                        && gap.untilMillis() == untilMillis),
                                Invariant.KEPT_TIME_IS_RESTORABLE,
                                "the verification finds a gap in %d",
                                groupId);
                    }
                });
    }

    /** The next leader continues it. If rot has taken a manifest, the newest one that is left may have outlived its objects. */
    private void checkNewestManifest(BucketShelf shelf) {
        if (bucket.everSpoilt().stream()
                .anyMatch(key -> key.startsWith(shelf.keyOf("")) && key.endsWith(Manifest.SUFFIX))) {
            return;
        }
        ArchiveManifest newest = ArchivedLog.list(shelf).newestManifest();
        Stream.concat(
                        newest.base().packs().stream()
                                .flatMap(pack -> pack.location().stream())
                                .map(shelf::keyOfPack),
                        newest.snapshot().stream().map(at -> shelf.keyOf(at.name(Manifest.SNAPSHOT_SUFFIX))))
                .filter(key -> !bucket.wasSpoilt(key))
                .forEach(key -> checkObject(key, "the manifest " + newest.name()));
    }

    private void checkPacks(BucketShelf shelf, List<Pack> packs, String owner) {
        packs.forEach(pack -> pack.location().ifPresent(at -> checkObject(shelf.keyOfPack(at), owner)));
    }

    /** Checks packs of a base that a replica holds. */
    public void checkPacks(long groupId, List<Pack> packs, String owner) {
        checkPacks(new BucketShelf(bucket.direct(), folder, groupId), packs, owner);
        if (!packs.stream().allMatch(Pack::isLocal)) {
            sightings.met(RareState.PACKS_ONLY_IN_BUCKET);
        }
    }

    private void checkObject(String key, String owner) {
        require(!neverIntact.contains(key), Invariant.LAST_COPY_IS_KEPT, "%s relies on %s", owner, key);
        require(bucket.objects().containsKey(key), Invariant.BASE_HAS_ITS_OBJECTS, "%s needs %s", owner, key);
    }

    /** Empty stands for the last receipt. A deletion threatens the oldest time most. */
    private OptionalLong drawTime(Folder life) {
        long oldest = Math.max(life.fromMillis(), keptFromMillis);
        boolean wantsOldest = hasDeleted && prng.nextInt(3) > 0;
        hasDeleted = false;
        if (!areClocksRight.getAsBoolean() || oldest > life.untilMillis() || (!wantsOldest && prng.nextInt(2) == 0)) {
            return OptionalLong.empty();
        }
        if (wantsOldest) {
            sightings.met(RareState.OLDEST_TIME_RESTORED_AFTER_DELETION);
        }
        return OptionalLong.of(wantsOldest ? oldest : oldest + prng.nextInt((int) (life.untilMillis() - oldest) + 1));
    }

    private void check(Folder life, OptionalLong atMillis) {
        try {
            checkUnlessLost(RestorePoint.find(life, atMillis, RestorePoint.Workers.ONE));
        } catch (RecoveryRefusedException | StorageException refused) {
            if (refused instanceof RecoveryRefusedException && isDueToGap(refused, life, atMillis)) {
                sightings.met(RareState.TIME_IN_GAP_REFUSED);
            } else if (!isDueToRot(refused)) {
                throw unrestorable(life, atMillis, refused);
            }
        } catch (RuntimeException failure) {
            throw unrestorable(life, atMillis, failure);
        }
    }

    /** A time that has expired may be refused, but must not be restored wrongly. */
    private void checkExpired(Folder life) {
        int span = (int) (Math.min(keptFromMillis, life.untilMillis()) - life.fromMillis());
        try {
            check(RestorePoint.find(
                    life, OptionalLong.of(life.fromMillis() + prng.nextInt(span + 1)), RestorePoint.Workers.ONE));
        } catch (RecoveryRefusedException | BucketException refused) {
            sightings.met(RareState.EXPIRED_TIME_REFUSED);
        } catch (StorageException damage) {
            if (!isDueToRot(damage)) {
                throw damage;
            }
        }
    }

    private Violation unrestorable(Folder life, OptionalLong atMillis, RuntimeException cause) {
        return new Violation(
                Invariant.KEPT_TIME_IS_RESTORABLE,
                "at " + time.nowMillis() + " ms, with keep " + bucket.keepMillis() + ", a restore to "
                        + (atMillis.orElse(life.untilMillis()) - NodeClock.START_MILLIS) + " ms fails: " + cause,
                cause);
    }

    private void check(RestorePoint point) {
        Map<GroupName, TrueLog> logs = new LinkedHashMap<>();
        for (GroupCut cut : point.cuts()) {
            AppliedEntries applied = appliedIn(cut.name().groupId());
            // The first snapshot of a restored topic is in the bucket before any replica has it.
            point.registry()
                    .restores()
                    .of(cut.name().topic())
                    .ifPresent(restore -> applied.onRestored(new EntryId(restore.getTerm(), 1)));
            TrueLog log = restores.check(cut, applied);
            logs.put(cut.name(), log);
            // A topic that is deleted may lack its last interval.
            if (areClocksRight.getAsBoolean() && cut.isVouched()) {
                checkTime(cut, log, applied, point.millis());
            }
            if (cut.isVouched()
                    && point.millis() >= Math.min(keptFromMillis, untilMillis)
                    && !hasRotted(cut.name().groupId())) {
                checkPacks(cut.log().shelf(), cut.manifest().base().packs(), "a restore");
            }
        }
        if (areClocksRight.getAsBoolean()) {
            checkTransactions(point, logs);
            logs.forEach((name, log) -> checkNothingLater(name, log, point.millis()));
        }
        require(
                logs.size() == 1 + point.registry().allPartitions().size(),
                Invariant.RESTORE_HAS_ALL_BEFORE_ITS_TIME,
                "a restore has only the groups %s",
                logs.keySet());
    }

    /** A deleted topic may lack its last interval. */
    private void checkTransactions(RestorePoint point, Map<GroupName, TrueLog> all) {
        Map<GroupName, TrueLog> cuts = new LinkedHashMap<>(all);
        cuts.keySet().removeIf(group -> !point.cut(group.groupId()).isVouched());
        Map<GroupName, TrueLog> logs = new LinkedHashMap<>();
        cuts.keySet()
                .forEach(group -> logs.put(group, appliedIn(group.groupId()).present()));
        WholeTransactions transactions = new WholeTransactions(cuts, logs, this::appliedIn, sightings);
        transactions.check();
        transactions.timesBeforeInputs().forEach(millis -> aimedTimes.putIfAbsent(millis, true));
    }

    private void checkTime(GroupCut cut, TrueLog log, AppliedEntries applied, long atMillis) {
        EntryId needed = applied.last(each -> each.entry().timestampMillis() > 0
                && each.millis()
                        < atMillis
                                - (each.entry().timestampMillis() <= atMillis ? EARLY_MILLIS : SKEW_MILLIS)
                                - leadMillis.getAsLong());
        require(
                log.has(needed)
                        || lacksOnlyLostEntries(cut, needed.index())
                        || mayBeGivenUp(cut.name().groupId(), needed),
                Invariant.RESTORE_HAS_ALL_BEFORE_ITS_TIME,
                "a restore to %d ms gives %s the entries up to index %d, and not %s",
                atMillis - NodeClock.START_MILLIS,
                cut.name(),
                log.lastIndex(),
                needed);
    }

    /** Whether a later break has cut the entry off, or may have put a substitute in its place. */
    private boolean mayBeGivenUp(long groupId, EntryId id) {
        AppliedEntries applied = appliedIn(groupId);
        if (!Breaks.lieBetween(id.term(), applied.last(any -> true).term())) {
            return false;
        }
        TrueLog present = applied.present();
        if (id.index() <= present.origin().index() || !present.has(id)) {
            return true;
        }
        LogEntry entry = present.at(id.index());
        return givenUp.has(groupId, entry.baseOffset(), entry.nextOffset())
                || givenUp.mayHaveLostAt(groupId, entry.baseOffset(), 0);
    }

    /** The substitute of a lost entry has no stamp if it begins a segment, so a cut may end before it. */
    private boolean lacksOnlyLostEntries(GroupCut cut, long neededIndex) {
        if (neededIndex <= cut.lastIndex() || cut.log().reachFrom(cut.lastIndex()) < neededIndex) {
            return false;
        }
        List<LogEntry> lacking = new ArrayList<>();
        cut.log().read(cut.lastIndex() + 1, neededIndex, lacking::add);
        LogEntry needed = lacking.get(lacking.size() - 1);
        return givenUp.has(cut.name().groupId(), needed.baseOffset(), needed.nextOffset())
                && lacking.stream().allMatch(entry -> entry.timestampMillis() == 0);
    }

    private static void checkNothingLater(GroupName name, TrueLog log, long atMillis) {
        long latestMillis =
                log.entries().stream().mapToLong(LogEntry::timestampMillis).reduce(0, Math::max);
        require(
                latestMillis <= atMillis + 2 * SKEW_MILLIS,
                Invariant.KEPT_TIME_IS_RESTORABLE,
                "a restore to %d ms gives %s an entry of %d ms",
                atMillis - NodeClock.START_MILLIS,
                name,
                latestMillis - NodeClock.START_MILLIS);
    }

    // ---- after the faults

    public ArchiveManifest newestManifest(long groupId) {
        return ArchivedLog.list(new BucketShelf(bucket.direct(), folder, groupId))
                .newestManifest();
    }

    /**
     * The keys of the objects that must go once they have expired: those of deleted groups, and those that a manifest has replaced.
     * The latter may be the last good copies in a folder that has rotted, and may stay there.
     */
    public List<String> findObsolete() {
        ArchiveReceipt last = lastReceipt();
        Set<String> kept = new TreeSet<>(List.of(BucketShelf.RECEIPTS));
        last.getEndsList().forEach(end -> kept.add(Long.toString(end.getGroupId())));
        List<String> obsolete = new ArrayList<>();
        for (String key : bucket.objects().keySet()) {
            BucketShelf shelf = shelfOf(key);
            if (shelf.folder() == folder
                    && !kept.contains(shelf.group())
                    && Long.parseLong(shelf.group()) < last.getNextGroupId()) {
                obsolete.add(key);
            }
        }
        for (ArchivedLog log : atLastManifest.values()) {
            if (log.shelf().folder() == folder
                    && !hasRotted(log.shelf().keyOf(""))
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
        BucketShelf shelf = shelfOf(key);
        return ageing.areClocksRight()
                || (ageing.goesOn()
                        && (!isOfLiveGroup(shelf, lastReceipt())
                                || ageing.reaches(
                                        ArchivedLog.list(shelf).newestManifest().madeMillis())));
    }

    private boolean isThere(ArchivedLog log, ArchivedLog.Item item) {
        return bucket.objects().containsKey(log.shelf().keyOf(item.name()));
    }
}
