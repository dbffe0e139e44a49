/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.server;

import io.grpc.netty.shaded.io.netty.bootstrap.ServerBootstrap;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelFuture;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelInboundHandlerAdapter;
import io.grpc.netty.shaded.io.netty.channel.ChannelInitializer;
import io.grpc.netty.shaded.io.netty.channel.ChannelOption;
import io.grpc.netty.shaded.io.netty.channel.group.ChannelGroup;
import io.grpc.netty.shaded.io.netty.channel.group.DefaultChannelGroup;
import io.grpc.netty.shaded.io.netty.util.AttributeKey;
import io.grpc.netty.shaded.io.netty.util.concurrent.Future;
import io.quorate.node.api.KafkaListener;
import io.quorate.node.door.login.Origin;
import io.quorate.node.protocol.port.Port;
import io.quorate.node.protocol.port.Protocol;
import io.quorate.node.protocol.rpc.NetworkThread;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.ServiceLoader;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The sockets for Kafka's clients, one for each listener. Their connections share TLS and limits with those of the client port.
 *
 * <p>Loading Kafka's messages would delay the node's start. So a worker loads them for the first connection, or a little
 * after the start. Meanwhile further connections wait in the kernel.
 */
final class KafkaPort {
    private static final Logger LOG = LoggerFactory.getLogger(KafkaPort.class);

    /** The time for the first byte and the TLS handshake. */
    private static final long ARRIVAL_NANOS = TimeUnit.SECONDS.toNanos(10);

    private static final long LOAD_AFTER_NANOS = TimeUnit.SECONDS.toNanos(3);

    private static final AttributeKey<KafkaListener> LISTENER = AttributeKey.valueOf("quorate.listener");

    private final NettyEventLoop loop;
    private final Port clients;
    private final Supplier<Protocol> protocol;
    private final ChannelGroup accepted;
    private final Map<KafkaListener, Channel> sockets = new LinkedHashMap<>();

    // Event loop only.
    private final List<Channel> waiting = new ArrayList<>();
    private Optional<Runnable> unstartedLoad = Optional.empty();
    private boolean shutDown;

    /** Set once by the event loop. */
    private volatile Optional<Protocol.Connections> connections = Optional.empty();

    /** Binds the address of each listener, and accepts nobody yet. */
    KafkaPort(ServerOptions options, NettyEventLoop loop, NetworkThread network, Port clients) {
        this.loop = loop;
        this.clients = clients;
        List<KafkaListener> listeners = options.settings().kafka().all();
        this.protocol = ServiceLoader.load(Protocol.class).stream()
                .findFirst()
                .orElseThrow(() -> new ServerStartException(listeners.get(0).listenKey()
                        + " is set, but the library quorate-kafka is missing; add it to the class path"));
        this.accepted = new DefaultChannelGroup(loop.group().next());
        listeners.forEach(listener -> sockets.put(listener, bind(listener, options.kafkaListen(listener), network)));
    }

    private Channel bind(KafkaListener listener, InetSocketAddress address, NetworkThread network) {
        ChannelFuture bound = network.memory()
                .giveTo(new ServerBootstrap())
                .group(loop.group(), network.group())
                .channel(loop.serverChannelType())
                .option(ChannelOption.AUTO_READ, false)
                .childOption(ChannelOption.SO_KEEPALIVE, true)
                .childHandler(new ChannelInitializer<>() {
                    @Override
                    protected void initChannel(Channel connection) {
                        connection.attr(LISTENER).set(listener);
                        accept(connection);
                    }
                })
                .bind(address)
                .awaitUninterruptibly();
        if (!bound.isSuccess()) {
            throw ServerStartException.cannotListen(address, "Kafka's clients", listener.listenKey(), bound.cause());
        }
        return bound.channel();
    }

    /** Empty if the node has only named listeners. */
    OptionalInt defaultPort() {
        return sockets.entrySet().stream()
                .filter(socket -> socket.getKey().isDefault())
                .mapToInt(socket -> portOf(socket.getValue()))
                .findFirst();
    }

