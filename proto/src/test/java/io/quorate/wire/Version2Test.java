/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.wire;

import static io.quorate.wire.Batches.TIME;
import static io.quorate.wire.Batches.bytes;
import static io.quorate.wire.Batches.hex;
import static io.quorate.wire.Batches.open;
import static io.quorate.wire.Batches.read;
import static io.quorate.wire.Batches.sample;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

@DisplayName("A batch of version 2")
class Version2Test {
    @Test
    @DisplayName("has the bytes of the example in docs/internals/record-batch.md")
    void example() throws IOException {
        RecordBatchBuilder builder = RecordBatchBuilder.version2(0, BatchCompressor.NONE);
        builder.append(TIME, bytes("k"), bytes("aéb"));
        builder.append(TIME + 2_000, null, null, List.of(new RecordHeader("x", hex("010203"))));

        String documented =
                Files.readString(Path.of("../docs/internals/record-batch.md")).split("```(text)?", -1)[1];

        assertEquals(
                documented.replaceAll("  .*|\\s", ""),
                HexFormat.of().formatHex(builder.build(0x0123456789abcdefL, 2, 100)));
    }

    @ParameterizedTest
    @EnumSource(Compression.class)
    @DisplayName("that is stored stays readable, whichever version its codec's library has")
    void fixture(Compression compression) throws IOException, InvalidBatchException {
        byte[] stored =
                Files.readAllBytes(Path.of("src/test/resources/fixtures/version-2", compression.label() + ".batch"));

        assertEquals(compression, open(stored).header().compression());
        assertEquals(read(sample(Compression.NONE, 30).build(7, 2, 100)), read(stored));
    }

    @ParameterizedTest
    @CsvSource({"-1, 0, 0", "-9223372036854775808, 0, 0", "7, 32768, 0", "7, 0, 2147483648"})
    @DisplayName("is not built with a producer id, epoch or sequence that it would cut")
    void narrowFields(long producerId, int epoch, long sequence) {
        RecordBatchBuilder builder = sample(Compression.NONE, 1);

        assertFalse(BatchHeader.fitsVersion2(producerId, epoch, sequence));
        assertThrows(IllegalArgumentException.class, () -> builder.build(producerId, epoch, sequence));
    }

    @ParameterizedTest(name = "{0} near {1} is {2}")
    @CsvSource({
        "5, 9, 5",
        "2147483647, 0, 2147483647",
        "0, 2147483648, 2147483648",
        "2147483640, 2147483650, 2147483640",
        "3, 2147483640, 2147483651",
        "1, 4294967299, 4294967297"
    })
    @DisplayName("has its sequence widened to the nearest one; version 1 keeps its own")
    void widening(long carried, long expected, long full) {
        assertEquals(
                full,
                new BatchHeader(99, 0, 1, 7, 0, carried, 0, 0, 2)
                        .widenedNear(expected)
                        .baseSequence());
        assertEquals(
                carried,
                new BatchHeader(99, 0, 1, 7, 0, carried, 0, 0)
                        .widenedNear(expected)
                        .baseSequence());
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 63, 64, 8_192, 1 << 20})
    @DisplayName("has the predicted size, within the bound that holds for both versions")
    void sizes(int length) {
        byte[] field = new byte[length];
        List<RecordHeader> headers = List.of(new RecordHeader("€", field));
        RecordBatchBuilder builder = RecordBatchBuilder.version2(0, BatchCompressor.NONE);

        builder.append(TIME, field, field, headers);

        assertEquals(RecordBatchBuilder.batchBytes(2, field, field, headers), builder.sizeBytes());
        assertTrue(
                builder.sizeBytes() <= BatchHeader.BYTES + RecordBatchBuilder.maxRecordBytes(length, length, headers));
    }

    @Test
    @DisplayName("keeps its compressed records when it is built again for another producer")
    void rebuilt() throws InvalidBatchException {
        RecordBatchBuilder builder = sample(Compression.ZSTD, 100);
        ByteString first = builder.buildView(7, 0, 50);

        byte[] second = builder.rebuildView(8, 1, 0).toByteArray();

        assertEquals(7, open(first.toByteArray()).header().producerId());
        assertEquals(8, open(second).header().producerId());
        assertEquals(read(first.toByteArray()), read(second));
    }

    @ParameterizedTest
    @CsvSource({"0, 1", "0, 1000", "123, 1000", "499, 1000", "500, 1000", "0, 2147483647"})
    @DisplayName("is rewritten as adjoining pieces of version 1 within a size limit, with its null values marked")
    void pieces(int fromIndex, int maxBytes) throws InvalidBatchException {
        byte[] batch = sample(Compression.LZ4, 500).build(7, 2, 100);
        Version1Pieces pieces = new Version1Pieces(open(batch), fromIndex, maxBytes);

        List<String> records = new ArrayList<>();
        for (Version1Pieces.Piece piece = pieces.next(); piece != null; piece = pieces.next()) {
            BatchHeader header = open(piece.bytes().toByteArray()).header();
            assertEquals(1, header.version());
            assertEquals(fromIndex + records.size(), piece.firstIndex());
            assertEquals(100 + piece.firstIndex(), header.baseSequence());
            assertTrue(header.sizeBytes() <= maxBytes || piece.recordCount() == 1);
            records.addAll(read(piece.bytes().toByteArray()));
        }

        records.replaceAll(record -> record.replaceAll("'' (\\[.*?)(, )?quorate.null=''", "null $1"));
        assertEquals(read(batch).subList(fromIndex, 500), records);
    }

    @Test
    @DisplayName("is needed for a null value")
    void nullValue() {
        RecordBatchBuilder version1 = new RecordBatchBuilder(0);

        assertThrows(IllegalArgumentException.class, () -> version1.append(TIME, null, null));
    }
}
