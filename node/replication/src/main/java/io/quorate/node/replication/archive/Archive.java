/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.archive;

import io.quorate.internal.v1.StoredArchive;
import io.quorate.internal.v1.Vouch;
import io.quorate.logstore.StorageException;
import io.quorate.node.api.ArchiveFault;
import io.quorate.node.api.ArchiveTrouble;
import io.quorate.node.api.LostRecords;
import io.quorate.node.replication.archive.ArchivedReplica.Receipted;
import io.quorate.node.replication.base.Manifest;
import io.quorate.node.replication.base.Pack;
import io.quorate.node.replication.base.StepName;
import io.quorate.node.replication.bucket.ArchiveSetup;
import io.quorate.node.replication.bucket.BucketException;
import io.quorate.node.replication.bucket.BucketShelf;
import io.quorate.node.replication.disk.Turns;
import io.quorate.node.replication.group.GroupName;
import io.quorate.node.time.ClusterClock;
import io.quorate.raft.Prng;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.LongFunction;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Keeps an {@link Archiver} for each group that this node leads, while the node may write into a folder. Event loop only. */
public final class Archive {

    private static final Logger LOG = LoggerFactory.getLogger(Archive.class);

    /** Each holds a piece of the log and a part of an upload. The other threads are for receipts, checks and tiering. */
    private static final int STEPS_AT_ONCE = 6;

    /** One question wakes at most this many groups. */
    private static final int BARRIERS_AT_ONCE = 256;

    private static final long WARNING_PAUSE_MILLIS = 60_000;

    /** With the default interval, a node with 10,000 busy partitions takes days for this many steps. */
    private static final long STEPS_DURING_JOIN = 100_000_000;

    /** The registry's replica, which also supplies its state of the archive. */
    public interface Registry extends ArchivedReplica, Supplier<StoredArchive> {}

    private final ArchiveSetup setup;
    private final ClusterClock time;
    private final int packBytes;
    private final Prng prng;
    private final LongSupplier folder;
    private final Supplier<StoredArchive> registry;
    private final LongFunction<Optional<? extends ArchivedReplica>> replicas;
    private final Turns turns = new Turns(STEPS_AT_ONCE);
    private final Turns checks = new Turns(2);
    private final Turns deletions = new Turns(2);

    /** One at a time, so that its rate is that of the node. */
    private final Turns readBacks = new Turns(1);

    /** By group id. */
    private final Map<Long, Archiver> archivers = new TreeMap<>();

    /** The times of the last receipts that this node has seen, the newest last. One that it has missed only delays deletions. */
    private final Deque<Long> receiptMillis = new ArrayDeque<>(Collections.nCopies(ArchiveSetup.LAST_RECEIPTS, 0L));

    /** For all groups, so that it also rises if a leader gets a second archiver. */
    private long steps;

    private long warnedMillis;

    /** The leader that joins packs, if any. One at a time leaves the other turns to the tails. */
    private @Nullable Leadership joining;

    /** The number in the name of that leader's joined pack. */
    private long joinStep;

    /**
     * @param packBytes the size of this node's segments
     * @param folder gives 0 while this node must not write
     * @param registry gives the registry's state of the archive
     */
    public Archive(
            ArchiveSetup setup,
            ClusterClock time,
            int packBytes,
            Prng prng,
            LongSupplier folder,
            Supplier<StoredArchive> registry,
            LongFunction<Optional<? extends ArchivedReplica>> replicas) {
        this.setup = setup;
        this.time = time;
        this.packBytes = packBytes;
        this.prng = prng;
        this.folder = folder;
        this.registry = registry;
        this.replicas = replicas;
    }

    public ArchiveSetup setup() {
        return setup;
    }

    /** 0 while this node must not write. */
    public long folder() {
        return folder.getAsLong();
    }

    /** No restore needs the state from before this time. While receipts stall, the last ones are all that can be restored. */
    public long expiredBefore() {
        noteReceipt();
        long neededMillis = Collections.min(receiptMillis);
        // A restore begins at the receipt before its time, hence the margin.
        return Math.min(time.earliestMillis() - keepMillis(), neededMillis) - 2 * setup.intervalMillis();
    }

    /** The longest {@code archive.keep} of all nodes. */
    public long keepMillis() {
        return Math.max(setup.keepMillis(), registry.get().getKeepMs());
    }

