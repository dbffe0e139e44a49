/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.archive;

import io.quorate.internal.v1.Vouch;
import io.quorate.logstore.StorageException;
import io.quorate.node.api.ArchiveTrouble;
import io.quorate.node.replication.base.StepName;
import io.quorate.node.replication.bucket.ArchiveSetup;
import io.quorate.node.replication.bucket.BucketException;
import io.quorate.node.replication.bucket.BucketShelf;
import io.quorate.node.replication.disk.Turns;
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
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Keeps an {@link Archiver} for each group that this node leads, while the node may write into a folder. Event loop only. */
public final class Archive {

    private static final Logger LOG = LoggerFactory.getLogger(Archive.class);

    /** Each holds a piece of the log and a part of an upload. The other threads are for receipts and checks. */
    private static final int STEPS_AT_ONCE = ArchiveSetup.UPLOAD_THREADS - 2;

    /** One question wakes at most this many groups. */
    private static final int BARRIERS_AT_ONCE = 256;

    private static final long WARNING_PAUSE_MILLIS = 60_000;

    private final ArchiveSetup setup;
    private final ClusterClock time;
    private final int packBytes;
    private final Prng prng;
    private final LongSupplier folder;
    private final LongSupplier archivedUntil;
    private final LongFunction<Optional<? extends ArchivedReplica>> replicas;
    private final Turns turns = new Turns(STEPS_AT_ONCE);

    /** By group id. */
    private final Map<Long, Archiver> archivers = new TreeMap<>();

    /** The times of the last receipts that this node has seen, the newest last. One that it has missed only delays deletions. */
    private final Deque<Long> receiptMillis = new ArrayDeque<>(Collections.nCopies(ArchiveSetup.LAST_RECEIPTS, 0L));

    /** For all groups, so that it also rises if a leader gets a second archiver. */
    private long steps;

    private long warnedMillis;

    /**
     * @param packBytes the size of this node's segments
     * @param folder gives 0 while this node must not write
     * @param archivedUntil gives the time of the last receipt; 0 if there is none
     */
    public Archive(
            ArchiveSetup setup,
            ClusterClock time,
            int packBytes,
            Prng prng,
            LongSupplier folder,
            LongSupplier archivedUntil,
            LongFunction<Optional<? extends ArchivedReplica>> replicas) {
        this.setup = setup;
        this.time = time;
        this.packBytes = packBytes;
        this.prng = prng;
        this.folder = folder;
        this.archivedUntil = archivedUntil;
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
        return setup.expiredBefore(Math.min(time.earliestMillis(), neededMillis + setup.keepMillis()));
    }

    private void noteReceipt() {
        long untilMillis = archivedUntil.getAsLong();
        if (untilMillis != receiptMillis.getLast()) {
            receiptMillis.removeFirst();
            receiptMillis.addLast(untilMillis);
        }
    }

    int packBytes() {
        return packBytes;
    }

    Turns turns() {
        return turns;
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

    /** The trouble that has lasted longest. */
    public Optional<ArchiveTrouble> trouble() {
        return archivers.values().stream()
                .filter(archiver -> !archiver.isOver())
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
