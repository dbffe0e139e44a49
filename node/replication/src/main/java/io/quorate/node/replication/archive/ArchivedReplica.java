/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.archive;

import io.quorate.internal.v1.ArchivedEnd;
import io.quorate.node.api.TopicSettings;
import io.quorate.node.replication.bucket.BucketShelf;
import io.quorate.node.replication.group.GroupName;
import io.quorate.node.replication.partition.PartitionLog;
import io.quorate.node.replication.replica.Replica;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/** A replica as the archive sees it. The registry, coordinators and partitions are all archived alike. Event loop only. */
public interface ArchivedReplica {

    /**
     * The end of one group in a receipt.
     *
     * @param newestMillis the time of the newest receipt in the bucket, which this node may not know yet
     */
    record Receipted(ArchivedEnd end, long untilMillis, long newestMillis) {}

    /**
     * A group that no node leads any more, and that a restore to an earlier time needs: one of a deleted topic, or of a former folder.
     * The history that a break or a gap has ended counts as such a group too.
     *
     * @param label names its owner in a sentence, unless that partition still exists
     * @param end as the last receipt with this group has it
     * @param endMillis the time of that receipt
     * @param fromMillis earlier times have expired in its folder, whatever this cluster keeps
     * @param untilMillis later times do not need it
     */
    record UnledGroup(
            String label,
            BucketShelf shelf,
            ArchivedEnd end,
            long endMillis,
            long fromMillis,
            long untilMillis,
            Ending ending) {
        /** Only the times up to its last receipt. */
        UnledGroup upToReceipt() {
            return new UnledGroup(
                    label, shelf, end, endMillis, fromMillis, Math.min(untilMillis, endMillis + 1), Ending.RECEIPT);
        }
    }

    /** Tells what the times of an {@link UnledGroup} need. */
    enum Ending {
        /** All that its folder has. */
        FOLDER,
        /** The objects that lead up to its end. A break or a gap follows. */
        RECEIPT,
        /** A receipt next to a break or a gap, which is missing or damaged. Its end is that of the next receipt. */
        LOST_RECEIPT
    }

    Replica replica();

    default PartitionLog log() {
        return PartitionLog.withoutRecords(replica());
    }

    /** Empty unless it is a partition with records. */
    default Optional<TopicSettings> settings() {
        return Optional.empty();
    }

    /** Whether compaction makes the base. The archive then copies that, and packs only the entries after it. */
    default boolean isCompacted() {
        return false;
    }

    /** Only the registry knows any that a restore from this time on needs. The supplier blocks, and may run on any thread. */
    default Supplier<List<UnledGroup>> unledGroups(long fromMillis) {
        return List::of;
    }

    /** Only the registry reads the last receipt before a time. The supplier blocks, and may run on any thread. */
    default Supplier<Optional<Receipted>> receiptBefore(long folder, long groupId, long millis) {
        return Optional::empty;
    }

    /** Only the registry knows the names of partitions. */
    default Optional<GroupName> nameOf(long groupId) {
        return Optional.empty();
    }

    /** Only on a leader. False while a member may hold another base, and so may need other objects. */
    default boolean sharesBaseWithAll() {
        return true;
    }
}
