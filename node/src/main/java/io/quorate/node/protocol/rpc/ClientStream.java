/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.protocol.rpc;

import io.grpc.Attributes;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Connection;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Error;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Exception;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2FrameListener;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2FrameListenerDecorator;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Headers;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Stream;
import java.util.Base64;
import java.util.Optional;

/**
 * The HTTP/2 stream of a call, for two things that gRPC does not offer: to see bytes as they arrive, and to end the call
 * at once. gRPC sends a status only after all queued messages, which the client may never read. Event loop only.
 */
public final class ClientStream {
    /** Hears of each DATA frame, whether or not the service has asked for a message. */
    public interface Arrivals {
        /**
         * Called before gRPC gets the frame.
         *
         * @return true if gRPC shall get a copy; the frame itself keeps the whole buffer of a socket's read alive
         */
        boolean beforeFrame(int bytes);

        /** Called outside of all gRPC callbacks, so it may end calls. */
        void afterFrame();
    }

    private final Http2ConnectionHandler connection;
    private final ChannelHandlerContext context;
    private final int id;

    private ClientStream(Http2ConnectionHandler connection, ChannelHandlerContext context, int id) {
        this.connection = connection;
        this.context = context;
        this.id = id;
    }

    /** Finds the stream of the call that is starting now. It is the newest stream on the client's connection. */
    public static Optional<ClientStream> ofNewCall(Attributes call, NetworkThread network) {
        return network.accepted(call.get(Grpc.TRANSPORT_ATTR_LOCAL_ADDR), call.get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR))
                .map(channel -> channel.pipeline().context(Http2ConnectionHandler.class))
                .map(context -> {
                    Http2ConnectionHandler connection = (Http2ConnectionHandler) context.handler();
                    return new ClientStream(
                            connection,
                            context,
                            connection.connection().remote().lastStreamCreated());
                });
    }

    /** Call this while the call starts, so that no frame is missed. */
    public void watch(Arrivals arrivals) {
        Http2FrameListener present = connection.decoder().frameListener();
        Tap tap = present instanceof Tap installed ? installed : new Tap(present, connection.connection());
        connection.decoder().frameListener(tap);
        connection.connection().stream(id).setProperty(tap.key, arrivals);
    }

    /** Drops the queued messages of both directions and sends the status. To gRPC, the call then looks cancelled. */
    public void end(StatusRuntimeException why) {
        Http2Stream stream = connection.connection().stream(id);
        if (stream == null) {
            return;
        }
        Http2Headers last = trailers(why);
        if (!stream.isHeadersSent()) {
            last.status("200").set("content-type", "application/grpc");
        }
        connection.encoder().frameWriter().writeHeaders(context, id, last, 0, true, context.newPromise());
        try {
            // gRPC does not notice a closed stream. It frees the call's buffers only when it hears of a reset.
            connection.decoder().frameListener().onRstStreamRead(context, id, Http2Error.CANCEL.code());
            stream.close();
        } catch (Http2Exception tooManyResets) {
            connection.onError(context, false, tooManyResets);
        }
        context.flush();
    }

    private static Http2Headers trailers(StatusRuntimeException why) {
        Status status = why.getStatus();
        Http2Headers trailers = new DefaultHttp2Headers()
                .setInt("grpc-status", status.getCode().value())
                .set("grpc-message", ErrorMapping.percentEncoded(status.getDescription()));
        Metadata metadata = why.getTrailers();
        for (String key : metadata.keys()) {
            if (key.endsWith(Metadata.BINARY_HEADER_SUFFIX)) {
                byte[] value = metadata.get(Metadata.Key.of(key, Metadata.BINARY_BYTE_MARSHALLER));
                trailers.set(key, Base64.getEncoder().withoutPadding().encodeToString(value));
            } else {
                trailers.set(key, metadata.get(Metadata.Key.of(key, Metadata.ASCII_STRING_MARSHALLER)));
            }
        }
        return trailers;
    }

    /** Stands in front of gRPC's own listener, once for each connection. */
    private static final class Tap extends Http2FrameListenerDecorator {
        private final Http2Connection streams;
        private final Http2Connection.PropertyKey key;

        private Tap(Http2FrameListener grpc, Http2Connection streams) {
            super(grpc);
            this.streams = streams;
            this.key = streams.newKey();
        }

        @Override
        public int onDataRead(ChannelHandlerContext context, int id, ByteBuf data, int padding, boolean last)
                throws Http2Exception {
            Arrivals arrivals = streams.stream(id).getProperty(key);
            if (arrivals == null) {
                return super.onDataRead(context, id, data, padding, last);
            }
            ByteBuf frame = arrivals.beforeFrame(data.readableBytes()) ? data.copy() : data.retain();
            try {
                return super.onDataRead(context, id, frame, padding, last);
            } finally {
                frame.release();
                arrivals.afterFrame();
            }
        }
    }
}
