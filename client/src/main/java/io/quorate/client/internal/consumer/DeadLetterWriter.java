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
    /** The cause of a record that has expired. */
    static final String EXPIRED = "the record has outlived its time to live";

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
        String text = cause.map(Causes::describe).orElse(EXPIRED);
        return producer.send(
                DeadLetter.of(task.logged(), group, reason, task.attempts, text).toRecord());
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
