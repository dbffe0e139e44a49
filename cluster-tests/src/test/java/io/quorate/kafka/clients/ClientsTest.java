/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.clients;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.params.provider.EnumSource.Mode.MATCH_NONE;

import io.quorate.client.Admin;
import io.quorate.client.consumer.Checkpoint;
import io.quorate.client.consumer.TopicPartition;
import io.quorate.testkit.TestCluster;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

@Tag("kafka-clients")
@DisplayName("A client of Kafka")
class ClientsTest {
    private static TestCluster cluster;

    @BeforeAll
    static void start() {
        cluster = TestCluster.start(3);
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    @ParameterizedTest(name = "{0}")
    @EnumSource(mode = MATCH_NONE, names = ".*KIP_848")
    @DisplayName("produces each record once and in order, with each of its codecs")
    void produce(Client client) throws IOException {
        NumberedTopic topic = NumberedTopic.create(cluster, 3);

        for (String codec : client.codecs()) {
            topic.produce(client, 1000, "compression=" + codec);

            assertEquals(Count.NONE, topic.count(topic.log()), codec);
        }
    }

    @ParameterizedTest(name = "{0}")
    @EnumSource
    @DisplayName("shares a topic with a second member, and goes on at its commits when it leaves")
    void consume(Client client) throws IOException {
        NumberedTopic topic = NumberedTopic.create(cluster, 3);
        try (Driver leaving = topic.start(client, "consume");
                Driver staying = topic.start(client, "consume")) {
            staying.await("two members share the topic", () -> topic.isSharedBy(2));
            client.codecs().forEach(codec -> topic.append(200, codec));
            leaving.await(
                    "all records are consumed",
                    () -> topic.count(seenBy(leaving, staying)).lost() == 0);
            assertFalse(leaving.output().isEmpty() || staying.output().isEmpty(), "a member has got no record");

            leaving.finish();
            topic.append(200, "none");
            staying.await(
                    "the later records are consumed",
                    () -> topic.count(seenBy(leaving, staying)).lost() == 0);
            staying.finish();

            assertEquals(Count.NONE, topic.count(seenBy(leaving, staying)));
            topic.assertAsInTheLog(leaving);
            topic.assertAsInTheLog(staying);
            assertTrue(topic.isCommitted(), () -> topic.group().toString());
            assertEquals(List.of(), topic.group().members());
        }
    }

    private static List<Seen> seenBy(Driver first, Driver second) {
        return Stream.concat(Seen.by(first).stream(), Seen.by(second).stream()).toList();
    }

    @ParameterizedTest(name = "{0}")
    @EnumSource(
            mode = MATCH_NONE,
            names = {".*KIP_848", "KCAT"})
    @DisplayName("creates, grows, configures and deletes a topic, and sees a group of Quorate's own client")
    void administer(Client client) throws IOException {
        Admin truth = cluster.client().admin();
        NumberedTopic topic = new NumberedTopic(cluster);
        String name = topic.name;
        try (Driver admin = topic.start(client, "administer")) {
            admin.ask("create " + name + " 2");
            assertEquals(2, truth.describeTopic(name).partitions().size());
            topic.append(100, "none");

            admin.ask("grow " + name + " 3");
            admin.ask("set " + name + " retention.ms 7200000");
            // A node describes a topic from its own copy of the registry, which may lag.
            admin.await(
                    "the topic has the setting",
                    () -> truth.describeTopic(name).retention().equals(Duration.ofHours(2)));
            assertEquals("7200000", admin.ask("get " + name + " retention.ms"));
            assertDescribes(admin, topic);

            long groupId = truth.describeTopic(name).partitions().get(0).groupId();
            cluster.client().groups().commit(name, List.of(new Checkpoint(new TopicPartition(name, 0), groupId, 7)));
            String groups = admin.ask("groups");
            assertTrue(List.of(groups.split(" ", -1)).contains(name), groups);
            assertEquals("7", admin.ask("committed " + name + " " + name));

            admin.ask("delete " + name);
            admin.await("the topic is gone", () -> truth.listTopics().stream()
                    .noneMatch(each -> each.name().equals(name)));
            admin.finish();
        }
    }

    @Test
    @DisplayName("that cannot change topics, as kcat, lists their partitions and ends")
    void describe() throws IOException {
        NumberedTopic topic = NumberedTopic.create(cluster, 3);
        try (Driver admin = topic.start(Client.KCAT, "administer")) {
            assertDescribes(admin, topic);
            admin.finish();
        }
    }

    private static void assertDescribes(Driver admin, NumberedTopic topic) {
        topic.append(100, "none");
        List<Seen> log = topic.log();
        long end = log.stream().filter(record -> record.partition() == 0).count();

        assertEquals(Count.NONE, topic.count(log));
        assertEquals("3", admin.ask("partitions " + topic.name));
        assertEquals(Long.toString(end), admin.ask("end " + topic.name));
    }

    @ParameterizedTest(name = "{0}")
    @EnumSource(
            mode = MATCH_NONE,
            names = {".*KIP_848", "TOOLS", "PYTHON3_KAFKA"})
    @DisplayName("that wants transactions fails without waiting for its timeout, and says why")
    void transaction(Client client) throws IOException {
        NumberedTopic topic = NumberedTopic.create(cluster, 1);
        try (Driver producer = topic.start(client, "produce", "transaction=payments")) {
            topic.feed(producer, 1);

            assertNotEquals(0, producer.end());
            // KafkaJS shows only the name of the error.
            String reason =
                    client == Client.KAFKAJS ? "Transactional Id authorization failed" : "Quorate has no transactions";
            assertTrue(producer.errors().contains(reason), producer::errors);
            assertEquals(List.of(), topic.log());
        }
    }

    @Test
    @DisplayName("passes Kafka's own ClientCompatibilityTest")
    void compatibility() throws IOException {
        List<String> command =
                new ArrayList<>(Programs.java("kafka-tools", "org.apache.kafka.tools.ClientCompatibilityTest"));
        command.addAll(List.of(
                "--bootstrap-server=" + cluster.kafkaAddress(),
                "--topic=" + NumberedTopic.create(cluster, 1).name,
                "--num-cluster-nodes=3",
                "--cluster-id-supported=true",
                "--create-topics-supported=true",
                "--describe-acls-supported=true",
                "--describe-configs-supported=true",
                "--idempotent-producer-supported=true",
                "--offsets-for-times-supported=true",
                "--expect-record-too-large-exception=false"));
        try (Driver test = Driver.inProcess(command)) {
            test.finish();

            assertEquals(
                    List.of("SUCCESS."),
                    test.output().stream().map(Driver.Line::text).toList());
        }
    }
}
