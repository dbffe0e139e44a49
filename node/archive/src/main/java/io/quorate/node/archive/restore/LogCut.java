/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.archive.restore;

import io.quorate.internal.v1.ArchiveReceipt;
import io.quorate.internal.v1.ArchivedEnd;
import io.quorate.logstore.Snapshot;
import io.quorate.logstore.StorageException;
import io.quorate.node.api.ArchiveTrouble;
import io.quorate.node.api.Breaks;
import io.quorate.node.archive.receipts.Receipt;
import io.quorate.node.cluster.recovery.RecoveryRefusedException;
import io.quorate.node.replication.archive.ArchiveManifest;
import io.quorate.node.replication.archive.ArchivedLog;
import io.quorate.node.replication.base.Manifest;
import io.quorate.node.replication.bucket.BucketException;
import io.quorate.node.replication.bucket.BucketShelf;
import io.quorate.node.replication.group.GroupLog;
import io.quorate.node.replication.group.GroupName;
import io.quorate.node.time.ClusterClock;
import io.quorate.raft.log.EntryId;
import io.quorate.raft.log.GroupSnapshot;
import io.quorate.raft.log.LogEntry;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Finds where one log is cut for a time: after its last entry that is stamped no later. Entries are stamped before they are
 * acknowledged, so the log then has all that was acknowledged by that time. It reads on for a while, because the cut may have
 * to move.
 */
final class LogCut {

    /** Causes and effects are looked for this far from the time. The clocks of two leaders differ by much less. */
    static final long NEAR_MILLIS = 10_000;

    /** Learns the state of a group. */
    interface Reader {
        void restore(GroupSnapshot snapshot);

        /** @param isAhead false only for an entry that each cut keeps */
        void apply(LogEntry entry, boolean isAhead);

        /** Drops what only the scan needs. */
        default void onEnd() {}

        /** Counts the transactions and offsets that it has noted. */
        default long rows() {
            return 0;
        }
    }

    /**
     * Where a scan begins.
     *
     * @param near the cut is no earlier than its last entry
     * @param first the scan begins at its snapshot
     */
    private record Start(ArchivedLog log, ArchiveManifest near, ArchiveManifest first, Optional<Snapshot> snapshot) {}

    private final Folder folder;
    private final RestorePoint.Terms terms;
    private final GroupName name;
    private final long atMillis;
    private final Optional<ArchivedEnd> vouched;
    private final Optional<ArchivedEnd> vouchedBefore;
    private final ArchivedEnd earlierEnd;
    private final PlanMemory memory;

    /** A later stamp within the receipt's entries comes from a wrong clock. */
    private final long latestMillis;

    /** When the receipt was written. */
    private final long writtenMillis;

    private final boolean isNearSetBack;

    /** After the scan: only the objects near the cut, so that the memory does not grow with the time that is kept. */
    private @Nullable ArchivedLog nearCut;

    private long heldBytes;
    private long index;
    private EntryId visited = EntryId.NONE;
    private EntryId beforeVisited = EntryId.NONE;
    private long stampMillis;

    /** The latest stamp of a wrong clock within the receipt's entries. The causes after those are near it. */
    private long wrongMillis;

    /** The last batch that is stamped after the last receipt was written, as it is if the clocks were set back meanwhile. */
    private long futureIndex;

    /** The last such batch that the receipt names. */
    private long vouchedFutureIndex;

    private boolean isAhead;
    private boolean hasMore;
    private boolean mayHideEffects;

    /** Why the log ends before the time; empty if it does not. */
    private Optional<String> shortage = Optional.empty();

    /** Present if the log ends even before the last entry of the manifest near the time. */
    private Optional<GroupCut> remains = Optional.empty();

    /** By index, for the cut and each entry to which it may move. */
    private final NavigableMap<Long, Long> nextOffsets = new TreeMap<>();

