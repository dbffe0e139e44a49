/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.apps;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.client.LogRecord;
import io.quorate.client.Producer;
import io.quorate.client.ProducerConfig;
import io.quorate.kafka.clients.Programs;
import io.quorate.testkit.TestCluster;
import io.quorate.testkit.WithQuorate;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.stream.Collectors;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Tag("kafka-clients")
@DisplayName("The guide for moving from Kafka, in a secured cluster,")
@Timeout(300)
class MovedClientsTest {
    private static final String TOPIC = "orders";
    private static final String KEY = "ann";

    /** With this many, librdkafka's own formula puts the key into another partition than Java's. */
    private static final int PARTITIONS = 3;

    @Test
    @WithQuorate(secure = true)
    @DisplayName("makes a login with which Python and Java put a key where Quorate's client puts it")
    void logsIn(TestCluster cluster, @TempDir Path directory) throws Exception {
        MovingGuide guide = new MovingGuide("kafka-clients", directory, "no Kafka runs", cluster);
        guide.script("python", List.of(Programs.file("kafka-drivers/target/conda/bin/python")));
        Files.copy(cluster.directory().resolve("ca.crt"), directory.resolve("ca.crt"));
        cluster.createTopic(TOPIC, PARTITIONS);

        guide.run("umask");
        assertEquals(List.of("stored", "2 apples"), guide.run("from pathlib"));
        try (KafkaProducer<String, String> java =
                        new JavaClients(cluster.kafkaAddress()).producer(settingsIn(directory));
                Producer own = cluster.client().producer(TOPIC, ProducerConfig.DEFAULT)) {
            assertEquals(
                    1,
                    java.send(new ProducerRecord<>(TOPIC, KEY, "3 pears")).get().offset());
            assertEquals(
                    2,
                    own.send(LogRecord.of(KEY.getBytes(UTF_8), "1 plum".getBytes(UTF_8)))
                            .join()
                            .offset());
        }
        assertEquals(List.of(), guide.notRun());
    }

    private static Map<String, String> settingsIn(Path directory) throws IOException {
        Properties settings = new Properties();
        try (BufferedReader file = Files.newBufferedReader(directory.resolve("shop.properties"))) {
            settings.load(file);
        }
        return settings.stringPropertyNames().stream().collect(Collectors.toMap(name -> name, settings::getProperty));
    }
}
