/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.wire.text;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.zip.CRC32;
import java.util.zip.DataFormatException;
import java.util.zip.Inflater;
import java.util.zip.ZipException;

/**
 * Inflates a gzip file, which may be joined from several <em>members</em> (RFC 1952). It throws {@link EOFException} if
 * the file is cut off, and {@link ZipException} unless each byte belongs to a valid member.
 *
 * <p>The JDK's GZIPInputStream takes a damaged header of a later member for the end of the file, and so loses the rest.
 */
public final class GzipInput extends InputStream {
    private static final int BUFFER_BYTES = 16 << 10;
    private static final int MAGIC_AND_DEFLATE = 0x088b1f;
    private static final int HAS_HEADER_CRC = 0x02;
    private static final int HAS_EXTRA = 0x04;
    private static final int HAS_NAME = 0x08;
    private static final int HAS_COMMENT = 0x10;
    private static final int RESERVED_FLAGS = 0xe0;
    private static final int TIME_AND_SYSTEM_BYTES = 6;

    private final InputStream in;
    private final ByteBuffer compressed = ByteBuffer.allocate(BUFFER_BYTES).flip();
    private final Inflater inflater = new Inflater(true);

    /** Of the header while that is read, and then of the inflated bytes. */
    private final CRC32 checksum = new CRC32();

    private boolean begun;
    private boolean inMember;

    public GzipInput(InputStream in) {
        this.in = in;
    }

    @Override
    public int read() throws IOException {
        byte[] one = new byte[1];
        return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
    }

    @Override
    public int read(byte[] into, int offset, int length) throws IOException {
        Objects.checkFromIndexSize(offset, length, into.length);
        int count = 0;
        while (count == 0 && length > 0) {
            if (inMember) {
                count = inflate(into, offset, length);
            } else if (begun && !hasInput()) {
                return -1;
            } else {
                readHeader();
            }
        }
        return count;
    }

    private int inflate(byte[] into, int offset, int length) throws IOException {
        try {
            int count = inflater.inflate(into, offset, length);
            checksum.update(into, offset, count);
            if (inflater.finished()) {
                readTrailer();
            } else if (count == 0) {
                requireInput();
            }
            return count;
        } catch (DataFormatException damaged) {
            throw new ZipException(damaged.getMessage());
        }
    }

    private void readHeader() throws IOException {
        checksum.reset();
        require(number(3) == MAGIC_AND_DEFLATE, "bytes that are not gzip");
        int flags = number(1);
        require((flags & RESERVED_FLAGS) == 0, "unknown flags in a header");
        pass(TIME_AND_SYSTEM_BYTES);
        if ((flags & HAS_EXTRA) != 0) {
            pass(number(2));
        }
        if ((flags & HAS_NAME) != 0) {
            passText();
        }
        if ((flags & HAS_COMMENT) != 0) {
            passText();
        }
        if ((flags & HAS_HEADER_CRC) != 0) {
            int expected = (int) checksum.getValue() & 0xffff;
            require(number(2) == expected, "wrong checksum of a header");
        }
        checksum.reset();
        inflater.reset();
        // The inflater moves the buffer's position, and sees each refill.
        inflater.setInput(compressed);
        begun = true;
        inMember = true;
    }

    private void readTrailer() throws IOException {
        int expected = (int) checksum.getValue();
        require(number(4) == expected, "wrong checksum");
        require(number(4) == (int) inflater.getBytesWritten(), "wrong size");
        inMember = false;
    }

    /** Reads a little-endian number. */
    private int number(int bytes) throws IOException {
        int number = 0;
        for (int i = 0; i < bytes; i++) {
            requireInput();
            int next = compressed.get() & 0xff;
            checksum.update(next);
            number |= next << (Byte.SIZE * i);
        }
        return number;
    }

    private void pass(int bytes) throws IOException {
        for (int i = 0; i < bytes; i++) {
            number(1);
        }
    }

    private void passText() throws IOException {
        int next;
        do {
            next = number(1);
        } while (next != 0);
    }

    private boolean hasInput() throws IOException {
        if (!compressed.hasRemaining()) {
            int count = in.read(compressed.array());
            compressed.position(0).limit(Math.max(0, count));
        }
        return compressed.hasRemaining();
    }

    private void requireInput() throws IOException {
        if (!hasInput()) {
            throw new EOFException("the gzip file is cut off");
        }
    }

    private static void require(boolean holds, String problem) throws ZipException {
        if (!holds) {
            throw new ZipException(problem);
        }
    }

    @Override
    public void close() throws IOException {
        inflater.end();
        in.close();
    }
}
