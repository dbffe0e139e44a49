/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Reads several partitions of a topic. Each partition is read in offset order, each record once, also across changes of
 * leader. There is no order between partitions. To be used by one thread at a time.
 *
 * <p>A reader that follows a whole topic also reads the partitions that the topic gets later, from their first record.
 * It notices them within some seconds.
 */
public interface TopicReader extends AutoCloseable {
    /**
     * Returns the next records of one partition. Waits until there is at least one; returns none if {@code timeout} has
     * passed or everything is read.
     *
     * @throws QuorateException if the read of one partition cannot go on. If the error is retriable, call {@code poll}
     *         again: it returns the records of the other partitions meanwhile
     */
    List<ReceivedRecord> poll(Duration timeout);

    /**
     * Whether all partitions were read to their end, or the limit was reached: {@link #poll} returns no further
     * records.
     */
    boolean isFinished();

    /** By partition: the offset of the next record that {@link #poll} returns. */
    Map<Integer, Long> positions();

    /** The highest {@link Reader#staleness()} of the partitions; empty if one of them has none. */
    default Optional<Duration> staleness() {
        return Optional.empty();
    }

    /** By partition: see {@link Reader#heldBackAt()}. */
    default Map<Integer, Long> heldBackAt() {
        return Map.of();
    }

    /** Closes the reader. Any thread may do so: a waiting {@link #poll} then throws IllegalStateException. */
    @Override
    void close();
}
