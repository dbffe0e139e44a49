/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Looks up the latest values of keys in one compacted topic. Thread-safe, and needs no closing.
 *
 * <p>A key may be in any partition, because the topic may have grown, and writers hash keys in different ways. So a
 * look-up asks all partitions, and the write with the latest append time decides. It fails if one of them does not answer.
 * A linearizable one also confirms the number of partitions, so it fails while the registry has no leader. To ask only one
 * partition, name it.
 *
 * <p>With a {@link PartitionWriter} this gives compare-and-set:
 *
 * <pre>{@code
 * Values.Latest seen;
 * do {
 *     seen = values.get(key);
 * } while (writers.get(seen.partition()).tryAppendAt(seen.nextOffset(), List.of(changed(seen))).isEmpty());
 * }</pre>
 *
 * <p>Look-ups fail with INVALID_ARGUMENT if the topic is not compacted, and with TOPIC_RECREATED if it is deleted and
 * created again.
 */
public interface Values {
    /** The value of a key, as of one offset of its partition. */
    interface Latest {
        /** The key's last record below {@link #nextOffset}. Empty if it has none, or if that is a tombstone. */
        Optional<ReceivedRecord> record();

        /** The value of {@link #record}. */
        default Optional<byte[]> value() {
            return record().map(ReceivedRecord::value);
        }

        /**
         * When the key was deleted, by the append time of its tombstone. Empty if it has a value, or if
         * compaction has removed that tombstone.
         */
        default Optional<Instant> deletedAt() {
            return Optional.empty();
        }

        /** The partition that was named, or else that of the value. Without a value, the one that a producer chooses. */
        int partition();

        /**
         * The end of the partition when this value was the latest. {@link PartitionWriter#appendAt} this offset succeeds only
         * if nothing has been appended since. A reader from here gets all later changes.
         */
        long nextOffset();

        /**
         * The other partitions that the key had before the topic grew, the newest first. They may have an older value,
         * even one that has been deleted since.
         */
        List<Integer> earlierPartitions();

        /** How far the answer may have been behind; empty if the replica could prove no bound. */
        Optional<Duration> staleness();

        /** Whether an open transaction hides later records. Compare-and-set fails until it has ended, so pause first. */
        default boolean isHeldBack() {
            return false;
        }
    }

    /** @throws QuorateException if no suitable replica answers */
    Latest get(byte[] key);

    /** As {@link #get(byte[])}, in this partition. */
    Latest get(int partition, byte[] key);

    /** The future is completed on the client's own thread, so actions attached to it must not block. */
    CompletableFuture<Latest> getAsync(byte[] key);

    /** As {@link #getAsync(byte[])}, in this partition. */
    CompletableFuture<Latest> getAsync(int partition, byte[] key);
}
