/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.wire;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import net.jpountz.lz4.LZ4Factory;
import net.jpountz.lz4.LZ4FrameInputStream;
import net.jpountz.lz4.LZ4FrameOutputStream;
import net.jpountz.lz4.LZ4FrameOutputStream.BLOCKSIZE;
import net.jpountz.lz4.LZ4FrameOutputStream.FLG;
import net.jpountz.xxhash.XXHash32;
import net.jpountz.xxhash.XXHashFactory;

/** One LZ4 frame with independent blocks. The library falls back to Java code where its native code cannot run. */
final class Lz4Codec implements Codec {
    private static final long UNKNOWN_SIZE = -1;

    private final LZ4Factory lz4 = LZ4Factory.fastestInstance();
    private final XXHash32 hash = XXHashFactory.fastestInstance().hash32();

    @Override
    public void compress(byte[] array, int offset, int length, BoundedBytes out) throws IOException {
        try (OutputStream frame = new LZ4FrameOutputStream(
                out, BLOCKSIZE.SIZE_64KB, UNKNOWN_SIZE, lz4.fastCompressor(), hash, FLG.Bits.BLOCK_INDEPENDENCE)) {
            frame.write(array, offset, length);
        }
    }

    @Override
    public void decompress(byte[] array, int offset, int length, BoundedBytes out) throws IOException {
        InputStream in = new ByteArrayInputStream(array, offset, length);
        // The library takes up to 8 MiB for each frame, and an empty frame has only 11 bytes.
        boolean singleFrame = true;
        try (InputStream frame = new LZ4FrameInputStream(in, lz4.safeDecompressor(), hash, singleFrame)) {
            out.addAll(frame);
        }
        if (in.available() > 0) {
            throw new IOException(in.available() + " bytes follow the frame");
        }
    }
}
