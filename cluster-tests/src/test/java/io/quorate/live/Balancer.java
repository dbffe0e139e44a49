/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.live;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;

/** A TCP load balancer on loopback. It gives each connection to the next of its nodes, whether that is up or not. */
final class Balancer implements AutoCloseable {
    private final ServerSocket port = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    private final Executor threads = task -> new Thread(task, "balancer").start();
    private final Set<Socket> sockets = ConcurrentHashMap.newKeySet();
    private final AtomicLong bytes = new AtomicLong();
    private boolean stalled;
    private volatile int delayMillis;

    Balancer(List<String> nodes) throws IOException {
        threads.execute(() -> {
            for (int turn = 0; !port.isClosed(); turn++) {
                acceptFor(nodes, turn);
            }
        });
    }

    String address() {
        return "127.0.0.1:" + port.getLocalPort();
    }

    /** The bytes that have passed, in both directions together. */
    long bytes() {
        return bytes.get();
    }

    void dropConnections() {
        sockets.forEach(this::drop);
    }

    /** A stalled balancer passes no bytes, and tells nobody. They arrive when the stall ends. */
    synchronized void stall(boolean stalls) {
        stalled = stalls;
        notifyAll();
    }

    /** Holds back the first bytes of each answer. That is a longer round trip, if requests and answers take turns. */
    void delayAnswers(int millis) {
        delayMillis = millis;
    }

    private synchronized void awaitFlow() throws InterruptedException {
        while (stalled) {
            wait();
        }
    }

    private void acceptFor(List<String> nodes, int turn) {
        Socket node = new Socket();
        try {
            Socket client = port.accept();
            sockets.add(client);
            sockets.add(node);
            try {
                String address = nodes.get(turn % nodes.size());
                int number = Integer.parseInt(address.substring(address.lastIndexOf(':') + 1));
                node.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), number));
            } finally {
                AtomicBoolean isAsked = new AtomicBoolean();
                threads.execute(() -> copy(client, node, () -> isAsked.set(true)));
                threads.execute(() -> copy(node, client, () -> {
                    if (isAsked.getAndSet(false)) {
                        new Pace(1_000).await(delayMillis);
                    }
                }));
            }
        } catch (IOException closedOrDown) {
            drop(node);
        }
    }

    private void copy(Socket from, Socket to, Runnable onBytes) {
        try (from;
                to) {
            to.setTcpNoDelay(true);
            byte[] buffer = new byte[64 << 10];
            for (int read; (read = from.getInputStream().read(buffer)) >= 0; ) {
                onBytes.run();
                awaitFlow();
                bytes.addAndGet(read);
                to.getOutputStream().write(buffer, 0, read);
            }
        } catch (IOException | InterruptedException broken) {
            drop(from);
        }
    }

    private void drop(Socket socket) {
        sockets.remove(socket);
        try {
            socket.close();
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    @Override
    public void close() throws IOException {
        port.close();
        dropConnections();
        stall(false);
    }
}
