/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.checkpoint;

/** A checkpoint cannot be moved rightly. That is no fault of the record, so a failure policy does not give it up. */
public final class CheckpointException extends IllegalStateException {
    private static final long serialVersionUID = 1L;

    public CheckpointException(String message) {
        super(message);
    }

    /** The checkpoint is of a deleted topic. A client cannot tell whether the topic that has the name now has its records. */
    public static CheckpointException ofEarlierTopic(Object partition, long storedId, long nextOffset, long groupId) {
        return new CheckpointException("the checkpoint of " + partition + " has the group id " + storedId
                + ", but the partition has " + groupId + ", so its records before offset " + nextOffset
                + " may or may not be applied. If the topic was created anew, set the checkpoint's group id to "
                + groupId
                + ", and its offset and generation to 0. If it was restored, set only the group id to " + groupId
                + ", and open the consumer with ConsumerConfig.withCheckpoints: it throws HISTORY_CHANGED if the restore"
                + " has lost records that you have applied");
    }
}
