/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.wire;

import static io.quorate.wire.Batches.TIME;
import static io.quorate.wire.Batches.around;
import static io.quorate.wire.Batches.hex;
import static io.quorate.wire.Batches.open;
import static io.quorate.wire.Batches.read;
import static io.quorate.wire.Batches.sample;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertLinesMatch;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.xerial.snappy.Snappy;

@DisplayName("Compression")
class CompressionTest {
    /** The bytes of a large record apart from its value. */
    private static final int RECORD_OVERHEAD = 13;

    private static Compression chosenFor(BatchCompressor compressor, byte[] value) throws InvalidBatchException {
        RecordBatchBuilder builder = RecordBatchBuilder.version2(0, compressor);
        builder.append(TIME, null, value);
        RecordBatch batch = open(builder.build(0, 0, 0));
        RecordCursor cursor = batch.cursor();
        assertTrue(cursor.next());
        assertTrue(Arrays.equals(value, cursor.value()));
        return batch.header().compression();
    }

    @ParameterizedTest
    @EnumSource(value = Compression.class, names = "NONE", mode = EnumSource.Mode.EXCLUDE)
    @DisplayName("is used up to the size that readers decompress, and not for a tiny batch")
    void sizes(Compression compression) throws InvalidBatchException {
        BatchCompressor compressor = new BatchCompressor(compression);
        int largest = RecordBatch.MAX_UNCOMPRESSED_BYTES - RECORD_OVERHEAD;

        assertEquals(Compression.NONE, chosenFor(compressor, new byte[1_000]));
        assertEquals(compression, chosenFor(compressor, new byte[largest]));
        assertEquals(Compression.NONE, chosenFor(compressor, new byte[largest + 1]));
    }

    @Test
    @DisplayName("pauses for 64 batches after a long run that did not shrink, then resumes")
    void pauses() throws InvalidBatchException {
        BatchCompressor compressor = new BatchCompressor(Compression.LZ4);
        byte[] noise = new byte[2_000];
        new Random(1).nextBytes(noise);
        int attempts = 8;
        for (int i = 0; i < attempts + 1 + 2 + 4 + 8 + 16 + 32 + 64; i++) {
            assertEquals(Compression.NONE, chosenFor(compressor, noise));
        }

        for (int i = 0; i < 70; i++) {
            assertEquals(i < 64 ? Compression.NONE : Compression.LZ4, chosenFor(compressor, new byte[2_000]));
        }
    }

    @Test
    @DisplayName("with snappy is also read as the bare block that librdkafka sends")
    void bareSnappy() throws IOException, InvalidBatchException {
        byte[] records = hex("0e 00 00 00 01 02 61 00");

        assertEquals(List.of("2 null 'a' []"), read(around(Compression.SNAPPY, 1, Snappy.compress(records))));
    }

    @Test
    @DisplayName("is named in any case, and a wrong name is answered with the right ones")
    void names() {
        assertEquals(Compression.ZSTD, Compression.named("Zstd"));
        assertTrue(assertThrows(IllegalArgumentException.class, () -> Compression.named("xz"))
                .getMessage()
                .contains("none, lz4, zstd, snappy or gzip"));
    }

    @Test
    @DisplayName("works where native code cannot be unpacked, except with zstd, whose cure it names")
    void withoutNativeCode(@TempDir Path directory) throws IOException {
        String unusable = "-Djava.io.tmpdir=" + Files.createFile(directory.resolve("a-file"));

        String told = tryEachCodec(library -> true, unusable);
        String cured = tryEachCodec(library -> true, unusable, "-DZstdTempFolder=" + directory);

        assertLinesMatch(
                List.of("none works", "gzip works", "snappy works", "lz4 works", ".*noexec.*-DZstdTempFolder=DIR.*"),
                told.lines().toList());
        assertEquals(5, cured.lines().filter(line -> line.endsWith(" works")).count(), cured);
    }

    @Test
    @DisplayName("needs a library only for its own codec, and names a missing one")
    void withoutLibraries() throws IOException {
        String told = tryEachCodec(library -> !library.matches(".*(zstd-jni|lz4-java|snappy-java).*"));

        assertLinesMatch(
                List.of("none works", "gzip works", ".*:snappy-java.*", ".*:lz4-java.*", ".*:zstd-jni.*"),
                told.lines().toList());
    }

    private static String tryEachCodec(Predicate<String> libraries, String... options) throws IOException {
        String classPath = Arrays.stream(System.getProperty("java.class.path").split(File.pathSeparator))
                .filter(libraries)
                .collect(Collectors.joining(File.pathSeparator));
        List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        command.addAll(List.of(options));
        command.addAll(List.of("-cp", classPath, EachCodec.class.getName()));
        Process java = new ProcessBuilder(command)
                .redirectError(ProcessBuilder.Redirect.DISCARD)
                .start();
        return new String(java.getInputStream().readAllBytes(), UTF_8);
    }

    /** Runs in a JVM of its own, because a JVM loads a library only once. */
    static final class EachCodec {
        public static void main(String[] arguments) throws InvalidBatchException {
            for (Compression compression : Compression.values()) {
                try {
                    RecordBatch batch = open(sample(compression, 30).build(0, 0, 0));
                    System.out.println(batch.header().compression().label() + " works");
                } catch (CodecUnavailableException unavailable) {
                    System.out.println(unavailable.getMessage());
                }
            }
        }
    }
}