    private static int portOf(Channel socket) {
        return ((InetSocketAddress) socket.localAddress()).getPort();
    }

    /** Event loop only. */
    void open(Protocol.Host host, Executor worker) {
        unstartedLoad = Optional.of(() -> worker.execute(() -> {
            Protocol loaded = protocol.get();
            loop.execute(() -> serve(loaded, host));
        }));
        loop.schedule(LOAD_AFTER_NANOS, this::load);
        sockets.forEach((listener, socket) -> {
            // This accepts one connection.
            socket.read();
            LOG.info(
                    "node {} takes Kafka's clients on port {} (as {}){}",
                    host.settings().nodeId().value(),
                    portOf(socket),
                    listener.address(),
                    listener.isDefault() ? "" : ", listener " + listener.name() + " " + listener.protocol());
        });
    }

    private void load() {
        unstartedLoad.ifPresent(Runnable::run);
        unstartedLoad = Optional.empty();
    }

    private void serve(Protocol loaded, Protocol.Host host) {
        if (!shutDown) {
            connections = Optional.of(loaded.open(host));
            waiting.forEach(this::resume);
            waiting.clear();
            sockets.values().forEach(socket -> socket.config().setAutoRead(true));
        }
    }

    /** Event loop only. */
    void shutDown() {
        unstartedLoad = Optional.empty();
        shutDown = true;
        sockets.values().forEach(Channel::close);
        waiting.forEach(Channel::close);
        connections.ifPresent(Protocol.Connections::shutDown);
    }

    /** Waits for the connections to end after {@link #shutDown}, and then closes the rest. */
    boolean close(long time, TimeUnit unit) throws InterruptedException {
        try {
            return accepted.newCloseFuture().await(time, unit);
        } finally {
            accepted.close();
        }
    }

    /** Runs on the connection's loop. */
    private void accept(Channel connection) {
        accepted.add(connection);
        if (connections.isPresent()) {
            arrive(connection);
        } else {
            connection.config().setAutoRead(false);
            loop.execute(() -> park(connection));
        }
    }

    private void park(Channel connection) {
        if (connections.isPresent()) {
            resume(connection);
        } else if (!shutDown) {
            waiting.add(connection);
            load();
        } else {
            connection.close();
        }
    }

    private void resume(Channel connection) {
        connection.eventLoop().execute(() -> {
            if (connection.isOpen()) {
                arrive(connection);
                connection.config().setAutoRead(true);
            }
        });
    }

    private void arrive(Channel connection) {
        Future<?> silence =
                connection.eventLoop().schedule(() -> connection.close(), ARRIVAL_NANOS, TimeUnit.NANOSECONDS);
        connection.closeFuture().addListener(closed -> silence.cancel(false));
        ChannelInboundHandlerAdapter early = new ChannelInboundHandlerAdapter() {
            // The port reports failed handshakes itself.
            @Override
            public void exceptionCaught(ChannelHandlerContext context, Throwable failure) {
                LOG.debug("a connection to the Kafka port failed before its first request", failure);
                context.close();
            }
        };
        connection.pipeline().addLast(early);
        KafkaListener listener = connection.attr(LISTENER).get();
        clients.arrive(
                connection,
                listener,
                tls -> {
                    silence.cancel(false);
                    connection.pipeline().remove(early);
                    connections
                            .orElseThrow()
                            .serve(
                                    connection,
                                    Origin.of(connection.remoteAddress(), tls.orElse(null))
                                            .through(listener));
                },
                // Kafka's client would take an alert of TLS for a length, and run out of memory.
                () -> {
                    connection.pipeline().remove(early);
                    connections
                            .orElseThrow()
                            .refusePlainText(
                                    connection,
                                    Origin.of(connection.remoteAddress(), null).through(listener));
                });
    }
}
