/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.wire;

import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.ByteBufUtil;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import java.util.ArrayDeque;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The bytes that a connection has read and not served yet. */
final class Inbox {
    private final FrameReader frames;
    private final RequestMemory.Account memory;
    private final Consumer<Frame> release;

    /**
     * Whole {@link Frame}s, and copies of the bytes that came while the connection was busy. A socket's buffer would keep far
     * more alive.
     */
    private final ArrayDeque<Object> kept = new ArrayDeque<>(1);

    /** The socket's buffer, while {@link #receive} runs. */
    private ByteBuf fresh = Unpooled.EMPTY_BUFFER;

    /** @param release see {@link ProduceFrames#release} */
    Inbox(FrameReader.Rules rules, RequestMemory.Account memory, Consumer<Frame> release) {
        this.release = release;
        this.frames = new FrameReader(rules);
        this.memory = memory;
    }

    /** Lets {@code serve} take frames, keeps the rest of the bytes, and releases the buffer. */
    void receive(ByteBuf bytes, Runnable serve) {
        fresh = bytes;
        try {
            serve.run();
            if (fresh.isReadable()) {
                memory.charge(fresh.readableBytes());
                kept.add(Unpooled.wrappedBuffer(ByteBufUtil.getBytes(fresh)));
            }
        } finally {
            fresh = Unpooled.EMPTY_BUFFER;
            bytes.release();
        }
    }

    /** Keeps a frame that an I/O loop has cut out, behind all earlier bytes. */
    void receive(Frame frame) {
        kept.add(frame);
    }

    /** Returns null if no frame is complete, or it has got no memory. */
    @Nullable
    Frame next() {
        while (!kept.isEmpty()) {
            if (kept.element() instanceof Frame whole) {
                if (!memory.tryTake(whole.heapBytes())) {
                    return null;
                }
                kept.remove();
                release.accept(whole);
                return whole;
            }
            ByteBuf oldest = (ByteBuf) kept.element();
            Frame frame = read(oldest);
            boolean used = !oldest.isReadable() && !kept.isEmpty();
            if (used) {
                kept.remove();
                memory.giveBack(oldest.capacity());
            }
            if (frame != null || !used) {
                return frame;
            }
        }
        return read(fresh);
    }

    private @Nullable Frame read(ByteBuf bytes) {
        byte[] frame = frames.read(bytes);
        return frame == null ? null : new Frame(frame, null);
    }

    boolean isInFrame() {
        return frames.isInFrame();
    }

    /** Forgets all bytes. The account of the connection gives back their memory. */
    void close() {
        while (!kept.isEmpty()) {
            if (kept.remove() instanceof Frame whole) {
                release.accept(whole);
            }
        }
        fresh = Unpooled.EMPTY_BUFFER;
    }
}
