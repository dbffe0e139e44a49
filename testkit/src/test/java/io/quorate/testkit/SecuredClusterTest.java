/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.testkit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.quorate.client.Credentials;
import io.quorate.client.LogRecord;
import io.quorate.client.Producer;
import io.quorate.client.ProducerConfig;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import io.quorate.client.QuorateException.Kind;
import io.quorate.client.Reader;
import io.quorate.client.ReaderConfig;
import io.quorate.client.consumer.ConsumerConfig;
import io.quorate.client.consumer.GroupConsumer;
import io.quorate.client.security.NewUser;
import io.quorate.client.security.Operation;
import io.quorate.client.security.Resource;
import io.quorate.client.security.Rule;
import io.quorate.client.security.SecurityAdmin;
import io.quorate.client.security.SecurityAdmin.IssuedToken;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutionException;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Tag("sockets")
@DisplayName("An application in a secured test cluster")
@WithQuorate(nodes = 3, secure = true)
@Timeout(90)
class SecuredClusterTest {
    private static final Duration LONG = Duration.ofMinutes(1);
    private static final LogRecord RECORD = LogRecord.of(new byte[1]);

    @TempDir
    Path directory;

    private final TestCluster cluster;
    private final SecurityAdmin security;

    SecuredClusterTest(TestCluster cluster) {
        this.cluster = cluster;
        this.security = cluster.client().security();
    }

    /** Creates a user, with a topic and a group of its name. Returns its rules. */
    private List<Rule> tenant(String name) {
        cluster.createTopic(name, 1);
        security.createUser(NewUser.named(name));
        List<Rule> rules = List.of(
                Rule.allow(name, Operation.WRITE, Resource.topic(name)),
                Rule.allow(name, Operation.READ, Resource.topic(name)),
                Rule.allow(name, Operation.READ, Resource.group(name)));
        security.addRules(rules);
        return rules;
    }

    private static Kind kindOf(Runnable request) {
        return assertThrows(QuorateException.class, request::run).kind();
    }

    @Test
    @DisplayName("writes and consumes with the least rights, and hears when they are taken away")
    void rights() throws Exception {
        List<Rule> rules = tenant("billing");
        try (QuorateClient client = QuorateClient.connect(cluster.clientConfig("billing"))) {
            Producer producer = client.producer("billing", ProducerConfig.DEFAULT);
            producer.send(RECORD).get();
            try (GroupConsumer member = client.consumer("billing", "billing", ConsumerConfig.DEFAULT)) {
                assertEquals(1, member.poll(LONG).size());
            }
            assertEquals(
                    Kind.PERMISSION_DENIED, kindOf(() -> client.consumer("other", "billing", ConsumerConfig.DEFAULT)));
            Reader reader = client.reader("billing", 0, ReaderConfig.fromStart().withFollow(true));
            assertEquals(1, reader.poll(LONG).size());

            security.removeRules(rules);

            assertEquals(Kind.PERMISSION_DENIED, kindOf(() -> reader.poll(LONG)));
            Throwable refusal = assertThrows(ExecutionException.class, producer.send(RECORD)::get)
                    .getCause();
            assertEquals(Kind.PERMISSION_DENIED, ((QuorateException) refusal).kind());
        }
    }

    @Test
    @DisplayName("keeps its streams through the renewal of its token, and loses them with the last token")
    void renewal() throws Exception {
        tenant("shop");
        IssuedToken first = security.createToken("shop", LONG, "");
        IssuedToken second = security.createToken("shop", LONG, "");
        Path file = Files.writeString(directory.resolve("token"), first.secret());
        try (QuorateClient client =
                QuorateClient.connect(cluster.clientConfig().withCredentials(Credentials.tokenFile(file)))) {
            Producer producer = client.producer("shop", ProducerConfig.DEFAULT);
            Reader reader = client.reader("shop", 0, ReaderConfig.fromStart().withFollow(true));
            producer.send(RECORD).get();
            assertEquals(0, reader.poll(LONG).get(0).offset());

            Files.writeString(file, second.secret());
            security.revokeToken(first.info().id());
            for (int offset = 1; offset <= 20; offset++) {
                producer.send(RECORD).get();
                assertEquals(offset, reader.poll(LONG).get(0).offset());
            }

            security.revokeToken(second.info().id());
            assertEquals(Kind.UNAUTHENTICATED, kindOf(() -> reader.poll(LONG)));
        }
    }

    @Test
    @DisplayName("gets nothing without TLS or without a login")
    void strangers() throws Exception {
        try (QuorateClient plain = QuorateClient.connect(cluster.uri());
                QuorateClient anonymous = QuorateClient.connect(cluster.clientConfig())) {
            assertEquals(Kind.TLS_FAILED, kindOf(plain.admin()::listTopics));
            assertEquals(Kind.UNAUTHENTICATED, kindOf(anonymous.admin()::listTopics));
        }
    }
}
