/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.live;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.ReleasedBuild;
import io.quorate.client.LogRecord;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import io.quorate.client.transaction.TransactionalProducer;
import io.quorate.kafka.RawClient;
import io.quorate.node.transactions.api.TransactionApi;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CancellationException;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("releases")
@DisplayName("A cluster that is being upgraded")
class TransactionsUpgradeLiveTest {
    private static final String FEATURE = "transaction.version";
    private static final String TOPIC = "orders";

    @Test
    @DisplayName(
            "refuses transactions with the reason, serves them after the last node, and refuses a released reader at aborted records")
    void transactions(@TempDir Path directory) {
        List<String> released = ReleasedBuild.THIRD.launcher();
        try (LiveCluster cluster = LiveCluster.start(directory, 3, LiveCluster.SLOW_TICKS, released);
                QuorateClient quorate = cluster.connect()) {
            quorate.admin().createTopic(TOPIC, 1, 3);
            assertRefused(quorate);
            String address = upgrade(cluster.node(1));
            Map<String, Object> settings = Map.of("bootstrap.servers", address, "transactional.id", "pay");

            try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
                KafkaException failure = assertThrows(KafkaException.class, producer::initTransactions);
                assertTrue(failure.getMessage().contains("no transactions below feature level 3"), failure.toString());
            }
            try (RawClient client = new RawClient(address)) {
                FindCoordinatorRequestData find =
                        new FindCoordinatorRequestData().setKey("pay").setKeyType((byte) 1);
                assertEquals(
                        Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED.code(),
                        client.call(find, 2, FindCoordinatorResponseData.class).errorCode());
                ApiVersionsResponseData before = versionsOf(client);
                assertNull(before.finalizedFeatures().find(FEATURE));

                upgrade(cluster.node(2));
                assertRefused(quorate);
                assertFalse(hasCoordinators(quorate, cluster.node(1)));
                upgrade(cluster.node(3));

                Await.until(
                        "the node announces transactions",
                        Await.HANG,
                        () -> versionsOf(client).finalizedFeatures().find(FEATURE) != null);
                assertTrue(versionsOf(client).finalizedFeaturesEpoch() > before.finalizedFeaturesEpoch());
            }

            try (TransactionalProducer producer = quorate.transactionalProducer("own")) {
                producer.transact(tx -> tx.send(TOPIC, LogRecord.of("own 1".getBytes(UTF_8))));
                assertEquals("own 1\n", outputOf(cluster.quorate(released, "read", TOPIC, "--timeout", "60s")));
                abort(producer);
            }
            commitAndAbort(settings);
            Await.until("node 1 has coordinators", Await.HANG, () -> hasCoordinators(quorate, cluster.node(1)));

            // The released command reads with the released Java client, which cannot pass a hole.
            QuorateProcess.Outcome refused = cluster.quorate(released, "read", TOPIC, "--timeout", "60s");
            assertEquals(2, refused.exitCode(), refused::toString);
            assertTrue(refused.errors().contains("cannot pass such holes; upgrade the client"), refused::toString);
            assertFalse(refused.output().contains("aborted"), refused::toString);
            assertEquals("own 1\nKafka's 1\n", outputOf(cluster.quorate("read", TOPIC, "--timeout", "60s")));
        }
    }

    private static void assertRefused(QuorateClient quorate) {
        QuorateException refusal = assertThrows(QuorateException.class, () -> quorate.transactionalProducer("own"));
        assertEquals("FEATURE_NOT_ENABLED", refusal.reason(), refusal::toString);
    }

    private static boolean hasCoordinators(QuorateClient quorate, LiveCluster.Node node) {
        return quorate.admin().describeCluster(node.clientAddress()).localGroups().stream()
                .anyMatch(group -> group.topic().equals(TransactionApi.TOPIC));
    }

    private static void abort(TransactionalProducer producer) {
        assertThrows(
                CancellationException.class,
                () -> producer.transact(tx -> {
                    tx.send(TOPIC, LogRecord.of("own aborted".getBytes(UTF_8))).join();
                    throw new CancellationException();
                }));
    }

    private static void commitAndAbort(Map<String, Object> settings) {
        try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
            producer.initTransactions();
            producer.beginTransaction();
            producer.send(new ProducerRecord<>(TOPIC, "Kafka's 1"));
            producer.commitTransaction();
            producer.beginTransaction();
            producer.send(new ProducerRecord<>(TOPIC, "Kafka's aborted"));
            producer.flush();
            producer.abortTransaction();
        }
    }

    private static String outputOf(QuorateProcess.Outcome read) {
        assertEquals(0, read.exitCode(), read::toString);
        return read.output();
    }

    /** Returns the address of the node's new Kafka port. */
    private static String upgrade(LiveCluster.Node node) {
        String address = "127.0.0.1:" + LiveCluster.freePorts(1).get(0);
        node.stop();
        node.startInThisJvm(Map.of("QUORATE_KAFKA_LISTEN", address));
        return address;
    }

    private static ApiVersionsResponseData versionsOf(RawClient client) {
        return client.call(new ApiVersionsRequestData(), 4, ApiVersionsResponseData.class);
    }
}
