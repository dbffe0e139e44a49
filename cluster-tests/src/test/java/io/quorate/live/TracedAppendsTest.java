/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.live;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.grpc.Metadata;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.MetadataUtils;
import io.opentelemetry.api.metrics.MeterProvider;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.context.Context;
import io.opentelemetry.exporter.otlp.http.trace.OtlpHttpSpanExporter;
import io.opentelemetry.sdk.trace.IdGenerator;
import io.opentelemetry.sdk.trace.SdkTracerProvider;
import io.opentelemetry.sdk.trace.export.SimpleSpanProcessor;
import io.quorate.client.AppendResult;
import io.quorate.client.LogRecord;
import io.quorate.client.PartitionWriter;
import io.quorate.client.Producer;
import io.quorate.client.ProducerConfig;
import io.quorate.client.consumer.Consumer;
import io.quorate.client.consumer.ConsumerConfig;
import io.quorate.client.grpc.DirectChannels;
import io.quorate.client.tracing.Tracing;
import io.quorate.live.OtlpReceiver.Received;
import io.quorate.testkit.TestCluster;
import io.quorate.testkit.TestClusterConfig;
import io.quorate.testkit.TestNode;
import io.quorate.v1.AppendRequest;
import io.quorate.v1.AppendResponse;
import io.quorate.v1.LogServiceGrpc;
import io.quorate.v1.PlainRecord;
import io.quorate.v1.PlainRecords;
import io.quorate.wire.Forwarding;
import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;

