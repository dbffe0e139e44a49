/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.door.quota;

import static java.util.Objects.requireNonNull;

import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.StatusRuntimeException;
import io.quorate.node.api.Refusal;
import io.quorate.node.cluster.security.Quota;
import io.quorate.node.protocol.rpc.ErrorMapping;
import io.quorate.node.protocol.rpc.GrpcServers;
import io.quorate.node.seam.EventLoop;
import io.quorate.v1.LogServiceGrpc;
import io.quorate.v1.SecurityServiceGrpc;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Admits each call by the quota of its user, and paces its messages (docs/guides/quotas.md). Requests and connections
 * count at the node that the client talks to. Records count at the node that serves them.
 */
public final class Quotas implements ServerInterceptor {
    static final Context.Key<Tenant> TENANT = Context.keyWithDefault("tenant", Tenant.ANONYMOUS);

    /** Twice as many as a cluster has users. Beyond it, most accounts belong to deleted users. */
    private static final int MAX_ACCOUNTS = 10_000;

    private static final long APPEND_RETRY_MILLIS = 50;
    private static final long STREAM_RETRY_MILLIS = 1_000;

    /**
     * The sender of a call.
     *
     * @param connection the remote address and port
     * @param forwarded whether another node has admitted the call already
     */
    public record Sender(String user, String connection, boolean forwarded) {}

    private final EventLoop loop;
    private final Supplier<Optional<Sender>> sender;
    private final Function<String, Quota> quotaOf;
    private final ClientSlices slices;
    private final UserShares unanswered;
    private final UserShares streams =
            new UserShares(GrpcServers.MAX_OPEN_STREAMS, "open sessions and reads", STREAM_RETRY_MILLIS);
    private final Map<String, MeteredUser> users = new LinkedHashMap<>();

    /** @param sender names the sender of the call that is starting; empty without a login */
    public Quotas(
            EventLoop loop, Supplier<Optional<Sender>> sender, Function<String, Quota> quotaOf, long maxInflightBytes) {
        this.loop = loop;
        this.sender = sender;
        this.quotaOf = quotaOf;
        this.slices = new ClientSlices(loop);
        this.unanswered = new UserShares(maxInflightBytes, "bytes of unanswered appends", APPEND_RETRY_MILLIS);
    }

    @Override
    public <Q, P> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, P> call, Metadata headers, ServerCallHandler<Q, P> next) {
        Sender from = sender.get().orElse(null);
        if (from == null) {
            PacedCall<Q, P> paced = new PacedCall<>(call, Tenant.ANONYMOUS, slices);
            return paced.listen(next.startCall(paced, headers), () -> {});
        }
        MeteredUser user = accountOf(from.user());
        boolean counted = !from.forwarded() && !isFree(call);
        int streamCount = isLogStream(call) ? 1 : 0;
        Optional<Refusal> refusal = whyNoRecords(user, call)
                .or(() -> counted ? user.admitCall(from.connection()) : Optional.empty())
                .or(() -> streams.take(user, streamCount));
        if (refusal.isPresent()) {
            StatusRuntimeException status = ErrorMapping.withRetryable(refusal.get(), true);
            call.close(status.getStatus(), requireNonNull(status.getTrailers()));
            return new ServerCall.Listener<>() {};
        }
        Runnable release = counted ? user.hold(from.connection()) : () -> {};
        PacedCall<Q, P> paced = new PacedCall<>(call, user, slices);
        return paced.listen(
                Contexts.interceptCall(Context.current().withValue(TENANT, user), paced, headers, next), () -> {
                    release.run();
                    streams.giveBack(user, streamCount);
                });
    }

    private MeteredUser accountOf(String name) {
        if (users.size() >= MAX_ACCOUNTS) {
            users.values().removeIf(MeteredUser::isIdle);
        }
        return users.computeIfAbsent(name, first -> new MeteredUser(name, () -> quotaOf.apply(name), unanswered, loop));
    }

    /** Refuses before the request has arrived, which spares the node from parsing it. */
    private static Optional<Refusal> whyNoRecords(MeteredUser user, ServerCall<?, ?> call) {
        if (calls(call, LogServiceGrpc.getAppendMethod())) {
            return user.whyNoWrite(0);
        }
        return calls(call, LogServiceGrpc.getReadMethod()) ? user.whyNoRead() : Optional.empty();
    }

    /** A user can always look up its quota, and an administrator can always lift its own. */
    private static boolean isFree(ServerCall<?, ?> call) {
        return calls(call, SecurityServiceGrpc.getWhoAmIMethod())
                || calls(call, SecurityServiceGrpc.getSetQuotaMethod());
    }

    private static boolean isLogStream(ServerCall<?, ?> call) {
        MethodDescriptor<?, ?> method = call.getMethodDescriptor();
        return !method.getType().serverSendsOneMessage() && LogServiceGrpc.SERVICE_NAME.equals(method.getServiceName());
    }

    static boolean calls(ServerCall<?, ?> call, MethodDescriptor<?, ?> method) {
        return call.getMethodDescriptor().getFullMethodName().equals(method.getFullMethodName());
    }
}
