/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.grpc;

import io.grpc.Channel;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.quorate.client.ClientConfig;
import io.quorate.client.QuorateException;
import io.quorate.client.QuorateException.Outcome;
import io.quorate.client.internal.net.Address;
import io.quorate.client.internal.net.Dialer;
import io.quorate.client.internal.net.Failure;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Channels to single nodes, with the TLS and credentials of a client, but without its routing and retries. A node
 * answers calls on them itself, and passes one on to a leader only if its header {@code quorate-forward} asks for that.
 * Not thread-safe.
 */
public final class DirectChannels implements AutoCloseable {
    private final Dialer dialer;
    private final Map<String, ManagedChannel> channels = new HashMap<>();
    private final List<ManagedChannel> superseded = new ArrayList<>();
    private Object certificates;

    /** @throws IllegalArgumentException if a file cannot be used, or if credentials would travel in plain text */
    public DirectChannels(ClientConfig config) {
        this.dialer = new Dialer(config);
        this.certificates = dialer.certificates();
    }

    /**
     * The address under which {@link #to} reaches a node. It is the advertised one, unless the configuration
     * {@linkplain ClientConfig#withForwarding lets nodes forward}.
     */
    public String addressOf(int nodeId, String advertised) {
        return dialer.addressOf(nodeId, advertised);
    }

    /**
     * The channel to a host:port, or to a result of {@link #addressOf}. Ask again for each call, since renewed
     * certificates need a new channel.
     */
    public Channel to(String address) {
        Object present = dialer.certificates();
        if (!present.equals(certificates)) {
            certificates = present;
            List.copyOf(channels.keySet()).forEach(this::disconnect);
        }
        return channels.computeIfAbsent(
                address, text -> dialer.to(Address.parse(text), Runnable::run).build());
    }

    /** Lets the next channel to this address open a new connection. Calls under way go on. */
    public void disconnect(String address) {
        superseded.removeIf(ManagedChannel::isTerminated);
        ManagedChannel channel = channels.remove(address);
        if (channel != null) {
            superseded.add(channel.shutdown());
        }
    }

    /**
     * Translates the error of a stub as the client would.
     *
     * @param what the request or its node, for the message
     */
    public static QuorateException exception(String what, Throwable error) {
        Failure failure = Failure.of(Status.fromThrowable(error), Status.trailersFromThrowable(error));
        return failure.toException(what, failure.isSureRefusal() ? Outcome.NOT_APPLIED : Outcome.UNKNOWN);
    }

    /** Ends all calls. */
    @Override
    public void close() {
        channels.values().forEach(ManagedChannel::shutdownNow);
        superseded.forEach(ManagedChannel::shutdownNow);
        dialer.close();
    }
}
