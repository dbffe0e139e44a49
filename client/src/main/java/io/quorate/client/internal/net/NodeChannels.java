/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.net;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ConnectivityState;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.netty.shaded.io.netty.channel.ChannelOption;
import io.grpc.netty.shaded.io.netty.channel.WriteBufferWaterMark;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * The connections to one address, opened when they are needed. Loop only.
 *
 * <p>A node accepts 1,024 calls on one connection, and gRPC delays any further call without an error. So lasting calls
 * are spread over as many connections as they need, which always leaves room for requests. Reads have their own
 * connections, since the flow-control window belongs to the connection.
 */
final class NodeChannels {
    /** One connection, the number of lasting calls on it, and when one of these last received something. */
    private static final class Link {
        private final ManagedChannel channel;
        private final int windowBytes;
        private final long openedNanos;
        private int lasting;
        private long lastHeardNanos;

        private Link(ManagedChannel channel, int windowBytes, long nowNanos) {
            this.channel = channel;
            this.windowBytes = windowBytes;
            this.openedNanos = nowNanos;
            this.lastHeardNanos = nowNanos;
        }
    }

    static final int MAX_LASTING_CALLS = 900;

    /** The window of connections for requests and append sessions, whose responses are small. */
    private static final int WINDOW_BYTES = 8 << 20;

    private static final long KEEP_ALIVE_SECONDS = 20;
    /** Shorter than the time after which firewalls silently drop idle connections. */
    private static final Duration LONGEST_IDLE = Duration.ofSeconds(20);

    /** HTTP/2 hands the socket no more than this at a time. More saves system calls, and delays other calls. */
    private static final WriteBufferWaterMark WRITE_BYTES = new WriteBufferWaterMark(128 << 10, 256 << 10);

    private static final int CONNECT_TIMEOUT_MILLIS = 5_000;
    /** Nodes send a sign of life on every lasting call every two seconds. */
    private static final long LONGEST_SILENCE_NANOS = TimeUnit.SECONDS.toNanos(3);

    private final ClientLoop loop;
    private final Dialer dialer;
    private final Address address;
    private final Duration longestIdle;
    private final List<Link> links = new ArrayList<>();
    /** Former connections: they get no new calls, but calls under way may go on. */
    private final List<Link> former = new ArrayList<>();

    /** Healthy connections with earlier certificates. Each closes when its last call ends. */
    private final List<Link> superseded = new ArrayList<>();

    private Object certificates;

    NodeChannels(ClientLoop loop, Dialer dialer, Address address) {
        this(loop, dialer, address, LONGEST_IDLE);
    }

    /** @param longestIdle connections without any call are closed after this time; at least one second */
    NodeChannels(ClientLoop loop, Dialer dialer, Address address, Duration longestIdle) {
        this.loop = loop;
        this.dialer = dialer;
        this.certificates = dialer.certificates();
        this.address = address;
        this.longestIdle = longestIdle;
    }

    /** Whether a node has completed the handshake of a connection that is still open. */
    boolean isConnected() {
        return links.stream().anyMatch(link -> link.channel.getState(false) == ConnectivityState.READY);
    }

    /** Whether a connection for requests and sessions was opened by this time. */
    boolean hadRequestLinkAt(long nanos) {
        return links.stream().anyMatch(link -> link.windowBytes == WINDOW_BYTES && nanos - link.openedNanos >= 0);
    }

    /** Makes a call that is answered soon. */
    <Q, R> ClientCall<Q, R> newCall(MethodDescriptor<Q, R> method, CallOptions options) {
        for (Link link : currentLinks()) {
            if (link.windowBytes == WINDOW_BYTES) {
                return link.channel.newCall(method, options);
            }
        }
        return connect(WINDOW_BYTES).channel.newCall(method, options);
    }

    /** Makes the call of an append session. */
    <Q, R> ClientCall<Q, R> newSession(MethodDescriptor<Q, R> method) {
        return lasting(method, WINDOW_BYTES);
    }

