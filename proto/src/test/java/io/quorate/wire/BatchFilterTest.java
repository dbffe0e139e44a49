/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.wire;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Collections;
import java.util.List;
import java.util.stream.LongStream;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.MutableRecordBatch;
import org.apache.kafka.common.record.internal.Record;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

@DisplayName("A batch that is rewritten with some of its records")
class BatchFilterTest {
    private static final long BASE = 1_000;

    private static List<BatchFilter.Piece> keep(byte[] batch, BitSet indexes) throws InvalidBatchException {
        return BatchFilter.keep(RecordBatch.at(BASE, 0, batch, 0, batch.length), indexes);
    }

    private static BitSet indexes(int... indexes) {
        BitSet set = new BitSet();
        Arrays.stream(indexes).forEach(set::set);
        return set;
    }

    private static RecordBatch open(BatchFilter.Piece piece) throws InvalidBatchException {
        int holes = (int) (piece.nextOffset() - piece.baseOffset() - piece.recordCount());
        return RecordBatch.at(
                piece.baseOffset(),
                holes,
                piece.bytes().array(),
                0,
                piece.bytes().limit());
    }

    private static List<Long> offsets(List<BatchFilter.Piece> pieces) throws InvalidBatchException {
        List<Long> offsets = new ArrayList<>();
        for (BatchFilter.Piece piece : pieces) {
            for (RecordCursor record = open(piece).cursor(); record.next(); ) {
                offsets.add(record.offset());
            }
        }
        return offsets;
    }

    private static MutableRecordBatch forKafka(BatchFilter.Piece piece) {
        ByteBuffer bytes = ByteBuffer.wrap(
                Arrays.copyOf(piece.bytes().array(), piece.bytes().limit()));
        MutableRecordBatch batch = MemoryRecords.readableRecords(bytes.putLong(0, piece.baseOffset()))
                .batches()
                .iterator()
                .next();
        batch.ensureValid();
        return batch;
    }

    private static List<String> readByKafka(BatchFilter.Piece piece) {
        List<String> records = new ArrayList<>();
        for (Record record : forKafka(piece)) {
            List<RecordHeader> headers = Arrays.stream(record.headers())
                    .map(header -> new RecordHeader(header.key(), header.value()))
                    .toList();
            records.add(record.offset() + " "
                    + Batches.show(record.timestamp(), bytes(record.key()), bytes(record.value()), headers));
        }
        return records;
    }

    private static byte[] bytes(ByteBuffer buffer) {
        return buffer == null ? null : org.apache.kafka.common.utils.Utils.toArray(buffer);
    }

    private static List<String> expected(byte[] batch, BitSet kept) throws InvalidBatchException {
        List<String> all = Batches.read(batch);
        return kept.stream()
                .mapToObj(index -> (BASE + index) + " " + all.get(index))
                .toList();
    }

    @ParameterizedTest
    @EnumSource(Compression.class)
    @DisplayName("keeps its codec and producer, and Kafka's library reads the records at their offsets")
    void eachCodec(Compression codec) throws Exception {
        byte[] batch = Batches.sample(codec, 200).build(7, 3, Integer.MAX_VALUE - 1);
        BitSet kept = indexes(3, 6, 7, 11, 150);

        BatchFilter.Piece piece = keep(batch, kept).get(0);

        assertEquals(expected(batch, kept), readByKafka(piece));
        assertEquals(codec, open(piece).header().compression());
        MutableRecordBatch kafkas = forKafka(piece);
        assertEquals(BASE + 151, kafkas.nextOffset());
        assertEquals(Batches.TIME + 150, kafkas.maxTimestamp());
        assertEquals(List.of(7L, 1L), List.of(kafkas.producerId(), (long) kafkas.baseSequence()));
    }

    @Test
    @DisplayName("goes from version 1 to version 2, and loses a producer that version 2 cannot hold")
    void version1() throws Exception {
        RecordBatchBuilder builder = new RecordBatchBuilder(0);
        // From 64 bytes on, a length of version 2 needs one more byte.
        byte[] field = Batches.bytes("x".repeat(100));
        for (int i = 0; i < 4; i++) {
            builder.append(
                    50 - i,
                    i == 1 ? null : field,
                    field,
                    Collections.nCopies(40 * i, new RecordHeader("n".repeat(64), field)));
        }
        byte[] batch = builder.build(-5, 70_000, 1L << 40);

        BatchFilter.Piece piece = keep(batch, indexes(0, 1, 3)).get(0);

        assertEquals(expected(batch, indexes(0, 1, 3)), readByKafka(piece));
        assertEquals(0, open(piece).header().producerId());
    }

    @Test
    @DisplayName("gets its offsets by counting, if the producer's deltas are all 0, and keeps a missing timestamp")
    void producersDeltasAreIgnored() throws Exception {
        // Each record has a timestamp of -1, the key "k", no value, and a header without a value.
        byte[] batch = Batches.around(Compression.NONE, 3, Batches.hex("14 00 05 00 02 6b 01 02 02 68 01".repeat(3)));

        List<BatchFilter.Piece> pieces = keep(batch, indexes(0, 2));

        assertEquals(List.of(BASE, BASE + 2), offsets(pieces));
        Record first = forKafka(pieces.get(0)).iterator().next();
        assertEquals(-1, first.timestamp());
        assertNull(first.headers()[0].value());
    }

    @Test
    @DisplayName("is split if its real offset deltas make it expand beyond the limit")
    void splitAtTheLimit() throws Exception {
        int count = RecordBatch.MAX_UNCOMPRESSED_BYTES / 64;
        byte[] record = Arrays.copyOf(Batches.hex("7e 00 00 00 01 72"), 64);
        ByteBuffer records = ByteBuffer.allocate(count * record.length);
        while (records.hasRemaining()) {
            records.put(record);
        }
        BoundedBytes compressed = new BoundedBytes(0, RecordBatch.MAX_BYTES);
        Codecs.of(Compression.LZ4).compress(records.array(), 0, records.limit(), compressed);
        BitSet kept = new BitSet();
        kept.set(1, count);

        List<BatchFilter.Piece> pieces = keep(
                Batches.around(Compression.LZ4, count, Arrays.copyOf(compressed.array(), compressed.size())), kept);

        assertEquals(LongStream.range(BASE + 1, BASE + count).boxed().toList(), offsets(pieces));
        assertTrue(pieces.stream().allMatch(piece -> piece.bytes().limit() <= 512 << 10));
    }
}
