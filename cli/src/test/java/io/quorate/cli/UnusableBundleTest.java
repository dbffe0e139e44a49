/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.cli.CliUnderTest.Ran;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Map;
import java.util.zip.Deflater;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@DisplayName("A command that reads a support bundle")
class UnusableBundleTest {
    private static final String MANIFEST = "{\"format\":1,\"version\":\"1\",\"time\":\"2026-01-01T00:00:00Z\","
            + "\"nodes\":[1],\"directories\":[],\"missing\":[]}";

    @TempDir
    Path directory;

    /** Each character of a content is one byte. */
    private static byte[] zip(int level, String... namesAndContents) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (ZipOutputStream zip = new ZipOutputStream(bytes)) {
            zip.setLevel(level);
            for (int i = 0; i < namesAndContents.length; i += 2) {
                zip.putNextEntry(new ZipEntry(namesAndContents[i]));
                zip.write(namesAndContents[i + 1].getBytes(ISO_8859_1));
            }
        }
        return bytes.toByteArray();
    }

    private static byte[] withEvents(String events) throws IOException {
        return zip(Deflater.BEST_SPEED, "bundle.json", MANIFEST, "nodes/1/events.pb", events);
    }

    private static byte[] withManifest(String manifest) throws IOException {
        return zip(Deflater.NO_COMPRESSION, "bundle.json", manifest);
    }

    private Ran run(String verb, String file) {
        return new CliUnderTest(directory, Map.of()).run(verb, "--from", file);
    }

    private void refuses(String reason, String why, byte[] file) throws IOException {
        Files.write(directory.resolve("file"), file);
        says(2, reason, why, run("events", "file"));
    }

    private static void says(int exitCode, String reason, String why, Ran ran) {
        assertEquals(exitCode, ran.exitCode(), ran::toString);
        assertTrue(ran.err().contains("error[" + reason + "]") && ran.err().contains(why), ran::toString);
    }

    @Test
    @DisplayName("refuses a file that is no bundle, or is of a later format")
    void noBundle() throws IOException {
        says(4, "NO_BUNDLE", "there is no", run("explain", "missing"));
        says(2, "INVALID_BUNDLE", "not a regular file", run("explain", "."));
        refuses("INVALID_BUNDLE", "no zip file", new byte[0]);
        refuses("INVALID_BUNDLE", "has no bundle.json", zip(1, "other", "text"));
        refuses("INVALID_BUNDLE", "has format 2", withManifest("{\"format\":2}"));
        for (String manifest : new String[] {"", "[]", "{\"format\":1}", "{\"format\":{}}", "[".repeat(100_000)}) {
            refuses("INVALID_BUNDLE", "malformed", withManifest(manifest));
        }
    }

    @Test
    @DisplayName("refuses a bundle that is cut short or damaged")
    void damaged() throws IOException {
        byte[] whole = withManifest(MANIFEST);

        refuses("INVALID_BUNDLE", "cut short", Arrays.copyOf(whole, whole.length / 2));
        refuses("INVALID_BUNDLE", "cut short", Arrays.copyOf(whole, whole.length - 1));
        refuses(
                "INVALID_BUNDLE",
                "damaged",
                new String(whole, ISO_8859_1).replace("2026", "2027").getBytes(ISO_8859_1));
        refuses("INVALID_BUNDLE", "events.pb is malformed", withEvents("\022\177"));
        says(2, "INVALID_BUNDLE", "lacks the view of node 1", run("explain", "file"));
    }

    @Test
    @DisplayName("refuses a file that is huge, or that would be in memory")
    void huge() throws IOException {
        try (RandomAccessFile sparse =
                new RandomAccessFile(directory.resolve("huge").toFile(), "rw")) {
            sparse.setLength((128 << 20) + 1);
        }

        says(2, "BUNDLE_TOO_LARGE", "134217729 bytes", run("explain", "huge"));
        refuses("BUNDLE_TOO_LARGE", "events.pb has more than", withEvents("x".repeat((16 << 20) + 1)));
        String emptyEvent = "\022\000";
        refuses("BUNDLE_TOO_LARGE", "objects", withEvents(emptyEvent.repeat(3_000_001)));
    }
}
