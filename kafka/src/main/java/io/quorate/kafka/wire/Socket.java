/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.wire;

import static java.util.Objects.requireNonNull;

import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.ByteBufAllocator;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelInboundHandlerAdapter;
import io.grpc.netty.shaded.io.netty.channel.ChannelOption;
import io.grpc.netty.shaded.io.netty.channel.socket.ChannelInputShutdownEvent;
import io.quorate.node.protocol.rpc.IoLoop;
import io.quorate.node.protocol.rpc.SocketMemory;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The channel of one connection, as the deciding loop uses it. If an I/O loop owns the channel, that loop reads, decrypts,
 * parses Produce requests, encodes the responses and writes. Otherwise each step runs at once.
 */
final class Socket {
    private static final Logger LOG = LoggerFactory.getLogger(Socket.class);

    /**
     * About the default of Kafka's brokers. No budget counts the kernel's buffer, and Linux would let it grow to 4 MiB for
     * each client that stops reading.
     */
    private static final int SEND_BUFFER_BYTES = 128 << 10;

    /** An I/O loop stops reading while this much is on its way, because the connection may want no more by then. */
    static final int MAX_BYTES_AHEAD = 32 << 10;

    /** The same for whole frames, which have their room already. */
    private static final int MAX_FRAME_BYTES_AHEAD = 1 << 20;

    /** Gets the events on the deciding loop, in order. */
    interface Listener {
        /** The listener releases the buffer. */
        void onBytes(ByteBuf bytes);

        /** The listener {@linkplain ProduceFrames#release releases} the frame. */
        void onFrame(Frame frame);

        void onInputEnded();

        void onWritabilityChanged();

        void onBroken(Throwable failure);

        void onClosed();
    }

    private final Channel channel;
    private final Optional<IoLoop> io;

    // The deciding loop's.
    private @Nullable Listener listener;
    private boolean askedToRead = true;

    // The socket's loop's.
    private boolean mayRead = true;
    private int bytesAhead;
    private long frameBytesAhead;
    private int unwritten;
    private boolean outOfMemory;

    /** @param io empty if the deciding loop owns the channel */
    Socket(Channel channel, Optional<IoLoop> io) {
        this.channel = channel;
        this.io = io;
    }

    /**
     * Begins to pass on events. Socket's loop only.
     *
     * @param connect runs on the deciding loop before all events
     */
    void open(ProduceFrames produces, Function<Socket, Listener> connect) {
        channel.config().setOption(ChannelOption.ALLOW_HALF_CLOSURE, true);
        channel.pipeline().addLast(new Events(produces));
        onDeciding(() -> listener = connect.apply(this));
        channel.closeFuture().addListener(closed -> {
            produces.close();
            onDeciding(() -> listener().onClosed());
        });
    }

    /** Call it before the first response. Without it, the kernel fits its buffer to the round trip. */
    void limitSendBuffer() {
        onSocket(() -> {
            if (channel.isOpen()) {
                channel.config().setOption(ChannelOption.SO_SNDBUF, SEND_BUFFER_BYTES);
            }
        });
    }

    /** Starts or stops reading. Bytes that are on their way still arrive. */
    void read(boolean wanted) {
        if (wanted != askedToRead) {
            askedToRead = wanted;
            onSocket(() -> {
                mayRead = wanted;
                updateReading();
            });
        }
    }

    boolean isWritable() {
        return channel.isWritable();
    }

    /**
     * @param encode runs on the socket's loop, so its message must not change any more
     * @param onWritten runs when the socket has taken the bytes, or has failed
     */
    void write(Function<ByteBufAllocator, ByteBuf> encode, Runnable onWritten) {
        onSocket(() -> {
            if (!outOfMemory && !SocketMemory.suffices(() -> writeNow(encode.apply(channel.alloc()), onWritten))) {
                outOfMemory = true;
                closeNow();
            }
        });
    }

    private void writeNow(ByteBuf bytes, Runnable onWritten) {
        unwritten++;
        channel.write(bytes).addListener(written -> {
            unwritten--;
            onDeciding(onWritten);
        });
    }

    void flush() {
        onSocket(channel::flush);
    }

    /** Gives the socket what it takes at once, and closes it. TLS would wait for a client that does not read. */
    void close() {
        onSocket(this::closeNow);
    }

    private void closeNow() {
        channel.flush();
        if (unwritten == 0 || !channel.isOpen()) {
            channel.close();
        } else {
            channel.pipeline().firstContext().close();
        }
    }

    private void updateReading() {
        assert channel.eventLoop().inEventLoop() : "only its own loop may use a socket";
        channel.config()
                .setAutoRead(mayRead && bytesAhead < MAX_BYTES_AHEAD && frameBytesAhead < MAX_FRAME_BYTES_AHEAD);
    }

    private Listener listener() {
        return requireNonNull(listener);
    }

    private void onDeciding(Runnable event) {
        io.ifPresentOrElse(loop -> loop.toDeciding(event), event);
    }

    /** No later response may leave after one that has failed, so the channel closes at once. */
    private void onSocket(Runnable step) {
        io.ifPresentOrElse(
                loop -> loop.toSocket(() -> {
                    try {
                        step.run();
                    } catch (RuntimeException bug) {
                        LOG.error("a response to the Kafka client at {} failed", channel.remoteAddress(), bug);
                        closeNow();
                    }
                }),
                step);
    }

    private final class Events extends ChannelInboundHandlerAdapter {
        private final ProduceFrames produces;

        private Events(ProduceFrames produces) {
            this.produces = produces;
        }

        @Override
        public void channelRead(ChannelHandlerContext context, Object message) {
            ByteBuf bytes = (ByteBuf) message;
            if (io.isEmpty()) {
                listener().onBytes(bytes);
                // The last step of a handshake may have switched reading on.
                updateReading();
                return;
            }
            try {
                produces.read(bytes, slice -> passOn(slice, bytes.capacity()), this::passOn);
            } finally {
                bytes.release();
                // TLS may deliver bytes after the close.
                if (!channel.isOpen()) {
                    produces.close();
                }
            }
            updateReading();
        }

        /** @param bufferBytes the whole buffer that the slice keeps alive */
        private void passOn(ByteBuf bytes, int bufferBytes) {
            int count = bytes.readableBytes();
            bytesAhead += count;
            io.orElseThrow().toDeciding(bufferBytes, () -> {
                listener().onBytes(bytes);
                onSocket(() -> {
                    bytesAhead -= count;
                    updateReading();
                });
            });
        }

        private void passOn(Frame frame) {
            frameBytesAhead += frame.heapBytes();
            onDeciding(() -> {
                listener().onFrame(frame);
                onSocket(() -> {
                    frameBytesAhead -= frame.heapBytes();
                    updateReading();
                });
            });
        }

        @Override
        public void userEventTriggered(ChannelHandlerContext context, Object event) {
            if (event instanceof ChannelInputShutdownEvent) {
                onDeciding(() -> listener().onInputEnded());
            }
        }

        @Override
        public void channelWritabilityChanged(ChannelHandlerContext context) {
            onDeciding(() -> listener().onWritabilityChanged());
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext context, Throwable failure) {
            onDeciding(() -> listener().onBroken(failure));
        }
    }
}
