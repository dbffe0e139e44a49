/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.producer;

import io.quorate.client.AppendResult;
import io.quorate.client.Producer;
import io.quorate.client.QuorateException;
import io.quorate.client.QuorateException.Outcome;
import io.quorate.client.internal.route.Cluster;
import io.quorate.client.internal.route.Outage;
import io.quorate.client.internal.sends.Failures;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Tells the callers of a producer the result of each record, once, and releases the memory. Loop only. */
final class DeliveryReports {
    private static final Logger LOG = LoggerFactory.getLogger(DeliveryReports.class);

    private final Cluster cluster;
    private final String topic;
    private final BufferBudget budget;
    private final FirstFailure firstFailure;
    private final Failures unseen;

    DeliveryReports(Cluster cluster, String topic, BufferBudget budget, FirstFailure firstFailure, Failures unseen) {
        this.unseen = unseen;
        this.firstFailure = firstFailure;
        this.cluster = cluster;
        this.topic = topic;
        this.budget = budget;
    }

    void acknowledge(PendingBatch batch, int partition, long baseOffset, long generation) {
        budget.release(batch.reservedBytes());
        if (batch.isReported()) {
            return;
        }
        long latencyNanos = cluster.loop().nanoTime() - batch.createdNanos();
        cluster.metrics()
                .onAppended(topic, partition, batch.recordCount(), batch.sizeBytes(), batch.sentBytes(), latencyNanos);
        int count = batch.callbackCount();
        for (int i = 0; i < count; i++) {
            call(batch.callback(i), new AppendResult(partition, baseOffset + i, generation), null);
        }
        batch.reported();
    }

    /** The batch has failed for good. */
    void fail(PendingBatch batch, QuorateException error) {
        budget.release(batch.reservedBytes());
        tell(batch, error);
    }

    /** Tells the callers, but keeps the batch. */
    void tell(PendingBatch batch, QuorateException error) {
        if (batch.isReported()) {
            return;
        }
        firstFailure.onFailed(error);
        cluster.metrics().onAppendFailed(topic, batch.recordCount(), error);
        for (int i = 0; i < batch.callbackCount(); i++) {
            call(batch.callback(i), null, error);
        }
        batch.reported();
    }

    /** Releases a batch whose callers have their result. */
    void forget(PendingBatch batch) {
        budget.release(batch.reservedBytes());
    }

    /** Refuses records that are in no batch. */
    void refuse(Producer.Callback callback, int records, QuorateException error) {
        cluster.metrics().onAppendFailed(topic, records, error);
        call(callback, null, error);
    }

    /** The exception for records whose time is up. */
    static QuorateException late(String message, Outcome outcome, Outage outage) {
        QuorateException refusal = outage.lastRefusal()
                .map(failure -> failure.toException("the last answer", Outcome.NOT_APPLIED))
                .orElse(null);
        return new QuorateException(
                "DEADLINE_EXCEEDED",
                message + "; " + outage.describe(),
                true,
                outcome,
                refusal,
                outage.metadata(),
                refusal);
    }

    private void call(Producer.Callback callback, @Nullable AppendResult result, @Nullable QuorateException error) {
        try {
            callback.onCompletion(result, error);
        } catch (RuntimeException | Error e) {
            // Errors are caught too: the other records of the batch, and callers that wait in flush, still need their
            // result.
            LOG.warn("a callback of the producer for topic {} has thrown an exception", topic, e);
            if (error != null) {
                // The callback may have taken the result for granted.
                unseen.add(error);
            }
        }
    }
}
