/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.wire;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.xerial.snappy.Snappy;
import org.xerial.snappy.SnappyError;

/**
 * Snappy in the stream format of snappy-java: a header, then blocks with their sizes. It also reads one bare block,
 * which librdkafka sends. The library's own stream is not used, because it takes as much memory as a block asks for.
 */
final class SnappyCodec implements Codec {
    /** The magic, the version, and the oldest version that can read the stream. */
    private static final byte[] HEADER = {(byte) 0x82, 'S', 'N', 'A', 'P', 'P', 'Y', 0, 0, 0, 0, 1, 0, 0, 0, 1};

    private static final int MAGIC_BYTES = 8;

    SnappyCodec() {
        try {
            // Any call loads the native code.
            Snappy.maxCompressedLength(0);
        } catch (SnappyError failure) {
            throw new LinkageError(failure.getMessage(), failure);
        }
    }

    @Override
    public void compress(byte[] array, int offset, int length, BoundedBytes out) throws IOException {
        out.write(HEADER);
        out.reserve((long) Integer.BYTES + Snappy.maxCompressedLength(length));
        int blockBytes = Snappy.compress(array, offset, length, out.array(), out.size() + Integer.BYTES);
        ByteBuffer.wrap(out.array()).putInt(out.size(), blockBytes);
        out.advance(Integer.BYTES + blockBytes);
    }

    @Override
    public void decompress(byte[] array, int offset, int length, BoundedBytes out) throws IOException {
        if (length < HEADER.length || !Arrays.equals(array, offset, offset + MAGIC_BYTES, HEADER, 0, MAGIC_BYTES)) {
            decompressBlock(array, offset, length, out);
            return;
        }
        ByteBuffer blocks = ByteBuffer.wrap(array, offset + HEADER.length, length - HEADER.length);
        while (blocks.hasRemaining()) {
            int blockBytes = blocks.remaining() < Integer.BYTES ? -1 : blocks.getInt();
            if (blockBytes < 0 || blockBytes > blocks.remaining()) {
                throw new IOException("a block is longer than the " + blocks.remaining() + " bytes that are left");
            }
            decompressBlock(array, blocks.position(), blockBytes, out);
            blocks.position(blocks.position() + blockBytes);
        }
    }

    private static void decompressBlock(byte[] array, int offset, int length, BoundedBytes out) throws IOException {
        // The native code writes up to the declared length, and does not look at the size of the array.
        out.reserve(Snappy.uncompressedLength(array, offset, length));
        out.advance(Snappy.uncompress(array, offset, length, out.array(), out.size()));
    }
}
