/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.protobuf.ByteString;
import io.grpc.StatusRuntimeException;
import io.quorate.client.LogRecord;
import io.quorate.client.PartitionWriter;
import io.quorate.client.ProducerConfig;
import io.quorate.client.QuorateException;
import io.quorate.client.Reader;
import io.quorate.client.ReaderConfig;
import io.quorate.client.grpc.DirectChannels;
import io.quorate.testkit.TestCluster;
import io.quorate.v1.AppendRequest;
import io.quorate.v1.LogServiceGrpc;
import io.quorate.v1.PlainHeader;
import io.quorate.v1.PlainRecord;
import io.quorate.v1.PlainRecords;
import io.quorate.v1.ReadBatch;
import io.quorate.v1.ReadRequest;
import io.quorate.v1.ReadResponse;
import io.quorate.wire.InvalidBatchException;
import io.quorate.wire.RecordBatch;
import io.quorate.wire.RecordCursor;
import io.quorate.wire.Version1Pieces;
import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.stream.Stream;
import java.util.zip.CRC32;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.Utils;

/** Writes one batch to partition 0 of a topic, and reads that partition, in each way that a node offers. */
final class EveryProtocol implements AutoCloseable {
    enum Write {
        KAFKA,
        /** Kafka's bytes over gRPC. */
        BATCH,
        JAVA,
        PLAIN,
        HTTP
    }

    enum Read {
        KAFKA,
        JAVA,
        PLAIN,
        VERSION_1,
        HTTP,
        SEARCH
    }

    record Header(String name, byte[] value) {}

    /** Its text stands for all of it, and stays short. */
    record Content(byte[] key, byte[] value, List<Header> headers, long millis) {
        /** Version 1 has no null. */
        Content inVersion1() {
            List<Header> all = new ArrayList<>();
            headers.forEach(header -> all.add(new Header(header.name(), orEmpty(header.value()))));
            if (value == null && all.size() < RecordBatch.MAX_HEADERS) {
                all.add(new Header(Version1Pieces.NULL_HEADER, new byte[0]));
            }
            return new Content(key, orEmpty(value), all, millis);
        }

        @Override
        public String toString() {
            int ofHeaders = headers.stream()
                    .mapToInt(header -> 31 * header.name().hashCode() + checksum(header.value()))
                    .reduce(1, (earlier, next) -> 31 * 31 * earlier + next);
            return "%s=%s, %d headers #%x, at %d"
                    .formatted(digest(key), digest(value), headers.size(), ofHeaders, millis);
        }

        private static String digest(byte[] bytes) {
            return bytes == null ? "null" : bytes.length + " bytes #" + Integer.toHexString(checksum(bytes));
        }

        /** A CRC is the only hash that is fast without the optimising compiler. That of no bytes is 0. */
        private static int checksum(byte[] bytes) {
            if (bytes == null) {
                return -1;
            }
            CRC32 crc = new CRC32();
            crc.update(bytes);
            return (int) crc.getValue();
        }
    }

    /** A typed refusal of any protocol. A search gives no text. */
    static final class Refused extends Exception {
        final String reason;
        final String text;

        Refused(String reason, String text) {
            super(reason + ": " + text);
            this.reason = reason;
            this.text = text;
        }
    }

    private static final HttpClient HTTP = HttpClient.newBuilder()
            .proxy(HttpClient.Builder.NO_PROXY)
            .version(HttpClient.Version.HTTP_1_1)
            .build();

    private final TestCluster cluster;
    private final String topic;
    private final RawClient kafka;
    private final DirectChannels channels;
    private final LogServiceGrpc.LogServiceBlockingStub grpc;

    EveryProtocol(TestCluster cluster, String topic) {
        this.cluster = cluster;
        this.topic = topic;
        this.kafka = new RawClient(cluster.kafkaAddress());
        this.channels = new DirectChannels(cluster.clientConfig());
        this.grpc = LogServiceGrpc.newBlockingStub(channels.to(cluster.node(1).address()));
    }

    @Override
    public void close() {
        kafka.close();
        channels.close();
    }

    void write(Write writer, List<Content> records) throws Exception {
        AppendRequest.Builder append = AppendRequest.newBuilder().setTopic(topic);
        try {
            switch (writer) {
                case KAFKA -> produce(kafkaBatch(records));
                case BATCH -> append(append.setBatch(asOwn(kafkaBatch(records).buffer())));
                case JAVA -> writeInJava(records);
                case PLAIN -> append(append.setRecords(plain(records)));
                case HTTP ->
                    http(at("partitions/0/records")
                            .header("Content-Type", "application/json")
                            .POST(HttpRequest.BodyPublishers.ofString(json(records))));
            }
        } catch (ExecutionException failed) {
            throw refused(failed.getCause());
        } catch (QuorateException | StatusRuntimeException failed) {
            throw refused(failed);
        }
    }

