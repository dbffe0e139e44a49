/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.live;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.LogRecord;
import io.quorate.client.Producer;
import io.quorate.client.ProducerConfig;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import io.quorate.client.QuorateException.Kind;
import io.quorate.client.TopicOptions;
import io.quorate.client.consumer.ConsumedRecord;
import io.quorate.client.consumer.Consumer;
import io.quorate.client.consumer.ConsumerConfig;
import io.quorate.client.consumer.DeadLetter;
import io.quorate.client.consumer.FailurePolicy;
import io.quorate.client.consumer.TopicPartition;
import io.quorate.client.security.NewUser;
import io.quorate.client.security.Operation;
import io.quorate.client.security.Resource;
import io.quorate.client.security.Rule;
import io.quorate.testkit.TestCluster;
import io.quorate.testkit.WithQuorate;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.Timeout;

@Tag("scenarios")
@DisplayName("A consumer with a dead-letter topic, on a real node")
@WithQuorate(secure = true)
@Timeout(60)
class DeadLettersTest {
    private static final byte[] KEY = {0, -1};
    private static final LogRecord RECORD = LogRecord.of(KEY, new byte[] {-2});

    private TestCluster cluster;
    private QuorateClient client;
    private String topic;
    private String dead;
    private FailurePolicy policy;

    @BeforeEach
    void createTopics(TestCluster running, TestInfo test) {
        cluster = running;
        client = running.client();
        topic = test.getTestMethod().orElseThrow().getName();
        dead = topic + ".dead";
        policy = FailurePolicy.deadLetter(dead).withBackoff(Duration.ZERO, Duration.ZERO);
        cluster.createTopic(topic, 1);
        cluster.createTopic(dead, 1);
    }

    private void append(LogRecord record) {
        try (Producer producer = client.producer(topic, ProducerConfig.DEFAULT)) {
            producer.send(record).join();
        }
    }

    private Consumer open(QuorateClient as) {
        return as.consumer(topic, ConsumerConfig.DEFAULT.withFailurePolicy(policy));
    }

    private static void poison(ConsumedRecord record) throws IOException {
        throw new IOException("poison", new ArithmeticException("x".repeat(5_000)));
    }

    /** Runs until a record is given up, and returns its dead letter. */
    private DeadLetter letterOf(Consumer.ProducingHandler<IOException> handler) throws IOException {
        Consumer[] consumer = new Consumer[1];
        policy = policy.withListener((record, cause, attempts) -> consumer[0].stop());
        try (Consumer opened = open(client);
                Consumer letters = client.consumer(dead, ConsumerConfig.DEFAULT)) {
            consumer[0] = opened;
            opened.runProducing(handler);
            assertEquals(1, position(opened));
            return DeadLetter.from(letters.poll(Duration.ofMinutes(1)).get(0).received())
                    .orElseThrow();
        }
    }

    private long position(Consumer consumer) {
        return consumer.progress().get(new TopicPartition(topic, 0)).position().orElseThrow();
    }

    private void assertStopsBeforeTheRecord(QuorateClient as, Kind kind) {
        try (Consumer consumer = open(as)) {
            QuorateException error = assertThrows(QuorateException.class, () -> consumer.run(DeadLettersTest::poison));

            assertEquals(kind, error.kind());
            assertTrue(error.getMessage().startsWith("record 0 of " + topic + "/0 is not committed"), error.toString());
            assertEquals("poison", error.getSuppressed()[0].getMessage());
            assertEquals(0, position(consumer));
        }
    }

