/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.archive.receipts;

import io.quorate.internal.v1.ArchiveReceipt;
import io.quorate.internal.v1.StoredArchive;
import io.quorate.node.replication.archive.ObjectReading;
import io.quorate.node.replication.bucket.Bucket;
import io.quorate.node.replication.bucket.BucketShelf;
import java.util.List;
import java.util.Optional;

/** Deletes the former folders of a cluster once {@code archive.keep} has passed, because they have values that were erased since. */
final class ExpiredFolders {
    /** One call holds a thread, so it ends after the objects of this many groups. */
    private static final int MAX_GROUPS = 100;

    private ExpiredFolders() {}

    /** The former folders that may expire. A fork also knows those of its source, which are not its own. */
    static List<StoredArchive.Former> candidatesIn(StoredArchive state) {
        return state.getFormersList().stream()
                .filter(former ->
                        former.getReplacedMs() > 0 && former.getClusterId().equals(state.getClusterId()))
                .toList();
    }

    /**
     * Blocks.
     *
     * @param formers no node needs them
     * @param beforeMillis a folder goes if it was replaced before this time
     * @return whether all is done
     */
    static boolean delete(Bucket bucket, List<StoredArchive.Former> formers, long beforeMillis) {
        return formers.stream()
                .filter(former -> former.getReplacedMs() < beforeMillis)
                .allMatch(former -> delete(bucket, former));
    }

    /** The receipts go last, and the newest after all others. So the next call can tell again that the folder has ended. */
    private static boolean delete(Bucket bucket, StoredArchive.Former former) {
        BucketShelf shelf = Receipt.shelfOf(bucket, former.getFolder());
        List<Receipt> receipts = Receipt.list(shelf, 0);
        Optional<ArchiveReceipt> newest = receipts.isEmpty()
                ? Optional.empty()
                : ObjectReading.unlessDamaged(() -> receipts.getLast().get(shelf));
        // A later receipt is that of a second cluster with this id, for which this one may be a mere trial.
        if (newest.filter(last -> last.getWrittenMs() < former.getReplacedMs()).isEmpty()) {
            return true;
        }
        List<Long> groupIds = DeletedGroups.groupIdsIn(shelf);
        groupIds.stream().limit(MAX_GROUPS).forEach(groupId -> {
            BucketShelf group = new BucketShelf(bucket, former.getFolder(), groupId);
            group.delete(group.list());
        });
        if (groupIds.size() > MAX_GROUPS) {
            return false;
        }
        String last = receipts.getLast().name();
        shelf.delete(shelf.list().stream().filter(name -> !name.equals(last)).toList());
        shelf.delete(List.of(last));
        return true;
    }
}
