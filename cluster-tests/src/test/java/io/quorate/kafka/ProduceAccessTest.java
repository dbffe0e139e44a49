/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka;

import static io.quorate.kafka.Produces.errorOf;
import static io.quorate.kafka.Produces.idOf;
import static io.quorate.kafka.Produces.plain;
import static io.quorate.kafka.Produces.produce;
import static io.quorate.kafka.Produces.request;
import static io.quorate.kafka.Produces.results;
import static io.quorate.kafka.Produces.stored;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.Tls;
import io.quorate.client.security.NewUser;
import io.quorate.client.security.Operation;
import io.quorate.client.security.Quota;
import io.quorate.client.security.Resource;
import io.quorate.client.security.Rule;
import io.quorate.client.security.SecurityAdmin;
import io.quorate.client.security.UserChange;
import io.quorate.live.Await;
import io.quorate.node.config.HostPort;
import io.quorate.testkit.TestCluster;
import io.quorate.testkit.TestClusterConfig;
import io.quorate.wire.tls.Pem;
import io.quorate.wire.tls.Trust;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("kafka")
@DisplayName("A Kafka producer in a secured cluster")
class ProduceAccessTest {
    private static final AtomicInteger USERS = new AtomicInteger();
    private static TestCluster cluster;

    private final String user = "user-" + USERS.incrementAndGet();
    private final String topic = "topic-of-" + user;
    private final List<Rule> write = List.of(Rule.allow(user, Operation.WRITE, Resource.topic(topic)));
    private final SecurityAdmin security = cluster.client().security();
    private RawClient client;

    @BeforeAll
    static void start() {
        cluster = TestCluster.start(TestClusterConfig.ofNodes(1).withSecurity());
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    @BeforeEach
    void connect() throws Exception {
        cluster.createTopic(topic, 1);
        security.createUser(NewUser.named(user));
        security.addRules(write);
        Tls tls = cluster.clientConfig(user).tls().orElseThrow();
        Tls.Identity files = tls.identity().orElseThrow();
        KeyStore store = KeyStore.getInstance("PKCS12");
        store.load(null, null);
        store.setKeyEntry(
                user,
                Pem.privateKey(files.keyFile()),
                new char[0],
                Pem.certificates(files.certFile()).toArray(X509Certificate[]::new));
        KeyManagerFactory keys = KeyManagerFactory.getInstance("PKIX");
        keys.init(store, new char[0]);
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(
                keys.getKeyManagers(),
                new TrustManager[] {Trust.of(Pem.certificates(tls.caFile().orElseThrow()))},
                null);
        HostPort address = HostPort.parse(cluster.kafkaAddress());
        client = new RawClient(context.getSocketFactory().createSocket(address.host(), address.port()));
        assertEquals(0, produce(client, topic, plain("first")).baseOffset());
    }

    @AfterEach
    void disconnect() {
        client.close();
    }

    @Test
    @DisplayName("is refused from the moment that it loses its right, and does not learn the name for an id")
    void lostRight() {
        Uuid id = idOf(client, topic);
        security.removeRules(write);

        PartitionProduceResponse byId =
                produce(client, request(new TopicProduceData().setTopicId(id), plain("a")), Produces.BY_ID);

        assertEquals(Errors.TOPIC_AUTHORIZATION_FAILED, errorOf(byId));
        assertNull(byId.errorMessage());
        assertEquals(Errors.TOPIC_AUTHORIZATION_FAILED, errorOf(produce(client, topic, plain("b"))));
        assertEquals(Errors.TOPIC_AUTHORIZATION_FAILED, errorOf(produce(client, "missing", plain("c"))));
        security.addRules(write);
        assertEquals(1, produce(client, topic, plain("d")).baseOffset());
    }

    @Test
    @DisplayName("is disconnected when its user is disabled")
    void lostLogin() {
        security.alterUser(user, UserChange.NONE.withDisabled(true));

        assertTrue(client.isClosedByNode());
    }

    @Test
    @DisplayName("beyond its quota of writes does not hold up the other requests of its user")
    void otherRequests() {
        security.setQuota(user, Quota.EMPTY.withWriteBytesPerSecond(10_000));
        produce(client, topic, plain("x".repeat(29_000)));

        // A request that had waited for the quota would leave no debt to the next batch.
        idOf(client, topic);
        long start = System.nanoTime();
        produce(client, topic, plain("held"));

        assertTrue(System.nanoTime() - start > TimeUnit.MILLISECONDS.toNanos(500), "the batch waits, and only it");
    }

    @Test
    @DisplayName("has all its batches with acks=0 appended, although it closes the connection while they wait")
    void closeWhileHeld() throws Exception {
        security.setQuota(user, Quota.EMPTY.withWriteBytesPerSecond(10_000));
        for (String value : List.of("x".repeat(7_000), "second", "third")) {
            client.sendOneWay(request(topic, plain(value)).setAcks((short) 0), Produces.BY_NAME);
        }

        client.close();

        Await.until(
                "all records",
                Duration.ofSeconds(5),
                () -> stored(cluster, topic).size() == 4);
    }

    @Test
    @DisplayName("is told to pause and is held back beyond its quota, but never refused")
    void quota() {
        security.setQuota(user, Quota.EMPTY.withWriteBytesPerSecond(500));

        // The batch is worth 200 seconds, so no slow machine lets its debt run out.
        ProduceResponseData first =
                client.call(request(topic, plain("x".repeat(100_000))), Produces.BY_NAME, ProduceResponseData.class);

        assertEquals(1, results(first).get(0).baseOffset());
        assertTrue(first.throttleTimeMs() > 100_000 && first.throttleTimeMs() < 200_000, first.toString());
        client.send(request(topic, plain("held")), Produces.BY_NAME);
        assertEquals(2, stored(cluster, topic).size());
        security.setQuota(user, Quota.EMPTY.withWriteBytesPerSecond(0));
        ProduceResponseData afterwards = client.receive(ProduceResponseData.class);
        assertEquals(2, results(afterwards).get(0).baseOffset());
        assertEquals(0, afterwards.throttleTimeMs());
    }
}
