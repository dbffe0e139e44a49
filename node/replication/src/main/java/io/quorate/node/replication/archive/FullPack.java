/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.archive;

import io.quorate.logstore.LogStore;
import io.quorate.logstore.SegmentInfo;
import io.quorate.logstore.Snapshot;
import io.quorate.logstore.StorageException;
import io.quorate.node.replication.base.Location;
import io.quorate.node.replication.base.Pack;
import io.quorate.node.replication.replica.Replica;
import io.quorate.node.replication.transaction.Outcomes;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/** Packs sealed segments up to a snapshot, with the outcomes of their transactions. That raises the archive's floor. */
final class FullPack {

    /** The entries from an index to a snapshot. */
    private record Range(long firstIndex, Snapshot end) {}

    private final Leadership leader;
    private final ArchiveManifest before;

    /** The offsets at which the pack may end, the best first. */
    private final List<Long> ends;

    private FullPack(Leadership leader, ArchiveManifest before, List<Long> ends) {
        this.leader = leader;
        this.before = before;
        this.ends = ends;
    }

    /**
     * Empty unless a segment can be packed. A pack takes as many as fit, and more if a snapshot was skipped.
     *
     * @param enoughIndex no segment after the one with this index fits
     */
    static Optional<FullPack> ifDue(
            Leadership leader, ArchivedReplica source, ArchiveManifest before, long packBytes, long enoughIndex) {
        Replica replica = source.replica();
        List<Long> ends = new ArrayList<>();
        long bytes = 0;
        for (SegmentInfo segment : replica.store().segments()) {
            if (!segment.isSealed()
                    || segment.lastIndex() > replica.upkeep().snapshotIndex()
                    || segment.nextOffset() > source.log().stableOffset()) {
                break;
            }
            if (segment.lastIndex() > before.snapshotIndex()
                    && segment.nextOffset() >= before.base().floor()) {
                bytes += segment.bytes();
                ends.add(
                        bytes <= packBytes && segment.baseIndex() <= enoughIndex ? 0 : ends.size(),
                        segment.nextOffset());
            }
        }
        return ends.isEmpty() || before.base().isFull()
                ? Optional.empty()
                : Optional.of(new FullPack(leader, before, ends));
    }

    /**
     * @param outcomes of all records above the floor
     * @param then gets the content of the next manifest, or nothing if no snapshot fits
     */
    void start(Outcomes outcomes, Consumer<Optional<ArchiveManifest>> then, Consumer<StorageException> onFailed) {
        leader.onLog(
                this::findRange,
                found -> found.ifPresentOrElse(
                        range -> {
                            Location at = leader.nextLocation(
                                    range.firstIndex(), range.end().last().index());
                            new PackUpload(
                                            leader,
                                            at,
                                            Optional.of(outcomes),
                                            pack -> leader.onBucket(
                                                    () -> {
                                                        ArchiveManifest.putSnapshot(leader.shelf(), at, range.end());
                                                        return Optional.of(with(pack, range.end())
                                                                .withSnapshot(
                                                                        at,
                                                                        range.end()
                                                                                .nextOffset()));
                                                    },
                                                    then,
                                                    onFailed),
                                            onFailed)
                                    .start();
                        },
                        () -> then.accept(Optional.empty())),
                onFailed);
    }

    private Optional<Range> findRange(LogStore store) {
        long floor = before.base().floor();
        for (long offset : ends) {
            Optional<Snapshot> end = store.snapshotUpTo(offset)
                    .filter(found -> found.last().index() > before.snapshotIndex()
                            && found.nextOffset() >= floor
                            && found.nextOffset() <= offset);
            if (end.isPresent()) {
                // After compaction, the snapshot may lie below the floor. The base has the records between them.
                long first = before.snapshotOffset() == floor
                        ? before.snapshotIndex() + 1
                        : firstIndexAt(store, floor, end.get());
                return Optional.of(new Range(first, end.get()));
            }
        }
        return Optional.empty();
    }

    private static long firstIndexAt(LogStore store, long offset, Snapshot end) {
        return end.nextOffset() == offset ? end.last().index() : store.indexOfOffset(offset);
    }

    private ArchiveManifest with(Pack pack, Snapshot end) {
        List<Pack> packs = new ArrayList<>(before.base().packs());
        if (pack.nextOffset() > before.base().floor()) {
            packs.add(pack);
        }
        return before.withBase(before.base().withPacks(packs, end.nextOffset()).withFloorEntry(end.last()));
    }
}
