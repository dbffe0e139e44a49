/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.wire.tls;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@DisplayName("PEM files")
class PemTest {
    private static final CertificateAuthority AUTHORITY = CertificateAuthority.create("c");
    private static final CertifiedKey NODE = AUTHORITY.issueNode(1, List.of("n1.example"));

    @TempDir
    Path directory;

    private Path certificate;
    private Path key;

    @BeforeEach
    void writeFiles() {
        certificate = directory.resolve("crt");
        key = directory.resolve("key");
        NODE.write(certificate, key);
    }

    @ParameterizedTest
    @DisplayName("may have a BOM, CRLF, comments, and key and chain in any order in one file")
    @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE"})
    void forms(String encoding) throws IOException {
        Pem.write(certificate, List.of(AUTHORITY.own().certificate(), NODE.certificate()));
        String text = "\ufeff" + Files.readString(key) + "subject=Büro\n" + Files.readString(certificate);
        Files.write(key, text.replace("\n", " \r\n").getBytes(Charset.forName(encoding)));

        assertEquals(
                new CertifiedKey(
                        NODE.key(), List.of(NODE.certificate(), AUTHORITY.own().certificate())),
                CertifiedKey.read(key, key));
    }

    @ParameterizedTest(name = "U+{0}")
    @CsvSource({"00A0, ' '", "202F, ' '", "200B,", "00AD,", "2013, -", "0415, E"})
    @DisplayName("with an invisible or look-alike character at any place are read whole, or refused with its line:")
    void oddCharacter(String hex, String resembles) throws IOException {
        List<X509Certificate> both = List.of(NODE.certificate(), AUTHORITY.own().certificate());
        Pem.write(certificate, both);
        String plain = Files.readString(certificate);
        for (int at = 0; at < plain.length(); at++) {
            if (resembles == null || plain.startsWith(resembles, at)) {
                String rest = plain.substring(resembles == null ? at : at + 1);
                Files.writeString(
                        certificate, plain.substring(0, at) + Character.toString(Integer.parseInt(hex, 16)) + rest);
                long line = plain.substring(0, at + 1).lines().count();
                try {
                    assertEquals(both, Pem.certificates(certificate), "line " + line);
                } catch (TlsFileException refused) {
                    String message = refused.getMessage();
                    assertTrue(message.matches(".*U\\+" + hex + ".* in line " + line + ",.*"), message);
                }
            }
        }
    }

    @Test
    @DisplayName("are refused by name if they are mixed up, foreign, cut off, binary, huge or missing")
    void refusals() throws IOException {
        assertRefused("holds CERTIFICATE, but no PRIVATE KEY", certificate);
        Pem.write(key, AUTHORITY.own().key());
        assertRefused("is not the key of the certificate", key);
        assertRefused("is cut off", Files.writeString(key, Files.readString(key).substring(0, 60)));
        assertRefused("is not PEM", Files.write(key, NODE.key().getEncoded()));
        assertRefused("is larger than 1 MiB", Files.write(key, new byte[2 << 20]));
        assertRefused("does not exist", directory.resolve("none"));
    }

    @Test
    @DisplayName("keep a key from other users")
    void privateKey() throws IOException {
        assertEquals("rw-------", PosixFilePermissions.toString(Files.getPosixFilePermissions(key)));
    }

    @Test
    @DisplayName("of the authority pass OpenSSL's strict checks")
    @Tag("tools")
    void strict() throws InterruptedException {
        Pem.write(directory.resolve("ca"), AUTHORITY.own().chain());

        openssl("verify -x509_strict -purpose sslserver -verify_hostname n1.example -CAfile ca crt");
        openssl("pkey -in key -check -noout");
    }

    @ParameterizedTest
    @DisplayName("from OpenSSL are read as SEC1, PKCS#1 and PKCS#8")
    @ValueSource(
            strings = {
                "ecparam -genkey -name prime256v1 -out key",
                "ecparam -genkey -name secp384r1 -out key",
                "genrsa -traditional -out key 1024",
                "genrsa -out key 1024"
            })
    @Tag("tools")
    void keysOfOpenssl(String command) throws InterruptedException {
        openssl(command);
        openssl("req -x509 -key key -subj /CN=other -out crt");

        assertEquals("CN=other", CertifiedKey.read(certificate, key).toString());
    }

    @ParameterizedTest
    @DisplayName("are refused by name if the key is encrypted or of another kind")
    @CsvSource({
        "pkey -in key -aes128 -passout pass:test, an encrypted key",
        "ec -in key -aes128 -passout pass:test, an encrypted key",
        "ecparam -genkey -name secp521r1, use P-256",
        "genpkey -algorithm ed25519, holds a key of the type Ed25519",
        "genpkey -algorithm rsa-pss -pkeyopt rsa_keygen_bits:1024, holds a key of the type RSA-PSS"
    })
    @Tag("tools")
    void unusableKeys(String command, String problem) throws InterruptedException {
        openssl(command + " -out other");

        assertRefused(problem, directory.resolve("other"));
    }

