/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.security.NewUser;
import io.quorate.client.security.SecurityAdmin.Mode;
import io.quorate.live.Await;
import io.quorate.live.Pauses;
import io.quorate.testkit.TestNode;
import io.quorate.wire.oidc.TestIssuer;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.errors.AuthenticationException;
import org.apache.kafka.common.message.DescribeClusterRequestData;
import org.apache.kafka.common.message.DescribeClusterResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.message.SaslHandshakeResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("kafka")
@DisplayName("The Kafka port of a closed cluster")
class LoginTest {
    private static final String PASSWORD = "pässword, ﬁve 🙂";
    private static final Duration HOUR = Duration.ofHours(1);

    private static SecuredKafka kafka;

    @BeforeAll
    static void start() {
        kafka = new SecuredKafka(2);
        kafka.security.createUser(NewUser.named("ann").withPassword(PASSWORD));
        kafka.security.addPassword("ann", "the newer one");
    }

    @AfterAll
    static void stop() {
        kafka.close();
    }

    @ParameterizedTest
    @ValueSource(strings = {"PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"})
    @DisplayName("lets Kafka's client in with the older of two passwords, outside ASCII, and not with a wrong one")
    void passwords(String mechanism) throws Exception {
        try (Admin right = kafka.adminBy(mechanism, "ann", PASSWORD);
                Admin wrong = kafka.adminBy(mechanism, "ann", "planted " + mechanism)) {
            assertEquals(2, right.describeCluster().nodes().get().size());
            assertTrue(refusalOf(wrong).contains("wrong"));
        }
        kafka.awaitAudit("refused", "\"ann\"", "wrong password");
        assertEquals(List.of(), kafka.audited("planted"));
    }

    @Test
    @DisplayName("lets Kafka's client in with a certificate")
    void certificate() throws Exception {
        try (Admin admin = kafka.adminAs("ann")) {
            assertEquals(2, admin.describeCluster().nodes().get().size());
        }
    }

    @Test
    @DisplayName("tells a client without TLS what to change, before it has sent its password")
    void plainText() {
        Map<String, Object> login = SecuredKafka.sasl("PLAIN", "ann", PASSWORD);
        login.put("security.protocol", "SASL_PLAINTEXT");

        try (Admin admin = kafka.admin(login)) {
            String message = refusalOf(admin);
            assertTrue(message.contains("set security.protocol to SASL_SSL"), message);
        }
    }

    @Test
    @DisplayName("serves nothing in plain text while TLS is required, also if security is off")
    void plainTextWithoutSecurity() {
        kafka.security.setMode(Mode.OFF);
        try (RawClient plain = new RawClient(kafka.cluster.registryLeader().kafkaAddress());
                RawClient encrypted = kafka.connectTo(kafka.cluster.registryLeader())) {
            plain.send(new DescribeClusterRequestData(), 0);

            assertTrue(plain.isClosedByNode());
            assertTrue(isServed(encrypted));
        } finally {
            kafka.security.setMode(Mode.ON);
            Await.until("the follower is closed again", SecuredKafka.LIMIT, () -> {
                try (RawClient stranger = kafka.connect()) {
                    stranger.send(new DescribeClusterRequestData(), 0);
                    return stranger.isClosedByNode();
                }
            });
        }
    }

    @Test
    @DisplayName("closes the connection of a client that sends no login, or asks for an unknown mechanism")
    void strangers() {
        try (RawClient silent = kafka.connect();
                RawClient kerberos = kafka.connect()) {
            silent.send(new DescribeClusterRequestData(), 0);
            SaslHandshakeResponseData offer = handshake(kerberos, "GSSAPI", 1);

            assertEquals(Errors.UNSUPPORTED_SASL_MECHANISM.code(), offer.errorCode());
            assertEquals(List.of("PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512", "OAUTHBEARER"), offer.mechanisms());
            assertTrue(silent.isClosedByNode() && kerberos.isClosedByNode());
        }
    }

