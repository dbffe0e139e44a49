/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.hosting;

import org.jspecify.annotations.Nullable;

/**
 * Finds most open replicas by their group id with one access to memory. Every message of a peer is looked up, and a map
 * would miss the processor's caches five times. Groups whose ids collide displace each other. Event loop only.
 */
final class OpenReplicas {
    /** More than a cluster has partitions. Their ids are given in order, so few collide. */
    static final int PLACES = 1 << 14;

    private final long[] groupIds = new long[PLACES];
    private final @Nullable HostedReplica[] replicas = new HostedReplica[PLACES];

    /** Null if the replica is not open, or was displaced. */
    @Nullable
    HostedReplica find(long groupId) {
        int place = placeOf(groupId);
        return groupIds[place] == groupId ? replicas[place] : null;
    }

    void put(long groupId, HostedReplica replica) {
        groupIds[placeOf(groupId)] = groupId;
        replicas[placeOf(groupId)] = replica;
    }

    void remove(long groupId) {
        if (groupIds[placeOf(groupId)] == groupId) {
            replicas[placeOf(groupId)] = null;
        }
    }

    private static int placeOf(long groupId) {
        return (int) groupId & (PLACES - 1);
    }
}
