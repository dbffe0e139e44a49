/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka;

import static io.quorate.kafka.RawFetch.append;
import static io.quorate.kafka.RawFetch.at;
import static io.quorate.kafka.RawFetch.batches;
import static io.quorate.kafka.RawFetch.call;
import static io.quorate.kafka.RawFetch.fetch;
import static io.quorate.kafka.RawFetch.only;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.quorate.client.Compression;
import io.quorate.client.LogRecord;
import io.quorate.client.PartitionWriter;
import io.quorate.client.ProducerConfig;
import io.quorate.client.Reader;
import io.quorate.client.ReaderConfig;
import io.quorate.live.Await;
import io.quorate.testkit.TestCluster;
import io.quorate.testkit.TestClusterConfig;
import io.quorate.wire.RecordBatchBuilder;
import io.quorate.wire.RecordHeader;
import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

@Tag("kafka")
@DisplayName("Every protocol reads key, headers, timestamp and null value of the records")
class AcrossProtocolsTest {
    private static final Duration LIMIT = Duration.ofSeconds(30);
    private static final HttpClient HTTP = HttpClient.newBuilder()
            .proxy(HttpClient.Builder.NO_PROXY)
            .version(HttpClient.Version.HTTP_1_1)
            .build();

    /** Long enough for every codec to pay. */
    private static final String VALUE = "größe ".repeat(200);

    private static final Seen FULL = new Seen("key", VALUE, List.of("a=1", "a="), 2_000);
    private static final Seen TOMBSTONE = new Seen("gone", null, List.of(), 1_000);
    private static final Seen EMPTY = new Seen(null, "", List.of(), 3_000);

    private record Seen(String key, String value, List<String> headers, long timestampMillis) {}

    private static TestCluster cluster;

