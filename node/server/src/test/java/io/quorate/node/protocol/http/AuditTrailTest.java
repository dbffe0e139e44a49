/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.protocol.http;

import static io.quorate.node.protocol.http.SecuredNode.basic;
import static io.quorate.node.protocol.http.SecuredNode.json;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.gson.JsonObject;
import io.quorate.node.protocol.http.SecuredNode.Visitor;
import io.quorate.wire.tls.CertificateAuthority;
import io.quorate.wire.tls.CertifiedKey;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.file.Path;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Tag("sockets")
@DisplayName("The audit log of a secured node")
@Timeout(120)
class AuditTrailTest {
    @TempDir
    static Path directory;

    private static SecuredNode node;

    @AfterAll
    static void stop() {
        node.close();
    }

    @BeforeAll
    static void start() throws Exception {
        node = new SecuredNode(directory, "require");
    }

    private static String credentialIn(String... parts) {
        return String.valueOf(node.awaitAudit(parts).get("credential")).replace("\"", "");
    }

    private static void assertNames(CertifiedKey key, String credential) {
        assertTrue(credential.matches("certificate ([0-9A-F]{2})+"), credential);
        assertEquals(
                key.certificate().getSerialNumber(), new BigInteger(credential.substring("certificate ".length()), 16));
    }

    @Test
    @DisplayName("names the password, token or certificate behind an action")
    void actions() throws Exception {
        JsonObject token = json(node.admin.post("/v1/tokens", "{}"));
        CertifiedKey key = node.ca.issueUser("admin");

        node.admin.post("/v1/users", "{'user': 'by-password'}");
        node.visitor("Bearer " + token.get("secret").getAsString()).post("/v1/users", "{'user': 'by-token'}");
        node.visitor("", key).post("/v1/users", "{'user': 'by-certificate'}");

        assertEquals("password", credentialIn("by-password"));
        assertEquals("token " + token.getAsJsonObject("token").get("id").getAsString(), credentialIn("by-token"));
        assertNames(key, credentialIn("by-certificate"));
    }

    @Test
    @DisplayName("has the retention of a new topic, however long its other settings are")
    void longSetting() throws Exception {
        String list = "1".repeat(20_000) + ":1";

        node.admin.post(
                "/v1/topics",
                "{'topic': 'padded', 'settings': {'leader.replication.throttled.replicas': '" + list
                        + "', 'retention.ms': '4711'}}");

        node.awaitAudit("CreateTopic", "4711");
    }

    @Test
    @DisplayName("has the id of a revoked token, and never its secret")
    void revoked() throws Exception {
        String id = "1".repeat(16);
        String secret = "qrt_" + id + "_" + "2".repeat(64);
        node.admin.post("/v1/tokens", "{'secret': '" + secret + "'}");
        node.admin.send("DELETE", "/v1/tokens/" + id, "");

        node.visitor("Bearer " + secret).get("/v1/topics");

        assertEquals("token " + id, credentialIn("revoked token"));
        node.awaitAudit("CreateToken", id);
        assertEquals(List.of(), node.audit(secret.substring(secret.lastIndexOf('_') + 1)));
    }

    @Test
    @DisplayName("has the serial number and names of a certificate that a handshake refuses, at each port")
    void handshakes() throws Exception {
        CertificateAuthority past = node.ca.validBetween(Instant.EPOCH, Instant.EPOCH.plusSeconds(60));
        Map<String, Integer> ports = Map.of(
                "at-http", node.server.httpPort().orElseThrow(),
                "at-metrics", node.server.metricsPort().orElseThrow(),
                "at-client", node.server.clientPort(),
                "at-peer", node.server.peerPort());
        Map<String, CertifiedKey> keys = new HashMap<>();

        for (var port : ports.entrySet()) {
            keys.put(port.getKey(), past.issueUser(port.getKey()));
            Visitor visitor = node.visitor("", keys.get(port.getKey())).at("https", OptionalInt.of(port.getValue()));
            assertThrows(IOException.class, () -> visitor.send("POST", "/health", ""));
        }

        keys.forEach((user, key) -> assertNames(key, credentialIn("Handshake", "refused", "127.0.0.1", user)));
        assertEquals(
                List.of("quorate_tls_handshakes_failed_total 4.0"),
                node.admin
                        .get("/metrics")
                        .body()
                        .lines()
                        .filter(line -> line.startsWith("quorate_tls_handshakes_failed"))
                        .toList());
    }

    @Test
    @DisplayName("records a refused page under its own name")
    void pages() throws Exception {
        node.user("scraper").get("/metrics");
        node.visitor(basic("scraper", "not this one")).get("/openapi.json");

        assertEquals(
                "Metrics",
                node.awaitAudit("scraper", "no rule allows").get("action").getAsString());
        assertEquals(
                "OpenApi",
                node.awaitAudit("scraper", "wrong password").get("action").getAsString());
    }

    @Test
    @DisplayName("has each change of a queue with its arguments, and a worker's calls only if they are refused")
    void queues() throws Exception {
        String queue = "/v1/queues/mailer";
        node.admin.post("/v1/topics", "{'topic': 'mails'}");
        node.admin.post("/v1/queues", "{'queue': 'mailer', 'topics': ['mails']}");
        node.admin.send("PATCH", queue, "{'settings': {'queue.backoff.ms': '815'}}");
        node.admin.post(queue + "/reset", "{'targets': [{'end': true}]}");
        node.admin.send("POST", queue + "/receive", "{'waitMs': 0}");
        Visitor stranger = node.user("stranger");
        stranger.send("POST", queue + "/receive", "{}");
        stranger.send("POST", queue + "/settle", "{}");
        node.admin.send("DELETE", queue, "");

        node.awaitAudit("CreateQueue", "mailer", "admin", "done", "mails");
        node.awaitAudit("AlterQueue", "mailer", "admin", "done", "queue.backoff.ms");
        node.awaitAudit("ResetQueue", "mailer", "admin", "done", "end: true");
        node.awaitAudit("DeleteQueue", "mailer", "admin", "done");
        node.awaitAudit("Receive", "mailer", "stranger", "refused");
        node.awaitAudit("Settle", "mailer", "stranger", "refused");
        assertEquals(1, node.audit("Receive", "mailer").size());
    }
}
