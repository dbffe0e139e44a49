/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.wire.tls;

import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;

/** Sets up the JDK's check of certificate chains. */
public final class Trust {
    private Trust() {}

    /**
     * Reads the authorities in a file of PEM or PKCS#12; at least one.
     *
     * @param passwordFile has the password of PKCS#12
     * @throws TlsFileException if the file is unusable
     */
    public static List<X509Certificate> authoritiesIn(Path file, Optional<Path> passwordFile) {
        return Pkcs12.read(file, passwordFile).map(Pkcs12::authorities).orElseGet(() -> Pem.certificates(file));
    }

    /** Trusts exactly these authorities. */
    public static X509ExtendedTrustManager of(List<X509Certificate> authorities) {
        try {
            KeyStore store = KeyStore.getInstance("PKCS12");
            store.load(null, null);
            for (X509Certificate authority : authorities) {
                store.setCertificateEntry("authority-" + store.size(), authority);
            }
            TrustManagerFactory factory = TrustManagerFactory.getInstance("PKIX");
            factory.init(store);
            return (X509ExtendedTrustManager) factory.getTrustManagers()[0];
        } catch (GeneralSecurityException | IOException impossible) {
            throw new IllegalStateException("every JDK has PKCS12 and PKIX", impossible);
        }
    }
}
