/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.wire;

import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelFutureListener;
import io.grpc.netty.shaded.io.netty.channel.ChannelOption;
import io.quorate.node.door.stream.UnreadBudget;
import io.quorate.node.seam.EventLoop;
import java.util.Optional;
import java.util.function.Consumer;

/** The responses that a connection has written and its socket has not taken yet. They count as unread. */
final class Outbox {
    /**
     * About the default of Kafka's brokers. No budget counts the kernel's buffer, and Linux would let it grow to 4 MiB for
     * each client that stops reading.
     */
    private static final int SEND_BUFFER_BYTES = 128 << 10;

    final UnreadBudget.Account unread;

    private final Channel channel;
    private final EventLoop loop;
    private final Runnable onEmpty;
    private final Consumer<String> disconnect;
    private final ChannelFutureListener onWritten = written -> onWritten();
    private final Runnable flush = this::flush;
    private int unwritten;
    private boolean flushScheduled;
    private boolean overBudget;

    /** @param disconnect ends the connection with a reason */
    Outbox(Channel channel, EventLoop loop, UnreadBudget budget, Runnable onEmpty, Consumer<String> disconnect) {
        this.channel = channel;
        this.loop = loop;
        this.onEmpty = onEmpty;
        this.disconnect = disconnect;
        this.unread = budget.open(Optional.of(refusal -> disconnect.accept(refusal.message())));
        channel.config().setOption(ChannelOption.SO_SNDBUF, SEND_BUFFER_BYTES);
        channel.closeFuture().addListener(closed -> unread.close());
    }

    boolean isEmpty() {
        return unwritten == 0;
    }

    /** Whether it has a response for which the budget had no room. The connection starts no request meanwhile. */
    boolean isOverBudget() {
        return overBudget;
    }

    /**
     * The responses of one turn of the loop leave together.
     *
     * @param mustArrive whether it leaves even without room in the budget. Its request must bound its size.
     */
    void send(ResponseFrame response, boolean mustArrive) {
        long bytes = UnreadBudget.footprint(response.bytes());
        unread.cancelReservation();
        if (response.bytes() > RequestMemory.FREE_BYTES && !unread.admits(bytes)) {
            if (!mustArrive) {
                disconnect.accept(unread.overloaded().message());
                return;
            }
            overBudget = true;
        }
        write(response.write(channel.alloc()), bytes);
    }

    /** Sends a short message of SASL, which has a length but no header. */
    void sendBare(byte[] message) {
        ByteBuf frame = channel.alloc().ioBuffer(Integer.BYTES + message.length);
        write(frame.writeInt(message.length).writeBytes(message), UnreadBudget.footprint(frame.readableBytes()));
    }

    private void write(ByteBuf frame, long footprint) {
        unread.sent(footprint);
        unwritten++;
        channel.write(frame).addListener(onWritten);
        if (!flushScheduled) {
            flushScheduled = true;
            loop.execute(flush);
        }
    }

    /** Gives the socket what it takes at once, and closes it. TLS would wait for a client that does not read. */
    void close() {
        channel.flush();
        if (isEmpty() || !channel.isOpen()) {
            channel.close();
        } else {
            channel.pipeline().firstContext().close();
        }
    }

    private void flush() {
        flushScheduled = false;
        channel.flush();
    }

    private void onWritten() {
        if (--unwritten == 0) {
            overBudget = false;
            unread.onAllRead();
            onEmpty.run();
        }
    }
}
