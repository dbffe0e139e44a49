/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.dev;

import io.quorate.cli.base.LoopbackPorts;
import io.quorate.cli.dev.console.DevConsole;
import io.quorate.cli.dev.console.Faults;
import io.quorate.node.protocol.http.console.ConsoleFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.BindException;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.ServerSocketChannel;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** The supervisor's port for the console. Its server starts with the first connection, so the nodes start no later. */
final class ConsolePort {
    private final ServerSocketChannel socket;

    /** @param wish a free port takes its place if it is 0 or in use */
    ConsolePort(int wish) {
        try {
            socket = ServerSocketChannel.open().setOption(StandardSocketOptions.SO_REUSEADDR, true);
            try {
                socket.bind(address(wish));
            } catch (BindException inUse) {
                socket.bind(address(0));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @SuppressWarnings("AddressSelection") // HOST is a literal address, so there is only one
    private static InetSocketAddress address(int port) {
        return new InetSocketAddress(LoopbackPorts.HOST, port);
    }

    int port() {
        return socket.socket().getLocalPort();
    }

    String url(boolean tls) {
        return (tls ? "https://" : "http://") + LoopbackPorts.HOST + ":" + port() + ConsoleFiles.FOLDER;
    }

    void serveOnDemand(Faults faults, Supplier<DevConsole.Settings> settings, Consumer<String> notices) {
        Thread starter = new Thread(() -> serve(faults, settings, notices), "quorate-dev-console-start");
        starter.setDaemon(true);
        starter.start();
    }

    private void serve(Faults faults, Supplier<DevConsole.Settings> settings, Consumer<String> notices) {
        try {
            try (Selector selector = Selector.open()) {
                socket.configureBlocking(false).register(selector, SelectionKey.OP_ACCEPT);
                selector.select();
            }
            socket.configureBlocking(true);
            DevConsole.serve(socket, faults, settings.get(), notices);
        } catch (IOException | RuntimeException e) {
            notices.accept("the console cannot start: " + e + "; each node has one on its HTTP port");
            close();
        }
    }

    /** A browser would wait for ever at a port that nobody serves. */
    private void close() {
        try {
            socket.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
