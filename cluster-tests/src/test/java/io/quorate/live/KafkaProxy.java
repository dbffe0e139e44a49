/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.live;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.io.DataInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.common.protocol.ApiKeys;

/**
 * Stands on loopback before the Kafka port of each node, and can hold a request back. A connection ends with its client
 * or its node, unless it has a held request. Thread-safe.
 */
final class KafkaProxy implements AutoCloseable {
    private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();

    /** Positions in a frame, which begins with its length. */
    private static final int API = 4, VERSION = 6, CORRELATION = 8, CLIENT_ID = 12, ANSWER_CORRELATION = 4;

    private record Kind(String clientId, ApiKeys api) {}

    record Sent(int node, int version) {}

    private final List<ServerSocket> ports = new ArrayList<>();
    private final Map<Kind, CompletableFuture<Held>> wanted = new ConcurrentHashMap<>();
    private final Map<Kind, Sent> last = new ConcurrentHashMap<>();

    /** @param nodePorts the Kafka ports of the nodes, from node 1 on */
    KafkaProxy(List<Integer> nodePorts) throws IOException {
        for (int nodePort : nodePorts) {
            ServerSocket port = new ServerSocket(0, 50, LOOPBACK);
            ports.add(port);
            int node = ports.size();
            spawn(() -> accept(port, node, nodePort));
        }
    }

    String address(int node) {
        return "127.0.0.1:" + ports.get(node - 1).getLocalPort();
    }

    /** Holds the next such request of this client. Its connection passes nothing more in either direction. */
    CompletableFuture<Held> hold(String clientId, ApiKeys api) {
        return wanted.computeIfAbsent(new Kind(clientId, api), kind -> new CompletableFuture<>());
    }

    Sent last(String clientId, ApiKeys api) {
        return last.get(new Kind(clientId, api));
    }

    /** A request that has left its client, and not reached its node. */
    static final class Held {
        private final int node;
        private final byte[] frame;
        private final Socket toClient;
        private final Socket toNode;

        /** The node has answered the request, or closed the connection. */
        private volatile boolean settled;

        private Held(int node, byte[] frame, Socket toClient, Socket toNode) {
            this.node = node;
            this.frame = frame;
            this.toClient = toClient;
            this.toNode = toNode;
        }

        int node() {
            return node;
        }

        /** The client loses its connection. The node keeps it. */
        void disconnectClient() {
            close(toClient);
        }

        void deliver() {
            assertFalse(settled, "the node has closed the connection before the request came");
            try {
                toNode.getOutputStream().write(frame);
            } catch (IOException failure) {
                throw new UncheckedIOException(failure);
            }
        }

        void awaitNode() {
            Await.until(
                    "node " + node + " answers a held request, or closes its connection", Await.HANG, () -> settled);
        }
    }

    private void accept(ServerSocket port, int node, int nodePort) {
        while (!port.isClosed()) {
            Socket client = new Socket();
            try {
                client = port.accept();
                Connection connection = new Connection(node, client, new Socket(LOOPBACK, nodePort));
                spawn(connection::passRequests);
                spawn(connection::passAnswers);
            } catch (IOException closedOrDown) {
                close(client);
            }
        }
    }

    private final class Connection {
        private final int node;
        private final Socket toClient;
        private final Socket toNode;
        private volatile Held held;

        Connection(int node, Socket toClient, Socket toNode) {
            this.node = node;
            this.toClient = toClient;
            this.toNode = toNode;
        }

        void passRequests() {
            try {
                while (true) {
                    ByteBuffer frame = read(toClient);
                    String clientId =
                            new String(frame.array(), CLIENT_ID + Short.BYTES, frame.getShort(CLIENT_ID), UTF_8);
                    Kind kind = new Kind(clientId, ApiKeys.forId(frame.getShort(API)));
                    last.put(kind, new Sent(node, frame.getShort(VERSION)));
                    CompletableFuture<Held> holder = wanted.remove(kind);
                    if (holder != null) {
                        held = new Held(node, frame.array(), toClient, toNode);
                        holder.complete(held);
                        return;
                    }
                    write(toNode, frame);
                }
            } catch (IOException ended) {
                close(toNode);
            }
        }

        void passAnswers() {
            try {
                while (true) {
                    ByteBuffer frame = read(toNode);
                    if (held == null) {
                        pass(frame);
                    } else if (frame.getInt(ANSWER_CORRELATION)
                            == ByteBuffer.wrap(held.frame).getInt(CORRELATION)) {
                        return;
                    }
                }
            } catch (IOException ended) {
                close(toClient);
            } finally {
                close(toNode);
                if (held != null) {
                    held.settled = true;
                }
            }
        }

        /** A client that has gone is noticed by the other direction, which knows whether it holds a request. */
        private void pass(ByteBuffer answer) {
            try {
                write(toClient, answer);
            } catch (IOException gone) {
                close(toClient);
            }
        }
    }

    private static ByteBuffer read(Socket from) throws IOException {
        DataInputStream input = new DataInputStream(from.getInputStream());
        int length = input.readInt();
        ByteBuffer frame = ByteBuffer.allocate(Integer.BYTES + length).putInt(length);
        input.readFully(frame.array(), Integer.BYTES, length);
        return frame;
    }

    private static void write(Socket to, ByteBuffer frame) throws IOException {
        to.setTcpNoDelay(true);
        to.getOutputStream().write(frame.array());
    }

    private static void spawn(Runnable task) {
        Thread thread = new Thread(task, "kafka-proxy");
        thread.setDaemon(true);
        thread.start();
    }

    private static void close(Socket socket) {
        try {
            socket.close();
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    @Override
    public void close() throws IOException {
        for (ServerSocket port : ports) {
            port.close();
        }
    }
}
