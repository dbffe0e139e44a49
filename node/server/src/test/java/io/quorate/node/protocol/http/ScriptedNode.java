/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.protocol.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientStreamTracer;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.quorate.node.api.Refusal;
import io.quorate.node.feature.Features;
import io.quorate.node.protocol.call.Calls;
import io.quorate.node.protocol.http.console.ConsoleFiles;
import io.quorate.node.protocol.http.console.ConsoleLogin;
import io.quorate.node.protocol.http.exchange.Backend;
import io.quorate.node.protocol.http.exchange.HttpLimits;
import io.quorate.node.protocol.http.exchange.HttpOptions;
import io.quorate.node.protocol.http.exchange.HttpTls;
import io.quorate.node.protocol.plugin.Plugin;
import io.quorate.node.protocol.port.RefusedHandshake;
import io.quorate.node.protocol.rpc.ErrorMapping;
import io.quorate.node.server.NettyEventLoop;
import io.quorate.node.server.features.Plugins;
import io.quorate.v1.SecurityMode;
import io.quorate.v1.WhoAmIRequest;
import io.quorate.v1.WhoAmIResponse;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.net.ssl.SSLSession;

/** A real HTTP server in front of a node whose answers the test gives. */
final class ScriptedNode implements Backend, AutoCloseable {
    static final String PARTITION = "/v1/topics/demo/partitions/0";
    static final Duration NEVER = Duration.ofMinutes(5);

    private final AtomicReference<Throwable> bug = new AtomicReference<>();
    private final NettyEventLoop loop = new NettyEventLoop("scripted-http", bug::set);
    private final BlockingQueue<Call<?, ?>> calls = new LinkedBlockingQueue<>();
    private final List<Socket> sockets = new ArrayList<>();
    private final HttpServer server;
    private final int port;

    volatile Features features = feature -> false;

    /** Allows 8 connections, bodies of 100,000 bytes, and little more memory than one such body takes. */
    ScriptedNode(Duration clientWait, Duration leaderWait, Duration silence) throws IOException {
        server = new HttpServer(
                "scripted-io", loop, this, new HttpLimits(8, 100_000, 120_000, clientWait, leaderWait, silence));
        InetSocketAddress anyPort = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
        port = server.open(
                new HttpOptions(anyPort, List.of("log.example"), List.of("https://app.example"), 8, false),
                new ConsoleFiles(),
                new ConsoleLogin(this));
        server.start();
    }

    ScriptedNode() throws IOException {
        this(NEVER, NEVER, NEVER);
    }

    /** Opens a connection and sends exactly this text. */
    Socket sendRaw(String text) throws IOException {
        Socket socket = new Socket(InetAddress.getLoopbackAddress(), port);
        sockets.add(socket);
        socket.setSoTimeout(20_000);
        socket.getOutputStream().write(text.getBytes(UTF_8));
        return socket;
    }

    /** Sends the head of a request. The server closes the connection after its response. */
    Socket send(String methodAndPath, String... headers) throws IOException {
        String lines = Stream.of(headers).map(header -> header + "\r\n").collect(Collectors.joining());
        String host = lines.startsWith("Host") ? "" : "Host: localhost\r\n";
        return sendRaw(methodAndPath + " HTTP/1.1\r\nConnection: close\r\n" + host + lines + "\r\n");
    }

    Socket append(String value) throws IOException {
        String body = "{\"records\":[{\"value\":\"" + value + "\"}]}";
        Socket socket = send(
                "POST " + PARTITION + "/records", "Content-Type: application/json", "Content-Length: " + body.length());
        socket.getOutputStream().write(body.getBytes(UTF_8));
        return socket;
    }

    /** Reads a response to its end, and checks its status and that it has these parts in this order. */
    static String assertResponse(Socket socket, int status, String... parts) throws IOException {
        String response = new String(socket.getInputStream().readAllBytes(), UTF_8);
        assertTrue(response.startsWith("HTTP/1.1 " + status), response);
        int at = 0;
        for (String part : parts) {
            at = response.indexOf(part, at);
            assertTrue(at >= 0, () -> part + " is missing in\n" + response);
        }
        return response;
    }