    @ParameterizedTest(name = "{1}")
    @DisplayName("in another form are refused with a command that converts them:")
    @CsvSource({
        "x509 -in crt -outform der, a certificate as DER, crt",
        "crl2pkcs7 -nocrl -certfile crt, PKCS#7, crt",
        "crl2pkcs7 -nocrl -certfile crt -outform der, PKCS#7, crt",
        "base64 -in crt, base64, crt",
        "pkey -in key -outform der, a key as DER, key",
        "pkey -in key -ec_param_enc explicit, explicit parameters, key",
        "ec -in key -param_enc explicit, explicit parameters, key"
    })
    @Tag("tools")
    void converted(String command, String form, String replaced) throws InterruptedException {
        openssl(command + " -out other");
        Path other = directory.resolve("other");

        String message = assertThrows(TlsFileException.class, () -> readWith(replaced, other))
                .getMessage();

        assertTrue(message.contains(form), message);
        follow(message, "other", "converted", "");
        assertEquals(
                NODE.chain(), readWith(replaced, directory.resolve("converted")).chain());
    }

    @Test
    @DisplayName("that are a Java key store are refused with the command that converts it")
    @Tag("tools")
    void keyStore() throws Exception {
        KeyStore store = KeyStore.getInstance("JKS");
        store.load(null, null);
        store.setKeyEntry("node", NODE.key(), "secret".toCharArray(), new Certificate[] {NODE.certificate()});
        try (OutputStream out = Files.newOutputStream(directory.resolve("jks"))) {
            store.store(out, "secret".toCharArray());
        }

        follow(refusalOf("jks"), "jks", "p12", " -srcstorepass secret -deststorepass secret");

        assertEquals(
                NODE.chain(),
                CertifiedKey.read(directory.resolve("p12"), directory.resolve("p12"), password("secret"))
                        .chain());
    }

    @ParameterizedTest(name = "{1}")
    @DisplayName("are refused by name if the certificate has a form of EC key that Java cannot read:")
    @CsvSource({"-param_enc explicit, explicit parameters", "-conv_form compressed, compressed"})
    @Tag("tools")
    void keyInCertificate(String option, String form) throws InterruptedException {
        openssl("ec -in key " + option + " -out odd");
        openssl("req -x509 -key odd -subj /CN=other -out crt");

        String message = refusalOf("crt");

        assertTrue(message.contains(form), message);
        follow(message, "odd", "key", "");
        openssl("req -x509 -key key -subj /CN=other -out crt");
        assertEquals("CN=other", CertifiedKey.read(certificate, key).toString());
    }

    @Test
    @DisplayName("are refused by name if they are empty, a request, or have their line ends written out")
    @Tag("tools")
    void mistakes() throws IOException, InterruptedException {
        openssl("req -new -key key -subj /CN=other -out request");
        assertTrue(refusalOf("request").contains("a request for a certificate"));
        assertRefused(
                "has \\n in place of line ends",
                Files.writeString(key, Files.readString(key).replace("\n", "\\n")));
        assertRefused("is empty", Files.writeString(key, ""));
    }

    @ParameterizedTest(name = "{0}")
    @DisplayName("with a password open with it, and are refused without it or with another one:")
    @ValueSource(
            strings = {
                "pkey -in key -aes256",
                "pkey -in key -aes192",
                "pkey -in key -des3",
                "pkcs8 -topk8 -in key -v2 aes128 -v2prf hmacWithSHA1",
                "pkcs8 -topk8 -in key -v2 aes128 -v2prf hmacWithSHA512",
                "pkcs8 -topk8 -in key -v1 PBE-SHA1-3DES",
                "ec -in key -aes256",
                "ec -in key -des3",
                "pkcs12 -export -in crt -inkey key",
                "pkcs12 -export -in crt -inkey key -legacy",
                "pkcs12 -export -in crt -inkey key -certpbe NONE"
            })
    @Tag("tools")
    void encrypted(String command) throws Exception {
        openssl(command + " -passout pass:planted -out locked");
        Path locked = directory.resolve("locked");
        Path certificates = command.startsWith("pkcs12") ? locked : certificate;

        assertEquals(
                NODE.chain(),
                CertifiedKey.read(certificates, locked, password("planted\r\n")).chain());
        assertRefused("--key-password-file", locked);
        Optional<Path> wrong = password("planted-too");
        String message = assertThrows(TlsFileException.class, () -> CertifiedKey.read(certificates, locked, wrong))
                .getMessage();
        assertTrue(message.contains("does not open with the password") && !message.contains("planted"), message);
    }

    @Test
    @DisplayName("of PKCS#12 open with a password beyond ASCII")
    @Tag("tools")
    void unicodePassword() throws Exception {
        Optional<Path> password = password("pl\u00e4nted");
        openssl("pkcs12 -export -in crt -inkey key -passout file:password -out locked");
        Path locked = directory.resolve("locked");

        assertEquals(NODE.chain(), CertifiedKey.read(locked, locked, password).chain());
    }

