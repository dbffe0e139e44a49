/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.benchmarks.peers;

import com.sun.net.httpserver.HttpServer;
import io.opentelemetry.sdk.trace.SdkTracerProvider;
import io.opentelemetry.sdk.trace.export.SimpleSpanProcessor;
import io.opentelemetry.sdk.trace.export.SpanExporter;
import io.opentelemetry.sdk.trace.samplers.Sampler;
import io.quorate.client.Compression;
import io.quorate.client.LogRecord;
import io.quorate.client.Producer;
import io.quorate.client.ProducerConfig;
import io.quorate.client.QuorateClient;
import io.quorate.client.tracing.Tracing;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;

/**
 * Measures what traces cost. Two producers take turns on one cluster that has a collector. One of them has spans, and
 * samples enough records to keep the leader near its limit. Nothing of the other one is traced. Two clusters would
 * differ by more than the cost.
 *
 * <p>With the launcher of another build in place of the word {@code on}, a cluster of each build takes turns, and
 * neither has traces. That shows what they cost while they are off.
 *
 * <p>Runs last 0.5 s. For each load, 60 rounds warm up, and 90 count. Two costs fall on both producers, so the figures lack
 * them: the threads that send and collect the spans, and two readings of the clock for each batch.
 */
public final class TraceComparison {
    private static final String TOPIC = "load";
    private static final ProducerConfig PRODUCER = ProducerConfig.DEFAULT.withCompression(Compression.NONE);
    private static final int PORTS_PER_CLUSTER = 20;

    /** The spans of about ten appends. */
    private static final int LEAST_BYTES_PER_SECOND = 10_000;

    /** @param sampled the share of the records whose span the application samples */
    private record Shape(int inFlight, double sampled) {}

    private record Side(Trial nodes, QuorateContender cluster) {
        /** Starts the nodes, creates the topic, and returns a client. */
        QuorateClient start() throws IOException, InterruptedException {
            nodes.start(cluster);
            QuorateClient client = QuorateClient.connect(cluster.clientConfig());
            client.admin().createTopic(TOPIC, 1, Contender.NODES);
            return client;
        }
    }

    private static final List<Shape> SHAPES = List.of(new Shape(1_000, 0.002), new Shape(1, 0.1));

    /** For each shape, before any is measured. The JVMs share two cores, and compile for that long. */
    private static final int WARM_UP_ROUNDS = 60;

    private static final int ROUNDS = 90;

    private TraceComparison() {}

    /** The arguments are the launcher, the directory for the nodes, and optionally a mode, ms of a run, and a port. */
    public static void main(String[] arguments) throws IOException, InterruptedException {
        if (arguments.length < 2) {
            System.err.println("usage: TraceComparison LAUNCHER DIR [on|OTHER_LAUNCHER [MILLIS [BASE_PORT]]]");
            System.exit(2);
        }
        Path launcher = Path.of(arguments[0]).toAbsolutePath();
        Path directory = Path.of(arguments[1]);
        Duration length = Duration.ofMillis(arguments.length > 3 ? Integer.parseInt(arguments[3]) : 500);
        int basePort = arguments.length > 4 ? Integer.parseInt(arguments[4]) : Contender.FIRST_BASE_PORT;
        try (Trial first = new Trial(directory);
                Trial second = new Trial(directory)) {
            Runtime.getRuntime()
                    .addShutdownHook(new Thread(() -> List.of(first, second).forEach(Trial::kill)));
            if (arguments.length < 3 || arguments[2].equals("on")) {
                compareProducers(first, launcher, basePort, length);
            } else {
                compareBuilds(
                        new Side(
                                first,
                                new QuorateContender(Path.of(arguments[2]).toAbsolutePath(), basePort)),
                        new Side(second, new QuorateContender(launcher, basePort + PORTS_PER_CLUSTER)),
                        length);
            }
        }
    }

    private static void compareProducers(Trial nodes, Path launcher, int basePort, Duration length)
            throws IOException, InterruptedException {
        AtomicLong received = new AtomicLong();
        HttpServer collector = collect(received);
        String endpoint =
                "traces.endpoint=http://127.0.0.1:" + collector.getAddress().getPort();
        Side side = new Side(
                nodes, new QuorateContender(launcher, basePort, List.of(endpoint, "traces.roots_per_second=0")));
        try (QuorateClient client = side.start()) {
            long start = System.nanoTime();
            measure("records/s | with traces", shape -> {
                Load plain = loadOf(client.producer(TOPIC, PRODUCER));
                Load traced = loadOf(tracingOf(shape).producer(client, TOPIC, PRODUCER));
                return feature -> (feature ? traced : plain).recordsPerSecond(shape.inFlight(), length);
            });
            long bytesPerSecond = received.get()
                    / Math.max(1, Duration.ofNanos(System.nanoTime() - start).toSeconds());
            if (bytesPerSecond < LEAST_BYTES_PER_SECOND) {
                throw new IllegalStateException("only " + bytesPerSecond
                        + " bytes of spans have arrived each second, so the figures would be too good");
            }
            System.out.println("\nThe collector got " + bytesPerSecond + " bytes a second.");
        } finally {
            collector.stop(0);
        }
    }

    private static void compareBuilds(Side other, Side own, Duration length) throws IOException, InterruptedException {
        try (QuorateClient ofOther = other.start();
                QuorateClient ofOwn = own.start()) {
            measure("records/s of the other build | of this one", shape -> {
                Load first = loadOf(ofOther.producer(TOPIC, PRODUCER));
                Load second = loadOf(ofOwn.producer(TOPIC, PRODUCER));
                return feature -> {
                    // Otherwise the compilers of one cluster would work in the other one's turn.
                    (feature ? other : own).nodes().setPaused(true);
                    (feature ? own : other).nodes().setPaused(false);
                    return (feature ? second : first).recordsPerSecond(shape.inFlight(), length);
                };
            });
            other.nodes().setPaused(false);
            own.nodes().setPaused(false);
        }
    }

    private static void measure(String columns, Function<Shape, Turns.Run> runOf) throws InterruptedException {
        System.out.println("| in flight | " + columns + " | change, % |\n|---|---|---|---|");
        Map<Shape, Turns.Run> runs = new LinkedHashMap<>();
        SHAPES.forEach(shape -> runs.put(shape, runOf.apply(shape)));
        for (Turns.Run run : runs.values()) {
            Turns.measure(WARM_UP_ROUNDS, run);
        }
        for (Map.Entry<Shape, Turns.Run> run : runs.entrySet()) {
            List<Turns> rounds = Turns.measure(ROUNDS, run.getValue());
            System.out.println("| " + run.getKey().inFlight() + " | " + Turns.cells(rounds) + " |");
        }
    }

    private static HttpServer collect(AtomicLong bytes) throws IOException {
        HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext("/v1/traces", request -> {
            try (request) {
                bytes.addAndGet(request.getRequestBody().transferTo(OutputStream.nullOutputStream()));
                request.sendResponseHeaders(200, -1);
            }
        });
        server.start();
        return server;
    }

    /** The application's own exporter is no part of the figure. Without any processor, the SDK would sample nothing. */
    private static Tracing tracingOf(Shape shape) {
        return Tracing.of(SdkTracerProvider.builder()
                .setSampler(Sampler.traceIdRatioBased(shape.sampled()))
                .addSpanProcessor(SimpleSpanProcessor.create(SpanExporter.composite()))
                .build());
    }

    private static Load loadOf(Producer producer) {
        return new Load(
                (record, done) -> producer.send(LogRecord.of(record), (result, failure) -> done.accept(failure)));
    }
}
