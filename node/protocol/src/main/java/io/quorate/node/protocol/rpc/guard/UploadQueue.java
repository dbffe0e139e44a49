/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.protocol.rpc.guard;

import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Connection;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2ConnectionAdapter;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Exception;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2LocalFlowController;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Settings;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Stream;
import io.grpc.netty.shaded.io.netty.util.Attribute;
import io.grpc.netty.shaded.io.netty.util.AttributeKey;
import io.quorate.node.protocol.rpc.ClientStream;
import io.quorate.node.protocol.rpc.GrpcServers;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Lets the large single requests of one connection arrive a few at a time while the port is crowded. A client sends its
 * calls in turns, so they would all be unfinished together, and {@link UnfinishedRequests} would end most of them.
 *
 * <p>The others wait in the client, by HTTP/2's flow control. A stream's first window is larger than a request, and only
 * a setting for the whole connection can take it back. So the queue makes all windows narrow, and widens again those of
 * the calls that need not wait. A call never waits for another connection. Socket's loop only.
 */
final class UploadQueue extends Http2ConnectionAdapter {
    private static final AttributeKey<UploadQueue> OF_CONNECTION = AttributeKey.valueOf(UploadQueue.class, "queue");

    private static final int WIDE_WINDOW_BYTES = GrpcServers.FLOW_CONTROL_WINDOW_BYTES;

    /** A waiting call holds this. All calls that a client's connection may open then take 32 MiB. */
    private static final int NARROW_WINDOW_BYTES = 4 << 10;

    /** A request of up to this size never waits. */
    private static final int SMALL_REQUEST_BYTES = 64 << 10;

    /** Calls that send less than this together do not hold up those behind them. */
    private static final int MIN_BYTES_PER_SECOND = 256 << 10;

    private final ChannelHandlerContext context;
    private final Http2ConnectionHandler http2;
    private final Http2LocalFlowController windows;
    private final AtomicLong portBytes;
    private final long limitBytes;

    /** A stream has this property from its first DATA frame on. */
    private final Http2Connection.PropertyKey begunCall;

    /** A large request that is not whole yet is waiting, is sending, or has been passed because it was slow. */
    private final Set<Call> waiting = new LinkedHashSet<>();

    private final Set<Call> sending = new LinkedHashSet<>();

    /** The sending calls have yet to send the first amount, and have sent the second in this second. */
    private long expectedBytes;

    private long recentBytes;

    /** The next call waits while this much is expected. */
    private long maxExpectedBytes;

    private boolean narrow;
    private int unacknowledgedSettings;
    private int acknowledgedWindowBytes;

    private UploadQueue(ClientStream first, AtomicLong portBytes, long limitBytes) {
        this.context = first.context();
        this.http2 = (Http2ConnectionHandler) context.handler();
        this.windows = http2.decoder().flowController();
        this.begunCall = http2.connection().newKey();
        this.portBytes = portBytes;
        this.limitBytes = limitBytes;
        this.maxExpectedBytes = usualExpectedBytes();
        http2.connection().addListener(this);
        first.afterSettingsAck(this::onSettingsAck);
    }

    /**
     * Watches the call that is starting now.
     *
     * @param next hears of all frames too
     * @param portBytes the announced sizes of the unfinished large requests, on all connections of the port
     * @param limitBytes the port's memory for unfinished requests
     */
    static void watch(
            ClientStream stream,
            boolean singleRequest,
            ClientStream.Arrivals next,
            AtomicLong portBytes,
            long limitBytes) {
        Attribute<UploadQueue> queue = stream.context().channel().attr(OF_CONNECTION);
        if (queue.get() == null) {
            queue.set(new UploadQueue(stream, portBytes, limitBytes));
        }
        stream.watch(queue.get().new Call(stream.http2Stream(), singleRequest, next));
    }

    @Override
    public void onStreamClosed(Http2Stream stream) {
        Call call = stream.getProperty(begunCall);
        if (call != null && call.missingBytes > 0) {
            call.leave();
            admit();
            context.flush();
        }
    }

    private long usualExpectedBytes() {
        return limitBytes / 16;
    }

    /** The other half of the memory is for streams, and for the bytes that are on their way when a crowd is noticed. */
    private boolean isCrowded() {
        return portBytes.get() > limitBytes / 2;
    }

    private void admit() {
        while (!waiting.isEmpty() && (expectedBytes < maxExpectedBytes || !isCrowded())) {
            Call call = waiting.iterator().next();
            waiting.remove(call);
            sending.add(call);
            expectedBytes += call.missingBytes;
            setWindow(call.stream, WIDE_WINDOW_BYTES);
        }
        if (!waiting.isEmpty() && !narrow) {
            setNarrow(true);
        }
    }

