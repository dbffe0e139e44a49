/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.door.access;

import static java.util.Objects.requireNonNull;

import io.grpc.Grpc;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.StatusRuntimeException;
import io.quorate.node.api.Refusal;
import io.quorate.node.cluster.security.Security;
import io.quorate.node.door.login.Authenticator;
import io.quorate.node.door.login.Doorway;
import io.quorate.node.door.login.Origin;
import io.quorate.node.door.login.SecondLook;
import io.quorate.node.door.login.TrustedProxies;
import io.quorate.node.protocol.rpc.CallGate;
import io.quorate.node.protocol.rpc.ErrorMapping;
import io.quorate.node.seam.EventLoop;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Authenticates and authorises every call of a client, whether it comes over gRPC, over HTTP or from a node that
 * forwards it. The rule is bound to the method's handler, so no spelling of a path avoids it.
 *
 * <p>Services may be wrapped on any thread. Everything else runs on the event loop.
 */
public final class AccessGuard {
    /** The parts that need the running node. */
    private record Opened(Security security, Authenticator logins, SecondLook secondLook, StreamWatch watch) {}

    private final String cluster;
    private final EventLoop loop;
    private final Executor hashing;
    private final Consumer<byte[]> random;
    private final TrustedProxies proxies;
    private final Doorway doorway;
    private @Nullable Opened opened;

    /**
     * @param hashing a thread other than the loop, for passwords
     * @param random fills an array with bytes that nobody can guess
     */
    public AccessGuard(
            String cluster, EventLoop loop, Executor hashing, Consumer<byte[]> random, TrustedProxies proxies) {
        this.cluster = cluster;
        this.loop = loop;
        this.hashing = hashing;
        this.random = random;
        this.proxies = proxies;
        this.doorway = new Doorway(random);
    }

    /** Starts to decide. Until now only health checks have passed. */
    public void open(Security security) {
        StreamWatch watch = new StreamWatch(security, loop);
        opened = new Opened(
                security, new Authenticator(cluster, security, loop, hashing, random), new SecondLook(security), watch);
        security.onChange(watch::checkAll);
        watch.checkAll();
    }

    public Doorway doorway() {
        return doorway;
    }

    /**
     * Guards a service of the client port.
     *
     * @throws IllegalStateException if one of its methods has no rule
     */
    public ServerServiceDefinition forClients(ServerServiceDefinition service) {
        return guard(service, false);
    }

    /** Guards a service of the peer port. There the forwarding node names the caller, and is believed. */
    public ServerServiceDefinition forPeers(ServerServiceDefinition service) {
        return guard(service, true);
    }

    private ServerServiceDefinition guard(ServerServiceDefinition service, boolean forwarded) {
        ServerServiceDefinition.Builder guarded = ServerServiceDefinition.builder(service.getServiceDescriptor());
        service.getMethods().forEach(method -> guarded.addMethod(guard(method, forwarded)));
        return guarded.build();
    }

    private <Q, P> ServerMethodDefinition<Q, P> guard(ServerMethodDefinition<Q, P> method, boolean forwarded) {
        MethodRule<Q, P> rule = MethodRules.of(method.getMethodDescriptor());
        if (rule.audience() == MethodRule.Audience.EVERYBODY) {
            return method;
        }
        return method.withServerCallHandler((call, headers) -> {
            Opened node = opened;
            if (node == null) {
                return refuse(call, CallGate.starting());
            }
            // Without the users, a right password would count as a wrong guess.
            Optional<Refusal> unknown = node.security().whyUnknown();
            if (unknown.isPresent()) {
                return refuse(call, unknown.get());
            }
            GuardedCall<Q, P> guarded = new GuardedCall<>(call, rule, node.watch(), loop);
            Consumer<Visitor> start = visitor -> guarded.start(
                    new Caller(node.security(), node.secondLook(), rule, visitor, doorway.pageOf(headers)),
                    headers,
                    method.getServerCallHandler());
            if (forwarded) {
                start.accept(Visitor.forwardedBy(call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR), headers));
            } else {
                Origin origin = proxies.clientBehind(doorway.originOf(headers, call.getAttributes()), headers);
                Supplier<String> credential = () -> Authenticator.credentialOf(headers, origin);
                node.logins()
                        .identify(
                                headers,
                                origin,
                                identity -> start.accept(new Visitor(origin, identity, credential, false)));
            }
            return guarded.clientEvents();
        });
    }

    private static <Q> ServerCall.Listener<Q> refuse(ServerCall<Q, ?> call, Refusal refusal) {
        StatusRuntimeException status = ErrorMapping.toStatus(refusal);
        call.close(status.getStatus(), requireNonNull(status.getTrailers()));
        return new ServerCall.Listener<>() {};
    }
}
