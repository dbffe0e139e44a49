/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.wire;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;

/** One gzip member (RFC 1952), by the JDK. */
final class GzipCodec implements Codec {
    private static final int BUFFER_BYTES = 8 << 10;

    @Override
    public void compress(byte[] array, int offset, int length, BoundedBytes out) throws IOException {
        try (OutputStream gzip = new GZIPOutputStream(out, BUFFER_BYTES)) {
            gzip.write(array, offset, length);
        }
    }

    @Override
    public void decompress(byte[] array, int offset, int length, BoundedBytes out) throws IOException {
        try (InputStream gzip = new OneMember(new ByteArrayInputStream(array, offset, length))) {
            out.addAll(gzip);
        }
    }

    /** The JDK reads each further member by recursion. Thousands of empty members would overflow the stack. */
    private static final class OneMember extends GZIPInputStream {
        private boolean reading;

        OneMember(InputStream in) throws IOException {
            super(in, BUFFER_BYTES);
        }

        @Override
        public int read(byte[] target, int offset, int length) throws IOException {
            if (reading) {
                throw new IOException("a second gzip member follows the first");
            }
            reading = true;
            try {
                return super.read(target, offset, length);
            } finally {
                reading = false;
            }
        }
    }
}
