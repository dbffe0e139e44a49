/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.net;

import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.EventLoop;
import io.grpc.netty.shaded.io.netty.channel.EventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.epoll.Epoll;
import io.grpc.netty.shaded.io.netty.channel.epoll.EpollEventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.epoll.EpollSocketChannel;
import io.grpc.netty.shaded.io.netty.channel.nio.NioEventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.socket.nio.NioSocketChannel;
import io.quorate.client.QuorateException;
import io.quorate.client.QuorateException.Outcome;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;

/**
 * The one thread on which a client works: sockets, calls, timers and callbacks. Callers' threads only wait for it.
 *
 * <p>State that is "loop only" is read and written on this thread alone, and therefore needs no lock. It is a daemon
 * thread.
 */
public final class ClientLoop implements Executor {
    private static final long FINISH_PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(1);
    /** A waiting caller looks this often whether the thread is blocked. */
    private static final long WATCH_NANOS = TimeUnit.SECONDS.toNanos(5);

    private static final AtomicInteger NUMBER = new AtomicInteger();

    private static final class LoopThread extends Thread {
        LoopThread(Runnable task) {
            super(task, "quorate-client-" + NUMBER.incrementAndGet());
        }
    }

    private final EventLoopGroup group;
    private final EventLoop loop;
    private final Class<? extends Channel> channelType;
    /** Futures that callers are waiting for. They fail when the loop ends, since nothing else would complete them. */
    private final Set<CompletableFuture<?>> awaited = ConcurrentHashMap.newKeySet();

    private final LoopWatch watch = new LoopWatch(this::executeUnlessEnded);
    private volatile boolean ended;

    /** Netty 4.2 deprecates both event loop groups, but Netty 4.1, which gRPC contains up to 1.82, has no others. */
    @SuppressWarnings("deprecation")
    public ClientLoop() {
        boolean epoll = Epoll.isAvailable();
        ThreadFactory threads = task -> {
            Thread thread = new LoopThread(task);
            thread.setDaemon(true);
            watch.watch(thread);
            return thread;
        };
        // For a conditional expression, newer compilers name the common superclass, which Netty 4.1 does not have.
        if (epoll) {
            group = new EpollEventLoopGroup(1, threads);
        } else {
            group = new NioEventLoopGroup(1, threads);
        }
        loop = group.next();
        channelType = epoll ? EpollSocketChannel.class : NioSocketChannel.class;
    }

    EventLoopGroup group() {
        return group;
    }

    Class<? extends Channel> channelType() {
        return channelType;
    }

    /** Monotonic. */
    public long nanoTime() {
        return System.nanoTime();
    }

    public boolean isCurrent() {
        return loop.inEventLoop();
    }

    /** Whether the caller runs on the thread of any client. */
    public static boolean isAnyCurrent() {
        return Thread.currentThread() instanceof LoopThread;
    }

    /** @throws IllegalStateException after the client was closed */
    @Override
    public void execute(Runnable task) {
        try {
            loop.execute(task);
        } catch (RejectedExecutionException e) {
            throw new IllegalStateException("the client has been closed", e);
        }
    }

    /** As {@link #execute}, for the transport. After the loop has ended, the task is dropped instead of refused. */
    public void executeUnlessEnded(Runnable task) {
        try {
            loop.execute(task);
        } catch (RejectedExecutionException ended) {
            // Nothing is lost: every waiting caller was told when the client was closed.
        }
    }

    /** Runs the task on the loop. If it throws, the future fails with that exception. */
    public <T> CompletableFuture<T> call(Supplier<T> task) {
        CompletableFuture<T> result = new LoopFuture<>(this);
        execute(() -> {
            try {
                result.complete(task.get());
            } catch (RuntimeException | Error e) {
                result.completeExceptionally(e);
            }
        });
        return result;
    }

    /** Makes a future for a result that the loop computes. It fails if the loop ends first. */
    public <T> CompletableFuture<T> newFuture() {
        CompletableFuture<T> future = new LoopFuture<>(this);
        awaited.add(future);
        future.whenComplete((result, error) -> stopAwaiting(future));
        if (ended) {
            abandon(future);
        }
        return future;
    }

    /** Runs the task later. The future serves only to cancel it. */
    Future<?> schedule(long delayNanos, Runnable task) {
        return loop.schedule(task, Math.max(0, delayNanos), TimeUnit.NANOSECONDS);
    }

    /**
     * Waits for a result that is computed on the loop.
     *
     * @throws IllegalStateException on the loop's own thread, which would wait for itself
     * @throws QuorateException if the future fails, or the loop ends first
     */
    public <T> T await(CompletableFuture<T> future) {
        checkNotCurrent();
        awaited.add(future);
        try {
            if (ended) {
                abandon(future);
            }
            while (!Futures.await(future, WATCH_NANOS)) {
                watch.warnIfBlocked();
            }
            return Futures.join(future);
        } finally {
            stopAwaiting(future);
        }
    }

    /**
     * Runs a task that must not be skipped because the calling thread is interrupted. The thread's interrupt flag is
     * kept.
     *
     * <p>If a callback blocks the loop meanwhile, an interrupted thread waits for one second only. The task still runs
     * later.
     *
     * @param task short, and never waits
     */
    public <T> Optional<T> finish(Supplier<T> task) {
        checkNotCurrent();
        return finish(call(task));
    }

    /**
     * As {@link #finish(Supplier)}, for a caller with a timeout.
     *
     * @throws QuorateException if a callback keeps the task from beginning by the deadline. It still runs later
     */
    public void finishUnlessBlocked(long deadlineNanos, Runnable task) {
        checkNotCurrent();
        LoopWatch.Probe probe = watch.probe();
        CompletableFuture<Boolean> result = call(() -> {
            task.run();
            return true;
        });
        watch.await(probe, deadlineNanos);
        finish(result);
    }

    private <T> Optional<T> finish(CompletableFuture<T> result) {
        awaited.add(result);
        try {
            if (ended) {
                abandon(result);
            }
            return Futures.awaitThroughInterrupt(result, FINISH_PATIENCE_NANOS)
                    ? Optional.of(Futures.join(result))
                    : Optional.empty();
        } finally {
            stopAwaiting(result);
        }
    }

    @SuppressWarnings("CollectionUndefinedEquality") // futures are meant to be compared by identity
    private void stopAwaiting(CompletableFuture<?> future) {
        awaited.remove(future);
    }

    private static void abandon(CompletableFuture<?> future) {
        future.completeExceptionally(new QuorateException(
                "UNAVAILABLE", "the client was closed before there was an answer", false, Outcome.UNKNOWN, null));
    }

    public void checkNotCurrent() {
        if (isCurrent()) {
            throw new IllegalStateException(
                    "a callback cannot make a blocking call, which would wait for itself; use another thread");
        }
    }

    /**
     * Ends the loop. Returns when its thread has ended, or after one second. Callers that still wait get an exception.
     */
    public void shutdown() {
        group.shutdownGracefully(0, 1, TimeUnit.SECONDS);
        if (!isCurrent()) {
            group.terminationFuture().awaitUninterruptibly(1, TimeUnit.SECONDS);
        }
        ended = true;
        awaited.forEach(ClientLoop::abandon);
    }
}
