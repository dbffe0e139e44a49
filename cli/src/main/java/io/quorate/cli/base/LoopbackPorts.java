/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.base;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.StandardSocketOptions;
import java.nio.channels.SocketChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/** Ports of the loopback interface. */
public final class LoopbackPorts {
    public static final String HOST = "127.0.0.1";

    private static final int CONNECT_MILLIS = 200;

    /** Keeps the sockets that reserve ports until this process ends. */
    private static final Queue<SocketChannel> RESERVED = new ConcurrentLinkedQueue<>();

    private LoopbackPorts() {}

    /**
     * Checks that ports are free, and finds free ones. Binds all ports at once, so that they differ, and then releases
     * them. Another process may take one before it is used, unless this method has chosen it on Linux.
     *
     * @param ports 0: any free port
     * @return the ports, with a free port in place of each 0
     * @throws CliException if a port is in use
     */
    public static List<Integer> check(List<Integer> ports) {
        return check(ports, List.of());
    }

    /** @param wishes further ports, which follow in the result; a free port takes the place of each that is in use */
    public static List<Integer> check(List<Integer> ports, List<Integer> wishes) {
        List<ServerSocket> sockets = new ArrayList<>();
        try {
            List<Integer> bound = new ArrayList<>();
            for (int port : ports) {
                bound.add(bind(sockets, port));
            }
            for (int port : wishes) {
                try {
                    bound.add(bind(sockets, port));
                } catch (CliException inUse) {
                    bound.add(bind(sockets, 0));
                }
            }
            return bound;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } finally {
            sockets.forEach(LoopbackPorts::close);
        }
    }

    /** Whether a process accepts connections on the port. */
    public static boolean isListening(int port) {
        try (Socket socket = new Socket()) {
            socket.connect(address(port), CONNECT_MILLIS);
            return true;
        } catch (IOException e) {
            return false; // refused: not yet
        }
    }

    @SuppressWarnings("AddressSelection") // HOST is a literal address, so there is only one
    private static InetSocketAddress address(int port) {
        return new InetSocketAddress(HOST, port);
    }

    private static int bind(List<ServerSocket> sockets, int port) throws IOException {
        return port == 0 ? reserve(sockets) : listen(sockets, port);
    }

    /**
     * Chooses a port, and stays bound to it without listening. Linux then gives it to no outgoing connection and to nobody
     * who asks for any free port, but lets a server with SO_REUSEADDR listen there.
     */
    private static int reserve(List<ServerSocket> sockets) throws IOException {
        SocketChannel holder = SocketChannel.open();
        RESERVED.add(holder);
        holder.setOption(StandardSocketOptions.SO_REUSEADDR, true).bind(address(0));
        try {
            return listen(sockets, holder.socket().getLocalPort());
        } catch (CliException notShared) {
            // Other systems would keep the node out too.
            holder.close();
            return listen(sockets, 0);
        }
    }

    private static int listen(List<ServerSocket> sockets, int port) throws IOException {
        ServerSocket socket = new ServerSocket();
        sockets.add(socket);
        socket.setReuseAddress(true);
        try {
            socket.bind(address(port));
            return socket.getLocalPort();
        } catch (IOException e) {
            throw new CliException(
                    ExitCode.FAILED,
                    "PORT_IN_USE",
                    "port " + port + " of " + HOST + " is in use: " + e.getMessage(),
                    "--port 17400 uses 17400 and up, --port 0 any free ports",
                    e);
        }
    }

    private static void close(ServerSocket socket) {
        try {
            socket.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
