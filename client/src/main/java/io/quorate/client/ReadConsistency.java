/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client;

/**
 * Which replicas may answer a read, and how current the answer is.
 *
 * <p>With all levels but {@link #READ_UNCOMMITTED}, the log ends at the <em>stable offset</em>: before the first record of
 * the oldest open transaction. Aborted records are left out.
 */
public enum ReadConsistency {
    /** The leader answers. The answer covers all records that were acknowledged before the request. */
    LEADER,

    /**
     * Any replica answers. The answer still covers all records that were acknowledged before the request: the replica
     * asks the leader how far the log goes, and waits until it has that much.
     */
    ANY_REPLICA,

    /** Any replica answers at once from its own state, even without a leader. It may lag behind, without a limit. */
    LOCAL,

    /**
     * Any replica answers, with at least everything that this client has written or read: see {@link Session}. A
     * replica that has that much answers at once, even without a leader. Any other one catches up first.
     */
    SESSION,

    /**
     * As {@link #SESSION}, and the answer also covers all records that were acknowledged more than
     * {@link ReaderConfig#maxStaleness()} before the request. A read that follows leaves a replica that falls further
     * behind, and fails if no replica can prove the bound within the request timeout.
     *
     * <p>The replica measures the bound with its monotonic clock, so wrong wall clocks do not matter, but a suspended
     * machine can break it. A replica learns how fresh it is only when a read makes it ask the other nodes. So one that
     * is cut off may refuse even a wide bound.
     */
    BOUNDED,

    /** As {@link #LEADER}, and the answer has the records of open and aborted transactions too. {@link Values} never has. */
    READ_UNCOMMITTED;

    /** Whether only the leader answers. */
    public boolean needsLeader() {
        return this == LEADER || this == READ_UNCOMMITTED;
    }
}
