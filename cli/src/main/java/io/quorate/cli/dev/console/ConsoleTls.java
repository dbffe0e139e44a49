/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.dev.console;

import io.quorate.cli.local.DevKeys;
import io.quorate.node.protocol.http.exchange.HttpTls;
import io.quorate.wire.tls.CertifiedKey;
import io.quorate.wire.tls.Pem;
import io.quorate.wire.tls.Trust;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.List;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import javax.net.ssl.TrustManager;

/** The TLS of the supervisor's port. It shows the certificate of node 1, which names this machine. */
final class ConsoleTls implements HttpTls {
    private final SSLContext context;
    private final List<List<?>> adminNames;

    ConsoleTls(DevKeys keys) {
        CertifiedKey own = CertifiedKey.read(keys.certificate(DevKeys.node(1)), keys.key(DevKeys.node(1)));
        try {
            context = SSLContext.getInstance("TLS");
            context.init(
                    new KeyManager[] {own.keyManager()},
                    new TrustManager[] {Trust.of(Pem.certificates(keys.authority()))},
                    null);
            adminNames =
                    namesOf(Pem.certificates(keys.certificate(DevKeys.ADMIN)).get(0));
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("cannot use the certificates in " + keys.directory(), e);
        }
    }

    /** Compares names, because each start issues a new certificate. The handshake has checked the authority. */
    boolean isOfAdmin(SSLSession session) {
        try {
            return session.getPeerCertificates()[0] instanceof X509Certificate shown
                    && !adminNames.isEmpty()
                    && namesOf(shown).equals(adminNames);
        } catch (SSLPeerUnverifiedException | CertificateParsingException noCertificate) {
            return false;
        }
    }

    private static List<List<?>> namesOf(X509Certificate certificate) throws CertificateParsingException {
        var names = certificate.getSubjectAlternativeNames();
        return names == null ? List.of() : List.copyOf(names);
    }

    @Override
    public boolean isRequired() {
        return true;
    }

    @Override
    public void notePlainText() {
        // No request is served in plain text.
    }

    @Override
    public SSLContext context() {
        return context;
    }

    /** The authority stays the same while the cluster runs. */
    @Override
    public boolean stillTrusts(SSLSession session) {
        return true;
    }
}