    @ParameterizedTest(name = "{1}")
    @DisplayName("with a password that Java cannot use are refused with a command that converts them:")
    @CsvSource({
        "pkcs8 -topk8 -in key -scrypt, scrypt, planted",
        "pkcs12 -export -in crt -inkey key -legacy, printable ASCII, pl\u00e4nted"
    })
    @Tag("tools")
    void unsupported(String command, String problem, String secret) throws Exception {
        Optional<Path> password = password(secret);
        openssl(command + " -passout file:password -out locked");

        String message = assertThrows(
                        TlsFileException.class,
                        () -> CertifiedKey.read(certificate, directory.resolve("locked"), password))
                .getMessage();

        assertTrue(message.contains(problem), message);
        follow(message, "locked", "key", " -passin file:password -passout pass:next");
        assertEquals(
                NODE.chain(),
                CertifiedKey.read(certificate, key, password("next")).chain());
    }

    @Test
    @DisplayName("of authorities may be PKCS#12 from keytool, and one from OpenSSL is refused with its cure")
    @Tag("tools")
    void trustStore() throws Exception {
        Pem.write(directory.resolve("ca"), AUTHORITY.own().chain());
        run("keytool -importcert -noprompt -file ca -keystore trusted -storepass secret");
        openssl("pkcs12 -export -nokeys -in ca -passout pass: -out unmarked");
        Optional<Path> password = password("secret");

        assertEquals(AUTHORITY.own().chain(), Trust.authoritiesIn(directory.resolve("trusted"), password));
        String message = assertThrows(
                        TlsFileException.class, () -> Trust.authoritiesIn(directory.resolve("unmarked"), password))
                .getMessage();
        assertTrue(message.contains("without a certificate"), message);
        follow(message, "unmarked", "pem", " -passin pass:");
        assertEquals(AUTHORITY.own().chain(), Trust.authoritiesIn(directory.resolve("pem"), password));
    }

    @Test
    @DisplayName(
            "of authorities that are PKCS#12 with a key trust its issuers, and its own certificate only without them")
    void keyStoreAsAuthorities() throws Exception {
        X509Certificate issuer = AUTHORITY.own().certificate();

        assertEquals(List.of(issuer), authoritiesOfKeyStore(NODE.certificate(), issuer));
        assertEquals(List.of(NODE.certificate()), authoritiesOfKeyStore(NODE.certificate()));
    }

    private List<X509Certificate> authoritiesOfKeyStore(Certificate... chain) throws Exception {
        KeyStore store = KeyStore.getInstance("PKCS12");
        store.load(null, null);
        store.setKeyEntry("node", NODE.key(), "secret".toCharArray(), chain);
        try (OutputStream out = Files.newOutputStream(directory.resolve("p12"))) {
            store.store(out, "secret".toCharArray());
        }
        return Trust.authoritiesIn(directory.resolve("p12"), password("secret"));
    }

    @Test
    @DisplayName("do not show a password that was given in place of its file")
    void misplacedPassword() {
        Exception refused =
                assertThrows(TlsFileException.class, () -> KeyPassword.bytesOf(directory.resolve("planted")));

        assertTrue(!refused.getMessage().contains("planted") && refused.getCause() == null, refused.getMessage());
    }

    private Optional<Path> password(String text) throws IOException {
        return Optional.of(Files.writeString(directory.resolve("password"), text));
    }

    private CertifiedKey readWith(String replaced, Path file) {
        return replaced.equals("crt") ? CertifiedKey.read(file, key) : CertifiedKey.read(certificate, file);
    }

    private String refusalOf(String file) {
        return assertThrows(TlsFileException.class, () -> Pem.certificates(directory.resolve(file)))
                .getMessage();
    }

    /** Runs the command at the end of a message. The further options answer its questions for passwords. */
    private void follow(String message, String file, String newFile, String options) throws InterruptedException {
        String command = message.substring(message.lastIndexOf(": ") + 2);
        run(command.replace("NEW_FILE", newFile).replace("FILE", file) + options);
    }

    private void assertRefused(String problem, Path keyFile) {
        String message = assertThrows(TlsFileException.class, () -> CertifiedKey.read(certificate, keyFile))
                .getMessage();
        assertTrue(message.startsWith(keyFile.toString()) && message.contains(problem), message);
    }

    private void openssl(String arguments) throws InterruptedException {
        run("openssl " + arguments);
    }

    private void run(String command) throws InterruptedException {
        String[] words = command.split(" ");
        if (words[0].equals("keytool")) {
            words[0] =
                    Path.of(System.getProperty("java.home"), "bin", "keytool").toString();
        }
        try {
            Process process = new ProcessBuilder(words)
                    .directory(directory.toFile())
                    .redirectErrorStream(true)
                    .start();
            String output = new String(process.getInputStream().readAllBytes(), UTF_8);
            assertEquals(0, process.waitFor(), output);
        } catch (IOException unknown) {
            throw new AssertionError("cannot run " + command, unknown);
        }
    }
}