    /**
     * @param receipt the first that covers the time
     * @param vouchedBefore the end at a flush or in an earlier receipt, if that one lacks the group
     * @param earlierEnd up to this entry, a stamp after the time is from before the clocks were set back
     */
    LogCut(
            Folder folder,
            RestorePoint.Terms terms,
            GroupName name,
            long atMillis,
            Optional<ArchiveReceipt> receipt,
            Optional<ArchivedEnd> vouched,
            Optional<ArchivedEnd> vouchedBefore,
            ArchivedEnd earlierEnd,
            PlanMemory memory) {
        this.memory = memory;
        this.earlierEnd = earlierEnd;
        this.terms = terms;
        this.name = name;
        this.atMillis = atMillis;
        this.vouched = vouched;
        this.vouchedBefore = vouchedBefore;
        this.folder = folder;
        this.writtenMillis = receipt.map(ArchiveReceipt::getWrittenMs).orElse(Long.MAX_VALUE);
        this.isNearSetBack = folder.wasSetBackAcross(atMillis);
        this.latestMillis =
                receipt.map(found -> found.getWrittenMs() + NEAR_MILLIS).orElse(Long.MAX_VALUE);
    }

    GroupName name() {
        return name;
    }

    long index() {
        return index;
    }

    /** See {@link GroupCut#isVouched}. */
    boolean isVouched() {
        return vouched.isPresent();
    }

    /** Whether the log may lack causes of entries that other logs have. */
    boolean mayEndEarly() {
        return shortage.isPresent() || terms.isPastReceipt();
    }

    /** Whether the scan begins at a snapshot so near the time that its entries may have causes with later stamps. */
    boolean mayHideEffects() {
        return mayHideEffects;
    }

    /** Whether the archive has entries that the receipt does not name, or records that only a wrong stamp keeps out. */
    boolean hasMore() {
        return hasMore || futureIndex > index;
    }

    /** Whether the cut leaves out records that the receipt names, because they are stamped after it was written. */
    boolean leavesOutVouched() {
        return vouchedFutureIndex > index;
    }

    /**
     * During the scan: whether the present entry is early enough to be the cause of one that is stamped by the time. The archive
     * has all causes of such an entry too.
     */
    boolean mayBeCause() {
        long skewMillis =
                Math.min(Receipt.SKEW_MILLIS, Math.max(0, folder.untilMillis() - atMillis) + Receipt.SKEW_MILLIS / 2);
        return stampMillis - atMillis <= skewMillis;
    }

    /**
     * During the scan: whether a consumer may have read the present entry by the time. After the clocks were set back, the input has
     * a later stamp than its offset.
     */
    boolean mayBeInput() {
        boolean isVouched =
                visited.index() <= vouched.map(ArchivedEnd::getIndex).orElse(0L);
        return mayBeCause() || (isVouched && (isNearSetBack || stampMillis > writtenMillis));
    }

    /** The vouched end, if the scan has reached it. */
    Optional<ArchivedEnd> scannedVouch() {
        return vouched.filter(end -> end.getIndex() <= visited.index());
    }

    /** During the scan: the vouched end, lowered to the entry before the present one. */
    ArchivedEnd endBeforeVisited() {
        return vouched.orElse(ArchivedEnd.getDefaultInstance()).toBuilder()
                .setGroupId(name.groupId())
                .setTerm(beforeVisited.term())
                .setIndex(beforeVisited.index())
                .build();
    }

    /** Moves the cut forward to an entry that the reader has seen. Returns whether it has moved. */
    boolean keep(long entryIndex) {
        boolean moves = entryIndex > index;
        index = Math.max(index, entryIndex);
        return moves;
    }

