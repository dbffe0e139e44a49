/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.door.login;

import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * The connection of a client, as the port that accepted it sees it.
 *
 * @param address the IP address, as Java prints it
 * @param certificate present if the TLS handshake has verified one
 */
public record Origin(String address, int port, boolean encrypted, Optional<ClientCertificate> certificate) {
    private static final int IPV6_NETWORK_GROUPS = 4;

    /** @param tls null for a connection in plain text */
    public static Origin of(@Nullable SocketAddress remote, @Nullable SSLSession tls) {
        Optional<ClientCertificate> certificate = tls == null ? Optional.empty() : ClientCertificate.of(tls);
        return remote instanceof InetSocketAddress socket
                ? new Origin(socket.getHostString(), socket.getPort(), tls != null, certificate)
                : new Origin("unknown", 0, tls != null, certificate);
    }

    /** Tells this connection from all others that are open. */
    public String connection() {
        return address + ":" + port;
    }

    /** Returns the address, or its first 64 bits in IPv6, where one machine can choose all the others. */
    String network() {
        return Stream.of(address.split(":", -1)).limit(IPV6_NETWORK_GROUPS).collect(Collectors.joining(":"));
    }
}
