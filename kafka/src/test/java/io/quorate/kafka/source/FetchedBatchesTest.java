/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.source;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.node.api.Refusal;
import io.quorate.node.api.Refusal.Reason;
import io.quorate.node.api.StoredBatch;
import io.quorate.node.links.source.SourceCalls;
import io.quorate.node.links.source.SourceCalls.Partition;
import io.quorate.node.replication.link.LinkStep.Piece;
import io.quorate.raft.log.Payload;
import io.quorate.wire.InvalidBatchException;
import io.quorate.wire.RecordBatch;
import io.quorate.wire.RecordCursor;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.CompressionType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.internals.Crc32C;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("The batches of a source")
class FetchedBatchesTest {
    private static final Partition PARTITION = new Partition("orders", 3);
    private static final int ALL = Integer.MAX_VALUE;

    @Test
    @DisplayName("become exactly the committed records from the offset on, wherever a response begins and ends")
    void committedRecords() throws Exception {
        for (long seed = 0; seed < 300; seed++) {
            SourceLog log = SourceLog.generate(seed);
            Random random = new Random(seed);
            long start = Math.max(0, log.batches.get(random.nextInt(10)).nextOffset() - 1 - random.nextInt(6));
            long end = log.batches.stream()
                    .mapToLong(SourceLog.Batch::nextOffset)
                    .filter(next -> next <= log.stableOffset())
                    .max()
                    .orElse(0);
            Map<Long, String> copied = new TreeMap<>();
            long offset = start;
            while (offset < end) {
                List<Piece> pieces = piecesOf(offset, log.fetch(offset, random.nextInt(2000)));
                assertFalse(pieces.isEmpty(), "seed " + seed + " stalls at " + offset);
                for (Piece piece : pieces) {
                    assertTrue(piece.nextOffset() > offset && piece.nextOffset() <= end, "seed " + seed);
                    assertTrue(
                            log.batches.stream()
                                    .anyMatch(batch ->
                                            batch.nextOffset() == piece.nextOffset() && batch.epoch() == piece.epoch()),
                            "seed " + seed);
                    copied.putAll(recordsOf(piece, offset));
                    offset = piece.nextOffset();
                }
            }
            assertEquals(log.committed(start, end), copied, "seed " + seed);
            assertEquals(List.of(), piecesOf(offset, log.fetch(offset, ALL)), "seed " + seed);
        }
    }

    @Test
    @DisplayName("stay closed if they are whole, so their records keep their bytes")
    void closed() {
        SourceLog log = new SourceLog(1);
        log.add(2, CompressionType.ZSTD, -1, false);
        ByteBuffer batch = log.batches.get(0).bytes();
        batch.put(61, (byte) 0).putInt(17, (int) Crc32C.compute(batch, 21, batch.limit() - 21));

        Payload stored =
                piecesOf(0, log.fetch(0, ALL)).get(0).batch().orElseThrow().payload();

        assertEquals(batch.duplicate().position(61), stored.asReadOnlyBuffer().position(61));
        assertEquals(stored.size(), stored.array().length);
    }

    @Test
    @DisplayName("end before a flipped bit, and are refused if it is in the first one")
    void flippedBits() {
        for (long seed = 0; seed < 300; seed++) {
            SourceLog log = SourceLog.generate(seed);
            Random random = new Random(seed);
            List.of(0L, 1L, 2L).forEach(producer -> log.end(producer, true));
            int index = 1 + random.nextInt(20);
            ByteBuffer victim = log.batches.get(index).bytes();
            int at = random.nextInt(17, victim.limit());
            victim.put(at, (byte) (victim.get(at) ^ (1 << random.nextInt(8))));
            long before = log.batches.get(index - 1).nextOffset();

            List<Piece> pieces = piecesOf(0, log.fetch(0, ALL));

            assertEquals(before, pieces.get(pieces.size() - 1).nextOffset(), "seed " + seed);
            assertEquals(
                    Reason.CORRUPT_BATCH,
                    refusalOf(before, log.fetch(before, ALL)).reason(),
                    "seed " + seed);
        }
    }

    @Test
    @DisplayName("are stored or refused, whatever bytes lie under a valid checksum")
    void malformed() {
        int refused = 0;
        for (long seed = 0; seed < 3000; seed++) {
            Random random = new Random(seed);
            SourceLog log = new SourceLog(seed);
            log.add(2, CompressionType.forId(random.nextInt(5)), -1, true);
            log.end(0, false);
            ByteBuffer victim = log.batches.get(random.nextInt(2)).bytes();
            victim.put(random.nextInt(8, victim.limit()), (byte) random.nextInt());
            victim.putInt(17, (int) Crc32C.compute(victim, 21, victim.limit() - 21));
            try {
                piecesOf(0, log.fetch(0, ALL));
            } catch (RefusedException refusal) {
                assertNotEquals(
                        Reason.SOURCE_UNAVAILABLE,
                        RefusedException.refusalOf(refusal).reason());
                refused++;
            }
        }
        assertTrue(refused > 100, "only " + refused + " were refused");
    }