    @Test
    @DisplayName("takes the messages of SASL without a header after version 0 of the handshake")
    void bareMessages() {
        try (RawClient plain = kafka.connect();
                RawClient scram = kafka.connect()) {
            handshake(plain, "PLAIN", 0);
            assertEquals("", exchangeBare(plain, "\0ann\0" + PASSWORD));
            assertTrue(isServed(plain));

            handshake(scram, "SCRAM-SHA-256", 0);
            assertTrue(exchangeBare(scram, "n,,n=ann,r=abc").startsWith("r=abc"));
            scram.write(new byte[Integer.BYTES]);
            assertTrue(scram.isClosedByNode());
        }
    }

    @Test
    @DisplayName("shows an unknown user the same salt on each node")
    void decoy() {
        Await.until(
                "all nodes agree",
                SecuredKafka.LIMIT,
                () -> kafka.cluster.nodes().stream()
                                .map(LoginTest::saltOfNobody)
                                .distinct()
                                .count()
                        == 1);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2})
    @DisplayName("takes a token by PLAIN and OAUTHBEARER, and closes the connection after its revocation")
    void tokens(int version) {
        String token = kafka.userWithToken("ben" + version, HOUR);
        try (RawClient plain = kafka.connect();
                RawClient oauth = kafka.connect()) {
            long lifetime = login(plain, "PLAIN", "\0any\0" + token, version).sessionLifetimeMs();
            login(oauth, "OAUTHBEARER", bearer(token), version);
            assertTrue(isServed(plain) && isServed(oauth));
            assertTrue(version == 0 || (lifetime > HOUR.toMillis() / 2 && lifetime <= HOUR.toMillis()), "" + lifetime);

            kafka.security.revokeToken(token.split("_", -1)[1]);

            Pauses.measure(
                    "the end of a revoked token's connections",
                    SecuredKafka.REVOCATION,
                    () -> assertTrue(plain.isClosedByNode() && oauth.isClosedByNode()));
        }
    }

    @Test
    @DisplayName("keeps a connection that logs in again as the same user, and closes one that changes its user")
    void again() {
        String first = kafka.userWithToken("cleo", HOUR);
        String second =
                kafka.security.createToken("cleo", Duration.ofDays(30), "").secret();
        try (RawClient client = kafka.connect();
                RawClient unrenewed = kafka.connect()) {
            login(client, "OAUTHBEARER", bearer(first), 2);
            login(unrenewed, "OAUTHBEARER", bearer(first), 2);

            long lifetime = login(client, "OAUTHBEARER", bearer(second), 2).sessionLifetimeMs();
            kafka.security.revokeToken(first.split("_", -1)[1]);
            // The node may learn of the revocation a moment after the leader has acknowledged it.
            Pauses.measure(
                    "the end of a revoked token's connections",
                    SecuredKafka.REVOCATION,
                    () -> assertTrue(unrenewed.isClosedByNode()));
            try (RawClient late = kafka.connect()) {
                assertEquals(
                        Errors.SASL_AUTHENTICATION_FAILED.code(),
                        login(late, "OAUTHBEARER", bearer(first), 2).errorCode());
            }

            assertEquals(Duration.ofDays(1).toMillis(), lifetime);
            assertTrue(isServed(client));
            String message = login(client, "PLAIN", "\0ann\0" + PASSWORD, 2).errorMessage();
            assertTrue(message.contains("only as the same user"), message);
            assertTrue(client.isClosedByNode());
        }
    }

    @Test
    @DisplayName("closes the connection of a client whose token has expired, and never says that it lacks a right")
    void expiry() {
        kafka.cluster.createTopic("orders", 1);
        kafka.security.createUser(NewUser.named("dan"));
        kafka.security.addRules(List.of(ApiRights.allow("dan", "all topic orders")));
        MetadataRequestData question = new MetadataRequestData()
                .setTopics(List.of(new MetadataRequestData.MetadataRequestTopic().setName("orders")));

        // On a slow machine, a token may expire before the login.
        Await.until("a client has logged in, and was cut off", SecuredKafka.LIMIT, () -> {
            try (RawClient client = kafka.connect()) {
                String token = kafka.security
                        .createToken("dan", Duration.ofMillis(1_500), "")
                        .secret();
                if (login(client, "OAUTHBEARER", bearer(token), 0).errorCode() != 0) {
                    return false;
                }
                assertThrows(UncheckedIOException.class, () -> {
                    while (true) {
                        short error = client.call(question, 9, MetadataResponseData.class)
                                .topics()
                                .find("orders")
                                .errorCode();
                        assertNotEquals(Errors.TOPIC_AUTHORIZATION_FAILED, Errors.forCode(error));
                    }
                });
                return true;
            }
        });
        kafka.awaitAudit("refused", "\"dan\"", "has expired");
    }

    @Test
    @DisplayName("takes an issuer's token by OAUTHBEARER, announces its end, and takes the roles of the next one")
    void issuer() {
        TestIssuer issuer = kafka.addIssuer();
        kafka.cluster.createTopic("tills", 1);
        kafka.security.createUser(NewUser.named("corp:role:staff"));
        kafka.security.createUser(NewUser.named("corp:role:ops").withAdministrator(true));
        long later = System.currentTimeMillis() + HOUR.toMillis();
        MetadataRequestData question = new MetadataRequestData()
                .setTopics(List.of(new MetadataRequestData.MetadataRequestTopic().setName("tills")));
        try (RawClient client = kafka.connect()) {
            long lifetime = login(client, "OAUTHBEARER", bearer(issuer.token("ada", later, "ops")), 2)
                    .sessionLifetimeMs();
            assertTrue(lifetime > HOUR.toMillis() / 2 && lifetime <= HOUR.toMillis(), "" + lifetime);
            assertEquals(
                    0,
                    client.call(question, 9, MetadataResponseData.class)
                            .topics()
                            .find("tills")
                            .errorCode());

            login(client, "OAUTHBEARER", bearer(issuer.token("ada", later, "staff")), 2);
            assertEquals(
                    Errors.TOPIC_AUTHORIZATION_FAILED.code(),
                    client.call(question, 9, MetadataResponseData.class)
                            .topics()
                            .find("tills")
                            .errorCode());

            String message = login(client, "OAUTHBEARER", bearer(issuer.token("bob", later, "staff")), 2)
                    .errorMessage();
            assertTrue(message.contains("only as the same user"), message);
        }
        try (RawClient client = kafka.connect()) {
            login(client, "OAUTHBEARER", bearer(issuer.token("ada", later, "staff")), 2);
            kafka.security.deleteUser("corp:role:staff");
            assertTrue(client.isClosedByNode());
        }
        kafka.awaitAudit("refused", "corp:user:ada", "nor any of its roles");
    }

    private static String saltOfNobody(TestNode node) {
        try (RawClient client = kafka.connectTo(node)) {
            byte[] challenge =
                    login(client, "SCRAM-SHA-512", "n,,n=nobody,r=abc", 2).authBytes();
            return new String(challenge, UTF_8).split(",", -1)[1];
        }
    }

    private static String refusalOf(Admin admin) {
        ExecutionException failure = assertThrows(
                ExecutionException.class, () -> admin.describeCluster().nodes().get());
        return assertInstanceOf(AuthenticationException.class, failure.getCause())
                .getMessage();
    }

    private static String bearer(String token) {
        return "n,,\u0001auth=Bearer " + token + "\u0001extension=ignored\u0001\u0001";
    }

    private static SaslHandshakeResponseData handshake(RawClient client, String mechanism, int version) {
        return client.call(
                new SaslHandshakeRequestData().setMechanism(mechanism), version, SaslHandshakeResponseData.class);
    }

    private static SaslAuthenticateResponseData login(RawClient client, String mechanism, String message, int version) {
        assertEquals(0, handshake(client, mechanism, 1).errorCode());
        return client.call(
                new SaslAuthenticateRequestData().setAuthBytes(message.getBytes(UTF_8)),
                version,
                SaslAuthenticateResponseData.class);
    }

    private static String exchangeBare(RawClient client, String message) {
        byte[] bytes = message.getBytes(UTF_8);
        client.write(ByteBuffer.allocate(Integer.BYTES + bytes.length)
                .putInt(bytes.length)
                .put(bytes)
                .array());
        return new String(client.readFrame(), UTF_8);
    }

    private static boolean isServed(RawClient client) {
        return client.call(new DescribeClusterRequestData(), 0, DescribeClusterResponseData.class)
                        .errorCode()
                == 0;
    }
}
