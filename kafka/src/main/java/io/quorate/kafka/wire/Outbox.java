/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.wire;

import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.ByteBufAllocator;
import io.quorate.node.door.stream.UnreadBudget;
import io.quorate.node.seam.EventLoop;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;

/** The responses that a connection has written and its socket has not taken yet. They count as unread. */
final class Outbox {
    final UnreadBudget.Account unread;

    private final Socket socket;
    private final EventLoop loop;
    private final Runnable onEmpty;
    private final Consumer<String> disconnect;
    private final Runnable onWritten = this::onWritten;
    private final Runnable flush = this::flush;
    private int unwritten;
    private boolean flushScheduled;
    private boolean overBudget;

    /** @param disconnect ends the connection with a reason */
    Outbox(Socket socket, EventLoop loop, UnreadBudget budget, Runnable onEmpty, Consumer<String> disconnect) {
        this.socket = socket;
        this.loop = loop;
        this.onEmpty = onEmpty;
        this.disconnect = disconnect;
        this.unread = budget.open(Optional.of(refusal -> disconnect.accept(refusal.message())));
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
        write(response::write, bytes);
    }

    /** Sends a short message of SASL, which has a length but no header. */
    void sendBare(byte[] message) {
        int bytes = Integer.BYTES + message.length;
        write(
                memory -> memory.ioBuffer(bytes).writeInt(message.length).writeBytes(message),
                UnreadBudget.footprint(bytes));
    }

    private void write(Function<ByteBufAllocator, ByteBuf> frame, long footprint) {
        unread.sent(footprint);
        unwritten++;
        socket.write(frame, onWritten);
        if (!flushScheduled) {
            flushScheduled = true;
            loop.execute(flush);
        }
    }

    private void flush() {
        flushScheduled = false;
        socket.flush();
    }

    private void onWritten() {
        if (--unwritten == 0) {
            overBudget = false;
            unread.onAllRead();
            onEmpty.run();
        }
    }
}
