/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Reads one partition in offset order, each record once, also across changes of leader. To be used by one thread at a
 * time.
 *
 * <p>A topic that is deleted and created again is another topic with other offsets. A read that began in the old topic
 * does not continue in the new one: it fails with TOPIC_RECREATED. A reader that has seen records which a recovery or
 * a restore has lost fails with HISTORY_CHANGED.
 *
 * <p>The read leaves out aborted records, and stops before an open transaction: see {@link ReadConsistency}.
 *
 * <p>In a compacted topic, some offsets have no record. A read that takes longer than {@code delete.retention.ms} may fail
 * with DELETES_MISSED. So may a reader that goes on after a known record, if tombstones behind that record are gone.
 */
public interface Reader extends AutoCloseable {
    /**
     * Returns the next records. Waits until there is at least one; returns none if {@code timeout} has passed or the
     * read is finished.
     *
     * @throws QuorateException if the read cannot go on
     */
    List<ReceivedRecord> poll(Duration timeout);

    /** Whether the read has reached its end or limit: {@link #poll} returns no further records. */
    boolean isFinished();

    /** The offset of the next record that {@link #poll} returns. */
    long position();

    /**
     * Says how fresh the node's last answer was. The read covers every record that was acknowledged more than this long
     * before it reached the node. If it follows: before the node made that answer.
     *
     * @return empty before the first answer, or if the replica could prove no bound
     */
    default Optional<Duration> staleness() {
        return Optional.empty();
    }

    /** The first offset of the open transaction at which this reader has had to stop; empty if none holds it back. */
    default OptionalLong heldBackAt() {
        return OptionalLong.empty();
    }

    /** Closes the reader. Any thread may do so: a waiting {@link #poll} then throws IllegalStateException. */
    @Override
    void close();
}
