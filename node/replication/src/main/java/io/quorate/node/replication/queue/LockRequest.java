/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.queue;

/**
 * A worker's request for records.
 *
 * @param maxRecords at least 1
 * @param maxBytes of the uncompressed records. The first record is delivered even if it is larger
 * @param lockMillis 0 for the queue's setting; at most {@link QueueRules#MAX_LOCK_MILLIS}
 * @param endsWithLeader for Kafka's clients, which forget their locks at an election. The next leader takes the records back, and
 *     does not count the delivery. These clients also get only batches of version 2
 */
public record LockRequest(String queue, int maxRecords, int maxBytes, int lockMillis, boolean endsWithLeader) {}
