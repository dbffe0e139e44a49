/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.live;

import com.google.protobuf.ByteString;
import com.sun.net.httpserver.HttpServer;
import io.opentelemetry.proto.collector.trace.v1.ExportTraceServiceRequest;
import io.opentelemetry.proto.common.v1.KeyValue;
import io.opentelemetry.proto.trace.v1.ResourceSpans;
import io.opentelemetry.proto.trace.v1.Span;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** A collector on the loopback interface. It decodes OTLP with OpenTelemetry's own messages. */
final class OtlpReceiver implements AutoCloseable {
    private static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(60);

    /** @param attributes those of the span and of its sender, as text */
    record Received(Span span, Map<String, String> attributes) {
        String name() {
            return span.getName();
        }

        String id() {
            return hex(span.getSpanId());
        }

        String parent() {
            return hex(span.getParentSpanId());
        }

        long start() {
            return span.getStartTimeUnixNano();
        }

        long end() {
            return span.getEndTimeUnixNano();
        }

        boolean failed() {
            return span.getStatus().getCode() == io.opentelemetry.proto.trace.v1.Status.StatusCode.STATUS_CODE_ERROR;
        }
    }

    private final HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    private final List<Received> spans = new ArrayList<>();

    OtlpReceiver() throws IOException {
        server.createContext("/v1/traces", call -> {
            try (call) {
                ExportTraceServiceRequest.parseFrom(call.getRequestBody())
                        .getResourceSpansList()
                        .forEach(this::add);
                call.sendResponseHeaders(200, -1);
            }
        });
        server.start();
    }

    static String hex(ByteString id) {
        return HexFormat.of().formatHex(id.toByteArray());
    }

    String url() {
        return "http://127.0.0.1:" + server.getAddress().getPort();
    }

    private synchronized void add(ResourceSpans sender) {
        sender.getScopeSpansList().stream()
                .flatMap(scope -> scope.getSpansList().stream())
                .forEach(span -> {
                    Map<String, String> attributes = new HashMap<>();
                    Stream.concat(sender.getResource().getAttributesList().stream(), span.getAttributesList().stream())
                            .forEach(pair -> attributes.put(pair.getKey(), textOf(pair)));
                    spans.add(new Received(span, attributes));
                });
        notifyAll();
    }

    private static String textOf(KeyValue pair) {
        return String.valueOf(pair.getValue().getAllFields().values().iterator().next());
    }

    /** Waits until a trace has this many spans, and returns all of its spans. */
    synchronized List<Received> await(String traceId, int count) throws InterruptedException {
        long deadline = System.nanoTime() + PATIENCE_NANOS;
        while (true) {
            List<Received> trace = spans.stream()
                    .filter(received -> hex(received.span().getTraceId()).equals(traceId))
                    .toList();
            if (trace.size() >= count) {
                return trace;
            }
            if (deadline - System.nanoTime() <= 0) {
                throw new AssertionError("expected " + count + " spans, but got only " + trace);
            }
            TimeUnit.NANOSECONDS.timedWait(this, deadline - System.nanoTime());
        }
    }

    synchronized List<Received> all() {
        return List.copyOf(spans);
    }

    @Override
    public void close() {
        server.stop(0);
    }
}
