/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.wire.tls;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.UnrecoverableKeyException;
import java.security.cert.Certificate;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** The content of a PKCS#12 file (RFC 7292). Every failure is a {@link TlsFileException}. */
final class Pkcs12 {
    private static final String CONVERT = "convert it with: openssl pkcs12 -nodes -in FILE -out NEW_FILE";

    private final Path file;
    private final List<PrivateKey> keys = new ArrayList<>();
    private final List<X509Certificate> chains = new ArrayList<>();
    private final List<X509Certificate> trusted = new ArrayList<>();

    private Pkcs12(Path file, byte[] bytes, String password) throws IOException, GeneralSecurityException {
        this.file = file;
        KeyStore store = KeyStore.getInstance("PKCS12");
        store.load(new ByteArrayInputStream(bytes), password.toCharArray());
        for (String alias : Collections.list(store.aliases())) {
            if (store.isCertificateEntry(alias)) {
                trusted.add((X509Certificate) store.getCertificate(alias));
            } else if (store.getKey(alias, password.toCharArray()) instanceof PrivateKey key) {
                keys.add(key);
                Certificate[] chain = store.getCertificateChain(alias);
                Stream.ofNullable(chain).flatMap(Stream::of).forEach(link -> chains.add((X509Certificate) link));
            }
        }
    }

    /** Empty if the file has another form. A file with the empty password opens whichever password is given. */
    static Optional<Pkcs12> read(Path file, Optional<Path> passwordFile) {
        byte[] bytes = Pem.bytesOf(file);
        if (!begins(bytes)) {
            return Optional.empty();
        }
        String password = passwordFile.map(KeyPassword::read).orElse("");
        try {
            return Optional.of(new Pkcs12(file, bytes, password));
        } catch (IOException | GeneralSecurityException | RuntimeException failure) {
            try {
                return Optional.of(new Pkcs12(file, bytes, ""));
            } catch (IOException | GeneralSecurityException | RuntimeException alsoWithout) {
                throw refusal(file, passwordFile, password, failure);
            }
        }
    }

    /** A sequence whose first value is the version, 3. Its length may be left open, so {@link Der} cannot tell. */
    private static boolean begins(byte[] bytes) {
        if (bytes.length < 2 || bytes[0] != Der.SEQUENCE) {
            return false;
        }
        int version = 2 + (bytes[1] < 0 ? bytes[1] & 0x7f : 0);
        return bytes.length > version + 2 && bytes[version] == 2 && bytes[version + 1] == 1 && bytes[version + 2] == 3;
    }

    private static TlsFileException refusal(Path file, Optional<Path> passwordFile, String password, Exception cause) {
        boolean locked =
                cause instanceof UnrecoverableKeyException || cause.getCause() instanceof UnrecoverableKeyException;
        if (password.chars().anyMatch(c -> c < ' ' || c > '~')) {
            return new TlsFileException(
                    file,
                    "is PKCS#12, and does not open with the password" + KeyPassword.noteOn(password)
                            + "; correct that. If the file has the legacy form, Java needs a password of printable ASCII; "
                            + CONVERT.replace("-nodes", "-legacy -nodes"));
        } else if (!locked) {
            return new TlsFileException(file, "is PKCS#12, but damaged or in a form that Java cannot read; " + CONVERT);
        }
        return passwordFile
                .map(given -> KeyPassword.doesNotOpen(file, given))
                .orElseGet(() -> new TlsFileException(file, "is PKCS#12 with a password; " + KeyPassword.HOW_TO_GIVE));
    }

    PrivateKey key() {
        if (keys.size() != 1) {
            throw new TlsFileException(
                    file,
                    keys.isEmpty()
                            ? "holds no private key that Java can read; check whether two files are mixed up, or "
                                    + CONVERT
                            : "holds " + keys.size() + " private keys; keep only one");
        }
        return keys.get(0);
    }

    List<X509Certificate> certificates() {
        return atLeastOne(Stream.concat(chains.stream(), trusted.stream()).toList());
    }

    /**
     * The certificates that are marked as trusted, as keytool does it. Without any, the authorities above the key. The
     * key's own certificate is no authority, so it counts only if the file has none.
     */
    List<X509Certificate> authorities() {
        if (!trusted.isEmpty()) {
            return List.copyOf(trusted);
        }
        List<X509Certificate> issuers =
                chains.stream().filter(link -> link.getBasicConstraints() >= 0).toList();
        return atLeastOne(issuers.isEmpty() ? chains : issuers);
    }

    /** The JDK skips a certificate that neither belongs to a key nor has keytool's mark. */
    private List<X509Certificate> atLeastOne(List<X509Certificate> certificates) {
        if (certificates.isEmpty()) {
            throw new TlsFileException(file, "is PKCS#12 without a certificate that Java can read; " + CONVERT);
        }
        return List.copyOf(certificates);
    }
}
