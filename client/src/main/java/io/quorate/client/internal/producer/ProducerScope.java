/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.producer;

import io.quorate.client.ProducerConfig;
import io.quorate.client.QuorateException;
import io.quorate.client.internal.net.Durations;
import io.quorate.client.internal.route.Cluster;
import io.quorate.client.internal.session.AppendSessions;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/** The configuration and shared state of all parts of one producer. */
record ProducerScope(
        Cluster cluster,
        AppendSessions sessions,
        String topic,
        ProducerConfig config,
        BatchLimit limit,
        BatchFormat format,
        KeySpread spread,
        BufferBudget budget,
        DeliveryReports reports,
        FirstFailure firstFailure,
        Beat beat,
        Optional<TransactionalId> transactionalId) {
    private static final long LONGEST_OPEN_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long LAST_ANSWERS_NANOS = TimeUnit.SECONDS.toNanos(1);

    Accumulator newAccumulator() {
        return new Accumulator(cluster.loop(), config.batchBytes(), limit, format, budget);
    }

    /** After this time, a batch that cannot be sent gets no further records: they would share its deadline. */
    long openNanos() {
        return Math.min(LONGEST_OPEN_NANOS, deliveryNanos() / 8);
    }

    long deliveryNanos() {
        return Durations.nanos(config.deliveryTimeout());
    }

    /**
     * The time is up for the records that were added until then. A producer that has stopped at a timeout gives the
     * batches under way only a moment more: each would prolong the wait by its own timeout.
     */
    long dueBy(long nowNanos) {
        QuorateException stop = firstFailure.ofUnsentRecords();
        boolean timedOut = stop != null && stop.kind() == QuorateException.Kind.DEADLINE_EXCEEDED;
        return nowNanos - (timedOut ? Math.min(deliveryNanos(), LAST_ANSWERS_NANOS) : deliveryNanos());
    }

    long lingerNanos() {
        return Durations.nanos(config.linger());
    }

    /** Whether a batch that was begun at this time has waited long enough for more records. */
    boolean hasLingered(long begunNanos) {
        return cluster.loop().nanoTime() - begunNanos >= lingerNanos();
    }

    /** Names a batch in messages. */
    String describe(PendingBatch batch, int partition) {
        return "append of " + batch.recordCount() + (batch.recordCount() == 1 ? " record to " : " records to ") + topic
                + "/" + partition;
    }
}
