/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client;

/**
 * Hears what a client does, for the application's counters and histograms. Override the methods that you need, and pass
 * the object to {@link ClientConfig#withMetrics}.
 *
 * <p>The client calls once per batch or request, from its own thread and from those of the application. So methods must
 * be thread-safe and must not block. An exception of theirs does not disturb the client.
 */
public interface ClientMetrics {
    /** Counts nothing. */
    ClientMetrics NONE = new ClientMetrics() {};

    /**
     * A batch was acknowledged.
     *
     * @param bytes        its size before compression
     * @param sentBytes    its size on the wire and in the log
     * @param latencyNanos time since its first record was given to the producer
     */
    default void onAppended(String topic, int partition, int records, long bytes, long sentBytes, long latencyNanos) {}

    /** Records have failed for good. Their callers get the same error. */
    default void onAppendFailed(String topic, int records, QuorateException error) {}

    /** A batch is sent again, for example to a new leader. */
    default void onAppendRetried(String topic, int partition, int records) {}

    /** A thread has waited in {@code send}, because the producer's buffer was full. */
    default void onBufferWait(String topic, long waitedNanos) {}

    /**
     * A reader or consumer has got records.
     *
     * @param bytes      their size on the wire
     * @param lagRecords the number of committed records behind them, as far as the answering node knows
     */
    default void onRead(String topic, int partition, int records, long bytes, long lagRecords) {}

    /**
     * One attempt of a request with a single answer has ended. The client's own questions for leaders count too.
     *
     * @param method  as in the protocol, for example "DescribeTopic"
     * @param address host:port of the node
     * @param result  "OK", or a {@linkplain QuorateException#reason() reason}
     */
    default void onRequest(String method, String address, String result, long latencyNanos) {}
}
