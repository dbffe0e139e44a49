/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.apps;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.kafka.clients.Driver;
import io.quorate.kafka.clients.Programs;
import io.quorate.kafka.clients.ToolsDriver;
import io.quorate.testkit.TestCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("kafka-apps")
@DisplayName("With a share group")
class ShareAppsTest {
    @AutoClose
    private static final TestCluster CLUSTER = TestCluster.start(1);

    private static void fill(String topic, String... values) {
        CLUSTER.createTopic(topic, 1);
        try (KafkaProducer<String, String> producer = new JavaClients(CLUSTER.kafkaAddress()).producer(Map.of())) {
            Stream.of(values).forEach(value -> producer.send(new ProducerRecord<>(topic, value)));
        }
    }

    private static void assertPrints(String pattern, Driver tools, String command) {
        String printed = tools.ask("run " + command);
        assertTrue(printed.matches(pattern), command + " has printed " + printed);
    }

    @Test
    @DisplayName("Kafka's tools set it up, consume, describe, reset and delete")
    void tools() throws IOException {
        fill("jobs", "a", "b", "c");
        String groups = "consumer.group.ShareGroupCommand ";
        String mail = groups + "--group mail ";
        List<String> command = new ArrayList<>(Programs.java("kafka-tools", ToolsDriver.class.getName()));
        command.addAll(List.of("administer", "bootstrap=" + CLUSTER.kafkaAddress()));
        try (Driver tools = Driver.inProcess(command)) {
            assertPrints(
                    "Completed .*",
                    tools,
                    "ConfigCommand --alter --group mail --add-config share.auto.offset.reset=earliest");
            assertPrints(
                    ".*group mail are: share.auto.offset.reset=earliest .*",
                    tools,
                    "ConfigCommand --describe --entity-type groups");
            assertPrints("a b c", tools, "consumer.ConsoleShareConsumer --group mail --topic jobs --max-messages 3");
            assertPrints(".* mail Share share.*", tools, "GroupsCommand --list");
            assertPrints(".* mail Empty.*", tools, groups + "--list --state");
            assertPrints(".* LAG mail jobs 0 3 0", tools, mail + "--describe");

            assertPrints(".* mail jobs 0 0", tools, mail + "--reset-offsets --topic jobs --to-earliest --execute");
            assertPrints(".* LAG mail jobs 0 0 3", tools, mail + "--describe");
            assertPrints(".* jobs Successful", tools, mail + "--delete-offsets --topic jobs");
            assertEquals(
                    List.of(),
                    List.copyOf(CLUSTER.client().queues().describe("mail").topics()));
            assertPrints(".* was successful.", tools, mail + "--delete");
            assertPrints("(spring)?", tools, groups + "--list");
            tools.finish();
        }
    }

    @Test
    @DisplayName("a listener of Spring gets each record, and the one that it fails at becomes a dead letter")
    void spring(@TempDir Path classes) throws Exception {
        fill("spring-jobs", "a", "poison", "b");
        JavaClients clients = new JavaClients(CLUSTER.kafkaAddress());
        try (Admin admin = clients.admin()) {
            admin.createTopics(List.of(new NewTopic("dlq.spring", 1, (short) 1)
                            .configs(Map.of("errors.deadletterqueue.group.enable", "true"))))
                    .all()
                    .get();
        }
        CLUSTER.client()
                .queues()
                .create("spring", List.of("spring-jobs"), Map.of("errors.deadletterqueue.topic.name", "dlq.spring"));
        List<String> command = new ArrayList<>(Programs.compile("spring-kafka", "SharingListener", classes));
        command.add(CLUSTER.kafkaAddress());

        try (Driver listener = Driver.inProcess(command);
                KafkaConsumer<String, String> dead = clients.consumer(Map.of("auto.offset.reset", "earliest"))) {
            dead.assign(List.of(new TopicPartition("dlq.spring", 0)));
            List<String> letters = new ArrayList<>();
            listener.await("all records are finished", () -> {
                dead.poll(Duration.ofMillis(50)).forEach(letter -> letters.add(letter.value()));
                return !letters.isEmpty() && listener.output().size() >= 2;
            });
            assertEquals(List.of("poison"), letters);
            assertEquals(
                    List.of("a", "b"),
                    listener.output().stream().map(Driver.Line::text).sorted().toList());
        }
    }
}
