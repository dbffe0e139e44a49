/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.wire;

import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.quorate.node.seam.Clock;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.kafka.common.message.ApiMessageType;
import org.jspecify.annotations.Nullable;

/**
 * Cuts the Produce requests out of a connection's bytes, so that an I/O loop copies and parses them. They carry nearly all
 * input. It passes on all other bytes in order, and {@link FrameReader} applies the connection's limits to them. That
 * includes Produce requests before the login, and those for which there is no room here. I/O loop only, unless noted.
 */
final class ProduceFrames {
    /** The heap of the frames that were begun here and that {@link RequestMemory} does not count yet, for all connections. */
    static final long MAX_PORT_BYTES = 16 << 20;

    /** Twice the default limit of Kafka's clients. */
    static final int MAX_FRAME_BYTES = 2 << 20;

    private static final int HEAD_BYTES = Integer.BYTES + Short.BYTES;

    private final AtomicLong portBytes;
    private final Function<byte[], Frame> parse;
    private final Clock clock;
    private volatile boolean loggedIn;
    private volatile OptionalLong lastPartNanos = OptionalLong.empty();

    /** Null unless a frame is being cut out. */
    private byte @Nullable [] frame;

    private int filled;

    // The place in a frame that is passed on.
    private int lengthBytes;
    private long missingBytes;

    ProduceFrames(AtomicLong portBytes, Function<byte[], Frame> parse, Clock clock) {
        this.portBytes = portBytes;
        this.parse = parse;
        this.clock = clock;
    }

    /** From now on, no frame is a message of SASL or has the lower limit of a stranger. Any thread. */
    void onLogin() {
        loggedIn = true;
    }

    /** When the last bytes of an unfinished frame came; empty if none is being cut out. Any thread. */
    OptionalLong lastPartNanos() {
        return lastPartNanos;
    }

    /** The connection counts the frame itself now, or has dropped it. Any thread. */
    void release(Frame taken) {
        portBytes.addAndGet(-taken.heapBytes());
    }

    /**
     * Takes all bytes of the input, and does not release it.
     *
     * @param onBytes must release its buffer
     * @param onFrame must {@link #release} its frame
     */
    void read(ByteBuf input, Consumer<ByteBuf> onBytes, Consumer<Frame> onFrame) {
        while (input.isReadable()) {
            if (frame == null) {
                int from = input.readerIndex();
                while (input.isReadable() && !reserveFor(input)) {
                    skip(input);
                }
                if (input.readerIndex() > from) {
                    onBytes.accept(input.retainedSlice(from, input.readerIndex() - from));
                }
                if (!input.isReadable()) {
                    break;
                }
                frame = new byte[input.readInt()];
                filled = 0;
            }
            int count = Math.min(input.readableBytes(), frame.length - filled);
            input.readBytes(frame, filled, count);
            filled += count;
            if (filled == frame.length) {
                Frame whole = parse.apply(frame);
                portBytes.addAndGet(whole.heapBytes() - frame.length);
                frame = null;
                onFrame.accept(whole);
            }
        }
        lastPartNanos = frame == null ? OptionalLong.empty() : OptionalLong.of(clock.nanoTime());
    }

    void close() {
        if (frame != null) {
            portBytes.addAndGet(-frame.length);
            frame = null;
        }
    }

    /** Whether a Produce request begins at the reader's place, and has got its room. */
    private boolean reserveFor(ByteBuf input) {
        if (lengthBytes > 0 || !loggedIn || !input.isReadable(HEAD_BYTES)) {
            return false;
        }
        int length = input.getInt(input.readerIndex());
        if (length < Connection.MIN_FRAME_BYTES
                || length > MAX_FRAME_BYTES
                || input.getShort(input.readerIndex() + Integer.BYTES) != ApiMessageType.PRODUCE.apiKey()) {
            return false;
        }
        if (portBytes.addAndGet(length) > MAX_PORT_BYTES) {
            portBytes.addAndGet(-length);
            return false;
        }
        return true;
    }

    private void skip(ByteBuf input) {
        if (lengthBytes < Integer.BYTES) {
            lengthBytes++;
            missingBytes = missingBytes << Byte.SIZE | input.readUnsignedByte();
        } else {
            int count = (int) Math.min(missingBytes, input.readableBytes());
            input.skipBytes(count);
            missingBytes -= count;
        }
        if (lengthBytes == Integer.BYTES && missingBytes == 0) {
            lengthBytes = 0;
        }
    }
}
