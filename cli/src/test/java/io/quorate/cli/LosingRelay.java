/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.BooleanSupplier;

/** A port in front of a node. It breaks a connection instead of passing on an answer, when a test says so. */
final class LosingRelay implements AutoCloseable {
    private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();

    private final ServerSocket listener = new ServerSocket(0, 50, LOOPBACK);
    private final ExecutorService threads = Executors.newCachedThreadPool();

    /** Asked before any bytes go from the node to a client. */
    volatile BooleanSupplier loses = () -> false;

    LosingRelay() throws IOException {}

    String address() {
        return LOOPBACK.getHostAddress() + ":" + listener.getLocalPort();
    }

    void leadTo(int nodePort) {
        var _ = threads.submit(() -> {
            while (true) {
                Socket client = listener.accept();
                Socket node = new Socket(LOOPBACK, nodePort);
                threads.execute(() -> pass(client, node, () -> false));
                threads.execute(() -> pass(node, client, () -> loses.getAsBoolean()));
            }
        });
    }

    private static void pass(Socket from, Socket to, BooleanSupplier breaks) {
        try (from;
                to) {
            to.setTcpNoDelay(true);
            byte[] buffer = new byte[16 << 10];
            int count;
            while ((count = from.getInputStream().read(buffer)) >= 0 && !breaks.getAsBoolean()) {
                to.getOutputStream().write(buffer, 0, count);
            }
        } catch (IOException closed) {
            // The other direction has ended the connection.
        }
    }

    @Override
    public void close() throws IOException {
        listener.close();
        threads.shutdown();
    }
}
