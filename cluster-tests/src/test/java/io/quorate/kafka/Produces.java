/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.client.Reader;
import io.quorate.client.ReaderConfig;
import io.quorate.client.ReceivedRecord;
import io.quorate.testkit.TestCluster;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.Consumer;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;

/** Builds Produce requests with Kafka's own encoder, and reads what a partition has stored. */
final class Produces {
    /** The newest version that names topics. */
    static final int BY_NAME = 12;

    static final int BY_ID = 13;

    private Produces() {}

    /** A batch without a producer id. */
    static MemoryRecords plain(String... values) {
        return MemoryRecords.withRecords(Compression.NONE, recordsOf(values));
    }

    static MemoryRecords numbered(long producerId, int epoch, int sequence, String... values) {
        return MemoryRecords.withIdempotentRecords(
                Compression.NONE, producerId, (short) epoch, sequence, recordsOf(values));
    }

    /** Changes the bytes of a batch, and gives it the checksum that fits them. */
    static MemoryRecords forged(MemoryRecords batch, Consumer<ByteBuffer> change) {
        ByteBuffer bytes = batch.buffer();
        change.accept(bytes);
        CRC32C crc = new CRC32C();
        crc.update(bytes.duplicate().position(21));
        return MemoryRecords.readableRecords(bytes.putInt(17, (int) crc.getValue()));
    }

    private static SimpleRecord[] recordsOf(String... values) {
        return Stream.of(values)
                .map(value -> new SimpleRecord(1_000, value.getBytes(UTF_8)))
                .toArray(SimpleRecord[]::new);
    }

    /** All batches go to partition 0. */
    static ProduceRequestData request(String topic, MemoryRecords... batches) {
        return request(new TopicProduceData().setName(topic), batches);
    }

    static ProduceRequestData request(TopicProduceData topic, MemoryRecords... batches) {
        for (MemoryRecords batch : batches) {
            topic.partitionData().add(new PartitionProduceData().setRecords(batch));
        }
        ProduceRequestData request =
                new ProduceRequestData().setAcks((short) -1).setTimeoutMs(30_000);
        request.topicData().add(topic);
        return request;
    }

    static PartitionProduceResponse produce(RawClient client, String topic, MemoryRecords batch) {
        return produce(client, request(topic, batch), BY_NAME);
    }

    static PartitionProduceResponse produce(RawClient client, ProduceRequestData request, int version) {
        client.send(request, version);
        return results(client).get(0);
    }

    /** Receives the next response. */
    static List<PartitionProduceResponse> results(RawClient client) {
        return results(client.receive(ProduceResponseData.class));
    }

    static List<PartitionProduceResponse> results(ProduceResponseData response) {
        return response.responses().stream()
                .flatMap(topic -> topic.partitionResponses().stream())
                .toList();
    }

    static Errors errorOf(PartitionProduceResponse result) {
        return Errors.forCode(result.errorCode());
    }

    static Uuid idOf(RawClient client, String topic) {
        MetadataRequestData request =
                new MetadataRequestData().setTopics(List.of(new MetadataRequestTopic().setName(topic)));
        return client.call(request, 12, MetadataResponseData.class)
                .topics()
                .find(topic)
                .topicId();
    }

    /** The values in partition 0, as Quorate's own client reads them. */
    static List<String> stored(TestCluster cluster, String topic) {
        List<String> values = new ArrayList<>();
        try (Reader reader = cluster.client()
                .reader(topic, 0, new ReaderConfig(ReaderConfig.Position.offset(0), OptionalLong.empty(), 0, false))) {
            while (!reader.isFinished()) {
                for (ReceivedRecord record : reader.poll(Duration.ofSeconds(10))) {
                    values.add(new String(record.value(), UTF_8));
                }
            }
        }
        return values;
    }
}
