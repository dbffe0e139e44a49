/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.wire;

import static io.quorate.wire.Batches.TIME;
import static io.quorate.wire.Batches.bytes;
import static io.quorate.wire.Batches.open;
import static io.quorate.wire.Batches.read;
import static io.quorate.wire.Batches.sample;
import static io.quorate.wire.Batches.show;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.MutableRecordBatch;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

@DisplayName("A batch of version 2 and Kafka's own client")
class KafkaLayoutTest {
    /** Enough for several blocks of every codec. */
    private static final int COUNT = 3_000;

    @ParameterizedTest
    @EnumSource(Compression.class)
    @DisplayName("Kafka reads our batch once it has a base offset")
    void toKafka(Compression compression) throws InvalidBatchException {
        byte[] ours = sample(compression, COUNT).build(Long.MAX_VALUE, Short.MAX_VALUE, Integer.MAX_VALUE);

        MutableRecordBatch theirs = asKafka(ours, 500);

        theirs.ensureValid();
        assertEquals(compression.label(), theirs.compressionType().name);
        assertEquals(Long.MAX_VALUE, theirs.producerId());
        assertEquals(Short.MAX_VALUE, theirs.producerEpoch());
        assertEquals(Integer.MAX_VALUE, theirs.baseSequence());
        assertEquals(500 + COUNT, theirs.nextOffset());
        List<String> records = new ArrayList<>();
        theirs.forEach(record -> {
            assertEquals(500 + records.size(), record.offset());
            List<RecordHeader> headers = Arrays.stream(record.headers())
                    .map(header -> new RecordHeader(header.key(), header.value()))
                    .toList();
            records.add(show(record.timestamp(), toArray(record.key()), toArray(record.value()), headers));
        });
        assertEquals(read(ours), records);
    }

    @ParameterizedTest
    @EnumSource(Compression.class)
    @DisplayName("we read Kafka's batch once it has our size and version")
    void fromKafka(Compression compression) throws InvalidBatchException {
        byte[] original = sample(Compression.NONE, COUNT).build(7, 2, 100);

        byte[] theirs =
                asOurs(MemoryRecords.withIdempotentRecords(codec(compression), 7, (short) 2, 100, simple(original)));

        assertEquals(
                new BatchHeader(theirs.length, compression.id, COUNT, 7, 2, 100, TIME, TIME + COUNT - 2, 2),
                open(theirs).header());
        assertEquals(read(original), read(theirs));
        assertEquals(original.length, open(theirs).uncompressedBytes());
    }

    @Test
    @DisplayName("both write the same bytes without compression")
    void sameBytes() {
        byte[] ours = sample(Compression.NONE, COUNT).build(0, 0, 0);

        assertArrayEquals(asOurs(MemoryRecords.withRecords(codec(Compression.NONE), simple(ours))), ours);
    }

    @Test
    @DisplayName("a missing producer and timestamp are read as 0, and a header's null value as empty")
    void absent() throws InvalidBatchException {
        Header[] headers =
                new RecordHeaders().add("a", null).add("b", bytes("x")).toArray();

        byte[] theirs = asOurs(
                MemoryRecords.withRecords(codec(Compression.NONE), new SimpleRecord(-1, bytes("k"), null, headers)));

        assertEquals(0, open(theirs).header().producerId());
        assertEquals(List.of("0 'k' null [a='', b='x']"), read(theirs));
    }

    private static org.apache.kafka.common.compress.Compression codec(Compression compression) {
        return org.apache.kafka.common.compress.Compression.of(compression.label())
                .build();
    }

    private static SimpleRecord[] simple(byte[] batch) {
        List<SimpleRecord> records = new ArrayList<>();
        asKafka(batch, 0).forEach(record -> records.add(new SimpleRecord(record)));
        return records.toArray(SimpleRecord[]::new);
    }

    private static MutableRecordBatch asKafka(byte[] batch, long baseOffset) {
        return MemoryRecords.readableRecords(ByteBuffer.wrap(batch.clone()).putLong(0, baseOffset))
                .batches()
                .iterator()
                .next();
    }

    private static byte[] asOurs(MemoryRecords records) {
        byte[] batch = toArray(records.buffer());
        ByteBuffer.wrap(batch)
                .putInt(0, batch.length)
                .put(4, BatchHeader.VERSION_2)
                .putInt(12, 0);
        return batch;
    }

    private static byte[] toArray(ByteBuffer buffer) {
        return buffer == null ? null : ByteString.copyFrom(buffer).toByteArray();
    }
}
