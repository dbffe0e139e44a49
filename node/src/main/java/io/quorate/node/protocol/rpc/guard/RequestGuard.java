/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.protocol.rpc.guard;

import static java.util.Objects.requireNonNull;

import com.google.protobuf.Message;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.KnownLength;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.PrototypeMarshaller;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServiceDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.quorate.node.api.Refusal;
import io.quorate.node.protocol.rpc.ClientStream;
import io.quorate.node.protocol.rpc.ErrorMapping;
import io.quorate.node.protocol.rpc.NetworkThread;
import io.quorate.node.protocol.rpc.Requests.InvalidRequestException;
import io.quorate.node.seam.Clock;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Stands between the sockets of one port and its services, and parses their requests within limits. gRPC would parse a
 * request before any interceptor runs, and could not refuse it with a reason. Event loop only.
 */
public final class RequestGuard {
    /** Above the limits of the services, which name the field that has too many elements. */
    private static final int MAX_PARTS = 1 << 16;

    private final NettyServerBuilder server;
    private final NetworkThread network;
    private final Inflation inflation;

    public RequestGuard(NettyServerBuilder server, NetworkThread network, Clock clock, long maxUnfinishedBytes) {
        this.server = server.addStreamTracerFactory(new UnfinishedRequests(maxUnfinishedBytes));
        this.network = network;
        this.inflation = new Inflation(clock);
    }

    /** Adds a service to the server. The service's own interceptors see parsed requests; those of the server do not. */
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

    private <Q, P> ServerMethodDefinition<InputStream, P> guard(ServerMethodDefinition<Q, P> method, boolean forPeers) {
        MethodDescriptor<Q, P> typed = method.getMethodDescriptor();
        return ServerMethodDefinition.create(
                typed.toBuilder(new Unparsed(), typed.getResponseMarshaller()).build(), (raw, headers) -> {
                    TypedCall<Q, P> call = TypedCall.of(raw, typed);
                    Optional<ClientStream> stream = ClientStream.ofNewCall(raw.getAttributes(), network);
                    stream.ifPresent(open -> open.watch(UnfinishedRequests.upload()));
                    GuardedListener<Q> listener = new GuardedListener<>(
                            call, method.getServerCallHandler().startCall(call, headers), forPeers);
                    listener.upload.whenEvicted(refusal -> listener.refuse(refusal, stream));
                    return listener;
                });
    }

    /** Hands on gRPC's stream, which stays open until the listener has returned. */
    private static final class Unparsed implements MethodDescriptor.Marshaller<InputStream> {
        @Override
        public InputStream stream(InputStream message) {
            return message;
        }

        @Override
        public InputStream parse(InputStream stream) {
            return stream;
        }
    }

    /** The call as its service sees it. After the guard has ended the call, it drops all that the service sends. */
    private static final class TypedCall<Q, P> extends SimpleForwardingServerCall<Q, P> {
        private final MethodDescriptor<Q, P> method;
        private boolean answered;
        private boolean closed;

        private TypedCall(ServerCall<Q, P> call, MethodDescriptor<Q, P> method) {
            super(call);
            this.method = method;
        }

        @SuppressWarnings("unchecked") // Only the descriptor of a call depends on the type of its requests.
        static <Q, P> TypedCall<Q, P> of(ServerCall<InputStream, P> raw, MethodDescriptor<Q, P> method) {
            return new TypedCall<>((ServerCall<Q, P>) raw, method);
        }

        @Override
        public MethodDescriptor<Q, P> getMethodDescriptor() {
            return method;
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

    private final class GuardedListener<Q> extends ServerCall.Listener<InputStream> {
        private final UnfinishedRequests.Upload upload = UnfinishedRequests.upload();
        private final TypedCall<Q, ?> call;
        private final PrototypeMarshaller<Q> type;
        private final boolean singleRequest;
        private final boolean forPeers;
        private ServerCall.Listener<Q> service;

        private GuardedListener(TypedCall<Q, ?> call, ServerCall.Listener<Q> service, boolean forPeers) {
            this.call = call;
            this.type = (PrototypeMarshaller<Q>) call.method.getRequestMarshaller();
            this.singleRequest = call.method.getType().clientSendsOneMessage();
            this.service = service;
            this.forPeers = forPeers;
        }

        @Override
        public void onMessage(InputStream stream) {
            long wireBytes = upload.release();
            if (call.closed) {
                return;
            }
            if (isAcceptedPeer()) {
                service.onMessage(type.parse(stream));
                return;
            }
            try {
                RequestParser parser = new RequestParser(MAX_PARTS);
                InputStream bytes = stream instanceof KnownLength ? stream : inflation.inflate(stream, wireBytes);
                Message request = parser.parse((Message) requireNonNull(type.getMessagePrototype()), bytes);
                upload.parsedBytes = parser.heapBytes();
                service.onMessage(type.getMessageClass().cast(request));
                if (isAcceptedPeer()) {
                    upload.close();
                }
            } catch (InvalidRequestException invalid) {
                refuse(invalid.refusal(), Optional.empty());
            }
        }

        private boolean isAcceptedPeer() {
            return forPeers && call.answered && !call.closed;
        }

        /**
         * Ends the call. To its service, the call looks cancelled.
         *
         * @param stream if present, the status does not wait behind responses that the client has not read
         */
        private void refuse(Refusal refusal, Optional<ClientStream> stream) {
            // Earlier requests of a stream may still take effect, so its client must not be invited to repeat them.
            StatusRuntimeException status = !singleRequest && refusal.retryMayHelp(true)
                    ? ErrorMapping.brokenOff(refusal)
                    : ErrorMapping.toStatus(refusal);
            ServerCall.Listener<Q> cancelled = service;
            service = new ServerCall.Listener<>() {};
            if (stream.isPresent()) {
                call.closed = true;
                stream.get().end(status);
            }
            call.close(status.getStatus(), requireNonNull(status.getTrailers()));
            cancelled.onCancel();
        }

        @Override
        public void onHalfClose() {
            upload.close();
            service.onHalfClose();
        }

        @Override
        public void onReady() {
            service.onReady();
        }

        @Override
        public void onComplete() {
            upload.close();
            service.onComplete();
        }

        @Override
        public void onCancel() {
            upload.close();
            service.onCancel();
        }
    }
}
