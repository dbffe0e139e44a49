/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.protocol.rpc.guard;

import static java.util.Objects.requireNonNull;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.Grpc;
import io.grpc.KnownLength;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.PrototypeMarshaller;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServiceDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.quorate.node.api.Refusal;
import io.quorate.node.api.Result;
import io.quorate.node.protocol.rpc.CallLoad;
import io.quorate.node.protocol.rpc.ClientStream;
import io.quorate.node.protocol.rpc.ErrorMapping;
import io.quorate.node.protocol.rpc.IoLoop;
import io.quorate.node.protocol.rpc.NetworkThread;
import io.quorate.node.protocol.rpc.Requests.InvalidRequestException;
import io.quorate.node.seam.Clock;
import io.quorate.v1.AppendRequest;
import io.quorate.v1.AppendSessionRequest;
import io.quorate.v1.MultiAppendRequest;
import io.quorate.v1.ReverseLinkRequest;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;

/**
 * Stands between the sockets of one port and its services, and parses their requests within limits. gRPC would parse a
 * request before any interceptor runs, and could not refuse it with a reason.
 *
 * <p>The socket's loop counts and parses. The server's other interceptors and the services run on the deciding loop.
 */
public final class RequestGuard {
    /** Above the limits of the services, which name the field that has too many elements. */
    private static final int MAX_PARTS = 1 << 14;

    private static final int MAX_PARTS_OF_LARGE = 1 << 16;

    /** A reversal describes all topics and partitions of its link. */
    private static final Set<Class<?>> LARGE =
            Set.of(AppendRequest.class, AppendSessionRequest.class, MultiAppendRequest.class, ReverseLinkRequest.class);

    /** A peer's stream asks for this many frames at once, so it needs no room of {@link ReadAhead}. */
    private static final int PEER_FRAMES_AHEAD = 64;

    /** The objects of a request that has no content. */
    private static final int REQUEST_BYTES = 256;

    private final NettyServerBuilder server;
    private final NetworkThread network;
    private final Inflation inflation;
    private final AtomicLong bytesAhead = new AtomicLong();
    private final AtomicLong announcedBytes = new AtomicLong();
    private final long maxUnfinishedBytes;

    /** Add the server's interceptors first. A later one would run before the guard, on the socket's loop. */
    public RequestGuard(NettyServerBuilder server, NetworkThread network, Clock clock, long maxUnfinishedBytes) {
        this.server = server.addStreamTracerFactory(new UnfinishedRequests(maxUnfinishedBytes, clock))
                .intercept(new Entrance());
        this.network = network;
        this.inflation = new Inflation(clock);
        this.maxUnfinishedBytes = maxUnfinishedBytes;
    }

    /** Adds a service to the server. The service's own interceptors see its requests; those of the server see wrappers. */
    public void addService(ServerServiceDefinition service) {
        add(service, false);
    }

    /**
     * Adds a service whose streams are guarded only until it has accepted their hello. Replication is then never
     * scanned, refused or ended to make room. A peer has two streams, which limits their memory.
     */
    public void addPeerService(ServerServiceDefinition service) {
        add(service, true);
    }

    /** Estimates the heap that the current call's last request takes. That can be many times its size on the wire. */
    public static long requestHeapBytes() {
        UnfinishedRequests.Upload upload = UnfinishedRequests.upload();
        return upload == null ? 0 : upload.parsedBytes;
    }

    /** Tells at any time whether the port has room for the requests of the current call to wait unread. */
    public static BooleanSupplier roomToWait() {
        UnfinishedRequests.Upload upload = UnfinishedRequests.upload();
        return upload == null ? () -> true : upload::hasRoomToWait;
    }

    /** Whether an I/O loop has verified this batch of the request that the service is getting. Ask once. */
    public static boolean isVerified(ByteString batch) {
        UnfinishedRequests.Upload upload = UnfinishedRequests.upload();
        return upload != null && upload.verified.take(batch);
    }

    private void add(ServerServiceDefinition service, boolean forPeers) {
        ServiceDescriptor original = service.getServiceDescriptor();
        ServiceDescriptor.Builder descriptor =
                ServiceDescriptor.newBuilder(original.getName()).setSchemaDescriptor(original.getSchemaDescriptor());
        List<ServerMethodDefinition<?, ?>> methods = new ArrayList<>();
        service.getMethods().forEach(method -> methods.add(guard(method, forPeers)));
        methods.forEach(method -> descriptor.addMethod(method.getMethodDescriptor()));
        ServerServiceDefinition.Builder guarded = ServerServiceDefinition.builder(descriptor.build());
        methods.forEach(guarded::addMethod);
        server.addService(guarded.build());
    }

