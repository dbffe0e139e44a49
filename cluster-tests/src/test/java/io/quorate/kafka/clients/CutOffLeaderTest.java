/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.clients;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.kafka.Coordinators;
import io.quorate.live.Pace;
import io.quorate.testkit.TestCluster;
import io.quorate.testkit.TestNode;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

@Tag("kafka-clients")
@DisplayName("A producer of Kafka whose leader is cut off from its peers")
class CutOffLeaderTest {
    @AutoClose
    private final TestCluster cluster = TestCluster.start(3);

    @ParameterizedTest(name = "{0}")
    @EnumSource(names = {"JAVA_4_4", "CONFLUENT"})
    @DisplayName("finds the new leader, although it still reaches the old one")
    @MostlyWaits
    void leavesTheNode(Client client) throws IOException {
        NumberedTopic topic = NumberedTopic.create(cluster, 1);
        try (Driver producer = topic.start(client, "produce")) {
            feed(topic, producer, 1);
            // librdkafka asks the node that it has used last, by whole seconds. So it must not use another for a while.
            for (Pace pace = new Pace(10); topic.sent() < 25; pace.await(topic.sent())) {
                feed(topic, producer, 1);
            }

            cluster.leader(topic.name, 0).isolate();

            feed(topic, producer, 10);
            producer.finish();
        }
        cluster.heal();
        assertEquals(Count.NONE, topic.count(topic.log()));
    }

    @ParameterizedTest(name = "{0}")
    @EnumSource(names = {"JAVA_3_9", "JAVA_4_4", "CONFLUENT"})
    @DisplayName("finds the new coordinator of its transaction, although it is connected only to the old one")
    @MostlyWaits
    void leavesTheCoordinator(Client client) throws IOException {
        NumberedTopic topic = new NumberedTopic(cluster);
        cluster.createTopic(topic.name, 1);
        Coordinators.create(cluster);
        TestNode node = Coordinators.of(cluster, topic.name);
        Coordinators.prefer(cluster, topic.name, 0, node);
        List<String> options =
                List.of("bootstrap=" + node.kafkaAddress(), "topic=" + topic.name, "transaction=" + topic.name);
        try (Driver producer = client.start("transact", options)) {
            assertEquals("done", producer.ask("send 0"), producer::errors);

            node.isolate();

            assertEquals("done", producer.ask("commit"), producer::errors);
            producer.finish();
        }
        cluster.heal();
        assertEquals(List.of(0), topic.log().stream().map(Seen::number).toList());
    }

    private static void feed(NumberedTopic topic, Driver producer, int records) {
        topic.feed(producer, records);
        producer.await("all records are acknowledged", () -> producer.output().size() == topic.sent());
    }
}
