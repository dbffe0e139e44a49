/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.transaction;

import io.quorate.client.AppendResult;
import io.quorate.client.LogRecord;
import io.quorate.client.QuorateException;
import io.quorate.client.internal.net.ClientLoop;
import io.quorate.client.internal.net.LoopFuture;
import io.quorate.client.internal.producer.BatchingProducer;
import io.quorate.client.transaction.Transaction;
import java.util.LinkedHashSet;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** Passes the records of one transaction to the producers of their topics, and keeps the first failure. Thread-safe. */
final class OpenTransaction implements Transaction {
    private final ClientLoop loop;
    private final TopicProducers producers;
    private final UnaryOperator<QuorateException> asAbort;
    /** The loop sets it too, and must not wait for a sender that waits for the loop. */
    private final AtomicReference<@Nullable RuntimeException> failure = new AtomicReference<>();

    private final Set<BatchingProducer> used = new LinkedHashSet<>();
    private boolean sealed;

    /** @param asAbort makes the failure of the transaction from that of a record */
    OpenTransaction(ClientLoop loop, TopicProducers producers, UnaryOperator<QuorateException> asAbort) {
        this.asAbort = asAbort;
        this.loop = loop;
        this.producers = producers;
    }

    @Override
    public CompletableFuture<AppendResult> send(String topic, LogRecord record) {
        return send(topic, OptionalInt.empty(), record);
    }

    @Override
    public CompletableFuture<AppendResult> send(String topic, int partition, LogRecord record) {
        return send(topic, OptionalInt.of(partition), record);
    }

    private CompletableFuture<AppendResult> send(String topic, OptionalInt partition, LogRecord record) {
        throwFailure();
        try {
            loop.checkNotCurrent();
            return add(topic, partition, record);
        } catch (RuntimeException refused) {
            // Work that catches this must not commit without the record.
            throw fail(refused instanceof QuorateException typed ? asAbort.apply(typed) : refused);
        }
    }

    private synchronized CompletableFuture<AppendResult> add(String topic, OptionalInt partition, LogRecord record) {
        if (sealed) {
            throw new IllegalStateException("the transaction has ended; send only while its work runs");
        }
        BatchingProducer producer =
                partition.isPresent() ? producers.of(topic, partition.getAsInt()) : producers.of(topic);
        used.add(producer);
        CompletableFuture<AppendResult> future = new LoopFuture<>(loop);
        producer.send(partition, record, (result, error) -> {
            if (error == null) {
                future.complete(result);
            } else {
                future.completeExceptionally(fail(asAbort.apply(error)));
            }
        });
        return future;
    }

    private RuntimeException fail(RuntimeException cause) {
        failure.compareAndSet(null, cause);
        return cause;
    }

    /** Takes no further records. Returns whether it has any. */
    synchronized boolean seal() {
        sealed = true;
        return !used.isEmpty();
    }

    /** Returns once all records are acknowledged, or throws the first failure. Call {@link #seal} first. */
    void awaitAcknowledgements() {
        for (BatchingProducer producer : used) {
            throwFailure();
            try {
                producer.flush();
            } catch (QuorateException unfinished) {
                // An interrupt, for example. No commit was sent, so the outcome is known.
                failure.compareAndSet(null, asAbort.apply(unfinished));
            }
        }
        throwFailure();
    }

    private void throwFailure() {
        RuntimeException first = failure.get();
        if (first != null) {
            throw first;
        }
    }
}
