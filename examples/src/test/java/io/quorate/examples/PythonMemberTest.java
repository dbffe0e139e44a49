/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.examples;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.quorate.client.LogRecord;
import io.quorate.client.PartitionWriter;
import io.quorate.client.Producer;
import io.quorate.client.ProducerConfig;
import io.quorate.client.QuorateClient;
import io.quorate.client.ReaderConfig.Position;
import io.quorate.client.consumer.ConsumedRecord;
import io.quorate.client.consumer.ConsumerConfig;
import io.quorate.client.consumer.GroupConsumer;
import io.quorate.client.consumer.GroupDescription;
import io.quorate.client.consumer.OffsetReset;
import io.quorate.testkit.TestCluster;
import io.quorate.testkit.TestNode;
import io.quorate.testkit.WithQuorate;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;

/** Each test has one name for its topic and its group. */
@DisplayName("The group member in Python")
@WithQuorate(nodes = 3)
@DisabledOnOs(OS.WINDOWS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Timeout(120)
@Tag("languages")
class PythonMemberTest {
    private final TestCluster cluster;
    private final QuorateClient client;

    PythonMemberTest(TestCluster cluster) {
        this.cluster = cluster;
        this.client = cluster.client();
    }

    @BeforeAll
    static void generateStubs() throws Exception {
        Language.PYTHON.prepare();
    }

    @Test
    @DisplayName("and a Java member process each record once, through two rebalances and the kill of their coordinator")
    void rebalanceAndKill() throws Exception {
        String name = "shared";
        cluster.createTopic(name, 2);
        try (Program python = start(name)) {
            appendToBoth(name, "alone");
            assertEquals(List.of("alone", "alone"), values(python, 2));

            List<String> firstId = memberIds(name);

            int moved;
            try (GroupConsumer java = client.consumer(name, name, ConsumerConfig.DEFAULT)) {
                // Either member may get these. The Java member must not get "alone", which the handover commits.
                appendToBoth(name, "handover");
                List<String> byJava = new ArrayList<>();
                while (!java.isCaughtUp() || java.assignment().size() != 1) {
                    java.poll(Duration.ofMillis(20)).forEach(record -> byJava.add(value(record)));
                }
                moved = java.assignment().iterator().next().partition();
                byJava.addAll(values(python, 2 - byJava.size()));
                assertEquals(List.of("handover", "handover"), byJava);

                coordinator(name).kill();
                appendToBoth(name, "killed");
                assertEquals(List.of("killed"), values(python, 1));
                assertEquals(List.of("killed"), values(java));
                java.commit();
            }

            append(name, moved, "back");
            assertEquals(List.of("back"), values(python, 1));
            assertEquals(firstId, memberIds(name), "the membership outlives the coordinator");
            assertTrue(python.errors().contains("retrying"), "the kill must hit the member");
            python.signal("TERM");
            assertEquals(List.of(), python.succeed());
            assertEquals(List.of(), memberIds(name));
            assertEquals(0, client.groups().describe(name).lag().orElseThrow());
        }
    }

    @Test
    @Order(Integer.MAX_VALUE) // It leaves the shared client with a dead connection.
    @DisplayName("processes nothing after its lease has ended, and joins again")
    void lease() throws Exception {
        String name = "frozen";
        cluster.createTopic(name, 1);
        client.groups().reset(name, List.of(OffsetReset.of(name, Position.earliest())));
        TestNode coordinator = coordinator(name);
        List<TestNode> another = List.of(cluster.node(coordinator.id() % 3 + 1));
        try (Program python = Language.PYTHON.start("member", another, name, name, "2000")) {
            append(name, 0, "before");
            JsonObject before = next(python);
            // Otherwise the member's commit would be refused after the freeze, and would stop the partition.
            while (client.groups().describe(name).lag().orElse(1) > 0) {
                Thread.onSpinWait();
            }

            // The frozen member's socket gets the record, but not the news that its session has run out.
            python.signal("STOP");
            append(name, 0, "taken over");
            coordinator.dropConnections();
            try (QuorateClient fresh = QuorateClient.connect(cluster.uri());
                    Producer producer = fresh.producer(name, ProducerConfig.DEFAULT)) {
                try (GroupConsumer java = fresh.consumer(name, name, ConsumerConfig.DEFAULT)) {
                    assertEquals(List.of("taken over"), values(java));
                    java.commit();
                }
                producer.send(LogRecord.of("after".getBytes(ISO_8859_1)));
            }
            python.signal("CONT");

            JsonObject after = next(python);
            assertEquals("after", after.get("value").getAsString());
            assertNotEquals(before.get("generation"), after.get("generation"));
        }
    }

    @Test
    @DisplayName("begins at the first kept record, commits up to a record that fails, and stops at trimmed records")
    void failureAndGap() throws Exception {
        String name = "failing";
        cluster.createTopic(name, 1);
        append(name, 0, "trimmed", "good", "no UTF-8: é", "never processed", "last");
        client.admin().trim(name, 0, 1);

        try (Program python = start(name)) {
            assertEquals(List.of("good"), values(python, 1));
            assertEquals(1, python.finish());
            assertTrue(python.errors().contains("UnicodeDecodeError"), python.errors());
        }
        assertEquals(
                2, client.groups().offsets(name).get(0).commit().orElseThrow().offset());

        client.admin().trim(name, 0, 4);
        assertStopsAtGap(name, "TRIMMED", 4);
        try (Program python = start(name)) {
            assertEquals(List.of("last"), values(python, 1));
        }
    }

    @Test
    @DisplayName("stops at a lost record, and after a reset processes its dead letter and a value with its header")
    void lossAndItsLetter() throws Exception {
        String name = "lost";
        cluster.createTopic(name, 1);
        LogRecord lost = LogRecord.of(new byte[0]).withHeader("quorate.lost", new byte[0]);
        try (PartitionWriter writer = client.writer(name, 0, ProducerConfig.DEFAULT)) {
            writer.append(List.of(
                            lost,
                            lost.withHeader("quorate.dead.topic", "jobs".getBytes(ISO_8859_1)),
                            LogRecord.of(new byte[1]).withHeader("quorate.lost", new byte[0])))
                    .join();
        }

        assertStopsAtGap(name, "LOST", 1);
        try (Program python = start(name)) {
            for (JsonObject record : List.of(next(python), next(python))) {
                assertTrue(record.has("value"), record::toString);
            }
        }
    }

    /** Also follows the member's advice, and resets the group. */
    private void assertStopsAtGap(String name, String reason, long nextOffset) throws Exception {
        try (Program python = start(name)) {
            assertEquals(1, python.finish());
            assertTrue(python.errors().contains(reason + ": records before offset " + nextOffset), python.errors());
        }
        client.groups().reset(name, List.of(OffsetReset.of(name, 0, Position.offset(nextOffset))));
    }

    private Program start(String name) throws Exception {
        return Language.PYTHON.start("member", cluster.nodes(), name, name);
    }

    private TestNode coordinator(String group) {
        return cluster.node(client.groups().describe(group).summary().coordinatorId());
    }

    private List<String> memberIds(String group) {
        return client.groups().describe(group).members().stream()
                .map(GroupDescription.Member::id)
                .toList();
    }

    private void appendToBoth(String topic, String value) {
        append(topic, 0, value);
        append(topic, 1, value);
    }

    private void append(String topic, int partition, String... values) {
        try (PartitionWriter writer = client.writer(topic, partition, ProducerConfig.DEFAULT)) {
            writer.append(Stream.of(values)
                            .map(value -> LogRecord.of(value.getBytes(ISO_8859_1)))
                            .toList())
                    .join();
        }
    }

    private static JsonObject next(Program python) throws Exception {
        return JsonParser.parseString(python.nextLines(1).get(0)).getAsJsonObject();
    }

    private static List<String> values(Program python, int count) throws Exception {
        List<String> values = new ArrayList<>();
        while (values.size() < count) {
            values.add(next(python).get("value").getAsString());
        }
        return values;
    }

    private static List<String> values(GroupConsumer java) {
        return java.poll(Duration.ofSeconds(60)).stream()
                .map(PythonMemberTest::value)
                .toList();
    }

    private static String value(ConsumedRecord record) {
        return new String(record.value(), ISO_8859_1);
    }
}
