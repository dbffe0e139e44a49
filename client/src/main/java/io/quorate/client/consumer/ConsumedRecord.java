/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.consumer;

import io.quorate.client.LogRecord;
import io.quorate.client.ReceivedRecord;
import java.util.List;
import java.util.Optional;

/**
 * A record that a consumer delivers, and where it comes from.
 *
 * @param groupId          see {@link Checkpoint#groupId}
 * @param fencingToken     the generation of the consumer group in which this member got the partition. Every later
 *                         owner has a higher one. 0 without a group
 * @param appendTimeMillis the cluster's time when the leader accepted the record, in ms since 1970
 * @param received         the record itself
 * @param origin           where the consumer took the partition up
 */
public record ConsumedRecord(
        TopicPartition partition,
        long groupId,
        long fencingToken,
        long appendTimeMillis,
        ReceivedRecord received,
        Origin origin) {
    /**
     * The offset before which a consumer takes all records of a partition for processed.
     *
     * @param fromCheckpoint whether a {@link CheckpointSource} has named the offset, and not the commit of a group
     * @param afterChangedHistory whether the application has sought another position after HISTORY_CHANGED, or the
     *     record follows a recovery or a restore and the group's commit is not known to follow it too
     * @param mayBeStart whether the group's commit names no record that a member has got, as at its start or after a reset
     */
    public record Origin(long offset, boolean fromCheckpoint, boolean afterChangedHistory, boolean mayBeStart) {
        /** The application has chosen the place, by its configuration or by a seek. */
        public static final Origin NONE = new Origin(0, false);

        public Origin(long offset, boolean fromCheckpoint) {
            this(offset, fromCheckpoint, false);
        }

        public Origin(long offset, boolean fromCheckpoint, boolean afterChangedHistory) {
            this(offset, fromCheckpoint, afterChangedHistory, false);
        }
    }

    /** A record without an origin. */
    public ConsumedRecord(
            TopicPartition partition, long groupId, long fencingToken, long appendTimeMillis, ReceivedRecord received) {
        this(partition, groupId, fencingToken, appendTimeMillis, received, Origin.NONE);
    }

    public long offset() {
        return received.offset();
    }

    public Optional<byte[]> key() {
        return received.key();
    }

    public byte[] value() {
        return received.value();
    }

    /** False for a tombstone, whose {@link #value} is empty. */
    public boolean hasValue() {
        return received.hasValue();
    }

    public List<LogRecord.Header> headers() {
        return received.headers();
    }

    /** The value of the last header with this name. */
    public Optional<byte[]> header(String name) {
        return received.header(name);
    }

    /** The time that the producer gave the record, in ms since 1970. */
    public long timestampMillis() {
        return received.timestampMillis();
    }

    /** The place right after this record: commit or store it when the record is processed. */
    public Checkpoint checkpoint() {
        return new Checkpoint(partition, groupId, offset() + 1);
    }

    /** The {@link #checkpoint} with this record's generation, for an application that stores its own. */
    public StoredCheckpoint checkpointWithGeneration() {
        return new StoredCheckpoint(checkpoint(), received.generation());
    }
}
