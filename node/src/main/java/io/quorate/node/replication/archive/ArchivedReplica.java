/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.archive;

import io.quorate.node.api.TopicSettings;
import io.quorate.node.replication.partition.PartitionLog;
import io.quorate.node.replication.replica.Replica;
import java.util.Optional;

/** A replica as the archive sees it. The registry, coordinators and partitions are all archived alike. Event loop only. */
public interface ArchivedReplica {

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

    /** Only on a leader. False while a member may hold another base, and so may need other objects. */
    default boolean sharesBaseWithAll() {
        return true;
    }
}
