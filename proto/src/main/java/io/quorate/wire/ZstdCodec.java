/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.wire;

import com.github.luben.zstd.Zstd;
import com.github.luben.zstd.ZstdCompressCtx;
import com.github.luben.zstd.ZstdDecompressCtx;
import com.github.luben.zstd.ZstdException;
import com.github.luben.zstd.util.Native;
import java.io.IOException;

/**
 * Zstandard frames (RFC 8878). They are decompressed in one step, in which the output serves as the window. A stream
 * would take native memory for any window that the frame asks for.
 */
final class ZstdCodec implements Codec {
    /** The fastest of the regular levels. */
    private static final int LEVEL = 1;

    ZstdCodec() {
        Native.load();
    }

    @Override
    public void compress(byte[] array, int offset, int length, BoundedBytes out) throws IOException {
        out.reserve(Zstd.compressBound(length));
        try (ZstdCompressCtx zstd = new ZstdCompressCtx()) {
            zstd.setLevel(LEVEL);
            out.advance(zstd.compressByteArray(out.array(), out.size(), out.room(), array, offset, length));
        }
    }

    @Override
    public void decompress(byte[] array, int offset, int length, BoundedBytes out) throws IOException {
        // A frame that was written as a stream does not declare its size.
        out.reserve(Math.max(0, Zstd.getFrameContentSize(array, offset, length)));
        while (out.room() == 0 || !decompressIfRoom(array, offset, length, out)) {
            out.grow();
        }
    }

    private static boolean decompressIfRoom(byte[] array, int offset, int length, BoundedBytes out) throws IOException {
        try (ZstdDecompressCtx zstd = new ZstdDecompressCtx()) {
            out.advance(zstd.decompressByteArray(out.array(), out.size(), out.room(), array, offset, length));
            return true;
        } catch (ZstdException failure) {
            if (failure.getErrorCode() == Zstd.errDstSizeTooSmall()) {
                return false;
            }
            throw new IOException(failure.getMessage(), failure);
        }
    }
}