    /**
     * Makes the call of a read.
     *
     * @param windowBytes how much may arrive before it is asked for
     */
    <Q, R> ClientCall<Q, R> newRead(MethodDescriptor<Q, R> method, int windowBytes) {
        return lasting(method, windowBytes);
    }

    private <Q, R> ClientCall<Q, R> lasting(MethodDescriptor<Q, R> method, int windowBytes) {
        Link link = currentLinks().stream()
                .filter(each -> each.windowBytes == windowBytes && each.lasting < MAX_LASTING_CALLS)
                .findFirst()
                .orElseGet(() -> connect(windowBytes));
        return new SimpleForwardingClientCall<>(link.channel.newCall(method, CallOptions.DEFAULT)) {
            @Override
            public void start(Listener<R> listener, Metadata headers) {
                link.lasting++;
                super.start(
                        new SimpleForwardingClientCallListener<>(listener) {
                            @Override
                            public void onMessage(R message) {
                                link.lastHeardNanos = loop.nanoTime();
                                super.onMessage(message);
                            }

                            @Override
                            public void onClose(Status status, Metadata trailers) {
                                link.lasting--;
                                super.onClose(status, trailers);
                            }
                        },
                        headers);
            }
        };
    }

    private List<Link> currentLinks() {
        Object present = dialer.certificates();
        if (!present.equals(certificates)) {
            certificates = present;
            moveLinksTo(superseded);
        }
        return links;
    }

    private void moveLinksTo(List<Link> ending) {
        links.forEach(link -> link.channel.shutdown());
        ending.removeIf(link -> link.channel.isTerminated());
        ending.addAll(links);
        links.clear();
    }

    private Link connect(int windowBytes) {
        // Not a direct executor: every callback must run on the loop, in order, whichever thread gRPC uses.
        ManagedChannel channel = dialer.to(address, loop::executeUnlessEnded)
                .eventLoopGroup(loop.group())
                .channelType(loop.channelType())
                .disableRetry()
                // Shorter than the delivery timeout: if this address swallows packets, another one may still lead to
                // the node in time.
                .withOption(ChannelOption.CONNECT_TIMEOUT_MILLIS, CONNECT_TIMEOUT_MILLIS)
                .withOption(ChannelOption.WRITE_BUFFER_WATER_MARK, WRITE_BYTES)
                .flowControlWindow(windowBytes)
                .keepAliveTime(KEEP_ALIVE_SECONDS, TimeUnit.SECONDS)
                .keepAliveTimeout(KEEP_ALIVE_SECONDS / 2, TimeUnit.SECONDS)
                .idleTimeout(Durations.millis(longestIdle), TimeUnit.MILLISECONDS)
                .build();
        dialer.onOpened(channel);
        Link link = new Link(channel, windowBytes, loop.nanoTime());
        links.add(link);
        return link;
    }

    /** Calls under way may go on. The next call opens a new connection. */
    void shutdown() {
        moveLinksTo(former);
        former.addAll(superseded);
        superseded.clear();
    }

    /**
     * Ends the calls on former connections that have been silent for too long. To be called when the node answers
     * elsewhere: then such a connection leads nowhere, for example because a firewall has dropped it. TCP and keepalive
     * would notice that much later.
     */
    void endSilent() {
        if (!former.isEmpty()) {
            long now = loop.nanoTime();
            former.removeIf(link -> link.channel.isTerminated());
            // Requests get no sign of life while the node works on them, and have deadlines of their own.
            List<Link> silent = former.stream()
                    .filter(link -> link.lasting > 0 && now - link.lastHeardNanos > LONGEST_SILENCE_NANOS)
                    .toList();
            former.removeAll(silent);
            silent.forEach(link -> link.channel.shutdownNow());
        }
    }

    /** Ends all calls. */
    void shutdownNow() {
        shutdown();
        former.forEach(link -> link.channel.shutdownNow());
        former.clear();
    }
}
