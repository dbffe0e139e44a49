/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.consumer;

import static java.util.Objects.requireNonNull;

import io.quorate.client.ReaderConfig.Position;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * A new position for some partitions of a group.
 *
 * @param topic     empty: every topic for which the group has offsets
 * @param partition empty: every partition of the topic
 * @param to        an offset needs a partition, and must be within its log
 */
public record OffsetReset(Optional<String> topic, OptionalInt partition, Position to) {
    public OffsetReset {
        requireNonNull(to, "to");
        if (topic.filter(String::isEmpty).isPresent()) {
            throw new IllegalArgumentException("the topic's name is empty; OffsetReset.all resets every topic");
        }
        if (partition.isPresent() && (topic.isEmpty() || partition.getAsInt() < 0)) {
            throw new IllegalArgumentException(
                    "partition is " + partition.getAsInt() + "; a partition needs a topic, and counts from 0");
        }
        if (to instanceof Position.Offset && partition.isEmpty()) {
            throw new IllegalArgumentException(
                    "each partition has its own offsets: name a partition, or reset to earliest, latest or a time");
        }
    }

    /** Resets every topic for which the group has offsets. */
    public static OffsetReset all(Position to) {
        return new OffsetReset(Optional.empty(), OptionalInt.empty(), to);
    }

    /** Resets every partition of a topic. */
    public static OffsetReset of(String topic, Position to) {
        return new OffsetReset(Optional.of(topic), OptionalInt.empty(), to);
    }

    /** Resets one partition. */
    public static OffsetReset of(String topic, int partition, Position to) {
        return new OffsetReset(Optional.of(topic), OptionalInt.of(partition), to);
    }
}
