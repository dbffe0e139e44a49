/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.archive;

import io.quorate.internal.v1.ArchiveReceipt;
import io.quorate.node.api.Breaks;
import io.quorate.node.archive.receipts.Receipt;
import io.quorate.node.replication.archive.ArchiveManifest;
import io.quorate.node.replication.archive.ArchivedLog;
import io.quorate.node.replication.base.Location;
import io.quorate.node.replication.bucket.BucketShelf;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Knows the gaps in the archive that have a cause: an accepted loss, or a low disk. Any other gap is a fault. */
final class Gaps {
    /**
     * A restore may be refused for a time between the two, exclusive.
     *
     * @param folder that of the group, as the start of its keys
     * @param untilMillis when the manifest after the gap was made
     */
    record Gap(String folder, long fromMillis, long untilMillis, boolean isOfLoss) {
        boolean has(long millis) {
            return fromMillis < millis && millis < untilMillis;
        }
    }

    /** By group id: a low disk may have deleted the entries up to this index, in any life. */
    private final Map<Long, Long> unprotectedIndexes = new TreeMap<>();

    /** Those of the present life. */
    private final List<Gap> gaps = new ArrayList<>();

    /** By folder and time of each manifest that ends a gap, whatever its cause: the gap begins after this index. */
    private final Map<Map.Entry<String, Long>, Long> starts = new HashMap<>();

    /** A node whose disk is low has applied the group's log up to this index. */
    void onLowDisk(long groupId, long appliedIndex) {
        unprotectedIndexes.merge(groupId, appliedIndex, Math::max);
    }

    void onNewLife() {
        gaps.clear();
    }

    Stream<Gap> all() {
        return gaps.stream();
    }

    /**
     * @param receiptMillis the time of the last receipt
     * @param leadMillis how far a fast clock may have carried that time ahead
     */
    void onManifest(BucketShelf shelf, ArchiveManifest manifest, long receiptMillis, long leadMillis) {
        if (manifest.wholeSinceMillis() != manifest.madeMillis()) {
            return;
        }
        starts.merge(Map.entry(shelf.keyOf(""), manifest.madeMillis()), snapshotIndexOfParent(manifest), Math::min);
        long groupId = Long.parseLong(shelf.group());
        long generation = manifest.base().name().generation();
        if (ArchivedLog.list(shelf).items().stream()
                .anyMatch(item -> Breaks.lieBetween(item.at().step().generation(), generation))) {
            gaps.add(new Gap(shelf.keyOf(""), receiptMillis, manifest.madeMillis(), true));
        }
        if (snapshotIndexOfParent(manifest) < unprotectedIndexes.getOrDefault(groupId, 0L)) {
            long fromMillis = vouchedUntilMillis(shelf, groupId) - leadMillis;
            gaps.add(new Gap(shelf.keyOf(""), fromMillis, manifest.madeMillis(), false));
        }
    }

    /** The gap that has ended at this time begins after this index. */
    long indexBefore(String folder, long untilMillis) {
        return Objects.requireNonNull(starts.get(Map.entry(folder, untilMillis)));
    }

    /** The gap begins after this index. The tail tells no more, because the leader may not have listed all of it. */
    private static long snapshotIndexOfParent(ArchiveManifest manifest) {
        return manifest.ancestors().stream()
                .map(ancestor ->
                        Location.ofName(0, ancestor.name()).orElseThrow().firstIndex())
                .reduce(0L, (older, newer) -> newer);
    }

    /** The time of the last receipt that has the group, or precedes its creation. Receipts do not wait for a deleted group. */
    private static long vouchedUntilMillis(BucketShelf shelf, long groupId) {
        BucketShelf receipts = Receipt.shelfOf(shelf.bucket(), shelf.folder());
        return Receipt.list(receipts, 0).stream()
                .map(receipt -> receipt.get(receipts))
                .filter(content -> groupId >= content.getNextGroupId()
                        || content.getEndsList().stream().anyMatch(end -> end.getGroupId() == groupId))
                .mapToLong(ArchiveReceipt::getUntilMs)
                .reduce(0, Math::max);
    }
}
