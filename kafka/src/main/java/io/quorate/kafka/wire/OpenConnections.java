/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.wire;

import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.quorate.node.api.Refusal;
import io.quorate.node.door.login.Origin;
import io.quorate.node.protocol.port.Protocol;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The connections of Kafka's clients to one node, and what they share. Event loop only. */
public final class OpenConnections implements Protocol.Connections {
    private static final Logger LOG = LoggerFactory.getLogger(OpenConnections.class);

    /** The heap for requests without an answer, unless the node's limit of appends is higher. */
    private static final long MIN_REQUEST_BYTES = 64 << 20;

    /** Producers put a batch for each partition into one request, so a request may be larger than any batch. */
    private static final int MIN_FRAME_LIMIT_BYTES = 16 << 20;

    private static final int FRAME_MARGIN_BYTES = 1 << 20;

    /** Strangers must not be able to fill the log. */
    private static final int WARNINGS_PER_INTERVAL = 10;

    private static final long WARNING_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** Any client can call itself a link, and Linux gives each of these up to 4 MiB. */
    private static final int MAX_LINK_CONNECTIONS = 64;

    private static final String NEEDS_TLS =
            "tls.mode is require; set the client's security.protocol to SSL or SASL_SSL";

    final Apis apis;
    final Protocol.Host host;
    final RequestMemory memory;
    final int maxFrameBytes;

    /** The connections since the node's start. */
    long accepted;

    private final Set<Connection> open = new LinkedHashSet<>();
    private final AtomicLong cutBytes = new AtomicLong();
    private boolean shutDown;
    private int linkConnections;
    private int warningsLeft;
    private long nextIntervalNanos;

    public OpenConnections(Apis apis, Protocol.Host host) {
        this.apis = apis;
        this.host = host;
        this.memory =
                new RequestMemory(Math.max(MIN_REQUEST_BYTES, host.settings().maxInflightBytes()), host.loop());
        this.maxFrameBytes = Math.max(MIN_FRAME_LIMIT_BYTES, host.settings().maxTopicBatchBytes() + FRAME_MARGIN_BYTES);
        this.nextIntervalNanos = host.loop().clock().nanoTime();
    }

    @Override
    public void serve(Channel channel, Origin origin) {
        connect(channel, origin, Optional.empty());
    }

    @Override
    public void refusePlainText(Channel channel, Origin origin) {
        String why =
                origin.listener().isDefault() ? NEEDS_TLS : origin.listener().advice();
        connect(
                channel,
                origin,
                Optional.of(Refusal.of(Refusal.Reason.UNAUTHENTICATED, "it speaks plain text, but " + why)));
    }

    /** Runs on the socket's loop. */
    private void connect(Channel channel, Origin origin, Optional<Refusal> barred) {
        ProduceFrames produces = new ProduceFrames(cutBytes, apis, host.loop().clock());
        new Socket(channel, host.network().currentIoLoop())
                .open(produces, socket -> start(new Connection(this, socket, produces, origin, barred)));
    }

    private Socket.Listener start(Connection connection) {
        open.add(connection);
        connection.onClose(() -> open.remove(connection));
        Socket.Listener events = connection.start();
        if (shutDown) {
            connection.finish();
        }
        return events;
    }

    @Override
    public void shutDown() {
        shutDown = true;
        List.copyOf(open).forEach(Connection::finish);
    }

    /** Returns whether the connection of a link may have a large send buffer. A round trip carries no more than that buffer. */
    boolean admitLink(Connection connection) {
        if (linkConnections == MAX_LINK_CONNECTIONS) {
            return false;
        }
        linkConnections++;
        connection.onClose(() -> linkConnections--);
        return true;
    }

    void warn(Origin origin, String why) {
        long now = host.loop().clock().nanoTime();
        if (now - nextIntervalNanos >= 0) {
            nextIntervalNanos = now + WARNING_INTERVAL_NANOS;
            warningsLeft = WARNINGS_PER_INTERVAL;
        }
        if (warningsLeft > 0) {
            warningsLeft--;
            LOG.warn("the Kafka port has dropped a connection from {}: {}", origin.connection(), why);
        }
    }
}
