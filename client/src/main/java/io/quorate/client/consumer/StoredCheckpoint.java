/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.consumer;

import static java.util.Objects.requireNonNull;

/**
 * A checkpoint with the generation of the record before it. A recovery or a restore from a backup gives offsets a second
 * time, and only the generation tells the new records from the lost ones.
 *
 * @param lastGeneration 0 if unknown
 */
public record StoredCheckpoint(Checkpoint checkpoint, long lastGeneration) {
    public StoredCheckpoint {
        requireNonNull(checkpoint, "checkpoint");
        if (lastGeneration < 0) {
            throw new IllegalArgumentException("lastGeneration is " + lastGeneration + "; use 0 if it is unknown");
        }
    }

    /** As {@link Checkpoint#covers}, but false for a newer record that has got the offset of a lost one. */
    public boolean covers(ConsumedRecord record) {
        boolean sameTopic = checkpoint.groupId() == 0 || checkpoint.groupId() == record.groupId();
        boolean isNewer = lastGeneration != 0 && record.received().generation() > lastGeneration;
        return checkpoint.covers(record) && !(sameTopic && isNewer);
    }
}
