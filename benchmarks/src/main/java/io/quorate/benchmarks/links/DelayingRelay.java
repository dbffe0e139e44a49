/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.benchmarks.links;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/**
 * Passes connections to another port of this machine, with a long round trip. TCP does not see that delay, so the relay has a
 * fixed window of its own. It has neither a slow start nor losses.
 */
final class DelayingRelay implements AutoCloseable {
    private static final Duration ONE_WAY = Duration.ofMillis(50);

    /** Linux lets a send buffer grow to 4 MiB by default, of which about this much is under way. */
    private static final int WINDOW_BYTES = 3 << 20;

    private static final int CHUNK_BYTES = 128 << 10;

    /** @param bytes empty at the end of the stream */
    private record Chunk(byte[] bytes, long dueNanos) {}

    private interface Task {
        void run() throws IOException, InterruptedException;
    }

    private final ServerSocket listener;

    DelayingRelay(int port, int toPort) throws IOException {
        InetAddress host = InetAddress.getLoopbackAddress();
        listener = new ServerSocket(port, 0, host);
        untilClosed(() -> {
            while (!listener.isClosed()) {
                Socket caller = listener.accept();
                untilClosed(() -> {
                    try (caller;
                            Socket called = new Socket(host, toPort)) {
                        untilClosed(() -> pass(called, caller));
                        pass(caller, called);
                    }
                });
            }
        });
    }

    private static void pass(Socket from, Socket to) throws IOException, InterruptedException {
        BlockingQueue<Chunk> underWay = new LinkedBlockingQueue<>();
        Semaphore window = new Semaphore(WINDOW_BYTES);
        untilClosed(() -> {
            try {
                byte[] buffer = new byte[CHUNK_BYTES];
                for (int count; (count = from.getInputStream().read(buffer)) > 0; ) {
                    window.acquire(count);
                    underWay.add(new Chunk(Arrays.copyOf(buffer, count), System.nanoTime() + ONE_WAY.toNanos()));
                }
            } finally {
                underWay.add(new Chunk(new byte[0], 0));
            }
        });
        Executor wayBack = CompletableFuture.delayedExecutor(ONE_WAY.toNanos(), TimeUnit.NANOSECONDS, Runnable::run);
        try (to) {
            to.setTcpNoDelay(true);
            for (Chunk chunk = underWay.take(); chunk.bytes().length > 0; chunk = underWay.take()) {
                TimeUnit.NANOSECONDS.sleep(chunk.dueNanos() - System.nanoTime());
                to.getOutputStream().write(chunk.bytes());
                int count = chunk.bytes().length;
                wayBack.execute(() -> window.release(count));
            }
        }
    }

    private static void untilClosed(Task task) {
        Thread thread = new Thread(() -> {
            try {
                task.run();
            } catch (IOException | InterruptedException closed) {
                // Both ends see their connection close, and report that if it matters.
            }
        });
        thread.setDaemon(true);
        thread.start();
    }

    @Override
    public void close() throws IOException {
        listener.close();
    }
}
