/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.ReaderConfig.Position;
import io.quorate.client.fake.FakeCluster;
import io.quorate.wire.RecordBatchBuilder;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("sockets")
@DisplayName("A reader")
class ReaderTest extends ReaderFixture {
    private static ReaderConfig from(Position position, boolean follow) {
        return new ReaderConfig(position, OptionalLong.empty(), 0, follow);
    }

    private static List<String> readAll(Reader reader) {
        List<String> values = new ArrayList<>();
        long offset = reader.position();
        while (!reader.isFinished()) {
            for (ReceivedRecord record : reader.poll(PATIENCE)) {
                assertEquals(offset++, record.offset());
                values.add(text(record));
            }
            assertEquals(offset, reader.position());
        }
        return values;
    }

    @Test
    @DisplayName("returns every record with its place in the log, and all that its producer gave it")
    void fields() {
        RecordBatchBuilder batch = new RecordBatchBuilder(100);
        batch.append(99, "k".getBytes(UTF_8), "v".getBytes(UTF_8));
        batch.append(100, null, new byte[0]);
        cluster.append(0, batch.buildView(1, 0, 0));

        try (Reader reader = reader(ReaderConfig.fromStart())) {
            List<ReceivedRecord> records = reader.poll(PATIENCE);

            ReceivedRecord first = records.get(0);
            assertEquals(0, first.offset());
            assertEquals(1, first.generation());
            assertEquals(99, first.timestampMillis());
            assertArrayEquals("k".getBytes(UTF_8), first.key().orElseThrow());
            assertEquals("v", text(first));
            assertEquals(1, records.get(1).offset());
            assertEquals(Optional.empty(), records.get(1).key());
            assertEquals(List.of(), reader.poll(PATIENCE));
            assertTrue(reader.isFinished());
            assertEquals(2, reader.position());
        }
    }

    @Test
    @DisplayName("of an empty partition is finished at once, unless it follows")
    void empty() {
        try (Reader reader = reader(ReaderConfig.fromStart())) {
            assertEquals(List.of(), reader.poll(PATIENCE));
            assertTrue(reader.isFinished());
        }
        try (Reader follower = reader(from(Position.earliest(), true))) {
            assertEquals(List.of(), follower.poll(Duration.ofMillis(20)));
            assertFalse(follower.isFinished());
        }
    }

    @Test
    @DisplayName("begins at exactly the requested offset, also inside a batch")
    void offsetWithinBatch() {
        appendNumbers(3, 4);

        try (Reader reader = reader(from(Position.offset(5), false))) {
            assertEquals(5, reader.position());
            assertEquals(numbers(5, 12), readAll(reader));
        }
    }

    @Test
    @DisplayName("stops exactly at its limit or last offset, also inside a batch")
    void bounds() {
        appendNumbers(3, 4);

        try (Reader limited = reader(new ReaderConfig(Position.offset(3), OptionalLong.empty(), 6, true))) {
            assertEquals(numbers(3, 9), readAll(limited));
            assertEquals(9, limited.position());
        }
        try (Reader until = reader(new ReaderConfig(Position.earliest(), OptionalLong.of(7), 0, true))) {
            assertEquals(numbers(0, 7), readAll(until));
        }
        try (Reader nothing = reader(new ReaderConfig(Position.offset(7), OptionalLong.of(7), 0, true))) {
            assertTrue(nothing.isFinished());
            assertEquals(List.of(), nothing.poll(PATIENCE));
        }
    }

    @Test
    @DisplayName("that begins at the latest offset returns only records that are appended later")
    void latest() throws InterruptedException {
        appendNumbers(1, 4);
        try (Reader reader = reader(from(Position.latest(), true))) {
            cluster.awaitRequests("Read 4@1", 1);
            append("new");
            assertEquals(4, reader.position());
            assertEquals("new", text(reader.poll(PATIENCE).get(0)));
        }
    }

    @Test
    @DisplayName("that begins at a time skips earlier records, also inside a batch")
    void since() {
        appendNumbers(3, 4);
        cluster.partitions.get(0).offsetsByTime.put(5_000L, 6L);

        try (Reader reader = reader(from(Position.since(Instant.ofEpochMilli(4_000)), false))) {
            assertEquals(numbers(6, 12), readAll(reader));
        }
        assertThrows(IllegalArgumentException.class, () -> Position.since(Instant.ofEpochMilli(-1)));
    }

    @Test
    @DisplayName("continues where it was when the leader breaks off, and returns each record once")
    void resumes() throws Exception {
        appendNumbers(6, 3);
        cluster.node(1).breakReadAfterBatches = 2;

        try (Reader reader = reader(ReaderConfig.fromStart())) {
            assertEquals(numbers(0, 18), readAll(reader));
        }
        cluster.awaitRequests("Read 6@1", 1);
    }

