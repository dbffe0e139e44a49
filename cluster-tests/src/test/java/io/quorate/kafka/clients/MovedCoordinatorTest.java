/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.clients;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.kafka.Coordinators;
import io.quorate.testkit.TestCluster;
import io.quorate.testkit.TestNode;
import java.io.IOException;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The new coordinator takes an EndTxn on an older connection for a late copy, and closes that connection. */
@Tag("kafka-clients")
@DisplayName("A client of Kafka whose coordinator moves")
class MovedCoordinatorTest {
    @AutoClose
    private final TestCluster cluster = TestCluster.start(SlowTicks.THREE_NODES_FOR_FAULTS);

    private final NumberedTopic topic = NumberedTopic.create(cluster, 3);
    private TestNode next;

    @BeforeEach
    void createCoordinators() {
        Coordinators.create(cluster);
        next = cluster.node(Coordinators.of(cluster, topic.name).id() % 3 + 1);
    }

    @ParameterizedTest(name = "{0}")
    @EnumSource(names = {"JAVA_3_9", "JAVA_4_4", "CONFLUENT", "PLATFORMATIC"})
    @DisplayName("during a transaction commits")
    @MostlyWaits
    void commits(Client client) throws IOException {
        try (Driver producer = transactor(client)) {
            sendAndMove(producer);

            assertEquals("done", producer.ask("commit"), producer::errors);
            producer.finish();
        }
        assertEquals(List.of(0, 1, 2), committed());
    }

    @Test
    @DisplayName(
            "during a transaction fails if it never repeats an EndTxn, as KafkaJS, and its successor aborts the transaction")
    @MostlyWaits
    void fails() throws IOException {
        try (Driver producer = transactor(Client.KAFKAJS)) {
            sendAndMove(producer);

            String answer = producer.ask("commit");

            assertTrue(answer.startsWith("failed KafkaJSConnectionClosedError"), answer);
        }
        try (Driver successor = transactor(Client.KAFKAJS)) {
            assertEquals("done", successor.ask("send 3"), successor::errors);
            assertEquals("done", successor.ask("commit"), successor::errors);
            successor.finish();
        }
        assertEquals(List.of(3), committed());
    }

    @Test
    @DisplayName("just before its end leaves its group, if it does so before it closes, as Platformatic's must")
    @MostlyWaits
    void leaves() throws IOException {
        try (Driver consumer = topic.start(Client.PLATFORMATIC, "consume")) {
            topic.append(100, "none");
            consumer.await("it has committed all", topic::isCommitted);
            Coordinators.moveGroup(
                    cluster, topic.name, cluster.node(topic.group().summary().coordinatorId() % 3 + 1));

            consumer.finish();
        }
        assertEquals(List.of(), topic.group().members());
    }

    /** The producer starts at the next coordinator, so that it has an older connection there. */
    private Driver transactor(Client client) throws IOException {
        return client.start(
                "transact",
                List.of("bootstrap=" + next.kafkaAddress(), "topic=" + topic.name, "transaction=" + topic.name));
    }

    private void sendAndMove(Driver producer) {
        assertEquals("done", producer.ask("send 0 1 2"), producer::errors);
        producer.await(
                "the log has the records",
                () -> LongStream.of(topic.endOffsets()).sum() == 3);
        Coordinators.move(cluster, topic.name, next);
    }

    private List<Integer> committed() {
        return topic.log().stream().map(Seen::number).sorted().toList();
    }
}