    @BeforeAll
    static void start() {
        cluster = TestCluster.start(TestClusterConfig.ofNodes(1).withHttp());
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    private static String created(String topic) {
        cluster.createTopic(topic, 1);
        return topic;
    }

    @ParameterizedTest
    @EnumSource(Compression.class)
    @DisplayName("that Kafka's producer has written")
    void fromKafka(Compression codec) throws Exception {
        String topic = created("kafka-" + codec);
        Map<String, Object> config = Map.of(
                "bootstrap.servers", cluster.kafkaAddress(), "compression.type", label(codec), "linger.ms", 10_000);
        List<Future<RecordMetadata>> sent = new ArrayList<>();
        try (KafkaProducer<String, String> producer =
                new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
            sent.add(producer.send(new ProducerRecord<>(
                    topic,
                    0,
                    2_000L,
                    "key",
                    VALUE,
                    new RecordHeaders().add("a", bytes("1")).add("a", bytes("")))));
            sent.add(producer.send(new ProducerRecord<>(topic, 0, 1_000L, "gone", null, List.of())));
            sent.add(producer.send(new ProducerRecord<>(topic, 0, 3_000L, null, "")));
        }
        assertEquals(2, sent.get(2).get().offset());

        assertAllRead(topic, codec, List.of(FULL, TOMBSTONE, EMPTY));
    }

    @ParameterizedTest
    @EnumSource(Compression.class)
    @DisplayName("that Quorate's client has written")
    void fromGrpc(Compression codec) throws Exception {
        String topic = created("grpc-" + codec);
        try (PartitionWriter writer =
                cluster.client().writer(topic, 0, ProducerConfig.DEFAULT.withCompression(codec))) {
            writer.append(List.of(
                            LogRecord.of(bytes("key"), bytes(VALUE))
                                    .withHeader("a", bytes("1"))
                                    .withHeader("a", bytes(""))
                                    .withTimestamp(Instant.ofEpochSecond(2)),
                            LogRecord.tombstone(bytes("gone")).withTimestamp(Instant.ofEpochSecond(1)),
                            LogRecord.of(bytes("")).withTimestamp(Instant.ofEpochSecond(3))))
                    .get();
        }

        assertAllRead(topic, codec, List.of(FULL, TOMBSTONE, EMPTY));
    }

    @Test
    @DisplayName("that came over HTTP")
    void fromHttp() throws Exception {
        String json = """
                {"records": [
                  {"key": "key", "value": "VALUE", "timestampMs": 2000,
                   "headers": [{"name": "a", "value": "1"}, {"name": "a", "value": ""}]},
                  {"key": "gone", "value": null, "timestampMs": 1000},
                  {"value": "", "timestampMs": 3000}]}
                """.replace("VALUE", VALUE);
        send(recordsOf(created("http"))
                .header("Content-Type", "application/json")
                .POST(HttpRequest.BodyPublishers.ofString(json)));

        assertAllRead("http", Compression.NONE, List.of(FULL, TOMBSTONE, EMPTY));
    }

    @Test
    @DisplayName("that are stored in version 1, by a producer whose numbers do not fit into version 2")
    void fromVersion1() throws Exception {
        RecordBatchBuilder old = new RecordBatchBuilder(0);
        old.append(
                2_000,
                bytes("key"),
                bytes(VALUE),
                List.of(new RecordHeader("a", bytes("1")), new RecordHeader("a", bytes(""))));
        old.append(3_000, null, bytes(""));
        append(cluster, created("old"), 0, List.of(old.build(Long.MIN_VALUE, 1 << 20, 0)));

        assertAllRead("old", Compression.NONE, List.of(FULL, EMPTY));
    }

    private static void assertAllRead(String topic, Compression codec, List<Seen> written) throws Exception {
        assertEquals(written, byKafka(topic, written.size()), "Kafka");
        assertEquals(written, byGrpc(topic), "gRPC");
        assertEquals(written, byHttp(topic), "HTTP");
        try (RawClient client = new RawClient(cluster.kafkaAddress())) {
            RecordBatch first =
                    batches(only(call(client, fetch(topic, at(0, 0))))).get(0);
            assertEquals(label(codec), first.compressionType().name);
        }
    }

    private static List<Seen> byKafka(String topic, int count) {
        List<Seen> seen = new ArrayList<>();
        try (KafkaConsumer<String, String> consumer =
                RawFetch.consumer(cluster, topic, Map.of("isolation.level", "read_committed"))) {
            Await.until(count + " records", LIMIT, () -> {
                consumer.poll(Duration.ofMillis(100))
                        .forEach(record -> seen.add(new Seen(
                                record.key(),
                                record.value(),
                                Stream.of(record.headers().toArray())
                                        .map(header -> header.key() + "=" + text(header.value()))
                                        .toList(),
                                record.timestamp())));
                return seen.size() >= count;
            });
        }
        return seen;
    }

    private static List<Seen> byGrpc(String topic) {
        List<Seen> seen = new ArrayList<>();
        try (Reader reader = cluster.client().reader(topic, 0, ReaderConfig.fromStart())) {
            while (!reader.isFinished()) {
                reader.poll(LIMIT)
                        .forEach(record -> seen.add(new Seen(
                                record.key().map(AcrossProtocolsTest::text).orElse(null),
                                record.hasValue() ? text(record.value()) : null,
                                record.headers().stream()
                                        .map(header -> header.name() + "=" + text(header.value()))
                                        .toList(),
                                record.timestampMillis())));
            }
        }
        return seen;
    }

    private static List<Seen> byHttp(String topic) throws Exception {
        return send(recordsOf(topic))
                .lines()
                .map(line -> JsonParser.parseString(line).getAsJsonObject())
                .map(record -> new Seen(
                        field(record, "key"),
                        field(record, "value"),
                        headersOf(record),
                        record.get("timestampMs").getAsLong()))
                .toList();
    }

    private static List<String> headersOf(JsonObject record) {
        List<JsonElement> headers =
                record.has("headers") ? record.getAsJsonArray("headers").asList() : List.of();
        return headers.stream()
                .map(JsonElement::getAsJsonObject)
                .map(header -> field(header, "name") + "=" + field(header, "value"))
                .toList();
    }

    private static String field(JsonObject object, String name) {
        return object.has(name) && !object.get(name).isJsonNull()
                ? object.get(name).getAsString()
                : null;
    }

    private static HttpRequest.Builder recordsOf(String topic) {
        return HttpRequest.newBuilder(
                cluster.node(1).httpUri().resolve("/v1/topics/" + topic + "/partitions/0/records"));
    }

    private static String send(HttpRequest.Builder request) throws IOException, InterruptedException {
        HttpResponse<String> response = HTTP.send(request.build(), HttpResponse.BodyHandlers.ofString());
        assertEquals(200, response.statusCode(), response::body);
        return response.body();
    }

    private static String label(Compression codec) {
        return codec.name().toLowerCase(Locale.ROOT);
    }

    private static byte[] bytes(String text) {
        return text.getBytes(UTF_8);
    }

    private static String text(byte[] bytes) {
        return new String(bytes, UTF_8);
    }
}
