/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.apps;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.link.LinkConfig;
import io.quorate.client.link.LinkInfo;
import io.quorate.client.link.Links;
import io.quorate.kafka.apps.JavaClients.Content;
import io.quorate.live.Await;
import io.quorate.testkit.TestCluster;
import io.quorate.testkit.TestClusterConfig;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The brokers 2 and 3 have the partition. Broker 1 is the controller and the coordinator, and stays up. */
@Tag("kafka-apps")
@DisplayName("A link from a Kafka of three brokers")
class LinkedElectionTest {
    private static final String LINK = "old";
    private static final TopicPartition ORDERS = new TopicPartition("orders", 0);
    private static final int STEP = 200;

    /** Only the test moves leaders, however slow the machine is. */
    private static final String[] SETTINGS = {
        "broker.session.timeout.ms=600000", "replica.lag.time.max.ms=600000", "auto.leader.rebalance.enable=false"
    };

    private int sent;

    @Test
    @Timeout(600)
    @DisplayName("follows a leader that moves or is killed, and halts with all its records after an unclean election")
    void elections(@TempDir Path directory) throws Exception {
        try (KafkaBroker first = new KafkaBroker(directory, SETTINGS);
                TestCluster cluster = TestCluster.start(
                        TestClusterConfig.ofNodes(3).withSetting("links.sources_dir", directory.toString()));
                Admin admin = new JavaClients(first.address()).admin()) {
            JavaClients kafka = new JavaClients(first.address());
            JavaClients quorate = new JavaClients(cluster.kafkaAddress());
            Links links = cluster.client().links();
            first.awaitListening();
            // Kafka creates the log of transactions on a broker that runs at its first use.
            try (KafkaProducer<String, String> producer = transactional(kafka);
                    KafkaBroker second = first.addBroker(2, directory, SETTINGS);
                    KafkaBroker third = first.addBroker(3, directory, SETTINGS)) {
                createTopic(admin);
                Files.writeString(
                        directory.resolve(LINK + ".properties"),
                        "bootstrap.servers=%s\nallow=%s,%s\n"
                                .formatted(first.address(), second.address(), third.address()));
                links.create(LINK, LinkConfig.NONE.withAllTopics(true));
                commitAcross(producer, () -> {});
                assertCopied(kafka, links, quorate);

                commitAcross(producer, () -> moveLeaderToThird(admin));
                assertCopied(kafka, links, quorate);

                commitAcross(producer, () -> {
                    kill(admin, third, 3);
                    cluster.leader(ORDERS.topic(), 0).kill();
                    awaitLeader(admin, 2);
                });
                Content copied = assertCopied(kafka, links, quorate);

                kill(admin, second, 2);
                third.restart();
                electThird(admin, ElectionType.UNCLEAN);
                // The new history ends beyond the copy, so that its end does not betray the loss.
                try (KafkaProducer<String, String> plain = kafka.producer(Map.of())) {
                    send(plain, 4 * STEP);
                }

                Await.until("the topic has halted", Await.HANG, () -> stateOf(links) == LinkInfo.State.HALTED);
                String troubles = links.describe(LINK).troubles().toString();
                assertTrue(troubles.contains("the source has lost copied records"), troubles);
                assertEquals(copied, quorate.content(List.of(ORDERS)));
            }
        }
    }

    private static KafkaProducer<String, String> transactional(JavaClients kafka) {
        KafkaProducer<String, String> producer = kafka.producer(
                Map.of("transactional.id", "shop", "transaction.timeout.ms", "600000", "max.block.ms", "600000"));
        producer.initTransactions();
        return producer;
    }

    private static void createTopic(Admin admin) throws ExecutionException, InterruptedException {
        Await.until(
                "Kafka has three brokers",
                Await.HANG,
                () -> admin.describeCluster().nodes().get().size() == 3);
        admin.createTopics(List.of(new NewTopic(ORDERS.topic(), Map.of(0, List.of(2, 3)))))
                .all()
                .get();
        awaitLeader(admin, 2);
    }

    private interface Event {
        void run() throws Exception;
    }

    /** Aborts a transaction, and commits one that is open during the event. */
    private void commitAcross(KafkaProducer<String, String> producer, Event event) throws Exception {
        producer.beginTransaction();
        send(producer, STEP);
        producer.abortTransaction();
        producer.beginTransaction();
        send(producer, STEP);
        event.run();
        send(producer, STEP);
        producer.commitTransaction();
    }

    private void send(KafkaProducer<String, String> producer, int count) {
        for (int i = 0; i < count; i++) {
            producer.send(new ProducerRecord<>(ORDERS.topic(), "order", String.valueOf(sent++)));
        }
        producer.flush();
    }

    /** Tells the controller, which would else wait for the end of the broker's session. */
    private static void kill(Admin admin, KafkaBroker broker, int id) throws ExecutionException, InterruptedException {
        broker.kill();
        admin.unregisterBroker(id).all().get();
    }

    private static void moveLeaderToThird(Admin admin) throws ExecutionException, InterruptedException {
        admin.alterPartitionReassignments(Map.of(ORDERS, Optional.of(new NewPartitionReassignment(List.of(3, 2)))))
                .all()
                .get();
        electThird(admin, ElectionType.PREFERRED);
    }

    /** Kafka refuses an election until its candidate is ready. */
    private static void electThird(Admin admin, ElectionType type) {
        Await.until("broker 3 is elected", Await.HANG, () -> {
            admin.electLeaders(type, Set.of(ORDERS)).partitions().get();
            return leaderOf(admin) == 3;
        });
    }

    private static void awaitLeader(Admin admin, int broker) {
        Await.until("broker " + broker + " leads", Await.HANG, () -> leaderOf(admin) == broker);
    }

    /** -1 if there is none. */
    private static int leaderOf(Admin admin) throws ExecutionException, InterruptedException {
        TopicPartitionInfo partition = admin.describeTopics(List.of(ORDERS.topic()))
                .allTopicNames()
                .get()
                .get(ORDERS.topic())
                .partitions()
                .get(0);
        return partition.leader() == null ? -1 : partition.leader().id();
    }

    /** Waits only for "copied until", so that the comparison checks that time too. */
    private static Content assertCopied(JavaClients kafka, Links links, JavaClients quorate) {
        Await.until("the transaction has its marker", Await.HANG, () -> kafka.isStable(List.of(ORDERS)));
        Instant now = Instant.now();
        Await.until(
                "the link has copied until now",
                Await.HANG,
                () -> stateOf(links) == LinkInfo.State.FOLLOWING
                        && links.describe(LINK)
                                .copiedUntil()
                                .filter(now::isBefore)
                                .isPresent());
        Content copied = quorate.content(List.of(ORDERS));
        assertEquals(kafka.content(List.of(ORDERS)), copied);
        return copied;
    }

    private static LinkInfo.State stateOf(Links links) {
        return links.describe(LINK).topics().stream()
                .map(LinkInfo.Topic::state)
                .findFirst()
                .orElse(LinkInfo.State.UNKNOWN);
    }
}