    /** @param reader empty if only the time counts */
    void scan(Optional<Reader> reader) {
        ArchivedLog all = folder.logOf(name.groupId());
        ArchivedLog listed = vouched.filter(end -> end.getIndex() > 0)
                .map(end -> all.inHistoryOf(end.getTerm()))
                .orElseGet(() -> lastHistoryOf(all));
        List<Start> usual = new ArrayList<>();
        Optional<StorageException> ofStart = Intact.faultOf(() -> usual.add(startIn(listed, reader)));
        // An older manifest leads to the same state, if its tail is there.
        Start start = ofStart.isEmpty() ? usual.get(0) : startIn(Intact.manifestsOf(listed), reader);
        ArchivedLog log = start.log();
        long firstIndex = start.first().snapshotIndex();
        index = start.near().base().lastEntry().index();
        nextOffsets.put(firstIndex, start.first().snapshotOffset());
        mayHideEffects = start.snapshot().isPresent() && start.first().madeMillis() > atMillis - Receipt.SKEW_MILLIS;
        reader.ifPresent(found -> start.snapshot().map(GroupLog::toGroup).ifPresent(found::restore));
        visited = start.snapshot().map(Snapshot::last).orElse(EntryId.NONE);
        Optional<StorageException> ofTail = Intact.faultOf(
                () -> log.read(firstIndex + 1, log.reachFrom(firstIndex), entry -> visit(entry, reader)));
        long reach = ofTail.isPresent() ? visited.index() : log.reachFrom(firstIndex);
        nearCut = log.only(at -> at.lastIndex() >= start.near().snapshotIndex() && at.firstIndex() <= visited.index());
        reader.ifPresent(Reader::onEnd);
        noteMemory(reader);
        memory.take(
                name,
                PlanMemory.GROUP_BYTES
                        + (long) PlanMemory.ROW_BYTES * nearCut.items().size());
        long needed = vouched.map(ArchivedEnd::getIndex).orElseGet(() -> knownEndOf(listed));
        // Records may follow the marker at whose stamp the scan has ended.
        hasMore = listed.highestIndex() > needed
                || (stampMillis > folder.last().getWrittenMs() && listed.highestIndex() > visited.index());
        // By a clock that is ahead, the unread entries may belong to a transaction that had committed by the time.
        if (reach < index || (reach < needed && mayBeCause())) {
            Optional<StorageException> fault = ofStart.or(() -> ofTail);
            if (!terms.takesShortLogs()) {
                throw ofStart.or(() -> ofTail.filter(BucketException.class::isInstance))
                        .map(RuntimeException.class::cast)
                        .orElseGet(() -> refusal(log, reach, fault));
            }
            shortage = Optional.of(fault.map(StorageException::getMessage)
                    .orElse(log.shelf().keyOf("") + " has no pack with index " + (reach + 1)));
            if (reach < index) {
                index = reach;
                remains = Optional.of(remainsOf(log, start.near())).map(this::kept);
            }
        }
    }

    /** Notes that the receipt which told the history at this time is lost, and that the next one may name a later history. */
    void lackReceipt(long untilMillis) {
        String cause = Receipt.shelfOf(folder.bucket(), folder.id()).keyOf("")
                + " lacks the receipt whose name ends with " + untilMillis;
        if (!terms.takesShortLogs()) {
            throw new RecoveryRefusedException(
                    name.label() + " may lack records that were given up after this time, because " + cause,
                    "choose the time of another receipt; or bring back that one; or add --accept-loss");
        }
        shortage = Optional.of(cause);
    }

    /** The first objects after a break have no entries. They must not hide the records that the last receipt names. */
    private ArchivedLog lastHistoryOf(ArchivedLog all) {
        ArchivedLog last = all.inLastHistory();
        return vouchedBefore
                .filter(end -> terms.isPastReceipt() && end.getIndex() > 0 && last.highestIndex() == 0)
                .map(end -> all.inHistoryOf(end.getTerm()))
                .orElse(last);
    }

    private Start startIn(ArchivedLog log, Optional<Reader> reader) {
        ArchiveManifest near = manifestNear(log);
        long lastIndex = near.base().lastEntry().index();
        Optional<Snapshot> snapshot = log.snapshotOf(near);
        // The snapshot would hide effects whose causes lie after the time.
        return reader.map(any -> log.manifestNear(atMillis - NEAR_MILLIS, lastIndex))
                .filter(earlier -> log.reachFrom(earlier.snapshotIndex()) >= lastIndex)
                .or(() -> reader.flatMap(any -> log.oldestManifestFor(lastIndex)))
                .filter(earlier -> !earlier.equals(near) && Intact.hasTail(log, earlier, near.snapshotIndex()))
                .map(earlier -> new Start(log, near, earlier, log.snapshotOf(earlier)))
                .orElse(new Start(log, near, near, snapshot));
    }

    /** The base keeps its records if the log reaches its floor. It may know of later trims and outcomes than the log. */
    private GroupCut remainsOf(ArchivedLog log, ArchiveManifest near) {
        Manifest base = near.base();
        Optional<ArchiveManifest> manifest =
                base.floor() <= nextOffset() && base.floorEntry().index() <= index
                        ? Optional.of(near.withBase(base.successor(base.name(), visited)))
                        : Intact.read(() -> Intact.manifestsOf(log).manifestFor(index))
                                .filter(older -> Intact.hasTail(log, older, index));
        return manifest.map(found -> new GroupCut(name, log, found, index, nextOffset(), isVouched()))
                .orElse(new GroupCut(name, log, ArchiveManifest.NONE, 0, 0, isVouched()));
    }