    CompletableFuture<Void> endReads() {
        CompletableFuture<Void> ended = new CompletableFuture<>();
        server.endReads(() -> ended.complete(null));
        return ended;
    }

    Call<?, ?> nextCall() throws InterruptedException {
        return requireNonNull(calls.poll(20, TimeUnit.SECONDS), "the node got no call");
    }

    final class Call<Q, P> extends ClientCall<Q, P> {
        final CompletableFuture<Void> cancelled = new CompletableFuture<>();
        final AtomicInteger delivered = new AtomicInteger();
        Q request;

        private final CallOptions options;
        private final List<Message> responses = new ArrayList<>();
        private Listener<P> listener;
        private StatusRuntimeException end;
        private int requested;

        Call(CallOptions options) {
            this.options = options;
        }

        /** Reports that this much of a response has arrived. */
        Call<Q, P> begin(int bytes) {
            ClientStreamTracer tracer =
                    options.getStreamTracerFactories().get(0).newClientStreamTracer(null, null);
            loop.execute(() -> tracer.inboundWireSize(bytes));
            return this;
        }

        Call<Q, P> respond(Message response) {
            loop.execute(() -> responses.add(response));
            loop.execute(this::deliver);
            return this;
        }

        void refuse(Refusal refusal) {
            loop.execute(() -> end = ErrorMapping.toStatus(refusal, request));
            loop.execute(this::deliver);
        }

        void complete() {
            loop.execute(() -> end = Status.OK.asRuntimeException(new Metadata()));
            loop.execute(this::deliver);
        }

        @SuppressWarnings("unchecked") // The test gives responses of the right type.
        private void deliver() {
            while (delivered.get() < Math.min(requested, responses.size())) {
                listener.onMessage((P) responses.get(delivered.getAndIncrement()));
            }
            if (end != null && delivered.get() < requested) {
                listener.onClose(end.getStatus(), end.getTrailers());
            }
        }

        @Override
        public void start(Listener<P> responseListener, Metadata headers) {
            listener = responseListener;
        }

        @Override
        public void request(int count) {
            requested += count;
            loop.execute(this::deliver);
        }

        @Override
        public void cancel(String message, Throwable cause) {
            cancelled.complete(null);
        }

        @Override
        public void sendMessage(Q message) {
            request = message;
        }

        @Override
        public void halfClose() {
            if (request instanceof WhoAmIRequest) {
                // Everybody may see the pages.
                respond(WhoAmIResponse.newBuilder()
                        .setMode(SecurityMode.SECURITY_MODE_OFF)
                        .build());
            } else {
                calls.add(this);
            }
        }
    }

    @Override
    public Features features() {
        return features;
    }

    @Override
    public Calls calls() {
        return Plugin.callsOf(Plugins.ALL);
    }

    @Override
    public Channel channel() {
        return new Channel() {
            @Override
            public <Q, P> ClientCall<Q, P> newCall(MethodDescriptor<Q, P> method, CallOptions options) {
                return new Call<>(options);
            }

            @Override
            public String authority() {
                return "scripted";
            }
        };
    }

    @Override
    public CompletableFuture<ByteString> metrics() {
        return CompletableFuture.failedFuture(new TimeoutException());
    }

    @Override
    public void vouch(Metadata headers, SocketAddress client, Optional<SSLSession> session) {}

    @Override
    public void onRefused(RefusedHandshake handshake) {}

    @Override
    public Optional<HttpTls> tls() {
        return Optional.empty();
    }

    @Override
    public int maxBatchBytes() {
        return 100_000;
    }

    @Override
    public String version() {
        return "1";
    }

    @Override
    public void close() throws IOException {
        for (Socket socket : sockets) {
            socket.close();
        }
        server.close();
        loop.close(NEVER);
        assertNull(bug.get());
    }
}
