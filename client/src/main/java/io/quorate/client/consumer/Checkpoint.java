/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.consumer;

import static java.util.Objects.requireNonNull;

import io.quorate.client.internal.checkpoint.CheckpointException;
import io.quorate.client.internal.checkpoint.Partners;

/**
 * The place at which processing of a partition goes on.
 *
 * @param groupId    the partition's group id, which tells its topic from a deleted one with the same name. It has
 *                   nothing to do with consumer groups. 0: the topic that has the name now
 * @param nextOffset the offset of the first record that is not processed yet
 */
public record Checkpoint(TopicPartition partition, long groupId, long nextOffset) {
    public Checkpoint {
        requireNonNull(partition, "partition");
        if (groupId < 0 || nextOffset < 0) {
            throw new IllegalArgumentException(
                    "groupId is " + groupId + ", nextOffset is " + nextOffset + "; neither may be negative");
        }
    }

    /**
     * Whether the record lies before this checkpoint. A topic and its copy in a linked cluster count as one, if a consumer has
     * delivered the record.
     *
     * @throws IllegalStateException if the record has another group id. With a higher one, its topic may be a new one, but also
     *     this one after a restore. With a lower one, it may be a deleted one, but also one whose records are new. The message
     *     says how to mend the checkpoint
     */
    public boolean covers(ConsumedRecord record) {
        if (!partition.equals(record.partition())) {
            return false;
        }
        if (groupId == 0 || groupId == record.groupId() || isOfLinkedCluster(record)) {
            return record.offset() < nextOffset;
        }
        if (record.groupId() < groupId) {
            throw new CheckpointException(
                    "the checkpoint of " + partition + " has the group id " + groupId
                            + ", but the record has " + record.groupId()
                            + "; if the checkpoint is from a copy of this topic in another cluster, set its group id and generation"
                            + " to 0. If a restore has brought back an earlier topic, delete the checkpoint. If the topic was just created again, open a new consumer");
        }
        throw CheckpointException.ofEarlierTopic(partition, groupId, nextOffset, record.groupId());
    }

    boolean isOfLinkedCluster(ConsumedRecord record) {
        return Partners.include(record.partition(), record.groupId(), groupId);
    }
}
