/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.clients;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.params.provider.EnumSource.Mode.MATCH_NONE;

import io.quorate.client.Tls;
import io.quorate.client.security.NewUser;
import io.quorate.client.security.Operation;
import io.quorate.client.security.Resource;
import io.quorate.client.security.Rule;
import io.quorate.client.security.SecurityAdmin;
import io.quorate.testkit.TestCluster;
import io.quorate.testkit.TestClusterConfig;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

@Tag("kafka-clients")
@DisplayName("A client of Kafka in a secured cluster")
class SecuredClientsTest {
    private static final String PASSWORD = "a-long-enough-password";

    /** The clients share a user, because hashing a new password is costly. */
    private static final String USER = "ann";

    private static TestCluster cluster;

    private final SecurityAdmin security = cluster.client().security();
    private final NumberedTopic topic = NumberedTopic.create(cluster, 3);

    @BeforeAll
    static void start() {
        // One node is enough for logins, and a client would hash its password again for each further one.
        cluster = TestCluster.start(TestClusterConfig.ofNodes(1).withSecurity());
        cluster.client().security().createUser(NewUser.named(USER).withPassword(PASSWORD));
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    @ParameterizedTest(name = "{0}")
    @EnumSource(mode = MATCH_NONE, names = "CONFLUENT_KIP_848")
    @DisplayName(
            "produces with each of its logins and codecs, and consumes, with the least rights; a wrong password fails")
    void login(Client client) throws IOException {
        security.addRules(List.of(
                Rule.allow(USER, Operation.WRITE, Resource.topic(topic.name)),
                Rule.allow(USER, Operation.READ, Resource.topic(topic.name)),
                Rule.allow(USER, Operation.READ, Resource.group(topic.name))));
        String token = security.createToken(USER, Duration.ofHours(1), "").secret();

        // A start of a driver is costly, so each one tries another login and another codec.
        List<String> mechanisms = client.mechanisms();
        List<String> codecs = client.codecs();
        for (int run = 0; run < Math.max(mechanisms.size() + 1, codecs.size()); run++) {
            String[] login = run < mechanisms.size()
                    ? sasl(mechanisms.get(run), mechanisms.get(run).equals("OAUTHBEARER") ? token : PASSWORD)
                    : certificate(USER);
            topic.produce(client, 1000, codecs.get(run % codecs.size()), login);
        }
        assertEquals(Count.NONE, topic.count(topic.log()));

        try (Driver consumer = topic.start(client, "consume", sasl("SCRAM-SHA-512", PASSWORD))) {
            consumer.await(
                    "all records are consumed",
                    () -> topic.count(Seen.by(consumer)).lost() == 0);
            consumer.finish();

            assertEquals(Count.NONE, topic.count(Seen.by(consumer)));
            assertTrue(topic.isCommitted(), () -> topic.group().toString());
        }

        try (Driver stranger = topic.start(client, "produce", sasl("SCRAM-SHA-512", "not-the-password"))) {
            stranger.write("0 forged\n");
            stranger.end();

            // python3-kafka logs in by the first handshake, which has no place for a reason.
            String reason =
                    client == Client.PYTHON3_KAFKA ? "Connection reset during recv" : "is wrong, expired or revoked";
            assertTrue(stranger.errors().contains(reason), stranger::errors);
            assertEquals(topic.sent(), topic.log().size());
        }
    }

    @Test
    @DisplayName("may produce after kafka-acls has allowed it, and kafka-acls lists and removes these rules")
    void rules() throws IOException {
        String user = "bob";
        security.createUser(NewUser.named(user));
        try (Driver admin = topic.start(Client.TOOLS, "administer", certificate("admin"))) {
            admin.ask("allow " + user + " " + topic.name);
            topic.produce(Client.JAVA_4_4, 100, "none", certificate(user));

            assertEquals(Count.NONE, topic.count(topic.log()));
            assertEquals(
                    Set.of("WRITE", "DESCRIBE", "CREATE"),
                    Set.of(admin.ask("rules " + topic.name).split(" ", -1)));

            admin.ask("revoke " + topic.name);

            assertEquals(List.of(), security.listRules(user));
            admin.finish();
        }
    }

    private static String[] certificate(String owner) {
        Tls.Identity files =
                cluster.clientConfig(owner).tls().orElseThrow().identity().orElseThrow();
        return new String[] {authority(), "cert=" + files.certFile(), "key=" + files.keyFile()};
    }

    private static String[] sasl(String mechanism, String secret) {
        return new String[] {authority(), "mechanism=" + mechanism, "user=" + USER, "secret=" + secret};
    }

    private static String authority() {
        return "ca=" + cluster.clientConfig().tls().orElseThrow().caFile().orElseThrow();
    }
}