    List<Content> read(Read reader) throws Exception {
        try {
            return switch (reader) {
                case KAFKA -> fetch();
                case JAVA -> readInJava();
                case PLAIN -> readPlain();
                case VERSION_1 -> readVersion1();
                case HTTP -> readOverHttp();
                case SEARCH -> search();
            };
        } catch (QuorateException | StatusRuntimeException failed) {
            throw refused(failed);
        }
    }

    long firstOffsetSince(long millis) {
        return RawFetch.offsetAt(kafka, topic, millis, 7).offset();
    }

    private static Refused refused(Throwable failed) {
        QuorateException typed = failed instanceof QuorateException own ? own : DirectChannels.exception("", failed);
        return new Refused(typed.reason(), typed.getMessage());
    }

    private static byte[] orEmpty(byte[] bytes) {
        return bytes == null ? new byte[0] : bytes;
    }

    private static MemoryRecords kafkaBatch(List<Content> records) {
        return MemoryRecords.withRecords(
                Compression.zstd().build(),
                records.stream()
                        .map(record -> new SimpleRecord(
                                record.millis(),
                                record.key(),
                                record.value(),
                                record.headers().stream()
                                        .map(header -> new RecordHeader(header.name(), header.value()))
                                        .toArray(RecordHeader[]::new)))
                        .toArray(SimpleRecord[]::new));
    }

    private void produce(MemoryRecords batch) throws Refused {
        PartitionProduceResponse result = Produces.produce(kafka, topic, batch);
        if (Produces.errorOf(result) != Errors.NONE) {
            throw new Refused(Produces.errorOf(result).name(), result.errorMessage());
        }
    }

    private List<Content> fetch() {
        List<Content> records = new ArrayList<>();
        for (long end = end(); records.size() < end; ) {
            PartitionData fetched =
                    RawFetch.only(RawFetch.call(kafka, RawFetch.fetch(topic, RawFetch.at(0, records.size()))));
            assertEquals(Errors.NONE, RawFetch.error(fetched));
            RawFetch.records(fetched)
                    .forEach(record -> records.add(new Content(
                            Utils.toNullableArray(record.key()),
                            Utils.toNullableArray(record.value()),
                            Stream.of(record.headers())
                                    .map(header -> new Header(header.key(), header.value()))
                                    .toList(),
                            record.timestamp())));
        }
        return records;
    }

    long end() {
        return cluster.client().admin().tail(topic, 0).highWatermark();
    }

    private static ByteString asOwn(ByteBuffer batch) {
        return ByteString.copyFrom(
                batch.putInt(0, batch.remaining()).putInt(4, 2 << 24).putInt(12, 0));
    }

    private void append(AppendRequest.Builder request) {
        var _ = grpc.append(request.build());
    }

    private void writeInJava(List<Content> records) throws InterruptedException, ExecutionException {
        try (PartitionWriter writer = cluster.client().writer(topic, 0, ProducerConfig.DEFAULT)) {
            writer.append(records.stream()
                            .map(record -> new LogRecord(
                                    Optional.ofNullable(record.key()),
                                    record.value(),
                                    record.headers().stream()
                                            .map(header -> header.value() == null
                                                    ? LogRecord.Header.withoutValue(header.name())
                                                    : new LogRecord.Header(header.name(), header.value()))
                                            .toList(),
                                    record.millis()))
                            .toList())
                    .get();
        }
    }

    private List<Content> readInJava() {
        List<Content> records = new ArrayList<>();
        try (Reader reader = cluster.client().reader(topic, 0, ReaderConfig.fromStart())) {
            while (!reader.isFinished()) {
                reader.poll(Duration.ofSeconds(30))
                        .forEach(record -> records.add(new Content(
                                record.key().orElse(null),
                                record.hasValue() ? record.value() : null,
                                record.headers().stream()
                                        .map(header ->
                                                new Header(header.name(), header.hasValue() ? header.value() : null))
                                        .toList(),
                                record.timestampMillis())));
            }
        }
        return records;
    }

    private static PlainRecords.Builder plain(List<Content> records) {
        PlainRecords.Builder all = PlainRecords.newBuilder();
        for (Content record : records) {
            PlainRecord.Builder plain = all.addRecordsBuilder()
                    .setValue(ByteString.copyFrom(orEmpty(record.value())))
                    .setNoValue(record.value() == null)
                    .setTimestampMs(record.millis());
            Optional.ofNullable(record.key()).map(ByteString::copyFrom).ifPresent(plain::setKey);
            record.headers()
                    .forEach(header -> plain.addHeaders(PlainHeader.newBuilder()
                            .setName(header.name())
                            .setValue(ByteString.copyFrom(orEmpty(header.value())))
                            .setNoValue(header.value() == null)));
        }
        return all;
    }

