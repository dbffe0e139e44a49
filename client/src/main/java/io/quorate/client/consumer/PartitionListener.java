/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.consumer;

import java.util.Set;

/**
 * Hears which partitions a consumer gets and gives up. It is called within {@code poll}, {@code run} and {@code close},
 * never while a record is processed. It may seek, pause and commit. Its exceptions come out of the calling method.
 *
 * <p>Each call names only the partitions that change. Every assigned partition is later either revoked or lost.
 */
public interface PartitionListener {
    /**
     * The consumer has got these partitions, and has delivered none of their records yet.
     *
     * <p>Load their state, or seek. If this method throws, the next poll offers the partitions again.
     */
    default void onAssigned(Consumer consumer, Set<TopicPartition> partitions) {}

    /** The consumer gives these partitions up when this method returns. Finish their work, and commit it. */
    default void onRevoked(Consumer consumer, Set<TopicPartition> partitions) {}

    /**
     * Another member may own these partitions already, or their topic is gone. Drop their work: it cannot be committed.
     *
     * <p>A member that is cut off hears this only when it reaches the coordinator again.
     */
    default void onLost(Consumer consumer, Set<TopicPartition> partitions) {}
}
