/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.wire.tls;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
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
        Files.write(key, text.replace("\n", " \r\n").getBytes(encoding));

        assertEquals(
                new CertifiedKey(
                        NODE.key(), List.of(NODE.certificate(), AUTHORITY.own().certificate())),
                CertifiedKey.read(key, key));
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
        "genpkey -algorithm ed25519, neither EC nor RSA"
    })
    void unusableKeys(String command, String problem) throws InterruptedException {
        openssl(command + " -out other");

        assertRefused(problem, directory.resolve("other"));
    }

    private void assertRefused(String problem, Path keyFile) {
        String message = assertThrows(TlsFileException.class, () -> CertifiedKey.read(certificate, keyFile))
                .getMessage();
        assertTrue(message.startsWith(keyFile.toString()) && message.contains(problem), message);
    }

    private void openssl(String arguments) throws InterruptedException {
        try {
            Process version = new ProcessBuilder("openssl", "version").start();
            Assumptions.assumeTrue(
                    new String(version.getInputStream().readAllBytes(), UTF_8).matches("(?s)OpenSSL [3-9].*"));
            Process process = new ProcessBuilder(("openssl " + arguments).split(" "))
                    .directory(directory.toFile())
                    .redirectErrorStream(true)
                    .start();
            String output = new String(process.getInputStream().readAllBytes(), UTF_8);
            assertEquals(0, process.waitFor(), output);
        } catch (IOException missing) {
            Assumptions.abort("openssl is not installed");
        }
    }
}
