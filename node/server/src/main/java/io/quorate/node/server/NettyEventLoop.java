/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.server;

import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelFuture;
import io.grpc.netty.shaded.io.netty.channel.EventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.MultiThreadIoEventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.ServerChannel;
import io.grpc.netty.shaded.io.netty.channel.epoll.Epoll;
import io.grpc.netty.shaded.io.netty.channel.epoll.EpollIoHandler;
import io.grpc.netty.shaded.io.netty.channel.epoll.EpollServerSocketChannel;
import io.grpc.netty.shaded.io.netty.channel.epoll.EpollSocketChannel;
import io.grpc.netty.shaded.io.netty.channel.nio.NioIoHandler;
import io.grpc.netty.shaded.io.netty.channel.socket.nio.NioServerSocketChannel;
import io.grpc.netty.shaded.io.netty.channel.socket.nio.NioSocketChannel;
import io.grpc.netty.shaded.io.netty.util.concurrent.EventExecutor;
import io.grpc.netty.shaded.io.netty.util.concurrent.Future;
import io.quorate.node.protocol.rpc.CallLoad;
import io.quorate.node.protocol.rpc.NetworkThread;
import io.quorate.node.protocol.rpc.SocketMemory;
import io.quorate.node.seam.Clock;
import io.quorate.node.seam.EventLoop;
import io.quorate.node.server.surroundings.RunQueueDelay;
import java.net.SocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * The node's event loop, which is also Netty's. Without {@link IoLoops}, sockets, Raft and services share this thread, so
 * a request goes from the client's socket to the peers' sockets without a thread switch.
 *
 * <p>A turn handles all ready I/O events and then all tasks, including newly added ones. So a task from an I/O callback
 * runs after all events that were ready at the same time. Batching relies on this.
 *
 * <p>An exception from a task goes to {@code onUncaught}. Netty would only log it, and the node would run on with a
 * bug.
 */
public final class NettyEventLoop implements EventLoop, NetworkThread {
    private static final Clock SYSTEM_CLOCK = new Clock() {
        @Override
        public long nanoTime() {
            return System.nanoTime();
        }

        @Override
        public long currentTimeMillis() {
            return System.currentTimeMillis();
        }
    };

    private final Loops group;
    private final io.grpc.netty.shaded.io.netty.channel.EventLoop netty;
    private final boolean epoll;
    private final Consumer<Throwable> onUncaught;
    private final SocketMemory memory;
    private final RunQueueDelay runQueue = new RunQueueDelay(RunQueueDelay.OF_THIS_THREAD);

    /**
     * Creates the loop. Netty starts its thread with the first task.
     *
     * @param onUncaught receives exceptions from tasks, on the loop
     */
    public NettyEventLoop(String threadName, Consumer<Throwable> onUncaught) {
        this(threadName, new SocketMemory(), onUncaught);
    }

    NettyEventLoop(String threadName, SocketMemory memory, Consumer<Throwable> onUncaught) {
        this.memory = memory;
        this.onUncaught = onUncaught;
        this.epoll = Epoll.isAvailable();
        this.group = new Loops(1, ServerThreads.forLoop(threadName));
        this.netty = group.next();
    }

    /** Names the socket implementation. For the slower NIO it adds why epoll is not available. */
    public String transport() {
        return epoll ? "epoll" : "NIO (no epoll: " + rootOf(Epoll.unavailabilityCause()) + ")";
    }

    private static String rootOf(Throwable failure) {
        Throwable root = failure;
        while (root.getCause() != null) {
            root = root.getCause();
        }
        return String.valueOf(root.getMessage());
    }

    @Override
    public void execute(Runnable task) {
        netty.execute(() -> run(task));
    }

    @Override
    public Timer schedule(long delayNanos, Runnable task) {
        Future<?> scheduled = netty.schedule(() -> run(task), delayNanos, TimeUnit.NANOSECONDS);
        return () -> scheduled.cancel(false);
    }

    @Override
    public Clock clock() {
        return SYSTEM_CLOCK;
    }

    @Override
    public boolean inEventLoop() {
        return netty.inEventLoop();
    }

    @Override
    public double slowdown() {
        return runQueue.slowdown();
    }

    @Override
    public EventLoopGroup group() {
        return group;
    }

    @Override
    public Class<? extends ServerChannel> serverChannelType() {
        return epoll ? EpollServerSocketChannel.class : NioServerSocketChannel.class;
    }

    @Override
    public Class<? extends Channel> channelType() {
        return epoll ? EpollSocketChannel.class : NioSocketChannel.class;
    }

    @Override
    public Optional<Channel> accepted(SocketAddress local, SocketAddress remote) {
        return group.accepted(local, remote);
    }

    @Override
    public SocketMemory memory() {
        return memory;
    }

    /** Runs the queued tasks and ends the thread. Waits for that, unless it is called on the loop itself. */
    public void close(Duration timeout) {
        Future<?> ended = group.shutdownGracefully(0, timeout.toMillis(), TimeUnit.MILLISECONDS);
        if (!inEventLoop()) {
            ended.awaitUninterruptibly(timeout.toMillis());
        }
    }

    /** Both addresses of a connection. */
    private record Ends(SocketAddress local, SocketAddress remote) {}

    private record Accepted(Channel channel, LoopChoice.Connection placed) {}

    /** A group of loops that remembers its accepted connections, because gRPC reveals only their addresses. */
    static final class Loops extends MultiThreadIoEventLoopGroup {
        private final Map<Ends, Accepted> accepted = new ConcurrentHashMap<>();
        private final List<EventExecutor> members = new ArrayList<>();
        final LoopChoice choice;

        Loops(int count, ThreadFactory threads) {
            super(count, threads, Epoll.isAvailable() ? EpollIoHandler.newFactory() : NioIoHandler.newFactory());
            forEach(members::add);
            choice = new LoopChoice(count);
        }

        Optional<Channel> accepted(SocketAddress local, SocketAddress remote) {
            return Optional.ofNullable(accepted.get(new Ends(local, remote))).map(Accepted::channel);
        }

        void onCall(SocketAddress local, SocketAddress remote, CallLoad load) {
            Accepted connection = accepted.get(new Ends(local, remote));
            if (connection != null) {
                connection.placed().onCall(load);
            }
        }

        @Override
        public ChannelFuture register(Channel channel) {
            Channel port = channel.parent();
            if (port == null) {
                return super.register(channel);
            }
            Ends ends = new Ends(channel.localAddress(), channel.remoteAddress());
            Accepted connection = new Accepted(channel, choice.opened(port));
            accepted.put(ends, connection);
            channel.closeFuture().addListener(closed -> {
                accepted.remove(ends, connection);
                connection.placed().close();
            });
            return ((EventLoopGroup) members.get(connection.placed().loop)).register(channel);
        }
    }

    private void run(Runnable task) {
        try {
            task.run();
        } catch (Throwable bug) {
            onUncaught.accept(bug);
        }
    }
}
