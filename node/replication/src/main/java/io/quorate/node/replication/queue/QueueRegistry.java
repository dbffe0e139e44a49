/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.queue;

import io.quorate.node.replication.group.GroupName;
import java.util.List;

/**
 * This node's view of the registry, for the leaders of partitions. A leader looks at it before each request for a queue, and at
 * each housekeeping. It copies the differences into its log. Event loop only.
 */
public interface QueueRegistry {
    QueueRegistry NONE = new QueueRegistry() {
        @Override
        public Version version() {
            return Version.NONE;
        }

        @Override
        public List<QueueCopy> queuesOf(GroupName partition) {
            return List.of();
        }

        @Override
        public void askForRoom(GroupName partition, QueueCopy known, int rows) {}
    };

    /** The last applied entry of the registry. */
    record Version(long generation, long index) {
        public static final Version NONE = new Version(0, 0);

        public boolean isAfter(Version other) {
            return generation != other.generation ? generation > other.generation : index > other.index;
        }
    }

    /**
     * Sizes and times that only tests change.
     *
     * @param minRoom a leader never returns this much of its room
     * @param partRows the most rows in one command
     * @param patienceMillis how long room is idle before it is returned, and the time between two trims of finished records
     */
    record Tuning(int minRoom, int partRows, long patienceMillis) {
        public static final Tuning DEFAULT = new Tuning(QueueCopy.MIN_ROOM, 4_096, 30_000);
    }

    default Tuning tuning() {
        return Tuning.DEFAULT;
    }

    Version version();

    /** All queues of a partition, at {@link #version}. */
    List<QueueCopy> queuesOf(GroupName partition);

    /** Whether retention and compaction must wait for the queue's unfinished records. True for an unknown queue. */
    default boolean holdsRecords(String queue) {
        return true;
    }

    /**
     * Asks to change a queue's room to this many rows, or to as many as are free. The registry must ignore the question unless
     * epoch and grant are still the known ones, because a late return would take room that is in use again. The leader repeats the
     * question while it has no new grant.
     */
    void askForRoom(GroupName partition, QueueCopy known, int rows);
}
