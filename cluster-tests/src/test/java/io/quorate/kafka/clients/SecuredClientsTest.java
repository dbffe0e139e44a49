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

    private static TestCluster cluster;

    private final SecurityAdmin security = cluster.client().security();
    private final NumberedTopic topic = NumberedTopic.create(cluster, 3);
    private final String user = "user-of-" + topic.name;

    @BeforeAll
    static void start() {
        cluster = TestCluster.start(SlowTicks.THREE_NODES.withSecurity());
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    @ParameterizedTest(name = "{0}")
    @EnumSource(mode = MATCH_NONE, names = "CONFLUENT_KIP_848")
    @DisplayName("produces and consumes with the least rights and each of its logins, but not with a wrong password")
    void login(Client client) throws IOException {
        security.createUser(NewUser.named(user).withPassword(PASSWORD));
        security.addRules(List.of(
                Rule.allow(user, Operation.WRITE, Resource.topic(topic.name)),
                Rule.allow(user, Operation.READ, Resource.topic(topic.name)),
                Rule.allow(user, Operation.READ, Resource.group(topic.name))));
        String token = security.createToken(user, Duration.ofHours(1), "").secret();

        topic.produce(client, 100, certificate(user));
        for (String mechanism : client.mechanisms()) {
            topic.produce(client, 100, sasl(mechanism, mechanism.equals("OAUTHBEARER") ? token : PASSWORD));
        }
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
        security.createUser(NewUser.named(user));
        try (Driver admin = topic.start(Client.TOOLS, "administer", certificate("admin"))) {
            admin.ask("allow " + user + " " + topic.name);
            topic.produce(Client.JAVA_4_4, 100, certificate(user));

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

    private String[] sasl(String mechanism, String secret) {
        return new String[] {authority(), "mechanism=" + mechanism, "user=" + user, "secret=" + secret};
    }

    private static String authority() {
        return "ca=" + cluster.clientConfig().tls().orElseThrow().caFile().orElseThrow();
    }
}
