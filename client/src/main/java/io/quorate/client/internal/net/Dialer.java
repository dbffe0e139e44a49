/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.net;

import io.grpc.Metadata;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.MetadataUtils;
import io.quorate.client.ClientConfig;
import io.quorate.client.Tls;
import io.quorate.wire.Forwarding;
import io.quorate.wire.GrpcTarget;
import java.util.Optional;
import java.util.concurrent.Executor;

/** The one place that sets up channels to nodes. A channel gets credentials only together with TLS. Thread-safe. */
public final class Dialer implements AutoCloseable {
    private final Optional<Keyring> keyring;
    private final Optional<String> serverName;

    /** @throws IllegalArgumentException if a file cannot be used, or if credentials would travel in plain text */
    public Dialer(ClientConfig config) {
        if (config.credentials().isPresent() && config.tls().isEmpty()) {
            throw new IllegalArgumentException(
                    "the client sends credentials only over TLS; add withTls(Tls.trusting(caFile)) to its configuration");
        }
        this.serverName = config.tls().flatMap(Tls::serverName);
        this.keyring = config.tls().map(tls -> new Keyring(tls, config.credentials()));
    }

    /** An opaque value that changes with the certificates. Channels that were made before keep the old ones. */
    public Object certificates() {
        return keyring.map(Keyring::material);
    }

    /**
     * Prepares a channel. The caller adds its limits and threads.
     *
     * @param callbacks runs the listeners of calls
     */
    public NettyChannelBuilder to(HostAndPort address, Executor callbacks) {
        // A refusal tells this client the leader. A request that is passed on would take the longer way every time.
        Metadata headers = new Metadata();
        headers.put(Forwarding.HEADER, Forwarding.NEVER);
        NettyChannelBuilder builder = NettyChannelBuilder.forTarget(GrpcTarget.of(address.toString()))
                .executor(callbacks)
                .disableServiceConfigLookUp()
                .intercept(MetadataUtils.newAttachHeadersInterceptor(headers))
                // The JVM may be told to use a proxy for web pages. It leads to no node.
                .proxyDetector(any -> null)
                .userAgent("quorate-java");
        if (keyring.isEmpty()) {
            return builder.usePlaintext();
        }
        serverName.ifPresent(name -> builder.overrideAuthority(new HostAndPort(name, address.port()).toString()));
        TlsMaterial material = keyring.get().material();
        return builder.useTransportSecurity()
                .sslContext(material.context())
                .intercept(new Login(keyring.get(), material, callbacks));
    }

    @Override
    public void close() {
        keyring.ifPresent(Keyring::close);
    }
}
