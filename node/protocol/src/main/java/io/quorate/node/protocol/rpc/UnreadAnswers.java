/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.protocol.rpc;

import com.google.protobuf.DescriptorProtos.MethodOptions.IdempotencyLevel;
import com.google.protobuf.MessageLite;
import io.grpc.Attributes;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.protobuf.ProtoMethodDescriptorSupplier;
import io.quorate.node.api.Refusal;
import io.quorate.node.door.stream.UnreadBudget;
import io.quorate.v1.LogServiceGrpc;
import io.quorate.v1.QueueServiceGrpc;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * Intercepts all calls on the client port and charges their unread responses to the {@link UnreadBudget}. If there is
 * no memory for a response, only its call ends.
 *
 * <p>The budget ends only calls of methods with {@code idempotency_level = NO_SIDE_EFFECTS}. A client that has changed
 * something must get its result instead of a refusal. MultiAppend and Receive are the exceptions, because their responses
 * can be large: they are broken off without a reason. Event loop only.
 */
public final class UnreadAnswers implements ServerInterceptor {

    private static final Context.Key<UnreadBudget.Account> ACCOUNT = Context.key("unread");
    private static final List<String> WITH_LARGE_RESULTS = List.of(
            LogServiceGrpc.getMultiAppendMethod().getFullMethodName(),
            QueueServiceGrpc.getReceiveMethod().getFullMethodName());

    private final UnreadBudget budget;
    private final Function<Attributes, Optional<ClientStream>> streams;

    public UnreadAnswers(UnreadBudget budget, NetworkThread network) {
        this(budget, call -> ClientStream.ofNewCall(call, network));
    }

    /** @param streams finds the HTTP/2 stream of a call that is starting, if it has one */
    public UnreadAnswers(UnreadBudget budget, Function<Attributes, Optional<ClientStream>> streams) {
        this.budget = budget;
        this.streams = streams;
    }

    /** The account of the current call. */
    public static UnreadBudget.Account account() {
        return ACCOUNT.get();
    }

    /** Whether the method is declared to have no side effects. */
    public static boolean changesNothing(MethodDescriptor<?, ?> method) {
        return method.getSchemaDescriptor() instanceof ProtoMethodDescriptorSupplier schema
                && schema.getMethodDescriptor().getOptions().getIdempotencyLevel() == IdempotencyLevel.NO_SIDE_EFFECTS;
    }

    @Override
    public <Q, P> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, P> call, Metadata headers, ServerCallHandler<Q, P> next) {
        // With this threshold, "ready" means that the client has read everything.
        call.setOnReadyThreshold(1);
        AccountedCall<Q, P> accounted = new AccountedCall<>(call, streams.apply(call.getAttributes()));
        Context context = Context.current().withValue(ACCOUNT, accounted.account);
        return new AccountedListener<>(Contexts.interceptCall(context, accounted, headers, next), accounted.account);
    }

    private final class AccountedCall<Q, P> extends SimpleForwardingServerCall<Q, P> implements UnreadBudget.Call {
        private final Optional<ClientStream> stream;
        private final UnreadBudget.Account account;
        private final boolean mayEnd;
        private boolean ended;

        private AccountedCall(ServerCall<Q, P> call, Optional<ClientStream> stream) {
            super(call);
            this.stream = stream;
            this.mayEnd = changesNothing(call.getMethodDescriptor());
            boolean mayBreakOff =
                    WITH_LARGE_RESULTS.contains(call.getMethodDescriptor().getFullMethodName());
            this.account = budget.open(mayEnd || mayBreakOff ? Optional.of(this) : Optional.empty());
        }

        @Override
        public void sendMessage(P message) {
            if (ended) {
                return;
            }
            long bytes = UnreadBudget.footprint(((MessageLite) message).getSerializedSize());
            if (mayEnd && getMethodDescriptor().getType().serverSendsOneMessage() && !account.admits(bytes)) {
                end(budget.refusal());
                return;
            }
            account.sent(bytes);
            if (!SocketMemory.suffices(() -> super.sendMessage(message))) {
                ended = true;
            }
        }

        @Override
        public void close(Status status, Metadata trailers) {
            if (!ended) {
                ended = true;
                super.close(status, trailers);
            }
        }

        @Override
        public boolean isReady() {
            return !ended && super.isReady();
        }

        @Override
        public void end(Refusal refusal) {
            StatusRuntimeException status = mayEnd ? ErrorMapping.toStatus(refusal) : ErrorMapping.brokenOff(refusal);
            if (account.hasUnread() && stream.isPresent()) {
                ended = true;
                stream.get().end(status);
            } else {
                close(status.getStatus(), status.getTrailers());
            }
        }
    }

    private static final class AccountedListener<Q> extends SimpleForwardingServerCallListener<Q> {
        private final UnreadBudget.Account account;

        private AccountedListener(ServerCall.Listener<Q> listener, UnreadBudget.Account account) {
            super(listener);
            this.account = account;
        }

        @Override
        public void onReady() {
            account.onAllRead();
            super.onReady();
        }

        @Override
        public void onComplete() {
            account.close();
            super.onComplete();
        }

        @Override
        public void onCancel() {
            account.close();
            super.onCancel();
        }
    }
}
