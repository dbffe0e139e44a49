/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.explain;

import io.quorate.node.config.HostPort;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Opens and closes a connection to each of some addresses, all at the same time. It sends nothing. */
final class PortProbe {
    private static final int PATIENCE_SECONDS = 2;
    private static final String SILENT = "no answer within " + PATIENCE_SECONDS + " s";

    private PortProbe() {}

    /** Returns the cause for each address that has failed. */
    static Map<HostPort, String> failuresOf(Set<HostPort> addresses) {
        Map<HostPort, CompletableFuture<Optional<String>>> attempts = new LinkedHashMap<>();
        addresses.forEach(address -> attempts.put(
                address,
                CompletableFuture.supplyAsync(() -> connect(address), PortProbe::inBackground)
                        .completeOnTimeout(Optional.of(SILENT), PATIENCE_SECONDS, TimeUnit.SECONDS)));
        Map<HostPort, String> failures = new LinkedHashMap<>();
        attempts.forEach((address, attempt) -> attempt.join().ifPresent(cause -> failures.put(address, cause)));
        return failures;
    }

    /** The look-up of a name has no time limit, and must not keep the command from ending. */
    private static void inBackground(Runnable attempt) {
        Thread thread = new Thread(attempt, "quorate-port-probe");
        thread.setDaemon(true);
        thread.start();
    }

    private static Optional<String> connect(HostPort address) {
        try (Socket socket = new Socket(Proxy.NO_PROXY)) {
            socket.connect(new InetSocketAddress(address.host(), address.port()), (int)
                    TimeUnit.SECONDS.toMillis(PATIENCE_SECONDS));
            return Optional.empty();
        } catch (UnknownHostException unknown) {
            return Optional.of("the name is not known here");
        } catch (SocketTimeoutException silent) {
            return Optional.of(SILENT);
        } catch (IOException failure) {
            return Optional.of(String.valueOf(failure.getMessage()));
        }
    }
}
