/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.consumer;

import java.time.Instant;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * The position of a consumer group in one partition. The watermarks and the lag are empty if the partition's leader did
 * not answer.
 *
 * @param groupId   see {@link Checkpoint#groupId}
 * @param commit    empty if the group has committed nothing here
 * @param lag       the number of kept records from the committed offset on; without a commit, all kept records. In
 *                  a compacted topic, offsets without a record count too
 * @param nextOwner the id of the member that waits for the partition
 */
public record GroupPosition(
        TopicPartition partition,
        long groupId,
        Optional<Commit> commit,
        OptionalLong lowWatermark,
        OptionalLong highWatermark,
        OptionalLong lag,
        Optional<Owner> owner,
        Optional<String> nextOwner) {
    /**
     * The last commit or reset.
     *
     * @param offset the next offset to read
     * @param time   by the cluster's clock
     */
    public record Commit(long offset, String text, Instant time) {}

    /**
     * The member that reads the partition.
     *
     * @param generation the generation in which it got the partition, which is its fencing token
     * @param revoking   whether it was told to give the partition up
     */
    public record Owner(String memberId, long generation, boolean revoking) {}

    /** The place at which a reader goes on; empty without a commit. */
    public Optional<Checkpoint> checkpoint() {
        return commit.map(last -> new Checkpoint(partition, groupId, last.offset()));
    }
}
