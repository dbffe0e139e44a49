/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.tracing;

import io.opentelemetry.api.trace.Span;
import io.quorate.client.AppendResult;
import io.quorate.client.LogRecord;
import io.quorate.client.Producer;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** A producer that gives each record a span. */
record TracedProducer(Producer producer, SendSpans spans) implements Producer {
    @Override
    public CompletableFuture<AppendResult> send(LogRecord record) {
        Span span = spans.start();
        return SendSpans.endAfter(span, () -> producer.send(SendSpans.naming(span, record)));
    }

    @Override
    public void send(LogRecord record, Callback callback) {
        Span span = spans.start();
        Callback ending = !span.isRecording()
                ? callback
                : (result, error) -> {
                    SendSpans.end(span, result, error);
                    callback.onCompletion(result, error);
                };
        try {
            producer.send(SendSpans.naming(span, record), ending);
        } catch (RuntimeException failure) {
            SendSpans.end(span, null, failure);
            throw failure;
        }
    }

    @Override
    public void flush() {
        producer.flush();
    }

    @Override
    public void close(Duration timeout) {
        producer.close(timeout);
    }

    @Override
    public void close() {
        producer.close();
    }
}
