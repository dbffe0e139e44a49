/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.quorate.client.ReaderConfig.Position;
import io.quorate.client.fake.FakeCluster;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("sockets")
@DisplayName("The longest possible duration")
@Timeout(60)
class EndlessTimesTest {
    private FakeCluster cluster;

    static Stream<Duration> endless() {
        return Stream.of(
                Duration.ofMillis(Long.MAX_VALUE), ChronoUnit.FOREVER.getDuration(), Duration.ofDays(365L * 1_000));
    }

    @BeforeEach
    void start() {
        cluster = new FakeCluster(1, 1);
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    private QuorateClient client(Duration time) {
        return QuorateClient.connect(new ClientConfig(ClientConfig.addressesIn(cluster.uri()), time, time, time));
    }

    @ParameterizedTest
    @MethodSource("endless")
    @DisplayName("can be set for requests and pauses")
    void requests(Duration endless) {
        try (QuorateClient client = client(endless)) {
            assertEquals(1, client.admin().describeCluster().nodes().size());
            assertEquals(0, client.admin().tail(FakeCluster.TOPIC, 0).highWatermark());
        }
    }

    @ParameterizedTest
    @MethodSource("endless")
    @DisplayName("can be set for a producer, and for closing it")
    void producer(Duration endless) throws Exception {
        ProducerConfig config = new ProducerConfig(OptionalInt.empty(), endless, 1 << 10, 1 << 20, 5, endless);
        try (QuorateClient client = client(Duration.ofSeconds(10))) {
            Producer producer = client.producer(FakeCluster.TOPIC, config);
            LogRecord record = LogRecord.of("v".getBytes(UTF_8));

            assertEquals(0, producer.send(record).get(30, TimeUnit.SECONDS).offset());
            producer.send(record);
            producer.close(endless);
            assertEquals(2, cluster.values(0).size());
            client.close(endless);
        }
    }

    @ParameterizedTest
    @MethodSource("endless")
    @DisplayName("can be set for waiting for records")
    void reader(Duration endless) throws Exception {
        ReaderConfig following = new ReaderConfig(Position.latest(), OptionalLong.empty(), 0, true);
        try (QuorateClient client = client(Duration.ofSeconds(10));
                Reader reader = client.reader(FakeCluster.TOPIC, 0, following);
                Producer producer = client.producer(FakeCluster.TOPIC, ProducerConfig.DEFAULT)) {
            producer.send(LogRecord.of("v".getBytes(UTF_8)));

            assertEquals(1, reader.poll(endless).size());
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"1970-01-01T00:00:00Z", "MAX"})
    @DisplayName("has a counterpart in instants: the latest is a valid beginning, and the earliest is refused")
    void since(String text) {
        Instant time = text.equals("MAX") ? Instant.MAX : Instant.parse(text);
        try (QuorateClient client = client(Duration.ofSeconds(10))) {
            assertEquals(0, client.admin().findOffset(FakeCluster.TOPIC, 0, time));
            QuorateException error = assertThrows(
                    QuorateException.class, () -> client.admin().findOffset(FakeCluster.TOPIC, 0, Instant.MIN));
            assertEquals("INVALID_ARGUMENT", error.reason());
        }
        assertThrows(IllegalArgumentException.class, () -> Position.since(Instant.MIN));
    }
}