    /** A list cannot show that the last packs are missing. Only a break may have taken back what a leader has vouched for. */
    private long knownEndOf(ArchivedLog log) {
        return Math.max(
                log.highestIndex(),
                vouchedBefore
                        .filter(end -> log.items().stream()
                                .noneMatch(item -> Breaks.lieBetween(
                                        end.getTerm(), item.at().step().generation())))
                        .map(ArchivedEnd::getIndex)
                        .orElse(0L));
    }

    private RecoveryRefusedException refusal(ArchivedLog log, long reach, Optional<StorageException> fault) {
        List<String> times = new ArrayList<>();
        long wholeMillis = stampMillis - Receipt.SKEW_MILLIS;
        if (wholeMillis > folder.fromMillis()) {
            times.add("before " + Instant.ofEpochMilli(wholeMillis));
        }
        wholeAgainMillis(log, reach).ifPresent(millis -> times.add("from " + Instant.ofEpochMilli(millis) + " on"));
        return new RecoveryRefusedException(
                "the archive of " + name.label() + " lacks the entries after index " + reach + ", in "
                        + fault.map(StorageException::getMessage)
                                .orElse(log.shelf().keyOf("")),
                (times.isEmpty() ? "" : "choose a time " + String.join(", or ", times) + "; or ")
                        + "bring back the missing or damaged objects, which `quorate archive verify` names; or add --accept-loss");
    }

    /** The time of the first manifest whose tail begins after this index. */
    static Optional<Long> wholeAgainMillis(ArchivedLog log, long reach) {
        return log.items().stream()
                .filter(item -> item.isManifest() && item.at().firstIndex() > reach)
                .flatMap(item -> Intact.read(() -> ArchiveManifest.get(log.shelf(), item.name())).stream())
                .map(ArchiveManifest::madeMillis)
                .findFirst();
    }

    /** By a clock that is behind, even a manifest beyond the receipt was made in time. Its causes may not be archived. */
    private ArchiveManifest manifestNear(ArchivedLog log) {
        ArchiveManifest near = log.manifestNear(atMillis);
        long lastIndex = near.base().lastEntry().index();
        long endIndex = vouched.map(ArchivedEnd::getIndex).orElse(0L);
        if (lastIndex == 0 && atMillis == folder.untilMillis() && log.reachFrom(0) < endIndex) {
            return manifestFromFuture(log, endIndex);
        }
        return vouched.filter(end -> end.getIndex() < lastIndex && atMillis <= latestMillis)
                .map(end -> log.manifestNear(atMillis, end.getIndex()))
                .filter(earlier -> log.reachFrom(earlier.snapshotIndex()) >= lastIndex)
                .or(() -> manifestBeyondDamage(log, near, endIndex))
                .orElse(near);
    }

    /** A leader mends a broken tail with a new manifest. By a clock that is ahead, that one is made after the last receipt's time. */
    private Optional<ArchiveManifest> manifestBeyondDamage(ArchivedLog log, ArchiveManifest near, long endIndex) {
        long lastIndex = Math.min(endIndex, earlierEnd.getIndex());
        if (atMillis != folder.untilMillis()
                || log.manifests().stream()
                        .map(ArchivedLog.Item::at)
                        .noneMatch(at -> at.firstIndex() > near.snapshotIndex() && at.lastIndex() <= lastIndex)) {
            return Optional.empty();
        }
        return manifestOfEarlierEntries(log, endIndex)
                .filter(later -> later.snapshotIndex() > near.snapshotIndex()
                        && !Intact.hasTail(log, near, later.snapshotIndex()));
    }

    /**
     * Clocks that were set back can leave the last receipt without a manifest in time, and without the entries before that. A lost pack
     * looks the same, but then a later manifest has entries from after the time. So this takes one only with evidence.
     */
    private ArchiveManifest manifestFromFuture(ArchivedLog log, long endIndex) {
        ArchiveManifest newest = log.manifestNear(Long.MAX_VALUE, endIndex);
        boolean wasSetBack = newest.wholeSinceMillis() > atMillis
                || folder.receipts().stream().anyMatch(receipt -> receipt.untilMillis() > atMillis);
        // Those receipts expire too. A later one then shows which entries came before the time.
        return wasSetBack ? newest : manifestOfEarlierEntries(log, endIndex).orElse(ArchiveManifest.NONE);
    }

