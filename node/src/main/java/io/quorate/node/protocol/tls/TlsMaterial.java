/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.protocol.tls;

import com.google.common.base.Throwables;
import io.grpc.netty.shaded.io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.shaded.io.netty.handler.ssl.ClientAuth;
import io.grpc.netty.shaded.io.netty.handler.ssl.OpenSslSessionContext;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContext;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContextBuilder;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslProvider;
import io.quorate.node.config.TlsConfig;
import io.quorate.raft.log.NodeId;
import io.quorate.wire.tls.Pem;
import io.quorate.wire.tls.TlsFileException;
import io.quorate.wire.tls.Trust;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSessionContext;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509ExtendedTrustManager;

/** The checked content of a node's three TLS files at one moment, ready for new connections. Immutable. */
public final class TlsMaterial {
    /** Tells the JDK to check a certificate as TLS 1.3 does, for no particular key exchange. */
    static final String ANY_KEY_EXCHANGE = "UNKNOWN";

    private final OwnCertificate own;
    private final Authorities authorities;
    private final Instant firstEndOfAuthority;
    private final X509ExtendedTrustManager trust;
    private final SslProvider provider;
    private final SslContext forClients;
    private final SslContext forPeers;
    private final SslContext toPeers;
    private final SSLContext jdkContext;

    /** @throws TlsFileException if the other nodes would reject this node with these files */
    TlsMaterial(TlsConfig files, String cluster, NodeId self, SslProvider provider, ToleratedFlaws tolerated) {
        this.authorities = new Authorities(Pem.certificates(files.caFile()));
        X509ExtendedTrustManager jdk = Trust.of(List.copyOf(authorities.all()));
        this.own = new OwnCertificate(files, cluster, self, authorities, jdk);
        this.trust = new CertificatePolicy(jdk, authorities, own.authorities(), cluster, files.strict(), tolerated);
        this.firstEndOfAuthority = authorities.nextEnd(Instant.now());
        this.provider = provider;
        KeyManager key = own.key().keyManager();
        PeerTrust nodes = new PeerTrust(trust, cluster);
        try {
            this.forClients = build(SslContextBuilder.forServer(key)
                    .trustManager(new RefusedCertificates(trust))
                    .clientAuth(ClientAuth.OPTIONAL));
            this.forPeers = build(SslContextBuilder.forServer(key)
                    .trustManager(new RefusedCertificates(nodes))
                    .clientAuth(ClientAuth.REQUIRE));
            this.toPeers = build(SslContextBuilder.forClient().keyManager(key).trustManager(nodes));
            this.jdkContext = SSLContext.getInstance("TLS");
            jdkContext.init(new KeyManager[] {key}, new TrustManager[] {new RefusedCertificates(trust)}, null);
            limitResumption(jdkContext.getServerSessionContext());
        } catch (SSLException | GeneralSecurityException failure) {
            throw new TlsFileException(
                    files.certFile(),
                    "cannot be used for TLS: "
                            + Throwables.getRootCause(failure).getMessage(),
                    failure);
        }
    }

    /** For the client port. A client needs no certificate, but a bad one fails the handshake. */
    public SslContext forClients() {
        return forClients;
    }

    /** For the peer port. Only a node of this cluster completes the handshake. */
    public SslContext forPeers() {
        return forPeers;
    }

    /** The same key and authorities for servers that do not run on Netty. */
    public SSLContext jdkContext() {
        return jdkContext;
    }

    /** The time at which the first certificate of the node's own chain expires, that of an authority included. */
    public Instant expires() {
        return own.expires();
    }

    /** Whether an authority in {@code tls.ca_file} sets the time of {@link #expires}. */
    public boolean endsWithAuthority() {
        return own.endsWithAuthority();
    }

    /** Returns the next time at which an authority expires. A result of {@link #trusts} may change then. */
    public Instant nextEndOfAuthority(Instant now) {
        return authorities.nextEnd(now);
    }

    /** Whether a client or peer with this chain would pass the check of a handshake now. It takes milliseconds. */
    public boolean trusts(X509Certificate[] chain) {
        try {
            trust.checkClientTrusted(chain, ANY_KEY_EXCHANGE);
            return true;
        } catch (CertificateException rejected) {
            return false;
        }
    }

    SslContext toPeers() {
        return toPeers;
    }

    X509Certificate certificate() {
        return own.key().certificate();
    }

    Set<X509Certificate> authorities() {
        return authorities.all();
    }

    /** Returns {@link #nextEndOfAuthority} as it was when the files were read. */
    Instant firstEndOfAuthority() {
        return firstEndOfAuthority;
    }

    List<String> warnings(String host, Instant now) {
        return own.warnings(host, now);
    }

    private SslContext build(SslContextBuilder builder) throws SSLException {
        SslContext context = GrpcSslContexts.configure(builder, provider)
                .protocols("TLSv1.3", "TLSv1.2")
                .build();
        limitResumption(context.sessionContext());
        return context;
    }

    /**
     * A resumed session skips the check of certificates, and tickets can be switched off only for a whole JVM. The JDK's
     * tickets last one second here. BoringSSL's end with their context, so with each change of the authorities. For
     * dates, see {@link NodeTls#hasExpired}.
     */
    private static void limitResumption(SSLSessionContext sessions) {
        if (sessions instanceof OpenSslSessionContext boringSsl) {
            boringSsl.setSessionCacheEnabled(false);
        } else {
            sessions.setSessionTimeout(1);
        }
    }
}
