/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Appends records to one topic, in order per partition. Records are sent in batches, without waiting for earlier
 * batches. A retry never duplicates a record. Thread-safe.
 *
 * <p>No record fails unnoticed. The producer {@linkplain ProducerConfig#withStopAtFailure stops} at the first failure, and
 * {@link #flush} and {@link #close} throw for failures that the application has not seen. It has seen those that a
 * callback has got without throwing, and those that {@code join}, {@code get}, {@code whenComplete}, {@code handle} or
 * {@code exceptionally} have taken from a future.
 *
 * <p>A topic that is deleted and created again is another topic. Once a partition has acknowledged a record of this
 * producer, records for the new topic fail there with TOPIC_RECREATED: open a new producer.
 *
 * <p>When the topic gets more partitions, the producer uses them within some seconds, and most keys move to another
 * partition. The order per key is kept: new records are sent after all earlier ones have their result. If some get
 * none, the new records are sent after a second.
 */
public interface Producer extends AutoCloseable {
    /**
     * Receives the result of one record. Runs on the client's own thread, in order per partition, and must not block.
     *
     * <p>A blocking call of the client from here, or a wait for one of its unfinished futures, throws
     * {@link IllegalStateException}. If a callback blocks on anything else, the client's calls hang in other threads
     * too. After 10 s such a call logs where the callback is stuck.
     */
    interface Callback {
        /**
         * Exactly one of the arguments is null.
         *
         * @param result null if the record failed
         * @param error  null if the record was acknowledged
         */
        void onCompletion(@Nullable AppendResult result, @Nullable QuorateException error);
    }

    /**
     * Sends a record. Blocks while the buffer is full, at most for the delivery timeout.
     *
     * <p>The future is completed on the client's own thread, so actions attached to it must not block.
     *
     * @throws QuorateException if the producer has stopped at an earlier failure
     * @throws IllegalStateException after {@link #close}
     */
    CompletableFuture<AppendResult> send(LogRecord record);

    /**
     * As {@link #send(LogRecord)}, but with a callback, which also gets the refusal of a stopped producer. This is the
     * fastest way: it allocates no future.
     */
    void send(LogRecord record, Callback callback);

    /**
     * Sends all waiting records, and waits until each is acknowledged or has failed.
     *
     * @throws QuorateException for the failures that the application has not seen, with the reason of the first. Each
     *     failure is thrown once
     */
    void flush();

    /**
     * Flushes for at most {@code timeout}, and then closes the producer.
     *
     * @throws QuorateException if records still had no result, and as {@link #flush} does; the message says how many
     */
    void close(Duration timeout);

    /** As {@link #close(Duration)}, with the delivery timeout. */
    @Override
    void close();
}