    @Test
    @DisplayName("are all refused if their offsets go backwards, because no checksum tells which one is wrong")
    void backwards() {
        for (int magic = 0; magic <= 2; magic++) {
            for (long overlap : List.of(1L, 2L, 50L)) {
                SourceLog log = new SourceLog(magic);
                log.nextOffset = 100;
                log.add(2, CompressionType.NONE, -1, false);
                log.nextOffset -= overlap;
                SimpleRecord record = new SimpleRecord(SourceLog.TIME, new byte[1]);
                log.add(
                        MemoryRecords.withRecords(
                                (byte) magic,
                                log.nextOffset,
                                Compression.gzip().build(),
                                TimestampType.CREATE_TIME,
                                record,
                                record,
                                record),
                        200);

                Refusal refusal = refusalOf(100, log.fetch(100, ALL));

                assertEquals(Reason.CORRUPT_BATCH, refusal.reason());
                assertTrue(refusal.message().contains("follows offset"), refusal.message());
            }
        }
    }

    @Test
    @DisplayName("end before one above the limit, which is refused when it comes first")
    void tooLarge() {
        SourceLog log = new SourceLog(1);
        log.add(2, CompressionType.NONE, -1, false);
        long before = log.nextOffset;
        log.add(
                MemoryRecords.withRecords(
                        before, Compression.NONE, new SimpleRecord(new byte[SourceCalls.MAX_BATCH_BYTES])),
                1);

        assertEquals(1, piecesOf(0, log.fetch(0, ALL)).size());
        assertEquals(
                Reason.RECORD_TOO_LARGE,
                refusalOf(before, log.fetch(before, ALL)).reason());
    }

    @Test
    @DisplayName("are refused if they must be opened, and expand beyond the limit")
    void bombs() {
        SimpleRecord large = new SimpleRecord(SourceLog.TIME, new byte[9 << 20]);
        for (int magic = 0; magic <= 2; magic++) {
            for (int codec = 1; codec <= (magic == 2 ? 4 : 3); codec++) {
                SourceLog log = new SourceLog(1);
                log.add(
                        MemoryRecords.withRecords(
                                (byte) magic,
                                0,
                                Compression.of(CompressionType.forId(codec)).build(),
                                TimestampType.CREATE_TIME,
                                large,
                                large),
                        2);

                Refusal refusal = refusalOf(1, log.fetch(1, ALL));

                assertTrue(refusal.message().contains("cannot be decompressed"), refusal.message());
            }
        }
    }

    @Test
    @DisplayName("are opened only up to a budget for the whole response")
    void budget() {
        SourceLog log = new SourceLog(1);
        SimpleRecord large = new SimpleRecord(SourceLog.TIME, new byte[FetchedBatches.MAX_OPENED_BYTES / 4]);
        for (int i = 0; i < 6; i++) {
            log.add(
                    MemoryRecords.withRecords((byte) 1, i, Compression.lz4().build(), TimestampType.CREATE_TIME, large),
                    1);
        }
        FetchedBatches response = new FetchedBatches();

        assertEquals(4, response.piecesOf(PARTITION, 0, log.fetch(0, ALL)).size());
        assertEquals(
                0,
                response.piecesOf(new Partition("orders", 4), 0, log.fetch(0, ALL))
                        .size());
        assertEquals(2, piecesOf(4, log.fetch(4, ALL)).size());
    }

    private static List<Piece> piecesOf(long offset, PartitionData fetched) {
        return new FetchedBatches().piecesOf(PARTITION, offset, fetched);
    }

    private static Refusal refusalOf(long offset, PartitionData fetched) {
        return RefusedException.refusalOf(assertThrows(RefusedException.class, () -> piecesOf(offset, fetched)));
    }

    /** Reads as a node does, and checks the promises of a stored batch. */
    private static Map<Long, String> recordsOf(Piece piece, long fromOffset) throws InvalidBatchException {
        TreeMap<Long, String> records = new TreeMap<>();
        if (piece.batch().isEmpty()) {
            return records;
        }
        StoredBatch stored = piece.batch().get();
        RecordBatch batch = stored.open();
        for (RecordCursor record = batch.cursor(); record.next(); ) {
            long own = record.hasTimestamp() ? record.timestamp() : -1;
            records.put(
                    record.offset(),
                    SourceLog.show(
                            stored.appendTimeMillis() == 0 ? own : stored.appendTimeMillis(),
                            record.hasKey() ? record.key() : null,
                            record.hasValue() ? record.value() : null,
                            record.headers().stream()
                                    .map(header ->
                                            header.name() + Arrays.toString(header.hasValue() ? header.value() : null))
                                    .collect(Collectors.joining())));
        }
        assertEquals(0, batch.header().producerId());
        assertEquals(
                List.of(stored.baseOffset(), stored.nextOffset() - 1), List.of(records.firstKey(), records.lastKey()));
        assertEquals(stored.recordCount(), records.size());
        assertTrue(stored.baseOffset() >= fromOffset && stored.nextOffset() <= piece.nextOffset());
        return records;
    }
}
