/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.queues.admin;

import io.quorate.node.cluster.queue.RoomLedger;
import io.quorate.node.replication.queue.QueueRegistry;

/**
 * The limits of queues that are not constants. They must be the same on all nodes.
 *
 * @param maxRows the extra rows of all queues of the cluster
 */
public record QueueLimits(int maxRows, QueueRegistry.Tuning tuning) {
    public static final QueueLimits DEFAULT =
            new QueueLimits(RoomLedger.DEFAULT_CLUSTER_ROWS, QueueRegistry.Tuning.DEFAULT);
}