    private void setNarrow(boolean narrow) {
        this.narrow = narrow;
        Http2Settings settings =
                new Http2Settings().initialWindowSize(narrow ? NARROW_WINDOW_BYTES : WIDE_WINDOW_BYTES);
        http2.encoder().writeSettings(context, settings, context.newPromise());
        unacknowledgedSettings++;
    }

    private void onSettingsAck() {
        if (acknowledgedWindowBytes != windows.initialWindowSize()) {
            acknowledgedWindowBytes = windows.initialWindowSize();
            restoreWindows();
        }
        if (unacknowledgedSettings > 0 && --unacknowledgedSettings == 0 && narrow) {
            recentBytes = 0;
            var _ = context.executor().schedule(this::check, 1, TimeUnit.SECONDS);
        }
    }

    /**
     * Twice as many calls follow those that were slow, so that even thousands of them are passed within seconds. The next
     * second starts only when the client has acknowledged the setting again. A pause of the whole client would otherwise
     * let all its calls go at once.
     */
    private void check() {
        if (!waiting.isEmpty() && recentBytes < MIN_BYTES_PER_SECOND) {
            sending.clear();
            expectedBytes = 0;
            maxExpectedBytes *= 2;
        } else {
            maxExpectedBytes = usualExpectedBytes();
        }
        admit();
        if (waiting.isEmpty()) {
            maxExpectedBytes = usualExpectedBytes();
        }
        setNarrow(!waiting.isEmpty());
        context.flush();
    }

    /** A setting has just changed all windows. A call that has sent nothing keeps its own, because it may have to wait. */
    private void restoreWindows() {
        try {
            http2.connection().forEachActiveStream(stream -> {
                Call call = stream.getProperty(begunCall);
                if (call != null) {
                    setWindow(stream, waiting.contains(call) ? 0 : WIDE_WINDOW_BYTES);
                }
                return true;
            });
        } catch (Http2Exception broken) {
            http2.onError(context, false, broken);
        }
    }

    /**
     * Sets the size to which Netty refills the window. With 0, the client can only use up what it has. Netty flushes the
     * update only at the end of a read.
     */
    private void setWindow(Http2Stream stream, int bytes) {
        try {
            windows.incrementWindowSize(stream, bytes - windows.initialWindowSize(stream));
        } catch (Http2Exception broken) {
            http2.onError(context, false, broken);
        }
    }

    private final class Call implements ClientStream.Arrivals {
        private final Http2Stream stream;
        private final boolean singleRequest;
        private final ClientStream.Arrivals next;
        private long announcedBytes;

        /** Positive only while a large request is not whole. */
        private long missingBytes;

        private Call(Http2Stream stream, boolean singleRequest, ClientStream.Arrivals next) {
            this.stream = stream;
            this.singleRequest = singleRequest;
            this.next = next;
        }

        @Override
        public boolean beforeFrame(ByteBuf frame, boolean last) {
            if (stream.getProperty(begunCall) == null) {
                stream.setProperty(begunCall, this);
                begin(frame);
            } else if (missingBytes > 0) {
                advance(frame.readableBytes());
            }
            return next.beforeFrame(frame, last);
        }

        @Override
        public void afterFrame() {
            next.afterFrame();
        }

        private void begin(ByteBuf frame) {
            int bodyBytes = frame.readableBytes() - UnfinishedRequests.PREFIX_BYTES;
            announcedBytes = singleRequest && bodyBytes >= 0 ? frame.getUnsignedInt(frame.readerIndex() + 1) : 0;
            if (announcedBytes > Math.max(SMALL_REQUEST_BYTES, bodyBytes)) {
                missingBytes = announcedBytes - bodyBytes;
                portBytes.addAndGet(announcedBytes);
                waiting.add(this);
                setWindow(stream, 0);
                admit();
            } else if (narrow) {
                setWindow(stream, WIDE_WINDOW_BYTES);
            }
        }

        private void advance(int bytes) {
            if (sending.contains(this)) {
                recentBytes += bytes;
            }
            if (bytes >= missingBytes) {
                leave();
                // A client may not even close its side while its window is negative.
                setWindow(stream, WIDE_WINDOW_BYTES);
            } else {
                missingBytes -= bytes;
                expectedBytes -= sending.contains(this) ? bytes : 0;
            }
            admit();
        }

        private void leave() {
            waiting.remove(this);
            expectedBytes -= sending.remove(this) ? missingBytes : 0;
            missingBytes = 0;
            portBytes.addAndGet(-announcedBytes);
        }
    }
}
