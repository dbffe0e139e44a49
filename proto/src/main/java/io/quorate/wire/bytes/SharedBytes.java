/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.wire.bytes;

import com.google.protobuf.ByteOutput;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/** The bytes of one of protobuf's byte strings, as a range of an array that nobody may change. */
public final class SharedBytes {
    private final byte[] array;
    private final int offset;

    private SharedBytes(byte[] array, int offset) {
        this.array = array;
        this.offset = offset;
    }

    /** Shares the bytes if they lie in one array, as those of a parsed message do. Otherwise copies them. */
    public static SharedBytes of(ByteString bytes) {
        SinglePiece piece = new SinglePiece();
        try {
            UnsafeByteOperations.unsafeWriteTo(bytes, piece);
        } catch (IOException impossible) {
            throw new AssertionError("a write to memory cannot fail", impossible);
        }
        return piece.array != null
                ? new SharedBytes(piece.array, piece.offset)
                : new SharedBytes(bytes.toByteArray(), 0);
    }

    public byte[] array() {
        return array;
    }

    public int offset() {
        return offset;
    }

    /** Captures the array of a byte string. Only {@code writeLazy} promises that the array will not change. */
    private static final class SinglePiece extends ByteOutput {
        /** Null unless the bytes came in one piece that may be shared. */
        private byte @Nullable [] array;

        private int offset;
        private boolean written;

        @Override
        public void writeLazy(byte[] value, int from, int length) {
            array = written ? null : value;
            written = true;
            offset = from;
        }

        @Override
        public void writeLazy(ByteBuffer value) {
            notShared();
        }

        @Override
        public void write(byte value) {
            notShared();
        }

        @Override
        public void write(byte[] value, int from, int length) {
            notShared();
        }

        @Override
        public void write(ByteBuffer value) {
            notShared();
        }

        private void notShared() {
            array = null;
            written = true;
        }
    }
}
