/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.queue;

/**
 * A worker's word on the records that it holds under one lock, from the first offset to the last.
 *
 * @param delayMillis for a release: how long the records wait; negative for the queue's back-off
 * @param reason for the dead letter, if the records die now; may be empty. Only the leader's memory has it
 */
public record Settlement(
        long epoch, long lock, long firstOffset, long lastOffset, Action action, long delayMillis, String reason) {
    public enum Action {
        /** The work is done. It also succeeds for a record that is finished, so a retry is safe. */
        ACCEPT,
        /** The work has failed. The record comes again, unless this was its last delivery. */
        RELEASE,
        /** The record is dead. It also succeeds for one that is dead or finished. */
        REJECT,
        /** The lock's time starts again. */
        RENEW,
        /** No worker has seen the record. It is ready at once, and the delivery does not count. */
        RETURN,
        /** The worker has vanished. That counts as if the lock had run out. */
        ABANDON
    }

    public Settlement(long epoch, long lock, long firstOffset, long lastOffset, Action action) {
        this(epoch, lock, firstOffset, lastOffset, action, -1, "");
    }
}