    /** The newest manifest whose entries all came before the time, whenever it was made. */
    private Optional<ArchiveManifest> manifestOfEarlierEntries(ArchivedLog log, long endIndex) {
        return Optional.of(log.manifestNear(Long.MAX_VALUE, Math.min(endIndex, earlierEnd.getIndex())))
                .filter(manifest -> isEarlier(manifest.base().lastEntry()));
    }

    /** A break gives the indexes of an earlier receipt to later entries, but those have a higher generation. */
    private boolean isEarlier(EntryId entry) {
        return entry.index() <= earlierEnd.getIndex() && entry.term() <= earlierEnd.getTerm();
    }

    private boolean visit(LogEntry entry, Optional<Reader> reader) {
        boolean isVouched = entry.index() <= vouched.map(ArchivedEnd::getIndex).orElse(0L);
        if (vouched.filter(end -> end.getIndex() == entry.index() && end.getTerm() != entry.term())
                .isPresent()) {
            throw new BucketException(
                    ArchiveTrouble.Kind.MISSING,
                    new BucketShelf(folder.bucket(), folder.id(), name.groupId()).keyOf(""),
                    "has entry " + entry.id() + ", and its receipt names another",
                    null);
        }
        beforeVisited = visited;
        visited = entry.id();
        // An entry that Raft has added, or that a wrong clock has stamped, counts as appended with the one before.
        boolean isStamped = entry.timestampMillis() > 0
                && (!isEarlier(entry.id()) || entry.timestampMillis() <= atMillis)
                && !(isVouched && entry.timestampMillis() > latestMillis);
        stampMillis = isStamped ? entry.timestampMillis() : stampMillis;
        wrongMillis = isStamped ? wrongMillis : Math.max(wrongMillis, entry.timestampMillis());
        // An entry beyond the receipt was not acknowledged by its time, whatever the clock of its leader has told.
        boolean isLater = stampMillis > atMillis || (vouched.isPresent() && !isVouched && atMillis <= latestMillis);
        if (entry.timestampMillis() > 0 && !isLater) {
            keep(entry.index());
        }
        if (entry.nextOffset() > entry.baseOffset()
                && entry.timestampMillis() > folder.last().getWrittenMs()) {
            futureIndex = entry.index();
            vouchedFutureIndex = isVouched ? futureIndex : vouchedFutureIndex;
        }
        isAhead |= entry.index() > index && isLater;
        if (!isAhead) {
            nextOffsets.clear();
        }
        if (nextOffsets.isEmpty() || nextOffsets.lastEntry().getValue() != entry.nextOffset()) {
            nextOffsets.put(nextOffsets.isEmpty() ? 0 : entry.index(), entry.nextOffset());
        }
        reader.ifPresent(found -> found.apply(entry, isAhead));
        noteMemory(reader);
        return entry.index() < index
                || stampMillis - Math.max(atMillis, wrongMillis)
                        <= (isVouched ? ClusterClock.FUTURE_MILLIS : NEAR_MILLIS);
    }

    private void noteMemory(Optional<Reader> reader) {
        long bytes = (long) PlanMemory.ENTRY_BYTES * nextOffsets.size()
                + (reader.isPresent() ? PlanMemory.ROW_BYTES * reader.get().rows() : 0);
        if (bytes != heldBytes) {
            memory.take(name, bytes - heldBytes);
            heldBytes = bytes;
        }
    }

    private GroupCut kept(GroupCut cut) {
        memory.take(name, (long) PlanMemory.ROW_BYTES * cut.manifestRows());
        return cut;
    }

    private long nextOffset() {
        return Objects.requireNonNull(nextOffsets.floorEntry(index)).getValue();
    }

    GroupCut result() {
        ArchivedLog log = Objects.requireNonNull(nearCut);
        return remains.or(() -> Intact.read(() -> resultIn(log))).orElseGet(() -> resultIn(Intact.manifestsOf(log)));
    }

    private GroupCut resultIn(ArchivedLog log) {
        GroupCut cut = new GroupCut(name, log, log.manifestFor(index), index, nextOffset(), vouched.isPresent());
        // The scan may have begun at another one.
        cut.snapshot();
        return kept(cut);
    }

    /** Empty if the result has all that the time asks for. */
    Optional<Loss> lossOf(GroupCut result) {
        return shortage.map(cause ->
                new Loss(name, result.nextOffset(), Loss.END, result.lastIndex() == 0 ? 0 : stampMillis, cause));
    }
}
