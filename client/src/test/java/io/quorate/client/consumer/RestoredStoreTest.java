/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.consumer;

import static io.quorate.client.consumer.ScriptedCoordinator.grant;
import static io.quorate.client.fake.FakeCluster.TOPIC;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.ReaderConfig.Position;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("sockets")
@DisplayName("An idempotent handler behind a consumer")
class RestoredStoreTest extends ConsumerFixture {
    /** The offsets of the applied records. The last one gives the checkpoint. */
    private final List<Long> booked = new ArrayList<>();

    private final CheckpointStore<List<Long>> store = new CheckpointStore<>() {
        @Override
        public Optional<Checkpoint> load(TopicPartition partition) {
            return booked.stream().max(Long::compare).map(last -> new Checkpoint(partition, 1, last + 1));
        }

        @Override
        public boolean advance(
                Optional<Checkpoint> expected, Checkpoint next, Consumer.Handler<List<Long>, Exception> effect)
                throws Exception {
            effect.handle(booked);
            return true;
        }
    };
    private final IdempotentHandler<List<Long>> handler =
            new IdempotentHandler<>(store, (transaction, record) -> transaction.add(record.offset()));

    private Consumer open() {
        return client.consumerOfPartitions(
                Set.of(FIRST), config.withCheckpoints(store).withGapHandler(gap -> {}));
    }

    private static List<ConsumedRecord> next(Consumer consumer) {
        return consumer.poll(Duration.ofMinutes(1));
    }

    private void restoreTo(int records) {
        booked.subList(records, booked.size()).clear();
    }

    @ParameterizedTest(name = "to {0} records")
    @ValueSource(ints = {0, 1})
    @DisplayName("refuses to go on when its store has gone back, and catches up with the next consumer")
    void restoredWhileRunning(int kept) throws Exception {
        append(0, 3);
        Consumer consumer = open();
        handler.handle(next(consumer));
        restoreTo(kept);
        append(0, 1);

        String message = assertThrows(
                        IllegalStateException.class,
                        () -> consumer.runBatches(records -> {
                            consumer.stop();
                            handler.handle(records);
                        }))
                .getMessage();

        assertTrue(message.contains("the records " + kept + " to 2 of orders/0"), message);
        for (Consumer reopened = open(); booked.size() < 4; ) {
            handler.handle(next(reopened));
        }
        assertEquals(List.of(0L, 1L, 2L, 3L), booked);
    }

    @ParameterizedTest(name = "to {0} records")
    @ValueSource(ints = {0, 1})
    @DisplayName("notices a store that has gone back between the assignment and the first record")
    void restoredWhileIdle(int kept) {
        append(0, 3);
        booked.addAll(List.of(0L, 1L, 2L));
        Consumer consumer = open();
        idleUntil(consumer, () -> !heard.isEmpty());
        restoreTo(kept);
        append(0, 1);

        assertThrows(IllegalStateException.class, () -> handler.handle(next(consumer)));
    }

    @Test
    @DisplayName("refuses an empty store if its group has committed records")
    void emptyBehindTheGroup() {
        append(0, 4);
        coordinator.assign(grant(0, 7).setCommitted(3).setLastGeneration(1));
        Consumer member = client.consumer("billing", TOPIC, config);

        String message = assertThrows(IllegalStateException.class, () -> handler.handle(next(member)))
                .getMessage();

        assertTrue(message.contains("lacks the records 0 to 2 of orders/0"), message);
        assertEquals(List.of(), booked);
    }

    @Test
    @DisplayName("begins with an empty store where its group has begun")
    void emptyAtTheStart() throws Exception {
        append(0, 4);
        coordinator.assign(grant(0, 7).setCommitted(3));

        handler.handle(next(client.consumer("billing", TOPIC, config)));

        assertEquals(List.of(3L), booked);
    }

    @Test
    @DisplayName("refuses a store that is behind its group, and names the seek that goes on")
    void behindTheGroup() throws Exception {
        append(0, 4);
        booked.add(0L);
        coordinator.assign(grant(0, 7).setCommitted(3));
        Consumer member = client.consumer("billing", TOPIC, config);
        String message = assertThrows(IllegalStateException.class, () -> handler.handle(next(member)))
                .getMessage();
        assertTrue(message.endsWith("on purpose, seek to offset 3"), message);

        member.seek(FIRST, Position.offset(3));
        handler.handle(next(member));

        assertEquals(List.of(0L, 3L), booked);
    }

    @Test
    @DisplayName("goes on behind an accepted gap, a seek, and records that the application has left out")
    void chosenHoles() throws Exception {
        booked.add(0L);
        append(0, 1);
        appendLost(0, 2);
        append(0, 1);
        Consumer consumer = open();
        handler.handle(next(consumer));

        append(0, 2);
        handler.handle(next(consumer).subList(1, 2));
        append(0, 2);
        consumer.seek(FIRST, Position.offset(7));
        handler.handle(next(consumer));

        assertEquals(List.of(0L, 3L, 5L, 7L), booked);
    }
}
