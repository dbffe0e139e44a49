/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.testkit;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.LogRecord;
import io.quorate.client.Producer;
import io.quorate.client.ProducerConfig;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import io.quorate.client.ReaderConfig;
import io.quorate.client.ReceivedRecord;
import io.quorate.client.TopicOptions;
import io.quorate.client.TopicReader;
import io.quorate.client.consumer.ConsumedRecord;
import io.quorate.client.consumer.Consumer;
import io.quorate.client.consumer.ConsumerConfig;
import io.quorate.client.consumer.FailurePolicy;
import io.quorate.client.consumer.TopicPartition;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("sockets")
@DisplayName("A consumer with a failure policy, on a real node")
@WithQuorate
@Timeout(60)
class GivenUpRecordsTest {
    private static final String LARGE = "x".repeat(3_000);

    private static int tests;

    private final String input = "input-" + ++tests;
    /** It refuses {@link #LARGE}. */
    private final String small = "small-" + tests;

    private final List<String> handled = new ArrayList<>();
    private QuorateClient client;

    @BeforeEach
    void createTopics(QuorateClient connected) {
        client = connected;
        client.admin().createTopic(input, 1, 1);
        client.admin().createTopic(small, 1, 1, TopicOptions.NONE.withSetting("max.batch.bytes", "2000"));
    }

    private void append(String... values) {
        try (Producer producer = client.producer(input, ProducerConfig.DEFAULT)) {
            for (String value : values) {
                producer.send(LogRecord.of(value.getBytes(UTF_8)));
            }
        }
    }

    private Consumer open(FailurePolicy policy) {
        return client.consumer(input, ConsumerConfig.DEFAULT.withFailurePolicy(policy));
    }

    private static String text(ConsumedRecord record) {
        return new String(record.value(), UTF_8);
    }

    private List<String> valuesOf(String topic) {
        List<ReceivedRecord> records = new ArrayList<>();
        try (TopicReader reader = client.reader(topic, ReaderConfig.fromStart())) {
            while (!reader.isFinished()) {
                records.addAll(reader.poll(Duration.ofSeconds(1)));
            }
        }
        return records.stream().map(record -> new String(record.value(), UTF_8)).toList();
    }

    @Test
    @DisplayName("handles no record behind one whose dead letter is refused, so that no checkpoint can pass it")
    void refusedLetter() {
        append("1", "two", "3", "4");

        try (Consumer consumer = open(FailurePolicy.deadLetter(small).withAttempts(1))) {
            assertThrows(
                    QuorateException.class,
                    () -> consumer.run(record -> {
                        if (record.offset() == 0) {
                            // The refusal then takes several answers of the node.
                            client.admin().deleteTopic(small);
                        }
                        handled.add(Integer.toString(Integer.parseInt(text(record))));
                    }));
        }

        assertEquals(List.of("1"), handled);
    }

    @Test
    @DisplayName("appends the dead letters of expired records together, without waiting for each")
    void expiredRecords(TestCluster cluster) {
        append("a", "b", LARGE, "d");
        FailurePolicy policy = FailurePolicy.deadLetter(small).withTimeToLive(Duration.ofMillis(1));
        // The records expire while this client connects.
        try (QuorateClient later = QuorateClient.connect(cluster.uri());
                Consumer consumer = later.consumer(input, ConsumerConfig.DEFAULT.withFailurePolicy(policy))) {
            assertThrows(QuorateException.class, () -> consumer.run(record -> handled.add(text(record))));
            assertEquals(2, positionOf(consumer));
        }

        assertEquals(List.of("a", "b", "d"), valuesOf(small));
    }

    private long positionOf(Consumer consumer) {
        return consumer.progress().get(new TopicPartition(input, 0)).position().orElseThrow();
    }

    @ParameterizedTest(name = "the handler waits for its output: {0}")
    @ValueSource(booleans = {false, true})
    @DisplayName("gives up no record whose output fails only because the producer has stopped")
    void stoppedProducer(boolean waits) {
        append("a", LARGE, "c", "d");
        List<Long> skipped = new ArrayList<>();

        try (Producer output = client.producer(small, ProducerConfig.DEFAULT.withStopAtFailure(true));
                Consumer consumer =
                        open(FailurePolicy.skip().withAttempts(1).withListener((record, cause, attempts) -> {
                            skipped.add(record.offset());
                            assertEquals(List.of(1L), skipped);
                        }))) {
            RuntimeException thrown = assertThrows(RuntimeException.class, () -> {
                if (waits) {
                    consumer.run(
                            record -> output.send(LogRecord.of(record.value())).join());
                } else {
                    consumer.runProducing(record -> output.send(LogRecord.of(record.value())));
                }
            });

            assertTrue(thrown.getMessage().contains("the producer has stopped"), thrown.getMessage());
            assertEquals(2, positionOf(consumer));
        }
    }

    @Test
    @DisplayName("gives each attempt and the dead letter the log's bytes, although the handler changes them")
    void changedArrays() {
        append("HELLO");

        try (Consumer consumer = open(FailurePolicy.deadLetter(small))) {
            consumer.run(record -> {
                handled.add(text(record));
                record.value()[0]++;
                if (handled.size() == 3) {
                    consumer.stop();
                }
                throw new IllegalStateException("the database is down");
            });
        }

        assertEquals(List.of("HELLO", "HELLO", "HELLO"), handled);
        assertEquals(List.of("HELLO"), valuesOf(small));
    }

    @Test
    @DisplayName("gives the handler a header without a value as it is, although it copies the arrays")
    void headerWithoutValue() {
        List<LogRecord.Header> headers = List.of(LogRecord.Header.withoutValue("trace"));
        try (Producer producer = client.producer(input, ProducerConfig.DEFAULT)) {
            producer.send(new LogRecord(Optional.empty(), new byte[0], headers, -1));
        }
        List<Boolean> hasValue = new ArrayList<>();

        try (Consumer consumer = open(FailurePolicy.deadLetter(small))) {
            consumer.run(record -> {
                hasValue.add(record.received().headers().get(0).hasValue());
                consumer.stop();
            });
        }

        assertEquals(List.of(false), hasValue);
    }
}
