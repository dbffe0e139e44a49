/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.testing;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.rpc.ErrorInfo;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.PrototypeMarshaller;
import io.grpc.ServiceDescriptor;
import io.grpc.Status;
import io.grpc.protobuf.StatusProto;
import io.quorate.v1.ClusterServiceGrpc;
import io.quorate.v1.GroupServiceGrpc;
import io.quorate.v1.LinkServiceGrpc;
import io.quorate.v1.LogServiceGrpc;
import io.quorate.v1.QueueServiceGrpc;
import io.quorate.v1.TopicServiceGrpc;
import io.quorate.v1.TransactionServiceGrpc;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** The outcome of a gRPC call with one request. A test can call any method by its descriptor. */
public record AnyCall(Status status, Metadata trailers) {
    private static final List<ServiceDescriptor> SERVICES = List.of(
            LogServiceGrpc.getServiceDescriptor(),
            GroupServiceGrpc.getServiceDescriptor(),
            TransactionServiceGrpc.getServiceDescriptor(),
            QueueServiceGrpc.getServiceDescriptor(),
            LinkServiceGrpc.getServiceDescriptor(),
            TopicServiceGrpc.getServiceDescriptor(),
            ClusterServiceGrpc.getServiceDescriptor());

    /** All methods that clients can call. */
    public static Stream<MethodDescriptor<?, ?>> methods() {
        return SERVICES.stream().flatMap(service -> service.getMethods().stream());
    }

    /** An empty request of this method. */
    public static Message request(MethodDescriptor<?, ?> method) {
        return (Message) ((PrototypeMarshaller<?>) method.getRequestMarshaller()).getMessagePrototype();
    }

    @SuppressWarnings("unchecked") // the caller has the request from this method's descriptor
    public static AnyCall make(Channel channel, MethodDescriptor<?, ?> method, Message request) {
        CompletableFuture<AnyCall> end = new CompletableFuture<>();
        ClientCall<Message, Message> call = channel.newCall(
                (MethodDescriptor<Message, Message>) method,
                CallOptions.DEFAULT.withDeadlineAfter(Await.HANG_SECONDS, TimeUnit.SECONDS));
        call.start(
                new ClientCall.Listener<>() {
                    @Override
                    public void onClose(Status status, Metadata trailers) {
                        end.complete(new AnyCall(status, trailers));
                    }
                },
                new Metadata());
        call.request(Integer.MAX_VALUE);
        call.sendMessage(request);
        call.halfClose();
        return end.join();
    }

    /** The reason for the refusal. Empty if the call succeeded, or if its status carries no reason. */
    public Optional<ErrorInfo> refusal() {
        com.google.rpc.Status details = StatusProto.fromStatusAndTrailers(status, trailers);
        try {
            return details == null || details.getDetailsCount() == 0
                    ? Optional.empty()
                    : Optional.of(details.getDetails(0).unpack(ErrorInfo.class));
        } catch (InvalidProtocolBufferException other) {
            return Optional.empty();
        }
    }
}
