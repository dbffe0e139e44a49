/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.cluster.restore;

import io.quorate.internal.v1.ArchiveReceipt;
import io.quorate.internal.v1.ArchivedEnd;
import io.quorate.node.api.ArchiveTrouble;
import io.quorate.node.api.Breaks;
import io.quorate.node.cluster.archive.Receipt;
import io.quorate.node.cluster.recovery.RecoveryRefusedException;
import io.quorate.node.replication.archive.ArchiveManifest;
import io.quorate.node.replication.archive.ArchivedLog;
import io.quorate.node.replication.base.DamagedBaseException;
import io.quorate.node.replication.bucket.BucketException;
import io.quorate.node.replication.bucket.BucketShelf;
import io.quorate.node.replication.group.GroupLog;
import io.quorate.node.replication.group.GroupName;
import io.quorate.node.time.ClusterClock;
import io.quorate.raft.log.GroupSnapshot;
import io.quorate.raft.log.LogEntry;
import java.time.Instant;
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
    private static final long NEAR_MILLIS = 10_000;

    /** Learns the state of a group. */
    interface Reader {
        void restore(GroupSnapshot snapshot);

        /** @param isAhead false only for an entry that each cut keeps */
        void apply(LogEntry entry, boolean isAhead);
    }

    private final Folder folder;
    private final GroupName name;
    private final long atMillis;
    private final Optional<ArchivedEnd> vouched;
    private final Optional<ArchivedEnd> vouchedBefore;
    private final long earlierIndex;

    /** A later stamp within the receipt's entries comes from a wrong clock. */
    private final long latestMillis;

    /** After the scan: only the objects near the cut, so that the memory does not grow with the time that is kept. */
    private @Nullable ArchivedLog nearCut;

    private long index;
    private long visitedIndex;
    private long stampMillis;

    /** The latest stamp of a wrong clock within the receipt's entries. The causes after those are near it. */
    private long wrongMillis;

    private boolean isAhead;

    /** By index, for the cut and each entry to which it may move. */
    private final NavigableMap<Long, Long> nextOffsets = new TreeMap<>();

    /**
     * @param receipt the first that covers the time
     * @param vouchedBefore the end in an earlier receipt, if that one lacks the group
     * @param earlierIndex the stamps up to this entry are from before the clocks were set back
     */
    LogCut(
            Folder folder,
            GroupName name,
            long atMillis,
            Optional<ArchiveReceipt> receipt,
            Optional<ArchivedEnd> vouched,
            Optional<ArchivedEnd> vouchedBefore,
            long earlierIndex) {
        this.earlierIndex = earlierIndex;
        this.name = name;
        this.atMillis = atMillis;
        this.vouched = vouched;
        this.vouchedBefore = vouchedBefore;
        this.folder = folder;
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

    /**
     * During the scan: whether the present entry is early enough to be the cause of one that is stamped by the time. The archive
     * has all causes of such an entry too.
     */
    boolean mayBeCause() {
        long skewMillis =
                Math.min(Receipt.SKEW_MILLIS, Math.max(0, folder.untilMillis() - atMillis) + Receipt.SKEW_MILLIS / 2);
        return stampMillis - atMillis <= skewMillis;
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
        ArchivedLog log = vouched.filter(end -> end.getIndex() > 0)
                .map(end -> all.inHistoryOf(end.getTerm()))
                .orElseGet(all::inLastHistory);
        ArchiveManifest near = manifestNear(log);
        index = near.base().lastEntry().index();
        // The snapshot would hide effects whose causes lie after the time.
        ArchiveManifest start = reader.map(any -> log.manifestNear(atMillis - NEAR_MILLIS, index))
                .filter(earlier -> log.reachFrom(earlier.snapshotIndex()) >= index)
                .or(() -> reader.flatMap(any -> log.oldestManifestFor(index)))
                .orElse(near);
        nextOffsets.put(start.snapshotIndex(), start.snapshotOffset());
        reader.ifPresent(found -> log.snapshotOf(start).map(GroupLog::toGroup).ifPresent(found::restore));
        long reach = log.reachFrom(start.snapshotIndex());
        String place = log.shelf().keyOf("");
        visitedIndex = start.snapshotIndex();
        try {
            log.read(start.snapshotIndex() + 1, reach, entry -> visit(entry, reader));
        } catch (DamagedBaseException damage) {
            reach = visitedIndex;
            place = damage.getMessage();
        }
        nearCut = log.only(at -> at.lastIndex() >= near.snapshotIndex() && at.firstIndex() <= visitedIndex);
        long needed = vouched.map(ArchivedEnd::getIndex).orElseGet(() -> knownEndOf(log));
        if (reach < index || (reach < needed && stampMillis <= atMillis)) {
            throw new RecoveryRefusedException(
                    "the archive of " + name.label() + " lacks the entries after index " + reach + ", in " + place,
                    "choose a time " + (stampMillis > 0 ? "before " + Instant.ofEpochMilli(stampMillis) + ", or " : "")
                            + afterGap(log));
        }
    }

    /** A list cannot show that the last packs are missing. Only a break may have taken back what a receipt has named. */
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

    private String afterGap(ArchivedLog log) {
        long wholeSinceMillis = log.newestManifest().wholeSinceMillis();
        return wholeSinceMillis > atMillis
                ? "from " + Instant.ofEpochMilli(wholeSinceMillis) + " on"
                : "bring back the missing or damaged objects, which `quorate archive verify` names";
    }

    /** By a clock that is behind, even a manifest beyond the receipt was made in time. Its causes may not be archived. */
    private ArchiveManifest manifestNear(ArchivedLog log) {
        ArchiveManifest near = log.manifestNear(atMillis);
        long lastIndex = near.base().lastEntry().index();
        long endIndex = vouched.map(ArchivedEnd::getIndex).orElse(0L);
        if (lastIndex == 0 && atMillis == folder.untilMillis() && log.reachFrom(0) < endIndex) {
            // The last receipt never expires, so only clocks that were set back leave it without a manifest in time.
            return log.manifestNear(Long.MAX_VALUE, endIndex);
        }
        return vouched.filter(end -> end.getIndex() < lastIndex && atMillis <= latestMillis)
                .map(end -> log.manifestNear(atMillis, end.getIndex()))
                .filter(earlier -> log.reachFrom(earlier.snapshotIndex()) >= lastIndex)
                .orElse(near);
    }

    private boolean visit(LogEntry entry, Optional<Reader> reader) {
        visitedIndex = entry.index();
        boolean isVouched = entry.index() <= vouched.map(ArchivedEnd::getIndex).orElse(0L);
        if (vouched.filter(end -> end.getIndex() == entry.index() && end.getTerm() != entry.term())
                .isPresent()) {
            throw new BucketException(
                    ArchiveTrouble.Kind.MISSING,
                    new BucketShelf(folder.bucket(), folder.id(), name.groupId()).keyOf(""),
                    "has entry " + entry.id() + ", and its receipt names another",
                    null);
        }
        // An entry that Raft has added, or that a wrong clock has stamped, counts as appended with the one before.
        boolean isStamped = entry.timestampMillis() > 0
                && entry.index() > earlierIndex
                && !(isVouched && entry.timestampMillis() > latestMillis);
        stampMillis = isStamped ? entry.timestampMillis() : stampMillis;
        wrongMillis = isStamped ? wrongMillis : Math.max(wrongMillis, entry.timestampMillis());
        // An entry beyond the receipt was not acknowledged by its time, whatever the clock of its leader has told.
        boolean isLater = stampMillis > atMillis || (vouched.isPresent() && !isVouched && atMillis <= latestMillis);
        if (entry.timestampMillis() > 0 && !isLater) {
            keep(entry.index());
        }
        isAhead |= entry.index() > index && isLater;
        if (!isAhead) {
            nextOffsets.clear();
        }
        if (nextOffsets.isEmpty() || nextOffsets.lastEntry().getValue() != entry.nextOffset()) {
            nextOffsets.put(nextOffsets.isEmpty() ? 0 : entry.index(), entry.nextOffset());
        }
        reader.ifPresent(found -> found.apply(entry, isAhead));
        return entry.index() < index
                || stampMillis - Math.max(atMillis, wrongMillis)
                        <= (isVouched ? ClusterClock.FUTURE_MILLIS : NEAR_MILLIS);
    }

    GroupCut result() {
        ArchivedLog log = Objects.requireNonNull(nearCut);
        return new GroupCut(
                name,
                log,
                log.manifestFor(index),
                index,
                Objects.requireNonNull(nextOffsets.floorEntry(index)).getValue(),
                vouched.isPresent());
    }
}