    /** No node has deleted an object that a restore from this time on needs, even if {@code archive.keep} was shorter once. */
    long keptFromMillis() {
        return keptFromMillis(0);
    }

    /** @param seenMillis the time of a receipt in the bucket */
    long keptFromMillis(long seenMillis) {
        return Math.min(
                Math.max(seenMillis, archivedUntil()),
                Math.max(
                        registry.get().getKeptFromMs(), Math.max(time.millis(), time.earliestMillis()) - keepMillis()));
    }

    /** The time of the last receipt; 0 if there is none. */
    long archivedUntil() {
        return registry.get().getUntilMs();
    }

    /** See {@link ArchivedReplica#receiptBefore}. */
    Supplier<Optional<Receipted>> receiptBefore(long inFolder, long groupId, long millis) {
        return replicas.apply(GroupName.METADATA.groupId())
                .map(source -> source.receiptBefore(inFolder, groupId, millis))
                .orElse(Optional::empty);
    }

    private void noteReceipt() {
        long untilMillis = archivedUntil();
        if (untilMillis != receiptMillis.getLast()) {
            receiptMillis.removeFirst();
            receiptMillis.addLast(untilMillis);
        }
    }

    int packBytes() {
        return packBytes;
    }

    boolean isJoining() {
        return joining != null && !joining.isOver();
    }

    /**
     * Names the joined pack. A manifest makes the lower objects obsolete that it does not name, so this name is higher than those
     * of the manifests that are written during the join.
     */
    StepName beginJoin(Leadership leader) {
        joining = leader;
        joinStep = steps + STEPS_DURING_JOIN;
        return new StepName(leader.term(), joinStep, prng.nextLong());
    }

    /** Makes all further names higher than the joined pack. Returns false if an earlier one is too, so that the pack may be gone. */
    boolean endJoin(Leadership leader) {
        if (!leader.equals(joining)) {
            return false;
        }
        joining = null;
        boolean isHighest = steps < joinStep;
        steps = Math.max(steps, joinStep);
        return isHighest;
    }

    Turns turns() {
        return turns;
    }

    Turns checks() {
        return checks;
    }

    Turns deletions() {
        return deletions;
    }

    Turns readBacks() {
        return readBacks;
    }

    StepName nextStep(long term) {
        return new StepName(term, ++steps, prng.nextLong());
    }

    /** Empty unless this node leads the group, and may write. */
    private Optional<Archiver> archiverOf(long groupId) {
        Archiver known = archivers.get(groupId);
        if (known != null && !known.isOver()) {
            return Optional.of(known);
        }
        if (known != null) {
            archivers.remove(groupId);
            known.stop();
        }
        Optional<Archiver> begun = replicas.apply(groupId)
                .filter(source -> folder() != 0 && source.replica().isReadyLeader())
                .map(source -> new Archiver(this, source, folder()));
        begun.ifPresent(archiver -> archivers.put(groupId, archiver));
        return begun;
    }

    /** Begins the rounds that are asked for, and returns the newest one that each of their groups has finished. */
    public List<Vouch> vouch(List<Vouch> wanted) {
        noteReceipt();
        List<Vouch> finished = new ArrayList<>();
        int barriers = 0;
        for (Vouch asked : wanted) {
            Archiver archiver = archiverOf(asked.getEnd().getGroupId()).orElse(null);
            if (archiver != null) {
                if (archiver.vouches().mayBegin(asked.getRound()) && barriers++ < BARRIERS_AT_ONCE) {
                    archiver.vouches().begin(asked.getRound(), archiver::want);
                }
                archiver.vouches().finished().ifPresent(finished::add);
            }
        }
        return finished;
    }

    /** Has a group's entries up to this index archived soon, and returns how far they are; 0 if this node cannot tell. */
    public long want(long groupId, long index) {
        return archiverOf(groupId).map(archiver -> archiver.want(index)).orElse(0L);
    }

    /**
     * The manifest whose packs a new base of this leader may name. They stay in the bucket for as long as that base has them.
     * Ask again later if there is none yet.
     */
    public Optional<ArchiveManifest> usedManifest(long groupId) {
        return archiverOf(groupId).flatMap(Archiver::usedManifest);
    }