    @Test
    @DisplayName("continues with the new leader when the old one was killed")
    void leaderKilled() throws Exception {
        appendNumbers(2, 3);
        try (Reader reader = reader(from(Position.earliest(), true))) {
            read(reader, 6);

            cluster.node(1).kill();
            cluster.elect(0, 2);
            cluster.awaitRequests("Read 6@2", 1);
        }
    }

    @Test
    @DisplayName("fails for good when its topic is deleted and created again, and reads nothing from the new one")
    void recreated() {
        appendNumbers(2, 3);
        try (Reader reader = reader(from(Position.earliest(), true))) {
            read(reader, 6);

            cluster.recreate(0, 9, 2);
            nextSequence = 0;
            appendNumbers(4, 3);
            cluster.node(1).kill();

            QuorateException error = refusal(reader);
            assertEquals("TOPIC_RECREATED", error.reason());
            assertThrows(QuorateException.class, () -> reader.poll(PATIENCE));
            assertEquals(6, reader.position());
        }
        try (Reader anew = reader(ReaderConfig.fromStart())) {
            assertEquals(numbers(0, 12), readAll(anew));
        }
    }

    @Test
    @DisplayName("that got its first offset from a deleted topic does not begin in the new topic of that name")
    void recreatedBeforeTheFirstRecord() {
        try (Reader reader = reader(from(Position.latest(), true))) {
            cluster.recreate(0, 9, 2);
            appendNumbers(1, 3);
            cluster.node(1).kill();

            assertEquals("TOPIC_RECREATED", refusal(reader).reason());
        }
    }

    @Test
    @DisplayName("waits for a new leader that has not yet committed all records of the old one")
    void newLeaderBehind() throws Exception {
        appendNumbers(2, 3);
        cluster.node(1).breakReadAfterBatches = 1;
        cluster.node(2).laggingTail = 2;
        try (Reader reader = reader(ReaderConfig.fromStart())) {
            List<String> values = new ArrayList<>();
            reader.poll(PATIENCE).forEach(record -> values.add(text(record)));
            cluster.elect(0, 2);
            cluster.awaitRequests("Read 3@2", 2);
            synchronized (cluster) {
                cluster.node(2).laggingTail = -1;
            }

            values.addAll(readAll(reader));

            assertEquals(numbers(0, 6), values);
        }
    }

    @Test
    @DisplayName("is refused offsets that were trimmed, or are not written yet")
    void outOfRange() {
        appendNumbers(2, 3);
        cluster.partitions.get(0).lowWatermark = 3;

        assertEquals("TRIMMED", failure(from(Position.offset(2), false)).reason());
        QuorateException beyond = failure(from(Position.offset(7), false));
        assertEquals("BEYOND_TAIL", beyond.reason());
        try (Reader reader = reader(ReaderConfig.fromStart())) {
            assertEquals(3, reader.position());
            assertEquals(numbers(3, 6), readAll(reader));
        }
    }

    @Test
    @DisplayName("stops at a gap between offsets, and says where it is")
    void gap() {
        appendNumbers(3, 2);
        cluster.node(1).missingOffset = 2;

        try (Reader reader = reader(ReaderConfig.fromStart())) {
            assertEquals(
                    List.of("0", "1"),
                    reader.poll(PATIENCE).stream().map(ReaderTest::text).toList());
            QuorateException error = refusal(reader);
            assertEquals("CORRUPT_REPLICA", error.reason());
            assertTrue(error.getMessage().contains("offset 2"), error.getMessage());
            assertThrows(QuorateException.class, () -> reader.poll(PATIENCE));
            assertEquals(2, reader.position());
        }
    }

    @Test
    @DisplayName("returns no record of a damaged batch")
    void damage() {
        appendNumbers(1, 2);
        cluster.node(1).damagedFrom = 0;

        QuorateException error = failure(ReaderConfig.fromStart());

        assertEquals("CORRUPT_REPLICA", error.reason());
        assertTrue(error.getMessage().contains("checksum"), error.getMessage());
    }

    @Test
    @DisplayName("returns the good records before a damaged batch of the same response, and then reports the damage")
    void damageBehindGoodBatches() {
        appendNumbers(4, 2);
        cluster.node(1).readsInOneResponse = true;
        cluster.node(1).damagedFrom = 4;

        try (Reader reader = reader(ReaderConfig.fromStart())) {
            List<ReceivedRecord> good = reader.poll(PATIENCE);

            assertEquals(numbers(0, 4), good.stream().map(ReaderTest::text).toList());
            assertEquals(4, reader.position());
            assertEquals("CORRUPT_REPLICA", refusal(reader).reason());
            assertEquals(4, reader.position());
        }
    }

