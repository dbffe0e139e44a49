/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.tracing;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.SpanKind;
import io.opentelemetry.api.trace.StatusCode;
import io.opentelemetry.api.trace.Tracer;
import io.opentelemetry.api.trace.propagation.W3CTraceContextPropagator;
import io.opentelemetry.context.Context;
import io.quorate.client.AppendResult;
import io.quorate.client.LogRecord;
import io.quorate.client.QuorateException;
import io.quorate.client.internal.sends.SendFuture;
import io.quorate.wire.RecordBatch;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Starts and ends the spans of the sends to one topic. A send that is not sampled pays only for the start. */
final class SendSpans {
    private static final W3CTraceContextPropagator W3C = W3CTraceContextPropagator.getInstance();

    private final Tracer tracer;
    private final String topic;
    private final String name;

    SendSpans(Tracer tracer, String topic) {
        this.tracer = tracer;
        this.topic = topic;
        this.name = "send " + topic;
    }

    Span start() {
        Span span = tracer.spanBuilder(name).setSpanKind(SpanKind.PRODUCER).startSpan();
        if (span.isRecording()) {
            span.setAttribute("messaging.system", "quorate");
            span.setAttribute("messaging.operation.type", "send");
            span.setAttribute("messaging.destination.name", topic);
        }
        return span;
    }

    /** Returns the record with the headers that name the span, in place of those that it was copied with. */
    @SuppressWarnings("NullAway") // It misses that the constructor of a compiled LogRecord takes a null value.
    static LogRecord naming(Span span, LogRecord record) {
        if (!span.getSpanContext().isSampled()) {
            return record;
        }
        List<LogRecord.Header> headers = new ArrayList<>(record.headers());
        headers.removeIf(header -> W3C.fields().contains(header.name()));
        W3C.inject(
                Context.root().with(span),
                headers,
                (same, key, value) -> headers.add(new LogRecord.Header(key, value.getBytes(US_ASCII))));
        return headers.size() > RecordBatch.MAX_HEADERS
                ? record
                : new LogRecord(record.key(), record.value(), headers, record.timestampMillis());
    }

    /** Makes the call, and ends the span with its result. Returns the call's own future, which guards the client's thread. */
    static CompletableFuture<AppendResult> endAfter(Span span, Supplier<CompletableFuture<AppendResult>> call) {
        try {
            CompletableFuture<AppendResult> future = call.get();
            if (span.isRecording()) {
                ((SendFuture<AppendResult>) future).observe((result, failure) -> end(span, result, failure));
            }
            return future;
        } catch (RuntimeException failure) {
            end(span, null, failure);
            throw failure;
        }
    }

    static void end(Span span, @Nullable AppendResult result, @Nullable Throwable failure) {
        if (result != null) {
            span.setAttribute("messaging.destination.partition.id", Integer.toString(result.partition()));
            span.setAttribute("quorate.offset", result.offset());
            span.setAttribute("quorate.generation", result.generation());
        } else if (failure instanceof QuorateException refusal) {
            span.setAttribute("error.type", refusal.reason());
            span.setAttribute("quorate.outcome", refusal.outcome().name());
            refusal.number("generation").ifPresent(generation -> span.setAttribute("quorate.generation", generation));
            span.setStatus(StatusCode.ERROR, refusal.reason());
        } else if (failure != null) {
            span.setAttribute("error.type", failure.getClass().getName());
            span.setStatus(StatusCode.ERROR);
        }
        span.end();
    }
}