    /** Whether compaction has dropped records from a replica's base that the archived one still has. */
    public static boolean isCompactedFurther(Manifest held, Manifest archived) {
        List<Pack> kept = held.packsAfter(archived.startOffset());
        return !kept.isEmpty()
                && (held.sweptOffset() > archived.sweptOffset()
                        || (held.sweptOffset() == archived.sweptOffset()
                                && lastCompaction(kept).compareTo(lastCompaction(archived.packs())) > 0));
    }

    private static StepName lastCompaction(List<Pack> packs) {
        return packs.stream()
                .filter(pack -> !pack.isVerbatim())
                .map(Pack::step)
                .max(Comparator.naturalOrder())
                .orElse(StepName.NONE);
    }

    /** The range of offsets in which these packs lie. */
    public static LostRecords recordsOf(List<Pack> packs) {
        return new LostRecords(
                packs.stream().mapToLong(Pack::baseOffset).min().orElse(0),
                packs.stream().mapToLong(Pack::nextOffset).max().orElse(0));
    }

    private Stream<Archiver> working() {
        return archivers.values().stream().filter(archiver -> !archiver.isOver());
    }

    /** Has an object checked soon, if this node leads its group. */
    public void suspect(String key) {
        List<String> path = List.of(key.split("/", -1));
        if (key.startsWith(BucketShelf.nameOf(folder()))) {
            archiverOf(Long.parseLong(path.get(1)))
                    .ifPresent(archiver -> archiver.check().suspect(path.get(2)));
        }
    }

    /** Whether this leader knows that the object of one of these packs is missing or damaged. */
    public boolean isAnyFlawed(long groupId, List<Pack> packs) {
        return archiverOf(groupId)
                .filter(archiver -> archiver.check().isAnyFlawed(packs))
                .isPresent();
    }

    /** The packs of a leader's base that are only in the bucket, are missing or damaged there, and could not be mended. */
    public List<Pack> lostPacks(long groupId) {
        return archiverOf(groupId).map(Archiver::lostPacks).orElse(List.of());
    }

    /** One for each group that this node leads, and whose folder has a flaw. The registry's leader adds those of unled groups. */
    public List<ArchiveFault> faults() {
        return working()
                .flatMap(archiver -> Stream.concat(
                        archiver.fault().stream(), archiver.check().faultsOfUnledGroups()))
                .toList();
    }

    /** Whether the rate of the checks is too low to read all objects within a pass. */
    public boolean isCheckBehind() {
        return working().anyMatch(archiver -> archiver.check().isBehind());
    }

    /** One for each partition that this node leads, and whose joins are far behind. It visits all packs of long logs. */
    public Stream<String> warnings() {
        return working().flatMap(archiver -> archiver.warning().stream());
    }

    /** The trouble that has lasted longest. */
    public Optional<ArchiveTrouble> trouble() {
        return working()
                .flatMap(archiver -> archiver.trouble().stream())
                .min(Comparator.comparingLong(ArchiveTrouble::sinceMillis));
    }

    /** Call at intervals. */
    public void housekeep() {
        List.copyOf(archivers.keySet()).forEach(groupId -> archiverOf(groupId).ifPresent(Archiver::housekeep));
    }

    /**
     * Describes a failure, and logs one a minute: all groups meet the same bucket.
     *
     * @param before the trouble of the same work until now
     */
    public ArchiveTrouble note(String subject, StorageException fault, Optional<ArchiveTrouble> before) {
        String message = subject + ": " + fault.getMessage();
        if (Math.abs(time.millis() - warnedMillis) >= WARNING_PAUSE_MILLIS) {
            warnedMillis = time.millis();
            LOG.warn(
                    "cannot archive into {}: {}",
                    setup.bucket().url(),
                    message,
                    fault instanceof Bug ? fault.getCause() : null);
        }
        return new ArchiveTrouble(
                BucketException.kindOf(fault),
                message,
                before.map(ArchiveTrouble::sinceMillis).orElse(time.millis()));
    }

    /** Turns a bug in work on the archive into a failure of that work. */
    public static <T> T contained(BucketShelf shelf, Supplier<T> work) {
        try {
            return work.get();
        } catch (StorageException fault) {
            throw fault;
        } catch (RuntimeException unexpected) {
            throw new Bug(shelf.pathOf(""), unexpected);
        }
    }

    private static final class Bug extends StorageException {

        private static final long serialVersionUID = 1L;

        Bug(Path folder, RuntimeException cause) {
            super(folder, "the work has failed unexpectedly", cause);
        }
    }
}
