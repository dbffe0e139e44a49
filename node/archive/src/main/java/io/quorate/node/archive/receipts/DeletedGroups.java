/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.archive.receipts;

import io.quorate.internal.v1.ArchiveReceipt;
import io.quorate.node.replication.archive.ObjectReading;
import io.quorate.node.replication.bucket.BucketShelf;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/** Deletes the receipts that have expired, and the folders of the groups that were deleted before them. Blocks. */
final class DeletedGroups {

    /** One call holds a thread, so it ends after this many folders. */
    private static final int MAX_FOLDERS = 1_000;

    private DeletedGroups() {}

    /**
     * A receipt tells for good which groups were gone, so a deposed leader may do this too.
     *
     * @param knownNumber that of the receipt which the registry names, and which must stay
     * @return whether all is done
     */
    static boolean deleteExpired(BucketShelf receipts, long beforeMillis, long knownNumber) {
        List<Receipt> all = Receipt.list(receipts, 0);
        for (int at = all.size() - 1; at >= 0; at--) {
            Receipt receipt = all.get(at);
            if (receipt.untilMillis() > 0 && receipt.untilMillis() < beforeMillis) {
                ArchiveReceipt content =
                        ObjectReading.unlessDamaged(() -> receipt.get(receipts)).orElse(null);
                if (content != null && content.getWrittenMs() < beforeMillis) {
                    return deleteBefore(receipts, all, Math.min(receipt.number(), knownNumber), content);
                }
            }
        }
        return true;
    }

    /** The groups that have objects in the folder of these receipts. */
    static List<Long> groupIdsIn(BucketShelf receipts) {
        return receipts.bucket().list(BucketShelf.nameOf(receipts.folder()), "").stream()
                .filter(entry -> entry.name().matches("[0-9]{1,18}/"))
                .map(entry -> Long.valueOf(entry.name().replace("/", "")))
                .toList();
    }

    private static boolean deleteBefore(
            BucketShelf receipts, List<Receipt> all, long keptNumber, ArchiveReceipt content) {
        receipts.delete(all.stream()
                .filter(receipt -> receipt.number() < keptNumber)
                .map(Receipt::name)
                .toList());

        Set<Long> kept = new TreeSet<>();
        content.getEndsList().forEach(end -> kept.add(end.getGroupId()));
        List<Long> deleted = groupIdsIn(receipts).stream()
                .filter(groupId -> groupId < content.getNextGroupId() && !kept.contains(groupId))
                .limit(MAX_FOLDERS)
                .toList();
        for (long groupId : deleted) {
            BucketShelf group = new BucketShelf(receipts.bucket(), receipts.folder(), groupId);
            group.delete(group.list());
        }
        return deleted.size() < MAX_FOLDERS;
    }
}
