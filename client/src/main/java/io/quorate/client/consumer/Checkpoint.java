/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.consumer;

import static java.util.Objects.requireNonNull;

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
     * Whether the record lies before this checkpoint. All records of an earlier topic with the same name do. A topic and its copy in
     * a linked cluster count as one, if a consumer has delivered the record.
     */
    public boolean covers(ConsumedRecord record) {
        boolean sameTopic = groupId == 0 || groupId == record.groupId() || isOfLinkedCluster(record);
        return partition.equals(record.partition())
                && (sameTopic ? record.offset() < nextOffset : record.groupId() < groupId);
    }

    boolean isOfLinkedCluster(ConsumedRecord record) {
        return Partners.include(record.partition(), record.groupId(), groupId);
    }
}
