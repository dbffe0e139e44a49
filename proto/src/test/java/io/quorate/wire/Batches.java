/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.wire;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;

/** Makes batches of version 2 for tests, valid or not, and shows their records as text. */
final class Batches {
    static final long TIME = 1_700_000_000_000L;

    private Batches() {}

    /** Compressible records, among them null and empty keys and values, headers, and timestamps that go back. */
    static RecordBatchBuilder sample(Compression compression, int count) {
        RecordBatchBuilder builder = RecordBatchBuilder.version2(0, new BatchCompressor(compression));
        for (int i = 0; i < count; i++) {
            builder.append(
                    TIME + (i % 2 == 0 ? i : -i),
                    i % 3 == 0 ? null : bytes("k".repeat(i % 4)),
                    i % 7 == 6 ? null : bytes("GET /größe 200 ".repeat(i % 9)),
                    i % 5 == 1
                            ? List.of(new RecordHeader("é", bytes("h".repeat(i % 90))), new RecordHeader("", bytes("")))
                            : List.of());
        }
        return builder;
    }

    /** A batch with a correct header and checksum around any bytes. */
    static byte[] around(Compression compression, int count, byte[] records) {
        byte[] batch = new byte[Version2Header.BYTES + records.length];
        System.arraycopy(records, 0, batch, Version2Header.BYTES, records.length);
        new BatchHeader(batch.length, compression.id, count, 7, 0, 0, 2, 2, BatchHeader.VERSION_2).write(batch, 0);
        return batch;
    }

    static byte[] recordsOf(byte[] batch) {
        return Arrays.copyOfRange(batch, Version2Header.BYTES, batch.length);
    }

    static byte[] withChecksum(byte[] batch) {
        BatchChecksum.write(ByteBuffer.wrap(batch), 17);
        return batch;
    }

    /** Opens the batch in the middle of a larger array, as it is in a message. */
    static RecordBatch open(byte[] batch) throws InvalidBatchException {
        byte[] message = new byte[batch.length + 6];
        System.arraycopy(batch, 0, message, 3, batch.length);
        return RecordBatch.of(message, 3, batch.length);
    }

    static List<String> read(byte[] batch) throws InvalidBatchException {
        List<String> records = new ArrayList<>();
        for (RecordCursor cursor = open(batch).cursor(); cursor.next(); ) {
            records.add(show(
                    cursor.timestamp(),
                    cursor.hasKey() ? cursor.key() : null,
                    cursor.hasValue() ? cursor.value() : null,
                    cursor.headers()));
        }
        return records;
    }

    static String show(long timestamp, byte[] key, byte[] value, List<RecordHeader> headers) {
        return timestamp + " " + text(key) + " " + text(value) + " "
                + headers.stream()
                        .map(header -> header.name() + "=" + text(header.value()))
                        .toList();
    }

    private static String text(byte[] bytes) {
        return bytes == null ? "null" : "'" + new String(bytes, UTF_8) + "'";
    }

    static byte[] bytes(String text) {
        return text.getBytes(UTF_8);
    }

    static byte[] hex(String digits) {
        return HexFormat.of().parseHex(digits.replaceAll("\\s", ""));
    }
}
