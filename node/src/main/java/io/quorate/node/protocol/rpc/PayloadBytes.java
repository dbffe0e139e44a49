/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.protocol.rpc;

import com.google.protobuf.ByteOutput;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.quorate.raft.log.Payload;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/** Converts between protobuf's byte strings and payloads without copying. That is safe because both are immutable. */
public final class PayloadBytes {
    private PayloadBytes() {}

    public static ByteString toByteString(Payload payload) {
        return payload.size() == 0
                ? ByteString.EMPTY
                : UnsafeByteOperations.unsafeWrap(payload.array(), payload.arrayOffset(), payload.size());
    }

    /**
     * Shares the bytes if they lie in one array, as they do after {@link AliasingMarshaller}. Otherwise copies them.
     */
    public static Payload toPayload(ByteString bytes) {
        if (bytes.isEmpty()) {
            return Payload.EMPTY;
        }
        SinglePiece piece = new SinglePiece();
        try {
            UnsafeByteOperations.unsafeWriteTo(bytes, piece);
        } catch (IOException impossible) {
            throw new AssertionError("a write to memory cannot fail", impossible);
        }
        return piece.array != null
                ? Payload.wrap(piece.array, piece.offset, piece.size)
                : Payload.wrap(bytes.toByteArray());
    }

    /** Captures the array of a byte string. Only {@code writeLazy} promises that the array will not change. */
    private static final class SinglePiece extends ByteOutput {
        /** Null unless the bytes came in one piece that may be shared. */
        private byte @Nullable [] array;

        private int offset;
        private int size;
        private boolean written;

        @Override
        public void writeLazy(byte[] value, int from, int length) {
            array = written ? null : value;
            written = true;
            offset = from;
            size = length;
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
