/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.wire;

import static io.quorate.wire.Batches.around;
import static io.quorate.wire.Batches.hex;
import static io.quorate.wire.Batches.open;
import static io.quorate.wire.Batches.read;
import static io.quorate.wire.Batches.recordsOf;
import static io.quorate.wire.Batches.sample;
import static io.quorate.wire.Batches.withChecksum;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.management.ThreadMXBean;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Random;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

@DisplayName("An invalid batch of version 2")
class HostileVersion2Test {
    private static final String RECORD = "0c 00 00 00 01 01 00";

    @ParameterizedTest
    @EnumSource(Compression.class)
    @DisplayName("is refused by a server if any one bit is flipped")
    void flippedBits(Compression compression) {
        byte[] batch = sample(compression, 20).build(7, 0, 0);
        for (int bit = 0; bit < 8 * batch.length; bit++) {
            byte[] damaged = batch.clone();
            damaged[bit / 8] ^= (byte) (1 << (bit % 8));

            assertThrows(InvalidBatchException.class, () -> BatchHeader.verify(damaged, 0, damaged.length));
        }
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource(delimiter = '|', textBlock = """
            attributes 5        | 21 | 0005
            attributes 8        | 21 | 0008
            attributes 16       | 21 | 0010
            attributes 32       | 21 | 0020
            last offset delta 1 | 23 | 00000001
            base -2             | 27 | fffffffffffffffe
            latest -2           | 35 | fffffffffffffffe
            producer id 0       | 43 | 0000000000000000
            producer id -2      | 43 | fffffffffffffffe
            epoch -1            | 51 | ffff
            sequence -1         | 53 | ffffffff
            0 records           | 57 | 00000000
            2 records           | 57 | 00000002
            """)
    @DisplayName("is refused by a server, in spite of a correct checksum, for")
    void header(String named, int at, String field) {
        byte[] batch = around(Compression.NONE, 1, hex(RECORD));
        ByteBuffer.wrap(batch).put(at, hex(field));
        withChecksum(batch);

        assertRefused(named, () -> BatchHeader.verify(batch, 0, batch.length));
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource(delimiter = '|', textBlock = """
            body has -1 bytes         | 01 00 00 00 01 01 00
            body has 7 bytes          | 0e 00 00 00 01 01 00
            timestamp                 | 0c 00 07 00 01 01 00
            key has -2 bytes          | 0c 00 00 00 03 01 00
            value has -2 bytes        | 0c 00 00 00 01 03 00
            value has 2147483647      | 14 00 00 00 01 fe ff ff ff 0f 00
            -1 headers                | 0c 00 00 00 01 01 01
            100001 headers            | 10 00 00 00 01 01 c2 9a 0c
            header name has -1 bytes  | 10 00 00 00 01 01 02 01 00
            header value has -2 bytes | 10 00 00 00 01 01 02 00 03
            follow the last record    | 0c 00 00 00 01 01 00 00
            """)
    @DisplayName("is refused by a reader for")
    void records(String named, String record) {
        assertRefused(named, () -> read(around(Compression.NONE, 1, hex(record))));
    }

    @Test
    @DisplayName("cannot claim more records than its compressed bytes may hold, or do hold")
    void counts() throws IOException {
        byte[] one = compressed(Compression.ZSTD, hex(RECORD));
        byte[] billions = around(Compression.ZSTD, Integer.MAX_VALUE, one);

        assertRefused("hold 1 to 2396745", () -> BatchHeader.verify(billions, 0, billions.length));
        assertRefused("hold 1 to 1", () -> open(around(Compression.ZSTD, 2_000_000, one)));
    }

    @ParameterizedTest
    @EnumSource(value = Compression.class, names = "NONE", mode = EnumSource.Mode.EXCLUDE)
    @DisplayName("is refused if it expands to one byte more than the limit")
    void justTooLarge(Compression compression) throws IOException {
        byte[] bomb = around(compression, 1, compressed(compression, new byte[RecordBatch.MAX_UNCOMPRESSED_BYTES + 1]));

        assertRefused("more than the 16777216 bytes", () -> open(bomb));
    }

    @Test
    @DisplayName("takes little memory although it expands to 8 GiB, with a window of 1 GiB")
    void zstdBomb() {
        // Each block repeats one byte 128 KiB times.
        byte[] bomb = around(Compression.ZSTD, 1, hex("28b52ffd 00 a0" + "02001000".repeat(65_535) + "03001000"));

        long taken = bytesAllocatedBy(() -> assertRefused("more than the 16777216 bytes", () -> open(bomb)));

        assertTrue(taken < 2L * RecordBatch.MAX_UNCOMPRESSED_BYTES, taken + " bytes");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            SNAPPY | ffffffff07 00
            SNAPPY | ffffffff0f 00
            SNAPPY | 82534e4150505900 00000001 00000001 7fffffff 00
            SNAPPY | 82534e4150505900 00000001 00000001 00000006 ffffffff07 00
            ZSTD   | 28b52ffd a0 ffffff7f 010000
            ZSTD   | 28b52ffd e0 0000000000000080 010000
            LZ4    | 04224d18 604082 ffffff7f 00
            """)
    @DisplayName("takes no memory for a length that it only declares")
    void declaredLengths(Compression compression, String records) {
        byte[] liar = around(compression, 1, hex(records));
        compression.checkAvailable();

        long taken = bytesAllocatedBy(() -> assertRefused("cannot be decompressed", () -> open(liar)));

        assertTrue(taken < 2 << 20, taken + " bytes");
    }

    @ParameterizedTest
    @CsvSource({"GZIP, 1f8b0800000000000000 0300 0000000000000000", "LZ4, 04224d18 607073 00000000"})
    @DisplayName("of 50,000 empty frames exhausts neither stack nor heap")
    void emptyFrames(Compression compression, String frame) {
        byte[] batch = around(compression, 1, hex(frame.repeat(50_000)));

        long taken = bytesAllocatedBy(() -> assertRefused("records", () -> open(batch)));

        assertTrue(taken < RecordBatch.MAX_UNCOMPRESSED_BYTES, taken + " bytes");
    }

    @ParameterizedTest
    @EnumSource(Compression.class)
    @DisplayName("with random damage under a correct checksum is read or refused, and nothing else")
    void fuzz(Compression compression) {
        Random random = new Random(compression.id);
        byte[] intact = recordsOf(sample(compression, 20).build(7, 0, 0));
        for (int round = 0; round < Integer.getInteger("fuzz.rounds", 2_000); round++) {
            byte[] records = Arrays.copyOf(intact, round % 4 == 0 ? 1 + random.nextInt(intact.length) : intact.length);
            for (int damages = random.nextInt(4); damages > 0; damages--) {
                records[random.nextInt(records.length)] = (byte) random.nextInt();
            }

            assertDoesNotThrow(() -> RecordBatchFuzzer.fuzzerTestOneInput(around(compression, 20, records)));
        }
    }

    private static byte[] compressed(Compression compression, byte[] records) throws IOException {
        BoundedBytes out = new BoundedBytes(0, RecordBatch.MAX_BYTES);
        Codecs.of(compression).compress(records, 0, records.length, out);
        return Arrays.copyOf(out.array(), out.size());
    }

    private static void assertRefused(String named, Executable reading) {
        String message = assertThrows(InvalidBatchException.class, reading).getMessage();
        assertTrue(message.contains(named), message);
    }

    private static long bytesAllocatedBy(Runnable work) {
        ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        long before = threads.getCurrentThreadAllocatedBytes();
        work.run();
        return threads.getCurrentThreadAllocatedBytes() - before;
    }
}
