/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.wire;

import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.quorate.node.seam.Clock;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.apache.kafka.common.message.ApiMessageType;
import org.apache.kafka.common.message.ProduceRequestData;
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

    /**
     * No quota and no slice of time holds back an I/O loop, and it serves peers too. So it parses only a request whose
     * objects and time are small beside its bytes. An ordinary batch has three fields.
     */
    private static final int MAX_FIELDS = 4_096;

    private static final int FREE_FIELDS = 32;
    private static final int BYTES_PER_FIELD = 32;

    private static final int HEAD_BYTES = Integer.BYTES + Short.BYTES;

    private final AtomicLong portBytes;
    private final Apis apis;
    private final Clock clock;
    private volatile boolean loggedIn;
    private volatile OptionalLong lastPartNanos = OptionalLong.empty();

    /** Null unless a frame is being cut out. */
    private byte @Nullable [] frame;

    private int filled;

    // The place in a frame that is passed on.
    private int lengthBytes;
    private long missingBytes;

    ProduceFrames(AtomicLong portBytes, Apis apis, Clock clock) {
        this.portBytes = portBytes;
        this.apis = apis;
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
                Frame whole = parse(frame);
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

    /** Any other frame stays unparsed. The connection parses or refuses it in its turn, after all earlier requests. */
    private Frame parse(byte[] bytes) {
        Frame unparsed = new Frame(bytes, null);
        if (portBytes.get() > MAX_PORT_BYTES) {
            return unparsed;
        }
        try {
            int maxFields = Math.min(MAX_FIELDS, FREE_FIELDS + bytes.length / BYTES_PER_FIELD);
            Apis.Api<?> api = apis.find(unparsed.key(), unparsed.version());
            ParsedRequest request = ParsedRequest.of(api, unparsed.version(), bytes, maxFields);
            apis.prepare((ProduceRequestData) request.body());
            return new Frame(bytes, request);
        } catch (BadFrameException badOrCostly) {
            return unparsed;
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
