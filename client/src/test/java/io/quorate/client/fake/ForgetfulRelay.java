/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.fake;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * A relay between client and node that behaves like a firewall. When it forgets its connections, they stay open but
 * carry no more data. New ones work.
 */
public final class ForgetfulRelay implements AutoCloseable {
    private static final class Connection {
        private volatile boolean forgotten;
    }

    private final ServerSocket server;
    private final List<Socket> sockets = new ArrayList<>();
    private final List<Connection> connections = new ArrayList<>();
    private int nodePort;

    /** @param nodeAddress host:port */
    public ForgetfulRelay(String nodeAddress) throws IOException {
        leadTo(nodeAddress);
        server = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
        start(this::acceptAll);
    }

    /** Closes all connections. New ones go to this node, as they may behind a load balancer. */
    public synchronized void leadTo(String nodeAddress) throws IOException {
        nodePort = Integer.parseInt(nodeAddress.substring(nodeAddress.lastIndexOf(':') + 1));
        for (Socket socket : sockets) {
            socket.close();
        }
    }

    public String address() {
        return "127.0.0.1:" + server.getLocalPort();
    }

    /** Waits until the client has closed all of its connections. Returns whether it did so in time. */
    public synchronized boolean awaitNoConnection(long timeoutMillis) throws InterruptedException {
        long deadline = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(timeoutMillis);
        while (!connections.isEmpty() && deadline - System.nanoTime() > 0) {
            wait(100);
        }
        return connections.isEmpty();
    }

    private synchronized void ended(Connection connection) {
        connections.remove(connection);
        notifyAll();
    }

    public synchronized void forgetConnections() {
        connections.forEach(connection -> connection.forgotten = true);
    }

    private static void start(Runnable task) {
        Thread thread = new Thread(task, "relay");
        thread.setDaemon(true);
        thread.start();
    }

    private void acceptAll() {
        try {
            while (true) {
                relay(server.accept());
            }
        } catch (IOException closed) {
            // The test is over.
        }
    }

    private synchronized void relay(Socket client) throws IOException {
        Socket node = new Socket(InetAddress.getLoopbackAddress(), nodePort);
        sockets.addAll(List.of(client, node));
        Connection connection = new Connection();
        connections.add(connection);
        start(() -> {
            copy(connection, client, node);
            ended(connection);
        });
        start(() -> copy(connection, node, client));
    }

    /** Copies until the connection ends. */
    private static void copy(Connection connection, Socket from, Socket to) {
        byte[] buffer = new byte[64 << 10];
        try {
            for (int read = from.getInputStream().read(buffer);
                    read >= 0;
                    read = from.getInputStream().read(buffer)) {
                if (!connection.forgotten) {
                    to.getOutputStream().write(buffer, 0, read);
                }
            }
            if (!connection.forgotten) {
                to.shutdownOutput();
            }
        } catch (IOException closed) {
            // One side has gone, or the test is over.
        }
    }

    @Override
    public synchronized void close() {
        try {
            server.close();
            for (Socket socket : sockets) {
                socket.close();
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
