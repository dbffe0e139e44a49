/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.sweep;

import io.quorate.node.api.StoredBatch;
import io.quorate.raft.log.Payload;
import io.quorate.wire.BatchCompressor;
import io.quorate.wire.Compression;
import io.quorate.wire.InvalidBatchException;
import io.quorate.wire.RecordBatchBuilder;
import io.quorate.wire.RecordCursor;
import io.quorate.wire.RecordHeader;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.NavigableMap;
import java.util.Random;
import java.util.TreeMap;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/** A log of batches in all formats, and its records as a model sees them. */
final class History implements PackStep.Source {
    /** @param content everything else that a reader can see of the record */
    record Item(long offset, @Nullable String key, boolean isTombstone, boolean isUndecodable, String content) {}

    private final NavigableMap<Long, StoredBatch> batches = new TreeMap<>();
    private final List<Item> items = new ArrayList<>();
    private long endOffset;

    long endOffset() {
        return endOffset;
    }

    List<Item> items() {
        return items;
    }

    Collection<StoredBatch> batches() {
        return batches.values();
    }

    /** Appends one batch. Its records are written as {@code key=value}, as {@code key} for a tombstone, or as {@code =value}. */
    History append(String... records) {
        RecordBatchBuilder batch = RecordBatchBuilder.version2(0, BatchCompressor.NONE);
        for (String record : records) {
            String[] parts = record.split("=", -1);
            batch.append(
                    7,
                    parts[0].isEmpty() ? null : bytes(parts[0]),
                    parts.length == 1 ? null : bytes(parts[1]),
                    List.of());
        }
        return append(batch.build(0, 0, 0), records.length, 1_000 + endOffset);
    }

    /** Appends a batch whose header and checksum are right, and whose second record is malformed. */
    History appendUndecodable(String key) {
        RecordBatchBuilder builder = RecordBatchBuilder.version2(0, BatchCompressor.NONE);
        builder.append(7, bytes(key), bytes("before the fault"), List.of());
        builder.append(7, bytes(key), bytes("faulty"), List.of());
        byte[] batch = builder.build(0, 0, 0);
        batch[batch.length - 1] = 2;
        CRC32C crc = new CRC32C();
        crc.update(batch, 21, batch.length - 21);
        ByteBuffer.wrap(batch).putInt(17, (int) crc.getValue());
        return append(batch, 2, 1_000 + endOffset);
    }

    void appendRandom(Random random, int keys) {
        boolean isVersion1 = random.nextInt(5) == 0;
        Compression codec = List.of(Compression.values()).get(random.nextInt(Compression.values().length));
        RecordBatchBuilder batch =
                isVersion1 ? new RecordBatchBuilder(0) : RecordBatchBuilder.version2(0, new BatchCompressor(codec));
        int count = 1 + random.nextInt(random.nextBoolean() ? 3 : 25);
        for (int i = 0; i < count; i++) {
            batch.append(
                    random.nextInt(100_000),
                    random.nextInt(30) == 0 ? null : bytes(key(random.nextInt(keys))),
                    !isVersion1 && random.nextInt(5) == 0 ? null : bytes((endOffset + " ").repeat(random.nextInt(120))),
                    random.nextInt(4) == 0 ? List.of(new RecordHeader("h", bytes("v" + i))) : List.of());
        }
        // A leader with a wrong clock puts times out of order.
        append(batch.build(random.nextInt(3), 0, endOffset), count, 10 * endOffset + random.nextInt(300));
    }

    /** One of the keys is empty. */
    static String key(int number) {
        return number == 0 ? "" : "k" + number;
    }

    private History append(byte[] batch, int count, long appendMillis) {
        StoredBatch stored = new StoredBatch(
                endOffset, endOffset + count, count, 1 + endOffset / 50, appendMillis, Payload.wrap(batch));
        batches.put(endOffset, stored);
        items.addAll(itemsOf(stored));
        endOffset += count;
        return this;
    }

    @Override
    public List<StoredBatch> read(long offset, int maxBytes) {
        return batches.tailMap(batches.floorKey(offset)).values().stream()
                .limit(1 + maxBytes / 1_000)
                .toList();
    }

    /** An undecodable batch is one item, at its last offset. */
    @SuppressWarnings("MixedMutabilityReturnType")
    static List<Item> itemsOf(StoredBatch batch) {
        List<Item> items = new ArrayList<>();
        try {
            for (RecordCursor record = batch.open().cursor(); record.next(); ) {
                items.add(new Item(
                        record.offset(),
                        record.hasKey() ? text(record.key()) : null,
                        record.hasKey() && !record.hasValue(),
                        false,
                        text(record.value()) + " " + record.timestamp() + " " + batch.generation() + " "
                                + batch.appendTimeMillis()
                                + record.headers().stream()
                                        .map(header -> header.name() + text(header.value()))
                                        .toList()));
            }
            return items;
        } catch (InvalidBatchException malformed) {
            return List.of(new Item(
                    batch.nextOffset() - 1,
                    null,
                    false,
                    true,
                    text(batch.payload().toByteArray())));
        }
    }

    static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.ISO_8859_1);
    }

    private static String text(byte[] bytes) {
        return new String(bytes, StandardCharsets.ISO_8859_1);
    }
}