    @Test
    @DisplayName("keeps key, missing value, time and headers, and adds origin, attempts and a bounded cause")
    void whole() throws IOException {
        append(LogRecord.tombstone(KEY).withTimestamp(Instant.ofEpochMilli(5)).withHeader("quorate.dead.topic", KEY));

        DeadLetter letter = letterOf(record -> {
            throw new IOException("poison", new ArithmeticException("x".repeat(5_000)));
        });

        assertEquals(new TopicPartition(topic, 0), letter.origin());
        assertEquals(3, letter.attempts());
        assertEquals(DeadLetter.Reason.FAILED, letter.reason());
        assertTrue(letter.cause().startsWith("java.io.IOException: poison; caused by java.lang.ArithmeticException"));
        assertEquals(DeadLetter.MAX_CAUSE_LENGTH, letter.cause().length());
        LogRecord original = letter.original();
        assertArrayEquals(KEY, original.key().orElseThrow());
        assertNull(original.value());
        assertEquals(5, original.timestampMillis());
        assertEquals(1, original.headers().size());
        assertArrayEquals(KEY, original.headers().get(0).value());
    }

    @Test
    @DisplayName("sends a record that has outlived its time to live there, without calling the handler")
    void expired() throws IOException {
        append(RECORD);
        long appended = System.currentTimeMillis();
        while (System.currentTimeMillis() < appended + 5) {
            Thread.onSpinWait();
        }
        policy = policy.withTimeToLive(Duration.ofMillis(1));

        DeadLetter letter = letterOf(record -> {
            throw new AssertionError("the handler was called");
        });

        assertEquals(DeadLetter.Reason.EXPIRED, letter.reason());
        assertEquals(0, letter.attempts());
        assertEquals(Optional.empty(), letter.group());
    }

    @Test
    @DisplayName("sends a young record there whose output is too large, without a retry")
    void outputTooLarge() throws IOException {
        append(RECORD.withTimestamp(Instant.EPOCH));
        policy = policy.withTimeToLive(Duration.ofHours(1));

        try (Producer producer = client.producer(topic, ProducerConfig.DEFAULT)) {
            DeadLetter letter = letterOf(record -> producer.send(LogRecord.of(new byte[5 << 20])));

            assertEquals(1, letter.attempts());
            assertTrue(letter.cause().contains("are allowed"), letter.cause());
        }
    }

    @Test
    @DisplayName("stops before a record that is too large with the added headers")
    void tooLarge() {
        client.admin().alterTopic(dead, 1, TopicOptions.NONE.withMaxBatchBytes(8_192));
        append(LogRecord.of(new byte[8_000]));

        assertStopsBeforeTheRecord(client, Kind.RECORD_TOO_LARGE);
    }

    @Test
    @DisplayName("stops before a record that has no room for further headers")
    void tooManyHeaders() {
        LogRecord.Header header = new LogRecord.Header("h", "v".getBytes(UTF_8));
        append(new LogRecord(Optional.empty(), KEY, Collections.nCopies(1_000, header), -1));

        assertStopsBeforeTheRecord(client, Kind.INVALID_ARGUMENT);
    }

    @Test
    @DisplayName("stops before a record if it may not write dead letters")
    void noRight() {
        append(RECORD);
        client.security().createUser(NewUser.named("reader"));
        client.security()
                .addRules(List.of(
                        Rule.allow("reader", Operation.READ, Resource.topic(topic)),
                        Rule.allow("reader", Operation.READ, Resource.topic(dead))));

        try (QuorateClient reader = QuorateClient.connect(cluster.clientConfig("reader"))) {
            assertStopsBeforeTheRecord(reader, Kind.PERMISSION_DENIED);
        }
    }

    @Test
    @DisplayName("refuses to run without that topic, and to read it")
    void badTopic() {
        policy = FailurePolicy.deadLetter("missing");
        try (Consumer consumer = open(client)) {
            QuorateException error = assertThrows(QuorateException.class, () -> consumer.run(record -> {}));

            assertEquals(Kind.UNKNOWN_TOPIC, error.kind());
            assertTrue(error.getMessage().startsWith("the dead-letter topic 'missing'"), error.getMessage());
        }
        policy = FailurePolicy.deadLetter(topic);
        assertThrows(IllegalArgumentException.class, () -> open(client));
    }
}
