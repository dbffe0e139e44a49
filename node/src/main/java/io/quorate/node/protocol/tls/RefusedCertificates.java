/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.protocol.tls;

import com.google.common.base.Throwables;
import java.net.Socket;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.Optional;
import java.util.stream.Stream;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedTrustManager;

/**
 * Notes on a failed check of a client's certificate which one it was. A failed handshake has no session that could
 * tell. Thread-safe.
 */
public final class RefusedCertificates extends X509ExtendedTrustManager {
    /** A suppressed exception, because TLS picks its alert by the type and cause of the check's own exception. */
    private static final class Note extends Exception {
        private static final long serialVersionUID = 1L;

        private final X509Certificate certificate;

        Note(X509Certificate certificate) {
            super("the refused certificate", null, false, false);
            this.certificate = certificate;
        }
    }

    private interface Check {
        void run() throws CertificateException;
    }

    private final X509ExtendedTrustManager trust;

    RefusedCertificates(X509ExtendedTrustManager trust) {
        this.trust = trust;
    }

    /** Returns the certificate because of which a handshake has failed, if Java can read it. None of its contents is verified. */
    public static Optional<X509Certificate> in(Throwable failure) {
        return Throwables.getCausalChain(failure).stream()
                .flatMap(cause -> Stream.of(cause.getSuppressed()))
                .filter(Note.class::isInstance)
                .map(note -> ((Note) note).certificate)
                .filter(RefusedCertificates::isReadable)
                .findFirst();
    }

    /** BoringSSL passes on certificates that Java cannot parse. Netty throws at each look into such a one. */
    private static boolean isReadable(X509Certificate certificate) {
        try {
            return certificate.getSerialNumber() != null;
        } catch (IllegalStateException unparsable) {
            return false;
        }
    }

    private static void noting(X509Certificate[] chain, Check check) throws CertificateException {
        try {
            check.run();
        } catch (CertificateException refused) {
            refused.addSuppressed(new Note(chain[0]));
            throw refused;
        }
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType) throws CertificateException {
        noting(chain, () -> trust.checkClientTrusted(chain, authType));
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType, Socket socket)
            throws CertificateException {
        noting(chain, () -> trust.checkClientTrusted(chain, authType, socket));
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
            throws CertificateException {
        noting(chain, () -> trust.checkClientTrusted(chain, authType, engine));
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType) throws CertificateException {
        trust.checkServerTrusted(chain, authType);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType, Socket socket)
            throws CertificateException {
        trust.checkServerTrusted(chain, authType, socket);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
            throws CertificateException {
        trust.checkServerTrusted(chain, authType, engine);
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
        return trust.getAcceptedIssuers();
    }
}
