/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.cli.CliUnderTest.Ran;
import io.quorate.node.server.QuorateServer;
import io.quorate.wire.tls.CertificateAuthority;
import io.quorate.wire.tls.CertifiedKey;
import io.quorate.wire.tls.Pem;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Tag("sockets")
@DisplayName("A node that serves clients with a company's PKCS#12 files")
@Timeout(120)
class CompanyCertificatesTest {
    private static final String PASSWORD = "planted";

    @TempDir
    Path directory;

    private String file(String name) {
        return directory.resolve(name).toString();
    }

    private String store(String name, CertifiedKey key) throws Exception {
        KeyStore store = KeyStore.getInstance("PKCS12");
        store.load(null, null);
        store.setKeyEntry(name, key.key(), PASSWORD.toCharArray(), key.chain().toArray(Certificate[]::new));
        try (OutputStream out = Files.newOutputStream(directory.resolve(name))) {
            store.store(out, PASSWORD.toCharArray());
        }
        return file(name);
    }

    private Ran run(Map<String, String> variables, String line) {
        Ran ran = new CliUnderTest(directory, variables).run(line.split(" "));
        assertFalse(ran.toString().contains(PASSWORD), ran.toString());
        return ran;
    }

    @Test
    @DisplayName("lets the command log in with one, and passes the health check of its container")
    void login() throws Exception {
        CertificateAuthority nodes = CertificateAuthority.create("verbs");
        CertificateAuthority company = CertificateAuthority.create("verbs");
        Pem.write(directory.resolve("nodes.crt"), nodes.own().chain());
        Pem.write(directory.resolve("company.crt"), company.own().chain());
        Files.writeString(directory.resolve("password"), PASSWORD + "\n");
        Files.writeString(directory.resolve("first"), "admin:a password of some length");
        String own = store("own.p12", nodes.issueNode(1, List.of()));
        String shown = store("shown.p12", company.forCluster("other").issueNode(7, List.of("127.0.0.1")));
        store("admin.p12", company.issueUser("admin"));
        Map<String, String> variables = Map.of(
                "QUORATE_TLS_CA_FILE", file("nodes.crt"),
                "QUORATE_TLS_CERT_FILE", own,
                "QUORATE_TLS_KEY_FILE", own,
                "QUORATE_TLS_KEY_PASSWORD_FILE", file("password"),
                "QUORATE_TLS_CLIENT_CA_FILE", file("company.crt"),
                "QUORATE_TLS_CLIENT_CERT_FILE", shown,
                "QUORATE_TLS_CLIENT_KEY_FILE", shown,
                "QUORATE_TLS_CLIENT_KEY_PASSWORD_FILE", file("password"),
                "QUORATE_AUTH_ADMIN_FILE", file("first"));

        try (QuorateServer server = OneNode.start(directory, variables)) {
            String status = "security status -b " + server.clientAddress()
                    + " --ca-file company.crt --cert-file admin.p12 --key-file admin.p12";

            Ran opened = run(Map.of(), status + " --key-password-file password");
            assertTrue(opened.out().contains("logged in as admin"), opened.toString());
            assertTrue(run(Map.of(), status).err().contains("--key-password-file"));
            assertTrue(run(Map.of(), status + " --key-password-file " + PASSWORD)
                    .err()
                    .contains("does not exist"));
            Map<String, String> container = new HashMap<>(variables);
            container.put("QUORATE_CLIENT_LISTEN", server.clientAddress());
            Ran health = run(container, "health");
            assertEquals(0, health.exitCode(), health.toString());
        }
    }
}
