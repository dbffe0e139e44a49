/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka;

import static io.quorate.kafka.MetadataTest.about;
import static io.quorate.kafka.MetadataTest.only;
import static io.quorate.kafka.TopicChangesTest.creation;
import static io.quorate.kafka.TopicChangesTest.follower;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.netty.shaded.io.netty.handler.ssl.JdkSslContext;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContextBuilder;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslProvider;
import io.quorate.client.Reader;
import io.quorate.client.ReaderConfig;
import io.quorate.client.Tls;
import io.quorate.client.security.NewUser;
import io.quorate.client.security.Operation;
import io.quorate.client.security.Resource;
import io.quorate.client.security.Rule;
import io.quorate.live.Await;
import io.quorate.node.config.HostPort;
import io.quorate.testkit.TestCluster;
import io.quorate.testkit.TestClusterConfig;
import io.quorate.testkit.TestNode;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.DeleteTopicsRequestData.DeleteTopicState;
import org.apache.kafka.common.message.DeleteTopicsResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseTopic;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("kafka")
@DisplayName("A Kafka client with rights to some topics")
class TopicRightsTest {
    private static final short DENIED = Errors.TOPIC_AUTHORIZATION_FAILED.code();

    private static TestCluster cluster;

    @BeforeAll
    static void start() {
        cluster = TestCluster.start(TestClusterConfig.ofNodes(3).withSecurity());
        cluster.createTopic("secret", 1);
        cluster.createTopic("shared", 1);
        cluster.client().security().createUser(NewUser.named("alice"));
        cluster.client()
                .security()
                .addRules(List.of(
                        Rule.allow("alice", Operation.READ, Resource.topicPrefix("shared")),
                        Rule.allow("alice", Operation.ALL, Resource.topicPrefix("alice-"))));
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    private static RawClient connect(String user, TestNode node) throws IOException {
        Tls tls = cluster.clientConfig(user).tls().orElseThrow();
        Tls.Identity identity = tls.identity().orElseThrow();
        JdkSslContext context = (JdkSslContext) SslContextBuilder.forClient()
                .sslProvider(SslProvider.JDK)
                .trustManager(tls.caFile().orElseThrow().toFile())
                .keyManager(identity.certFile().toFile(), identity.keyFile().toFile())
                .build();
        HostPort address = HostPort.parse(node.kafkaAddress());
        return new RawClient(context.context().getSocketFactory().createSocket(address.host(), address.port()));
    }

    private static MetadataResponseData ask(RawClient client, MetadataRequestData request) {
        return client.call(request, 13, MetadataResponseData.class);
    }

    @Test
    @DisplayName("learns neither the names of the others, nor whether they exist")
    void hidden() throws IOException {
        try (RawClient admin = connect("admin", cluster.node(1));
                RawClient alice = connect("alice", cluster.node(2))) {
            Uuid id = only(ask(admin, about("secret"))).topicId();

            List<Object> answers = List.of(
                    ask(alice, new MetadataRequestData().setTopics(null)),
                    ask(alice, new MetadataRequestData().setTopics(List.of(new MetadataRequestTopic().setTopicId(id)))),
                    alice.call(
                            new DeleteTopicsRequestData().setTopics(List.of(new DeleteTopicState().setTopicId(id))),
                            6,
                            DeleteTopicsResponseData.class));

            assertTrue(answers.get(0).toString().contains("shared"));
            assertFalse(answers.toString().contains("secret"), answers::toString);
            assertEquals(0, only(ask(admin, about("secret"))).errorCode());
            for (String topic : List.of("secret", "missing")) {
                assertEquals(DENIED, only(ask(alice, about(topic))).errorCode());
                for (boolean validateOnly : List.of(true, false)) {
                    CreateTopicsResponseData created = alice.call(
                            creation(topic).setValidateOnly(validateOnly), 7, CreateTopicsResponseData.class);
                    assertEquals(DENIED, created.topics().find(topic).errorCode());
                }
            }
        }
    }

    @Test
    @DisplayName("is told its operations, and needs the right to create for an automatic creation")
    void operations() throws IOException {
        try (RawClient alice = connect("alice", follower(cluster))) {
            MetadataResponseData response = ask(
                    alice,
                    about("shared", "shared-new", "alice-new")
                            .setAllowAutoTopicCreation(true)
                            .setIncludeTopicAuthorizedOperations(true));

            MetadataResponseTopic shared = response.topics().find("shared");
            assertEquals(
                    1 << AclOperation.READ.code() | 1 << AclOperation.DESCRIBE.code(),
                    shared.topicAuthorizedOperations() & ~(1 << AclOperation.DESCRIBE_CONFIGS.code()));
            assertEquals(DENIED, response.topics().find("shared-new").errorCode());
            assertEquals(1, response.topics().find("alice-new").partitions().size());
        }
    }

    @Test
    @DisplayName("is named once in the audit log for a change, whichever node it asks")
    void audited() throws IOException {
        TestNode follower = follower(cluster);
        for (TestNode node : List.of(follower, cluster.registryLeader())) {
            try (RawClient alice = connect("alice", node)) {
                alice.call(creation("alice-at-" + node.id()), 7, CreateTopicsResponseData.class);
            }
        }
        // A node that stops hands over its audit events.
        follower.stop();
        cluster.restore();

        List<String> events = new ArrayList<>();
        Await.until("both changes to be audited", Duration.ofSeconds(10), () -> {
            events.clear();
            try (Reader reader = cluster.client().reader("@audit", 0, ReaderConfig.fromStart())) {
                while (!reader.isFinished()) {
                    reader.poll(Duration.ofSeconds(1)).stream()
                            .map(record -> new String(record.value(), UTF_8))
                            .filter(event -> event.contains("alice-at-"))
                            .forEach(events::add);
                }
            }
            return events.size() >= 2;
        });

        assertEquals(2, events.size(), events::toString);
        events.forEach(event -> assertTrue(event.contains("\"user\":\"alice\""), event));
    }
}
