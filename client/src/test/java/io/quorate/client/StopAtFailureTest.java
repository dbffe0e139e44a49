/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.QuorateException.Outcome;
import io.quorate.client.fake.FakeCluster;
import io.quorate.client.fake.FakeCluster.Step;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

@Tag("sockets")
@DisplayName("A producer whose record fails")
class StopAtFailureTest extends ProducerFixture {
    private static final ProducerConfig GOES_ON = ProducerConfig.DEFAULT.withStopAtFailure(false);
    private static final LogRecord TOO_LARGE = record("x".repeat(2 << 20));

    @Test
    @DisplayName("delivers the records before one that it refuses itself, and none behind it")
    void refusedByClient() throws Exception {
        Producer producer = producer(1, 1, ProducerConfig.DEFAULT);
        CompletableFuture<AppendResult> first = producer.send(record("a"));
        producer.send(TOO_LARGE);

        QuorateException stopped = assertThrows(QuorateException.class, () -> producer.send(record("b")));

        assertEquals(0, get(first).offset());
        assertEquals("RECORD_TOO_LARGE", stopped.reason());
        assertEquals(Outcome.NOT_APPLIED, stopped.outcome());
        assertTrue(stopped.getMessage().contains("withStopAtFailure(false)"), stopped::getMessage);
        assertEquals(
                "RECORD_TOO_LARGE",
                assertThrows(QuorateException.class, producer::close).reason());
        assertEquals(List.of("a"), cluster.values(0));
    }

    @Test
    @DisplayName("sends no batch behind one that a node refuses")
    void refusedByNode() throws Exception {
        Producer producer =
                producer(1, 1, ProducerConfig.DEFAULT.withBatchBytes(1).withMaxInflightBatches(1));
        cluster.script(new Step.Accept(), new Step.Refuse(cluster.tooLarge(1)));
        List<Outcome> failed = new CopyOnWriteArrayList<>();

        for (LogRecord record : records("a", "b", "c", "d")) {
            producer.send(
                    record, (result, error) -> Optional.ofNullable(error).ifPresent(any -> failed.add(any.outcome())));
        }
        producer.flush();

        assertEquals(Collections.nCopies(3, Outcome.NOT_APPLIED), failed);
        assertEquals(List.of("a"), cluster.values(0));
    }

    @Test
    @DisplayName("throws from flush once, for exactly the failures that nobody has seen")
    void flushes() {
        Producer producer = producer(1, 1, GOES_ON);
        failure(producer.send(TOO_LARGE));
        producer.send(TOO_LARGE);
        producer.send(record("a"));
        producer.send(TOO_LARGE).thenRun(() -> {});
        producer.send(TOO_LARGE, (result, error) -> Objects.requireNonNull(result));

        QuorateException thrown = assertThrows(QuorateException.class, producer::flush);

        assertEquals("RECORD_TOO_LARGE", thrown.reason());
        assertTrue(thrown.getMessage().startsWith("3 sends to topic 'orders' have failed"), thrown::getMessage);
        producer.close();
    }

    static Stream<Consumer<Producer>> waysToLook() {
        return Stream.of(
                producer -> producer.send(TOO_LARGE, (result, error) -> {}),
                producer -> assertThrows(CompletionException.class, producer.send(TOO_LARGE)::join),
                producer -> failure(producer.send(TOO_LARGE).thenApply(AppendResult::offset)),
                producer -> producer.send(TOO_LARGE).whenCompleteAsync((result, error) -> {}),
                producer -> producer.send(TOO_LARGE).handle((result, error) -> error),
                producer -> producer.send(TOO_LARGE).exceptionally(error -> null));
    }

    @ParameterizedTest(name = "{index}")
    @MethodSource("waysToLook")
    @DisplayName("closes quietly if the application has seen the failure")
    void seen(Consumer<Producer> sendAndLook) {
        Producer producer = producer(1, 1, ProducerConfig.DEFAULT);
        sendAndLook.accept(producer);

        assertDoesNotThrow(() -> producer.close());
    }

    @Test
    @DisplayName("makes its client's close throw for a record that has timed out unseen")
    void outage() {
        Producer producer = producer(1, 1, ProducerConfig.DEFAULT.withDeliveryTimeout(Duration.ofMillis(300)));
        cluster.close();
        CompletableFuture<AppendResult> lost = producer.send(record("a"));
        // allOf only waits here: it takes nothing from the future.
        CompletableFuture.allOf(lost).exceptionally(error -> null).join();

        assertEquals(
                "DEADLINE_EXCEEDED",
                assertThrows(QuorateException.class, client::close).reason());
    }

    @Test
    @DisplayName("is reported by a writer too, which goes on after a conflict")
    void writer() throws Exception {
        start(1, 1);
        PartitionWriter writer = client.writer(FakeCluster.TOPIC, 0, ProducerConfig.DEFAULT);
        assertEquals(Optional.empty(), writer.tryAppendAt(7, records("late")));
        assertEquals(0, get(writer.append(records("a"))).offset());

        writer.append(List.of(TOO_LARGE));

        assertThrows(QuorateException.class, () -> writer.append(records("b")));
        assertEquals(
                "RECORD_TOO_LARGE",
                assertThrows(QuorateException.class, writer::close).reason());
        assertEquals(List.of("a"), cluster.values(0));
    }
}
