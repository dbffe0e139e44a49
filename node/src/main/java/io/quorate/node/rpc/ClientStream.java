/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.rpc;

import io.grpc.Attributes;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Headers;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Stream;
import java.util.Base64;
import java.util.Optional;

/**
 * The HTTP/2 stream of a call, used to end the call at once. gRPC itself sends the status only after all queued
 * messages, which stay in memory until the client reads them. This class drops those messages. Event loop only.
 */
public final class ClientStream {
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

    /**
     * Drops the queued messages and sends the status. To gRPC, the call then looks as if it had broken.
     *
     * @return false if nothing was sent on the stream yet, so that gRPC can close it at once
     */
    public boolean end(StatusRuntimeException why) {
        Http2Stream stream = connection.connection().stream(id);
        if (stream != null && stream.isHeadersSent()) {
            connection.encoder().frameWriter().writeHeaders(context, id, trailers(why), 0, true, context.newPromise());
            stream.close();
            context.flush();
            return true;
        }
        return false;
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
}
