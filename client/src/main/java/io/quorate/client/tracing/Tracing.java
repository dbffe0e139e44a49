/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.tracing;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.opentelemetry.api.OpenTelemetry;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.SpanBuilder;
import io.opentelemetry.api.trace.SpanContext;
import io.opentelemetry.api.trace.SpanKind;
import io.opentelemetry.api.trace.StatusCode;
import io.opentelemetry.api.trace.Tracer;
import io.opentelemetry.api.trace.TracerProvider;
import io.opentelemetry.api.trace.propagation.W3CTraceContextPropagator;
import io.opentelemetry.context.Context;
import io.opentelemetry.context.Scope;
import io.opentelemetry.context.propagation.TextMapGetter;
import io.quorate.client.LogRecord;
import io.quorate.client.PartitionWriter;
import io.quorate.client.Producer;
import io.quorate.client.ProducerConfig;
import io.quorate.client.QuorateClient;
import io.quorate.client.ReceivedRecord;
import io.quorate.client.consumer.ConsumedRecord;
import io.quorate.client.consumer.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Gives sends and handlers spans of OpenTelemetry. Thread-safe.
 *
 * <pre>{@code
 * Tracing tracing = Tracing.of(openTelemetry);
 * Producer producer = tracing.producer(client, "orders", ProducerConfig.DEFAULT);
 * consumer.run(tracing.handler(record -> ship(record)));
 * }</pre>
 *
 * <p>A record whose span is sampled gets the header {@code traceparent}. A node with {@code traces.endpoint} puts the
 * spans of the append under that span, and the span of a handler links to it. Spans contain no keys, values, headers or
 * messages of exceptions.
 *
 * <p>Each sampled record gets a header {@code traceparent} of about 70 bytes. The span {@code append} of a batch is in
 * the trace of its first sampled record.
 */
public final class Tracing {
    private static final TextMapGetter<ReceivedRecord> HEADERS = new TextMapGetter<>() {
        @Override
        @SuppressWarnings("deprecation") // An application may bring an older API, in which this method is abstract.
        public Iterable<String> keys(ReceivedRecord record) {
            return record.headers().stream().map(LogRecord.Header::name).toList();
        }

        @Override
        public @Nullable String get(@Nullable ReceivedRecord record, String name) {
            return record == null
                    ? null
                    : record.header(name)
                            .map(value -> new String(value, ISO_8859_1))
                            .orElse(null);
        }
    };

    private final Tracer tracer;

    private Tracing(Tracer tracer) {
        this.tracer = tracer;
    }

    /** Uses the application's own sampler and exporter. */
    public static Tracing of(OpenTelemetry openTelemetry) {
        return of(openTelemetry.getTracerProvider());
    }

    /** As {@link #of(OpenTelemetry)}. */
    public static Tracing of(TracerProvider provider) {
        return new Tracing(provider.get("io.quorate.client"));
    }

    /** As {@link QuorateClient#producer}. Each record gets a span under the current one, until it has its result. */
    public Producer producer(QuorateClient client, String topic, ProducerConfig config) {
        return new TracedProducer(client.producer(topic, config), new SendSpans(tracer, topic));
    }

    /** As {@link QuorateClient#writer}. Each list of records gets a span under the current one. */
    public PartitionWriter writer(QuorateClient client, String topic, int partition, ProducerConfig config) {
        return new TracedWriter(client.writer(topic, partition, config), new SendSpans(tracer, topic));
    }

    /** Returns a handler that calls this one in a span, which links to the producer's span. */
    public <E extends Exception> Consumer.Handler<ConsumedRecord, E> handler(
            Consumer.Handler<ConsumedRecord, E> handler) {
        return record -> {
            Span span = startProcessing(record);
            try (Scope current = span.makeCurrent()) {
                handler.handle(record);
            } catch (Exception | Error failure) {
                span.setAttribute("error.type", failure.getClass().getName());
                span.setStatus(StatusCode.ERROR);
                throw failure;
            } finally {
                span.end();
            }
        };
    }

    /** Starts the span of {@link #handler}, for code that polls by itself. The caller ends it. */
    public Span startProcessing(ConsumedRecord record) {
        String topic = record.partition().topic();
        SpanBuilder span = tracer.spanBuilder("process " + topic)
                .setSpanKind(SpanKind.CONSUMER)
                .setAttribute("messaging.system", "quorate")
                .setAttribute("messaging.operation.type", "process")
                .setAttribute("messaging.destination.name", topic)
                .setAttribute(
                        "messaging.destination.partition.id",
                        Integer.toString(record.partition().partition()))
                .setAttribute("quorate.offset", record.offset());
        SpanContext producer = producerOf(record.received());
        return (producer.isValid() ? span.addLink(producer) : span).startSpan();
    }

    /** Returns the producer's span, for a link of your own. It is not valid if the record names none. */
    public static SpanContext producerOf(ReceivedRecord record) {
        return Span.fromContext(W3CTraceContextPropagator.getInstance().extract(Context.root(), record, HEADERS))
                .getSpanContext();
    }
}
