/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.wire;

import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Cuts the bytes of a connection into frames: four bytes of length, and then that many. A frame's array grows as its
 * bytes arrive, so a false length takes no memory.
 */
final class FrameReader {
    /** A frame that arrives in small parts is copied a seventh more often than one that arrives whole. */
    static final int GROWTH = 8;

    private static final byte[] NONE = {};

    /** Decides about a frame as soon as it begins. The checks throw {@link BadFrameException}. */
    interface Rules {
        /** Must refuse a negative length. */
        void checkLength(int length);

        /** Gets the first four bytes of a frame, which are these two numbers in a request. */
        void checkApi(short key, short version);

        /** Takes more memory for a frame of this length, or returns false to make the reader stop for now. */
        boolean take(int bytes, int length);
    }

    private final Rules rules;

    /** The length, the API's key and its version. */
    private final ByteBuffer head = ByteBuffer.allocate(2 * Integer.BYTES).limit(Integer.BYTES);

    private byte[] frame = NONE;

    /** The bytes of {@link #frame} that have arrived, those in {@link #head} included. */
    private int filled;

    /** Negative until all of {@link #head} is there and was checked. */
    private int length = -1;

    FrameReader(Rules rules) {
        this.rules = rules;
    }

    boolean isInFrame() {
        return head.position() > 0;
    }

    /** Returns the next frame without its length. Returns null if it needs more input, or has got no memory. */
    byte @Nullable [] read(ByteBuf input) {
        if (length < 0 && !readHead(input)) {
            return null;
        }
        int arrived = (int) Math.min(length, (long) filled + input.readableBytes());
        if (arrived > frame.length && !grow(arrived)) {
            return null;
        }
        input.readBytes(frame, filled, arrived - filled);
        filled = arrived;
        if (filled < length) {
            return null;
        }
        byte[] whole = frame;
        frame = NONE;
        length = -1;
        head.clear().limit(Integer.BYTES);
        return whole;
    }

    private boolean readHead(ByteBuf input) {
        if (head.position() < Integer.BYTES) {
            if (!fillHead(input)) {
                return false;
            }
            rules.checkLength(head.getInt(0));
            head.limit(Integer.BYTES + Math.min(Integer.BYTES, head.getInt(0)));
        }
        if (!fillHead(input)) {
            return false;
        }
        if (head.limit() == head.capacity()) {
            rules.checkApi(head.getShort(Integer.BYTES), head.getShort(Integer.BYTES + Short.BYTES));
        }
        length = head.getInt(0);
        filled = head.limit() - Integer.BYTES;
        return true;
    }

    private boolean fillHead(ByteBuf input) {
        while (head.hasRemaining() && input.isReadable()) {
            head.put(input.readByte());
        }
        return !head.hasRemaining();
    }

    private boolean grow(int arrived) {
        int capacity = (int) Math.min(length, (long) arrived * GROWTH);
        if (!rules.take(capacity - frame.length, length)) {
            return false;
        }
        boolean first = frame.length == 0;
        frame = Arrays.copyOf(frame, capacity);
        if (first) {
            head.get(Integer.BYTES, frame, 0, filled);
        }
        return true;
    }
}
