/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Appends lists of records to one partition: all records of a list at consecutive offsets, or none of them. Lists get
 * into the log in the order of the calls, and a retry never doubles one. Thread-safe.
 *
 * <p>A list must fit into one batch of the topic. The methods block while the buffer is full. Futures are completed on
 * the client's own thread, so actions attached to them must not block.
 *
 * <p>A writer stops at a failure and reports it, as a {@link Producer} does.
 *
 * <p>If the topic is deleted and created again, appends fail with TOPIC_RECREATED.
 */
public interface PartitionWriter extends AutoCloseable {
    /**
     * Appends the records at the end of the partition.
     *
     * @return the place of the first record
     * @throws IllegalArgumentException if the list is empty
     * @throws QuorateException if the writer has stopped at an earlier failure
     * @throws IllegalStateException after {@link #close}
     */
    CompletableFuture<AppendResult> append(List<LogRecord> records);

    /**
     * As {@link #append}, but only if the first record gets this offset. Otherwise the future fails with
     * OFFSET_CONFLICT, and {@link QuorateException#nextOffset()} says where the partition ends. All records
     * before that offset are committed. The writer stays usable.
     *
     * <p>Later appends of this writer are sent when this one has its answer. If the leader's release does not know
     * conditions, the future fails with FEATURE_NOT_ENABLED.
     */
    CompletableFuture<AppendResult> appendAt(long expectedNextOffset, List<LogRecord> records);

    /**
     * As {@link #appendAt}, but waits for the answer, and returns a conflict as a value.
     *
     * @return empty if the partition ends at another offset: the records surely are not in the log
     * @throws QuorateException for every other failure
     */
    Optional<AppendResult> tryAppendAt(long expectedNextOffset, List<LogRecord> records);

    /** See {@link Producer#close(Duration)}. */
    void close(Duration timeout);

    /** As {@link #close(Duration)}, with the delivery timeout. */
    @Override
    void close();
}
