/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.dev.console;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.StatusRuntimeException;
import io.quorate.cli.base.Access;
import io.quorate.cli.base.LoopbackPorts;
import io.quorate.cli.local.DevKeys;
import io.quorate.cli.local.DevState;
import io.quorate.client.grpc.DirectChannels;
import io.quorate.node.api.Refusal;
import io.quorate.node.api.Refusal.Reason;
import io.quorate.node.protocol.rpc.ErrorMapping;
import io.quorate.node.seam.EventLoop;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A channel to one node that runs. It changes to another node when its node is dead, paused or cut off, and ends the open
 * calls then. HTTP loop only.
 */
final class LiveNode extends Channel {
    /** Marks a call that shows the certificate of admin. All other calls have only the credentials in their headers. */
    static final Metadata.Key<String> AS_ADMIN = Metadata.Key.of("quorate-as-admin", Metadata.ASCII_STRING_MARSHALLER);

    /** A paused node ends no call itself. */
    private static final Duration CHECK_INTERVAL = Duration.ofMillis(200);

    private final Faults faults;
    private final EventLoop loop;
    private Optional<Link> link = Optional.empty();

    /** New channels for each process, because old ones would wait before they connect again. */
    private record Link(DevState.Node node, DirectChannels anonymous, DirectChannels admin) {
        static Link to(DevState.Node node, Optional<DevKeys> keys) {
            List<String> address = List.of(node.clientAddress());
            Access anonymous = keys.map(files -> Access.NONE.with(Access.Key.CA_FILE, files.authority()))
                    .orElse(Access.NONE);
            Access admin = keys.map(files -> Access.ofDev(files, DevKeys.ADMIN)).orElse(Access.NONE);
            return new Link(
                    node,
                    new DirectChannels(anonymous.configFor(address)),
                    new DirectChannels(admin.configFor(address)));
        }

        void close() {
            anonymous.close();
            admin.close();
        }
    }

    LiveNode(Faults faults, EventLoop loop) {
        this.faults = faults;
        this.loop = loop;
        loop.execute(this::keepChoosing);
    }

    private void keepChoosing() {
        loop.schedule(CHECK_INTERVAL.toNanos(), this::keepChoosing);
        if (link.isPresent()) {
            choose();
        }
    }

    /** Keeps the present node if it can. Otherwise it takes the oldest process, since a new one may not listen yet. */
    private void choose() {
        DevState state = faults.state();
        int isolated = faults.isolated();
        Optional<DevState.Node> present = link.map(Link::node);
        Optional<DevState.Node> best = state.nodes().stream()
                .filter(node -> node.isAlive() && !node.process().isPaused())
                .min(Comparator.<DevState.Node, Boolean>comparing(node -> node.id() == isolated)
                        .thenComparing(node -> !present.equals(Optional.of(node)))
                        .thenComparingLong(node -> node.process().startMillis()));
        if (!best.equals(present)) {
            link.ifPresent(Link::close);
            link = best.map(node -> Link.to(node, state.keys()));
        }
    }

    @Override
    public String authority() {
        return LoopbackPorts.HOST;
    }

    @Override
    public <Q, P> ClientCall<Q, P> newCall(MethodDescriptor<Q, P> method, CallOptions options) {
        // The caller's tracers are left out: they would run on the thread of the socket.
        return new Call<>(
                method,
                CallOptions.DEFAULT
                        .withDeadline(options.getDeadline())
                        .withExecutor(loop)
                        .withMaxInboundMessageSize(Integer.MAX_VALUE));
    }

    /** Chooses its channel when it gets its headers. */
    private final class Call<Q, P> extends ClientCall<Q, P> {
        private final MethodDescriptor<Q, P> method;
        private final CallOptions options;
        private Optional<ClientCall<Q, P>> started = Optional.empty();

        Call(MethodDescriptor<Q, P> method, CallOptions options) {
            this.method = method;
            this.options = options;
        }

        @Override
        public void start(Listener<P> listener, Metadata headers) {
            choose();
            boolean asAdmin = headers.removeAll(AS_ADMIN) != null;
            started = link.map(open -> (asAdmin ? open.admin() : open.anonymous())
                    .to(open.node().clientAddress())
                    .newCall(method, options));
            started.ifPresentOrElse(call -> call.start(listener, headers), () -> refuse(listener));
        }

        private void refuse(Listener<P> listener) {
            StatusRuntimeException refusal = ErrorMapping.toStatus(
                    Refusal.of(Reason.NO_QUORUM, "all nodes are dead or paused; restart or resume a majority of them"));
            loop.execute(() -> listener.onClose(refusal.getStatus(), refusal.getTrailers()));
        }

        @Override
        public void request(int count) {
            started.ifPresent(call -> call.request(count));
        }

        @Override
        public void cancel(@Nullable String message, @Nullable Throwable cause) {
            started.ifPresent(call -> call.cancel(message, cause));
        }

        @Override
        public void halfClose() {
            started.ifPresent(ClientCall::halfClose);
        }

        @Override
        public void sendMessage(Q message) {
            started.ifPresent(call -> call.sendMessage(message));
        }
    }
}
