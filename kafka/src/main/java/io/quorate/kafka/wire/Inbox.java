/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.wire;

import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.ByteBufUtil;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/** The bytes that a connection has read and not served yet. */
final class Inbox {
    private final FrameReader frames;
    private final RequestMemory.Account memory;

    /** Copies of the bytes that came while the connection was busy. A socket's buffer would keep far more alive. */
    private final ArrayDeque<ByteBuf> kept = new ArrayDeque<>(1);

    /** The socket's buffer, while {@link #receive} runs. */
    private ByteBuf fresh = Unpooled.EMPTY_BUFFER;

    Inbox(FrameReader.Rules rules, RequestMemory.Account memory) {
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

    /** Returns null if no frame is complete. */
    byte @Nullable [] next() {
        while (!kept.isEmpty()) {
            ByteBuf oldest = kept.element();
            byte[] frame = frames.read(oldest);
            boolean used = !oldest.isReadable() && !kept.isEmpty();
            if (used) {
                memory.giveBack(kept.remove().capacity());
            }
            if (frame != null || !used) {
                return frame;
            }
        }
        return frames.read(fresh);
    }

    boolean isInFrame() {
        return frames.isInFrame();
    }

    /** Forgets all bytes. The account of the connection gives back their memory. */
    void close() {
        kept.clear();
        fresh = Unpooled.EMPTY_BUFFER;
    }
}
