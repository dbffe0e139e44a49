/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.wire.text;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Random;
import java.util.zip.CRC32;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;
import java.util.zip.ZipException;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("A gzip file")
class GzipInputTest {
    private static final byte[] TEXT = "a line\n".getBytes(UTF_8);
    private static final int HEADER_BYTES = 10;

    private static byte[] gzip(byte[]... members) throws IOException {
        ByteArrayOutputStream file = new ByteArrayOutputStream();
        for (byte[] member : members) {
            try (OutputStream out = new GZIPOutputStream(file)) {
                out.write(member);
            }
        }
        return file.toByteArray();
    }

    private static byte[] inflated(byte[] file) throws IOException {
        try (InputStream in = new GzipInput(new ByteArrayInputStream(file))) {
            return in.readAllBytes();
        }
    }

    private static byte[] inflatedByJdk(byte[] file) throws IOException {
        try (InputStream in = new GZIPInputStream(new ByteArrayInputStream(file))) {
            return in.readAllBytes();
        }
    }

    @Test
    @DisplayName("gives all its members, be they empty, random or very well compressed")
    void joined() throws IOException {
        byte[] random = new byte[100_000];
        new Random(1).nextBytes(random);
        byte[] file = gzip(new byte[0], random, new byte[0], new byte[1 << 20], TEXT);

        assertArrayEquals(inflatedByJdk(file), inflated(file));
    }

    @Test
    @DisplayName("may have extra bytes, a name, a comment and a checksum in its header")
    void optionalFields() throws IOException {
        byte[] header = HexFormat.of().parseHex("1f8b081e000000000003" + "0200ff00" + "6100" + "626300");
        CRC32 checksum = new CRC32();
        checksum.update(header);
        byte[] plain = gzip(TEXT);
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        bytes.write(header);
        bytes.write((int) checksum.getValue());
        bytes.write((int) checksum.getValue() >> 8);
        bytes.write(plain, HEADER_BYTES, plain.length - HEADER_BYTES);
        byte[] file = bytes.toByteArray();

        assertArrayEquals(TEXT, inflatedByJdk(file));
        assertArrayEquals(TEXT, inflated(file));
        file[header.length]++;
        assertThrows(ZipException.class, () -> inflated(file));
    }

    @Test
    @DisplayName("is refused if it is cut off anywhere but between two members")
    void cutOff() throws IOException {
        byte[] file = gzip(TEXT, TEXT);
        for (int length = 0; length < file.length; length++) {
            byte[] start = Arrays.copyOf(file, length);
            if (length != file.length / 2) {
                assertThrows(EOFException.class, () -> inflated(start), "at " + length);
            }
        }
    }

    @Test
    @DisplayName("is refused if any byte is damaged, except the time and system in a header")
    void damaged() throws IOException {
        byte[] file = gzip(TEXT, TEXT);
        for (int at = 0; at < file.length; at++) {
            byte[] bad = file.clone();
            bad[at] = (byte) ~bad[at];
            int inMember = at % (file.length / 2);
            if (inMember < 4 || inMember >= HEADER_BYTES) {
                assertThrows(IOException.class, () -> inflated(bad), "at " + at);
            }
        }
    }
}