@Tag("scenarios")
@DisplayName("A sampled append to three nodes")
@Timeout(300)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class TracedAppendsTest {
    private static final String CALLER = "b7ad6b7169203331";
    private static final String SECRET = "do-not-show";
    private static final HttpClient HTTP = HttpClient.newHttpClient();

    /** The append, its queue, its flush, two followers and the apply. */
    private static final int NODE_SPANS = 6;

    private static OtlpReceiver collector;
    private static TestCluster cluster;
    private static DirectChannels channels;
    private static SdkTracerProvider application;
    private static Tracing tracing;

    @BeforeAll
    static void start() throws IOException {
        collector = new OtlpReceiver();
        cluster = TestCluster.start(TestClusterConfig.ofNodes(3)
                .withHttp()
                // The tests name leaders and followers, so a busy machine must not cause an election.
                .withSetting("raft.election_timeout_ticks", "100")
                .withSetting("traces.endpoint", collector.url())
                .withSetting("traces.roots_per_second", "0")
                .withSetting("traces.slow_ms", "1h"));
        channels = new DirectChannels(cluster.clientConfig());
        application = SdkTracerProvider.builder()
                .addSpanProcessor(SimpleSpanProcessor.create(OtlpHttpSpanExporter.builder()
                        .setEndpoint(collector.url() + "/v1/traces")
                        .setMeterProvider(MeterProvider.noop())
                        .build()))
                .build();
        tracing = Tracing.of(application);
    }

    @AfterAll
    static void stop() {
        application.close();
        channels.close();
        cluster.close();
        collector.close();
    }

    @AfterEach
    void showsNoRecords() {
        assertFalse(collector.all().toString().contains(SECRET));
    }

    @Test
    @DisplayName("arrives whole under the Java application's span, and the consumer's span links to the producer's")
    void javaClient() throws Exception {
        TestNode leader = create("java");
        Span checkout = application.get("shop").spanBuilder("checkout").startSpan();
        byte[] secret = SECRET.getBytes(UTF_8);
        AppendResult result;
        try (Producer producer = tracing.producer(cluster.client(), "java", ProducerConfig.DEFAULT)) {
            result = within(
                            checkout,
                            () -> producer.send(LogRecord.of(secret, secret).withHeader(SECRET, secret)))
                    .get();
        }
        checkout.end();

        List<Received> trace = collector.await(checkout.getSpanContext().getTraceId(), 2 + NODE_SPANS);
        Received send = one(trace, "send java");
        Received append = assertWhole(trace, send.id(), leader);
        assertEquals(2 + NODE_SPANS, trace.size());
        assertEquals(one(trace, "checkout").id(), send.parent());
        for (Received span : List.of(send, append)) {
            assertEquals("java", span.attributes().get("messaging.destination.name"));
            assertEquals("" + result.offset(), span.attributes().get("quorate.offset"));
            assertEquals("" + result.generation(), span.attributes().get("quorate.generation"));
        }
        // Each side turns its own monotonic clock into the time of day, so they agree only roughly.
        assertTrue(Math.abs(append.start() - send.start()) < 60e9);

        AtomicReference<String> processing = new AtomicReference<>("");
        try (Consumer consumer = cluster.client().consumer("java", ConsumerConfig.DEFAULT)) {
            assertThrows(
                    IOException.class,
                    () -> consumer.run(tracing.<IOException>handler(record -> {
                        processing.set(Span.current().getSpanContext().getTraceId());
                        throw new IOException(new String(record.value(), UTF_8));
                    })));
        }
        Received process = one(collector.await(processing.get(), 1), "process java");
        assertEquals(send.span().getTraceId(), process.span().getLinks(0).getTraceId());
        assertEquals(send.span().getSpanId(), process.span().getLinks(0).getSpanId());
        assertEquals("java.io.IOException", process.attributes().get("error.type"));
    }

    @Test
    @DisplayName("shows the follower that acknowledges after the answer")
    void lateFollower() throws Exception {
        TestNode leader = create("late");
        TestNode late = followerOf(leader);
        String traceId = newTraceId();

        late.pause();
        appendByGrpc(leader, "late", sampled(traceId));
        late.resume();

        List<Received> trace = collector.await(traceId, NODE_SPANS);
        Received append = assertWhole(trace, CALLER, leader);
        for (Received follower : named(trace, "replicate")) {
            boolean isLate = follower.attributes().get("quorate.follower").equals("" + late.id());
            assertEquals(isLate, follower.end() > append.end(), follower::toString);
        }
    }

    @Test
    @DisplayName("keeps its caller from gRPC and HTTP through a node that does not lead; a malformed one is ignored")
    void otherClients() throws Exception {
        TestNode leader = create("other");
        TestNode follower = followerOf(leader);
        String malformed = newTraceId();
        String byGrpc = newTraceId();
        String byHttp = newTraceId();

        appendByGrpc(leader, "other", "00-" + malformed + "-" + CALLER + "-1");
        appendByHttp(leader, "other", "ff-" + malformed + "-" + CALLER + "-01");
        appendByHttp(leader, "other", sampled(malformed), sampled(malformed));
        appendByHttp(leader, "other", sampled(malformed) + "-".repeat(4_000));
        appendByGrpc(follower, "other", sampled(byGrpc));
        appendByHttp(follower, "other", sampled(byHttp));

        for (String traceId : List.of(byGrpc, byHttp)) {
            List<Received> trace = collector.await(traceId, 1 + NODE_SPANS);
            assertWhole(at(leader, trace), CALLER, leader);
            Received redirect = one(at(follower, trace), "append");
            assertEquals("true", redirect.attributes().get("quorate.redirected"));
            assertFalse(redirect.failed());
        }
        assertEquals(List.of(), collector.await(malformed, 0));
        String metrics = send(HttpRequest.newBuilder(leader.httpUri().resolve("/metrics")));
        assertTrue(metrics.contains("quorate_trace_spans_total{result=\"dropped\"} 0"), metrics);
    }

    @Test
    @DisplayName("that is refused has the reason and the generation")
    void refused() throws Exception {
        create("refused");
        Span transfer = application.get("bank").spanBuilder("transfer").startSpan();
        List<LogRecord> records = List.of(LogRecord.of(SECRET.getBytes(UTF_8)));
        long generation;
        try (PartitionWriter writer = tracing.writer(cluster.client(), "refused", 0, ProducerConfig.DEFAULT)) {
            generation = writer.append(records).get().generation();
            assertEquals(Optional.empty(), within(transfer, () -> writer.tryAppendAt(7, records)));
        }
        String unknown = newTraceId();
        assertThrows(StatusRuntimeException.class, () -> appendByGrpc(cluster.node(1), "none", sampled(unknown)));

        Received append = one(collector.await(transfer.getSpanContext().getTraceId(), 2), "append");
        assertTrue(append.failed());
        assertEquals("OFFSET_CONFLICT", append.attributes().get("error.type"));
        assertEquals("" + generation, append.attributes().get("quorate.generation"));
        assertEquals(
                "UNKNOWN_TOPIC",
                one(collector.await(unknown, 1), "append").attributes().get("error.type"));
    }

    @Test
    @Order(Integer.MAX_VALUE)
    @DisplayName("whose leader loses its followers shows that it was flushed, and that neither acknowledged")
    void leadershipLost() throws Exception {
        TestNode leader = create("lost");
        long generation = appendByGrpc(leader, "lost", "none").getResult().getGeneration();
        String traceId = newTraceId();

        cluster.nodes().stream().filter(node -> node.id() != leader.id()).forEach(TestNode::pause);
        assertThrows(StatusRuntimeException.class, () -> appendByGrpc(leader, "lost", sampled(traceId)));

        List<Received> trace = collector.await(traceId, NODE_SPANS - 1);
        assertEquals("LEADERSHIP_LOST", one(trace, "append").attributes().get("error.type"));
        assertEquals("" + generation, one(trace, "append").attributes().get("quorate.generation"));
        assertFalse(one(trace, "flush").failed());
        assertEquals(
                List.of(true, true),
                named(trace, "replicate").stream().map(Received::failed).toList());
        assertEquals(List.of(), named(trace, "apply"));
    }

    /** Checks the spans of the leader, and returns the one of the whole append. */
    private static Received assertWhole(List<Received> trace, String caller, TestNode leader) {
        Received append = one(trace, "append");
        assertEquals(caller, append.parent());
        assertEquals("n" + leader.id(), append.attributes().get("service.instance.id"));
        assertEquals(
                List.of("apply", "flush", "queue", "replicate", "replicate"),
                trace.stream()
                        .filter(span -> span.parent().equals(append.id()))
                        .map(Received::name)
                        .sorted()
                        .toList());
        assertEquals(
                cluster.nodes().stream()
                        .filter(node -> node.id() != leader.id())
                        .map(node -> "" + node.id())
                        .toList(),
                named(trace, "replicate").stream()
                        .map(span -> span.attributes().get("quorate.follower"))
                        .sorted()
                        .toList());
        trace.forEach(span -> assertTrue(span.start() < span.end() && !span.failed(), span::toString));
        Received queue = one(trace, "queue");
        Received flush = one(trace, "flush");
        Received apply = one(trace, "apply");
        long firstFollower = named(trace, "replicate").stream()
                .mapToLong(Received::end)
                .min()
                .orElseThrow();
        assertEquals(append.start(), queue.start());
        assertEquals(queue.end(), flush.start());
        assertTrue(flush.end() <= apply.start() && firstFollower <= apply.start(), trace::toString);
        assertEquals(append.end(), apply.end());
        return append;
    }

    private static TestNode create(String topic) {
        cluster.createTopic(topic, 1);
        return cluster.leader(topic, 0);
    }

    private static TestNode followerOf(TestNode leader) {
        return cluster.node(leader.id() % 3 + 1);
    }

    private static <T> T within(Span span, Callable<T> work) throws Exception {
        return Context.root().with(span).wrap(work).call();
    }

    private static String newTraceId() {
        return IdGenerator.random().generateTraceId();
    }

    private static String sampled(String traceId) {
        return "00-" + traceId + "-" + CALLER + "-01";
    }

    private static AppendResponse appendByGrpc(TestNode node, String topic, String traceparent) {
        Metadata headers = new Metadata();
        headers.put(Metadata.Key.of("traceparent", Metadata.ASCII_STRING_MARSHALLER), traceparent);
        headers.put(Forwarding.HEADER, Forwarding.ALWAYS);
        return LogServiceGrpc.newBlockingStub(channels.to(node.address()))
                .withWaitForReady()
                .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers))
                .append(AppendRequest.newBuilder()
                        .setTopic(topic)
                        .setRecords(PlainRecords.newBuilder()
                                .addRecords(PlainRecord.newBuilder().setValue(ByteString.copyFromUtf8(SECRET))))
                        .build());
    }

    private static void appendByHttp(TestNode node, String topic, String... traceparents) throws Exception {
        HttpRequest.Builder request = HttpRequest.newBuilder(node.httpUri().resolve("/v1/topics/" + topic + "/records"))
                .header("Content-Type", "application/json")
                .POST(HttpRequest.BodyPublishers.ofString("{\"records\":[{\"value\":\"" + SECRET + "\"}]}"));
        List.of(traceparents).forEach(traceparent -> request.header("traceparent", traceparent));
        send(request);
    }

    private static String send(HttpRequest.Builder request) throws Exception {
        HttpResponse<String> response = HTTP.send(request.build(), HttpResponse.BodyHandlers.ofString());
        assertEquals(200, response.statusCode(), response::body);
        return response.body();
    }

    private static List<Received> at(TestNode node, List<Received> trace) {
        return trace.stream()
                .filter(span -> ("n" + node.id()).equals(span.attributes().get("service.instance.id")))
                .toList();
    }

    private static List<Received> named(List<Received> trace, String name) {
        return trace.stream().filter(span -> span.name().equals(name)).toList();
    }

    private static Received one(List<Received> trace, String name) {
        assertEquals(1, named(trace, name).size(), () -> name + " in " + trace);
        return named(trace, name).get(0);
    }
}