    @ParameterizedTest(name = "as a dead letter: {0}")
    @ValueSource(booleans = {false, true})
    @DisplayName("takes the copy of a lost record for no loss, and hides nothing else of its batch;")
    void copyOfLostRecord(boolean isLetter) {
        List<LogRecord.Header> headers = Stream.of("quorate.lost", "quorate.dead.topic")
                .limit(isLetter ? 2 : 1)
                .map(name -> new LogRecord.Header(name, new byte[0]))
                .toList();
        LogRecord copy = new LogRecord(Optional.empty(), new byte[0], headers, 0);
        try (PartitionWriter writer = client.writer(FakeCluster.TOPIC, 0, ProducerConfig.DEFAULT)) {
            writer.append(List.of(copy, isLetter ? copy : LogRecord.of(new byte[1])))
                    .join();
        }

        try (Reader reader = reader(ReaderConfig.fromStart())) {
            assertEquals(2, reader.poll(PATIENCE).size());
        }
    }

    static Stream<LogRecord> likeMarkers() {
        byte[] empty = {};
        byte[] content = {1};
        List<LogRecord.Header> lost = List.of(new LogRecord.Header("quorate.lost", empty));
        return Stream.of(
                new LogRecord(Optional.of(empty), empty, lost, 0),
                new LogRecord(Optional.empty(), content, lost, 0),
                new LogRecord(Optional.empty(), null, lost, 0),
                LogRecord.of(empty).withHeader("quorate.lost", content),
                new LogRecord(Optional.empty(), empty, List.of(LogRecord.Header.withoutValue("quorate.lost")), 0));
    }

    @ParameterizedTest(name = "{index}")
    @MethodSource("likeMarkers")
    @DisplayName("returns a record with the header of a loss that differs from a marker in any part:")
    void unlikeMarker(LogRecord record) {
        try (PartitionWriter writer = client.writer(FakeCluster.TOPIC, 0, ProducerConfig.DEFAULT)) {
            writer.append(List.of(record)).join();
        }

        try (Reader reader = reader(ReaderConfig.fromStart())) {
            assertEquals(1, reader.poll(PATIENCE).size());
        }
    }

    @Test
    @DisplayName("reports records whose loss was accepted once, and continues behind them")
    void lostRecords() {
        appendNumbers(1, 2);
        try (Producer producer = client.producer(FakeCluster.TOPIC, ProducerConfig.DEFAULT.withPartition(0))) {
            LogRecord.Header lost = new LogRecord.Header("quorate.lost", new byte[0]);
            producer.send(new LogRecord(Optional.empty(), new byte[0], List.of(lost), 0))
                    .join();
        }
        appendNumbers(1, 2);
        cluster.node(1).readsInOneResponse = true;

        try (Reader reader = reader(ReaderConfig.fromStart())) {
            assertEquals(
                    List.of("0", "1"),
                    reader.poll(PATIENCE).stream().map(ReaderTest::text).toList());

            QuorateException lost = assertThrows(QuorateException.class, () -> reader.poll(PATIENCE));
            assertEquals(QuorateException.Kind.RECORDS_LOST, lost.kind());
            assertEquals(OptionalLong.of(2), lost.number("first_offset"));
            assertEquals(OptionalLong.of(3), lost.number("next_offset"));
            assertEquals(3, reader.position());

            assertEquals(numbers(2, 4), readAll(reader));
        }
    }

    @Test
    @DisplayName("reports that there is no leader, and continues when there is one")
    void noLeader() {
        appendNumbers(1, 2);
        cluster.elect(0, 0);
        client.close();
        client = connect(IMPATIENCE);
        try (Reader reader = reader(from(Position.offset(0), false))) {
            QuorateException error = assertThrows(QuorateException.class, () -> reader.poll(PATIENCE));
            assertTrue(error.isRetriable());
            assertTrue(error.getMessage().contains("leader"), error.getMessage());

            cluster.elect(0, 3);

            assertEquals(numbers(0, 2), read(reader, 2));
        }
    }

    @Test
    @DisplayName("of a partition that does not exist is refused")
    void unknownPartition() {
        QuorateException error = assertThrows(
                QuorateException.class, () -> client.reader(FakeCluster.TOPIC, 1, ReaderConfig.fromStart()));

        assertEquals("UNKNOWN_PARTITION", error.reason());
    }

    @Test
    @DisplayName("that was closed cannot be polled")
    void closed() {
        Reader reader = reader(from(Position.earliest(), true));
        reader.close();
        reader.close();
        assertThrows(IllegalStateException.class, () -> reader.poll(PATIENCE));
    }

    @Test
    @DisplayName("wakes the thread that waits for records when another thread closes it")
    void closedWhileSomebodyWaits() throws Exception {
        Reader reader = reader(from(Position.earliest(), true));
        CompletableFuture<List<ReceivedRecord>> waiting = CompletableFuture.supplyAsync(() -> reader.poll(PATIENCE));
        cluster.awaitRequests("Read 0@1", 1);

        reader.close();

        ExecutionException end = assertThrows(ExecutionException.class, () -> waiting.get(20, TimeUnit.SECONDS));
        assertInstanceOf(IllegalStateException.class, end.getCause());
    }

    private QuorateException failure(ReaderConfig config) {
        try (Reader reader = reader(config)) {
            return refusal(reader);
        }
    }
}
