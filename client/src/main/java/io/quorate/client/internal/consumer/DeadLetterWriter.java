/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.consumer;

import io.quorate.client.AppendResult;
import io.quorate.client.Producer;
import io.quorate.client.QuorateException;
import io.quorate.client.consumer.DeadLetter;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Appends the dead letters of one run to their topic. */
final class DeadLetterWriter {
    private static final Logger LOG = LoggerFactory.getLogger(DeadLetterWriter.class);

    private final String topic;
    private final Optional<String> group;
    private final Producer producer;

    /** @throws QuorateException if the topic does not exist, or this user may not see it */
    DeadLetterWriter(String topic, Optional<String> group, Function<String, Producer> producers) {
        this.topic = topic;
        this.group = group;
        try {
            this.producer = producers.apply(topic);
        } catch (QuorateException e) {
            throw explained("the dead-letter topic '" + topic + "' cannot be used", e);
        }
    }

    /** @param cause empty if the record has expired */
    CompletableFuture<AppendResult> send(Task task, Optional<Exception> cause) {
        DeadLetter.Reason reason = cause.isPresent() ? DeadLetter.Reason.FAILED : DeadLetter.Reason.EXPIRED;
        return producer.send(DeadLetter.of(task.record, group, reason, task.attempts, describe(cause))
                .toRecord());
    }

    static String describe(Optional<Exception> cause) {
        if (cause.isEmpty()) {
            return "the record has outlived its time to live";
        }
        StringBuilder text = new StringBuilder(cause.get().toString());
        // The limit also ends a chain of causes that is a circle.
        for (Throwable inner = cause.get().getCause();
                inner != null && text.length() <= DeadLetter.MAX_CAUSE_LENGTH;
                inner = inner.getCause()) {
            text.append("; caused by ").append(inner);
        }
        return text.toString();
    }

    /** The exception that ends the run, because this dead letter was not acknowledged. */
    Throwable refused(Task task, Optional<Exception> cause, Throwable error) {
        if (!(error instanceof QuorateException refusal)) {
            return error;
        }
        QuorateException failure = explained(
                task + " is not committed, because its dead letter could not be appended to '" + topic + "'", refusal);
        cause.ifPresent(failure::addSuppressed);
        return failure;
    }

    private static QuorateException explained(String what, QuorateException error) {
        return new QuorateException(
                error.reason(),
                what + ": " + error.getMessage(),
                error.isTransient(),
                error.outcome(),
                error,
                error.metadata(),
                error.lastRefusal().orElse(null));
    }

    void close() {
        try {
            producer.close(Duration.ZERO);
        } catch (QuorateException e) {
            LOG.debug("the run has ended before all dead letters were acknowledged; their records come again", e);
        }
    }
}