    private List<ReadResponse> responses(boolean plain) {
        List<ReadResponse> responses = new ArrayList<>();
        grpc.read(ReadRequest.newBuilder()
                        .setTopic(topic)
                        .setOffset(0)
                        .setPlain(plain)
                        .build())
                .forEachRemaining(responses::add);
        return responses;
    }

    private List<Content> readPlain() {
        return responses(true).stream()
                .flatMap(response -> response.getRecordsList().stream())
                .map(record -> new Content(
                        record.hasKey() ? record.getKey().toByteArray() : null,
                        record.getNoValue() ? null : record.getValue().toByteArray(),
                        record.getHeadersList().stream()
                                .map(header -> new Header(
                                        header.getName(),
                                        header.getNoValue()
                                                ? null
                                                : header.getValue().toByteArray()))
                                .toList(),
                        record.getTimestampMs()))
                .toList();
    }

    private List<Content> readVersion1() throws InvalidBatchException {
        List<Content> records = new ArrayList<>();
        for (ReadResponse response : responses(false)) {
            for (ReadBatch batch : response.getBatchesList()) {
                byte[] bytes = batch.getBatch().toByteArray();
                for (RecordCursor record =
                                RecordBatch.of(bytes, 0, bytes.length).cursor();
                        record.next(); ) {
                    records.add(new Content(
                            record.hasKey() ? record.key() : null,
                            record.value(),
                            record.headers().stream()
                                    .map(header -> new Header(header.name(), header.value()))
                                    .toList(),
                            record.timestamp()));
                }
            }
        }
        return records;
    }

    private static String json(List<Content> records) {
        JsonArray all = new JsonArray();
        for (Content record : records) {
            JsonObject json = withValue(record.value());
            if (record.key() != null) {
                json.addProperty("keyBase64", Base64.getEncoder().encodeToString(record.key()));
            }
            json.addProperty("timestampMs", record.millis());
            JsonArray headers = new JsonArray();
            for (Header header : record.headers()) {
                JsonObject named = withValue(header.value());
                named.addProperty("name", header.name());
                headers.add(named);
            }
            json.add("headers", headers);
            all.add(json);
        }
        return "{\"records\": " + all + "}";
    }

    private static JsonObject withValue(byte[] value) {
        JsonObject json = new JsonObject();
        json.addProperty(
                value == null ? "value" : "valueBase64",
                value == null ? null : Base64.getEncoder().encodeToString(value));
        return json;
    }

    private List<Content> readOverHttp() throws Exception {
        List<Content> records = new ArrayList<>();
        // A read that fails after its first record breaks its connection, so each request asks for one record.
        for (long next = 0, end = end(); next < end; next++) {
            records.add(contentOf(http(at("partitions/0/records?maxRecords=1&offset=" + next))));
        }
        return records;
    }

    private List<Content> search() throws Exception {
        List<Content> records = new ArrayList<>();
        String cursor = "";
        for (boolean complete = false; !complete; ) {
            JsonObject page = http(at("search" + cursor));
            if (page.getAsJsonArray("partitions")
                            .get(0)
                            .getAsJsonObject()
                            .get("undecodableRecords")
                            .getAsLong()
                    > 0) {
                throw new Refused("CORRUPT_BATCH", null);
            }
            page.getAsJsonArray("records").forEach(record -> records.add(contentOf(record)));
            cursor = "?cursor=" + page.get("cursor").getAsString();
            complete = page.get("complete").getAsBoolean();
        }
        return records;
    }

    private static Content contentOf(JsonElement json) {
        JsonObject record = json.getAsJsonObject();
        List<JsonElement> headers =
                record.has("headers") ? record.getAsJsonArray("headers").asList() : List.of();
        return new Content(
                bytesOf(record, "key"),
                bytesOf(record, "value"),
                headers.stream()
                        .map(JsonElement::getAsJsonObject)
                        .map(header -> new Header(header.get("name").getAsString(), bytesOf(header, "value")))
                        .toList(),
                record.get("timestampMs").getAsLong());
    }

    private static byte[] bytesOf(JsonObject json, String name) {
        if (json.has(name + "Base64")) {
            return Base64.getDecoder().decode(json.get(name + "Base64").getAsString());
        }
        return json.has(name) && !json.get(name).isJsonNull()
                ? json.get(name).getAsString().getBytes(UTF_8)
                : null;
    }

    private HttpRequest.Builder at(String path) {
        return HttpRequest.newBuilder(cluster.node(1).httpUri().resolve("/v1/topics/" + topic + "/" + path));
    }

    private static JsonObject http(HttpRequest.Builder request) throws IOException, InterruptedException, Refused {
        HttpResponse<String> response = HTTP.send(request.build(), HttpResponse.BodyHandlers.ofString());
        JsonObject answer = JsonParser.parseString(response.body()).getAsJsonObject();
        if (response.statusCode() != 200) {
            throw new Refused(answer.getAsJsonObject("error").get("reason").getAsString(), response.body());
        }
        return answer;
    }
}
