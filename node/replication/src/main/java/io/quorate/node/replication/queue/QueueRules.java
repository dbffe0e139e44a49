/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.queue;

/**
 * The settings of a queue that a partition's leader needs.
 *
 * @param lockMillis how long a lock lasts, unless the worker asks for another time
 * @param maxLocks how many records of one partition may be locked at once
 * @param maxDeliveries a record is dead when this many deliveries have failed; 0: no limit
 * @param backoffMillis the wait after the first failed delivery. It doubles with each further one; 0: no wait
 * @param isOrdered whether a record waits for the earlier ones with its key. It changes only with the epoch
 * @param keepsDead whether a dead record waits for its dead letter. If not, it is only counted
 */
public record QueueRules(
        int lockMillis,
        int maxLocks,
        int maxDeliveries,
        long backoffMillis,
        long maxBackoffMillis,
        boolean isOrdered,
        boolean keepsDead) {
    public static final int MAX_LOCK_MILLIS = 3_600_000;

    /** The wait after this many failed deliveries, from 1. */
    public long backoffAfter(int deliveries) {
        return (long) Math.min(
                Math.scalb((double) backoffMillis, deliveries - 1), (double) Math.max(backoffMillis, maxBackoffMillis));
    }
}