    private <Q, P> ServerMethodDefinition<Parsed<Q>, P> guard(ServerMethodDefinition<Q, P> method, boolean forPeers) {
        MethodDescriptor<Q, P> typed = method.getMethodDescriptor();
        Parser<Q> parser = new Parser<>((PrototypeMarshaller<Q>) typed.getRequestMarshaller());
        return ServerMethodDefinition.create(
                typed.toBuilder(parser, typed.getResponseMarshaller()).build(), (raw, headers) -> {
                    TypedCall<Q, P> call = TypedCall.of(raw, typed);
                    return new GuardedListener<>(
                            call, method.getServerCallHandler().startCall(call, headers), forPeers);
                });
    }

    /** Earlier requests of a stream may still take effect, so its client must not be invited to repeat them. */
    private static StatusRuntimeException statusOf(Refusal refusal, MethodDescriptor<?, ?> method) {
        return !method.getType().clientSendsOneMessage() && refusal.retryMayHelp(true)
                ? ErrorMapping.brokenOff(refusal)
                : ErrorMapping.toStatus(refusal);
    }

    /** Starts to count the bytes of a call, and takes the call to the deciding loop. Socket's loop only. */
    private final class Entrance implements ServerInterceptor {
        @Override
        public <Q, P> ServerCall.Listener<Q> interceptCall(
                ServerCall<Q, P> call, Metadata headers, ServerCallHandler<Q, P> next) {
            Optional<ClientStream> stream = ClientStream.ofNewCall(call.getAttributes(), network);
            UnfinishedRequests.Upload upload = UnfinishedRequests.upload();
            stream.ifPresent(
                    open -> upload.whenEvicted(refusal -> open.end(statusOf(refusal, call.getMethodDescriptor()))));
            boolean single = call.getMethodDescriptor().getType().clientSendsOneMessage();
            Optional<IoLoop> io = network.currentIoLoop();
            if (io.isEmpty()) {
                stream.ifPresent(open -> UploadQueue.watch(open, single, upload, announcedBytes, maxUnfinishedBytes));
                return next.startCall(call, headers);
            }
            network.onCall(
                    call.getAttributes().get(Grpc.TRANSPORT_ATTR_LOCAL_ADDR),
                    call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR),
                    CallLoad.of(call.getMethodDescriptor()));
            // A backlog counts in the queue, so that it stays in the kernel while the deciding loop is busy. Otherwise
            // that loop's pause would push well-behaved clients over the limit of unfinished requests.
            ReadAhead requests = new ReadAhead(
                    upload, bytesAhead, single, call::request, bytes -> io.get().toDeciding(bytes, () -> {}));
            stream.ifPresent(open -> UploadQueue.watch(open, single, requests, announcedBytes, maxUnfinishedBytes));
            return new HandedCall<>(
                            io.get(),
                            call,
                            stream,
                            requests,
                            request -> REQUEST_BYTES + ((Parsed<?>) request).heapBytes())
                    .start(next, headers);
        }
    }

    /** A request, or the reason why it was not parsed. */
    private record Parsed<Q>(Result<Q> request, long heapBytes, VerifiedBatches verified) {}

    /** gRPC calls it on the socket's loop, in the context of the call. */
    private final class Parser<Q> implements MethodDescriptor.Marshaller<Parsed<Q>> {
        private final PrototypeMarshaller<Q> type;

        private final int maxParts;

        private Parser(PrototypeMarshaller<Q> type) {
            this.type = type;
            this.maxParts = LARGE.contains(type.getMessageClass()) ? MAX_PARTS_OF_LARGE : MAX_PARTS;
        }

        @Override
        public InputStream stream(Parsed<Q> request) {
            throw new UnsupportedOperationException("a server sends no requests");
        }

        @Override
        public Parsed<Q> parse(InputStream stream) {
            UnfinishedRequests.Upload upload = UnfinishedRequests.upload();
            long wireBytes = upload.release();
            if (upload.acceptedPeer) {
                return new Parsed<>(new Result.Ok<>(type.parse(stream)), wireBytes, VerifiedBatches.NONE);
            }
            try {
                RequestParser parser = new RequestParser(maxParts);
                InputStream bytes = stream instanceof KnownLength ? stream : inflation.inflate(stream, wireBytes);
                Message request = parser.parse((Message) requireNonNull(type.getMessagePrototype()), bytes);
                return new Parsed<>(
                        new Result.Ok<>(type.getMessageClass().cast(request)),
                        parser.heapBytes(),
                        network.currentIoLoop().isPresent() ? VerifiedBatches.of(request) : VerifiedBatches.NONE);
            } catch (InvalidRequestException invalid) {
                return new Parsed<>(new Result.Refused<>(invalid.refusal()), 0, VerifiedBatches.NONE);
            }
        }
    }

    /** The call as its service sees it. After the guard has ended the call, it drops all that the service sends. */
    private static final class TypedCall<Q, P> extends SimpleForwardingServerCall<Q, P> {
        private final MethodDescriptor<Q, P> method;
        private boolean answered;
        private boolean closed;

        /** A request for more wakes the I/O loop, so a peer's stream passes them on in bunches of this size. */
        private int requestsPerBunch = 1;

        private int heldRequests;

        private TypedCall(ServerCall<Q, P> call, MethodDescriptor<Q, P> method) {
            super(call);
            this.method = method;
        }

        @SuppressWarnings("unchecked") // Only the descriptor of a call depends on the type of its requests.
        static <Q, P> TypedCall<Q, P> of(ServerCall<Parsed<Q>, P> raw, MethodDescriptor<Q, P> method) {
            return new TypedCall<>((ServerCall<Q, P>) raw, method);
        }

        @Override
        public MethodDescriptor<Q, P> getMethodDescriptor() {
            return method;
        }

        @Override
        public void request(int messages) {
            heldRequests += messages;
            if (heldRequests >= requestsPerBunch) {
                int bunch = heldRequests;
                heldRequests = 0;
                super.request(bunch);
            }
        }

        @Override
        public void sendHeaders(Metadata headers) {
            if (!closed) {
                super.sendHeaders(headers);
            }
        }

        @Override
        public void sendMessage(P message) {
            if (!closed) {
                answered = true;
                super.sendMessage(message);
            }
        }

        @Override
        public void close(Status status, Metadata trailers) {
            if (!closed) {
                closed = true;
                super.close(status, trailers);
            }
        }
    }

    private static final class GuardedListener<Q> extends ServerCall.Listener<Parsed<Q>> {
        private final UnfinishedRequests.Upload upload = UnfinishedRequests.upload();
        private final TypedCall<Q, ?> call;
        private final boolean forPeers;
        private ServerCall.Listener<Q> service;

        private GuardedListener(TypedCall<Q, ?> call, ServerCall.Listener<Q> service, boolean forPeers) {
            this.call = call;
            this.service = service;
            this.forPeers = forPeers;
        }

        @Override
        public void onMessage(Parsed<Q> parsed) {
            if (call.closed) {
                return;
            }
            upload.parsedBytes = parsed.heapBytes();
            upload.verified = parsed.verified();
            parsed.request().ifOkOrElse(service::onMessage, this::refuse);
            if (!call.method.getType().clientSendsOneMessage()) {
                // An idle stream must not keep its last batches alive.
                upload.verified = VerifiedBatches.NONE;
            }
            if (forPeers && call.answered && !call.closed && !upload.acceptedPeer) {
                upload.close();
                upload.acceptedPeer = true;
                call.request(PEER_FRAMES_AHEAD);
                call.requestsPerBunch = PEER_FRAMES_AHEAD / 2;
            }
        }

        /** Ends the call. To its service, the call looks cancelled. */
        private void refuse(Refusal refusal) {
            StatusRuntimeException status = statusOf(refusal, call.method);
            ServerCall.Listener<Q> cancelled = service;
            service = new ServerCall.Listener<>() {};
            call.close(status.getStatus(), requireNonNull(status.getTrailers()));
            cancelled.onCancel();
        }

        /** A single request is served only now. Another loop may just have refused it, and then it must have no effect. */
        @Override
        public void onHalfClose() {
            if (upload.close()) {
                service.onHalfClose();
            }
        }

        @Override
        public void onReady() {
            service.onReady();
        }

        @Override
        public void onComplete() {
            service.onComplete();
        }

        @Override
        public void onCancel() {
            service.onCancel();
        }
    }
}
