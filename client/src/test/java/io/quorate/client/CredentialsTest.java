/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.security.NewUser;
import io.quorate.client.security.SecurityAdmin;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@DisplayName("Credentials")
class CredentialsTest {
    private static final ClientConfig PLAIN = ClientConfig.of("node");

    @TempDir
    Path directory;

    @ParameterizedTest
    @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE"})
    @DisplayName("are read without the byte order mark and line end of an editor, but with their spaces:")
    void encodings(String charset) throws IOException {
        Path file =
                Files.write(directory.resolve("secret"), "\uFEFF pä:ss \r\n \t\r\n".getBytes(Charset.forName(charset)));

        assertEquals(" pä:ss ", Credentials.secretIn(file));
    }

    @Test
    @DisplayName("ask their supplier each time, and take the long token of an issuer")
    void supplied() {
        String large = "eyJ" + "a".repeat(12_000);
        Iterator<String> tokens = List.of("first", large, "planted token").iterator();
        Credentials credentials = Credentials.tokenSupplier(tokens::next);

        assertEquals("Bearer first", credentials.authorization());
        assertEquals("Bearer " + large, credentials.authorization());
        refused("no token has", credentials::authorization);
    }

    @Test
    @DisplayName("are refused with the problem of their file, and without its content")
    void badFiles() throws Exception {
        Map<String, String> problems = Map.of(
                "\n",
                "is empty",
                "planted\nplanted",
                "has 2 lines",
                "planted".repeat(1_800),
                "more than 12288 bytes",
                "plantedä",
                "not text in UTF-8",
                "planted token",
                "no token has");
        for (Map.Entry<String, String> problem : problems.entrySet()) {
            Path file = Files.writeString(directory.resolve("secret"), problem.getKey(), StandardCharsets.ISO_8859_1);
            refused(problem.getValue(), () -> Credentials.tokenFile(file));
        }
        refused("U+200B (zero width space)", () -> Credentials.token("planted\u200b"));
        refused("does not exist", () -> Credentials.tokenFile(directory.resolve("planted")));
        refused("has a colon", () -> Credentials.password("alice:planted", "x"));
    }

    @Test
    @DisplayName("appear in no toString")
    void hidden() throws Exception {
        String shown = List.of(
                        PLAIN.withCredentials(Credentials.password("alice", "planted")),
                        Credentials.token("planted"),
                        NewUser.named("alice").withPassword("planted"),
                        new SecurityAdmin.IssuedToken(
                                new SecurityAdmin.TokenInfo("1", "alice", "", Instant.EPOCH, Instant.EPOCH), "planted"))
                .toString();

        assertFalse(shown.contains("planted") || shown.contains("Basic"), shown);
    }

    @Test
    @DisplayName("from the environment turn TLS on, and empty variables do not")
    void variables() throws Exception {
        ClientConfig config = PLAIN.withSecurityFrom(Map.of("QUORATE_TOKEN", "qrt_1\n", "QUORATE_USE_TLS", "false"));

        assertEquals("Bearer qrt_1", config.credentials().orElseThrow().authorization());
        assertEquals(Optional.of(Tls.trustingJvm()), config.tls());
        assertEquals(PLAIN, PLAIN.withSecurityFrom(Map.of("QUORATE_TOKEN", "", "QUORATE_CA_FILE", "")));
    }

    @Test
    @DisplayName("from the environment are refused if they are incomplete or ambiguous")
    void badVariables() throws Exception {
        refused("needs QUORATE_USER", () -> PLAIN.withSecurityFrom(Map.of("QUORATE_PASSWORD", "planted")));
        refused("needs QUORATE_KEY_FILE", () -> PLAIN.withSecurityFrom(Map.of("QUORATE_CERT_FILE", "a")));
        refused("write true or false", () -> PLAIN.withSecurityFrom(Map.of("QUORATE_USE_TLS", "require")));
        refused(
                "exclude each other",
                () -> PLAIN.withSecurityFrom(Map.of("QUORATE_PASSWORD", "planted", "QUORATE_TOKEN", "planted")));
    }

    private static void refused(String problem, Runnable action) {
        String message =
                assertThrows(IllegalArgumentException.class, action::run).getMessage();
        assertTrue(message.contains(problem) && !message.contains("planted"), message);
    }
}
