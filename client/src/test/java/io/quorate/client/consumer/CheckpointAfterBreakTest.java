/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.consumer;

import static io.quorate.client.consumer.ScriptedCoordinator.grant;
import static io.quorate.client.fake.FakeCluster.TOPIC;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.QuorateException;
import io.quorate.client.ReaderConfig.Position;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The checkpoint is at offset 5. A break at offset 2 is followed by four records. */
@Tag("sockets")
@DisplayName("A member of a group whose store keeps no generations")
class CheckpointAfterBreakTest extends ConsumerFixture {
    private static final long AFTER_BREAK = 130_000_000;

    private final List<Long> booked = new ArrayList<>();
    private Checkpoint checkpoint = new Checkpoint(FIRST, 1, 5);

    private final CheckpointStore<List<Long>> store = new CheckpointStore<>() {
        @Override
        public Optional<Checkpoint> load(TopicPartition partition) {
            return Optional.of(checkpoint);
        }

        @Override
        public boolean advance(
                Optional<Checkpoint> expected, Checkpoint next, Consumer.Handler<List<Long>, Exception> effect)
                throws Exception {
            effect.handle(booked);
            checkpoint = next;
            return true;
        }
    };
    private final IdempotentHandler<List<Long>> handler =
            new IdempotentHandler<>(store, (transaction, record) -> transaction.add(record.offset()));

    private void fillUpToBreak() {
        append(0, 2);
        synchronized (cluster) {
            cluster.partitions.get(0).generation = AFTER_BREAK;
        }
    }

    private void fill() {
        fillUpToBreak();
        append(0, 4);
    }

    /** @param generation of the commit; 0 if the coordinator has moved it back */
    private Consumer memberAt(long commit, long generation, ConsumerConfig settings) {
        coordinator.assign(grant(0, 7).setCommitted(commit).setLastGeneration(generation));
        return client.consumer("billing", TOPIC, settings);
    }

    private void handleAll(Consumer member) throws Exception {
        while (checkpoint.nextOffset() < 6) {
            handler.handle(member.poll(Duration.ofMinutes(1)));
        }
    }

    @ParameterizedTest(name = "at offset {0} with generation {1}")
    @CsvSource({"2, 0", "1, 1"})
    @DisplayName("is stopped by its handler if its commit is from before the break, and applies all after the cure")
    void handlerThrows(long commit, long generation) throws Exception {
        fill();
        Consumer member = memberAt(commit, generation, config);

        String told = assertThrows(IllegalStateException.class, () -> handleAll(member))
                .getMessage();
        assertTrue(told.endsWith("set the stored checkpoint to offset 2"), told);

        checkpoint = new Checkpoint(FIRST, 1, 2);
        member.seek(FIRST, Position.offset(2));
        handleAll(member);
        assertEquals(List.of(2L, 3L, 4L, 5L), booked);
    }

    @Test
    @DisplayName("skips what it has processed if its commit is from after the break")
    void crashAfterBreak() throws Exception {
        fill();

        handleAll(memberAt(3, AFTER_BREAK, config));

        assertEquals(List.of(5L), booked);
    }

    @Test
    @DisplayName("is stopped by its handler if no commit tells whether the checkpoint is from before the break")
    void withoutCommit() {
        fill();
        Consumer consumer = client.consumerOfPartitions(Set.of(FIRST), config);

        String told = assertThrows(IllegalStateException.class, () -> handleAll(consumer))
                .getMessage();

        assertTrue(told.endsWith("set the stored checkpoint to offset 2"), told);
        assertEquals(List.of(), booked);
    }

    @Test
    @DisplayName("does not start at its checkpoint if the group was moved back, but is told until it seeks")
    void toldAtCheckpoint() {
        fill();
        Consumer member = memberAt(2, 0, config.withCheckpoints(store));

        assertTold(member, 2);
        assertTold(member, 2);

        member.seek(FIRST, Position.offset(2));
        assertEquals("0@2 0@3 0@4 0@5", read(member, 4));
    }

    @ParameterizedTest(name = "at offset {0} with generation {1}")
    @CsvSource({"0, 0, 1", "1, 0, 2", "1, 1, 2", "2, 1, 2"})
    @DisplayName("does not start at its checkpoint if a break lies between the commit and the checkpoint")
    void toldOfLaterBreak(long commit, long generation, long firstInDoubt) {
        fill();

        Consumer member = memberAt(commit, generation, config.withCheckpoints(store));

        assertTold(member, firstInDoubt);

        member.close();
        assertEquals(
                List.of(),
                coordinator.events.stream()
                        .filter(event -> event.startsWith("commit") && !event.equals("commit 0@" + commit))
                        .toList());
    }

    @Test
    @DisplayName("starts at its checkpoint if its commit is from after the break")
    void commitAfterBreak() {
        fill();

        assertEquals("0@5", read(memberAt(3, AFTER_BREAK, config.withCheckpoints(store)), 1));
    }

    @Test
    @DisplayName("is told too if a gap follows the break")
    void toldBehindGap() {
        fillUpToBreak();
        appendLost(0, 1);
        append(0, 3);

        assertTold(memberAt(2, 0, config.withCheckpoints(store)), 3);
    }

    @ParameterizedTest(name = "trimmed to offset {0}")
    @ValueSource(longs = {0, 3, 5})
    @DisplayName("starts at its checkpoint after a reset backwards in a partition without a break")
    void resetWithoutBreak(long lowWatermark) {
        append(0, 6);
        synchronized (cluster) {
            cluster.partitions.get(0).lowWatermark = lowWatermark;
        }

        assertEquals("0@5", read(memberAt(2, 0, config.withCheckpoints(store)), 1));
    }

    private static void assertTold(Consumer member, long nextOffset) {
        QuorateException told = assertThrows(QuorateException.class, () -> read(member, 1));
        assertEquals(QuorateException.Kind.HISTORY_CHANGED, told.kind());
        assertEquals(
                Map.of("next_offset", Long.toString(nextOffset), "topic", TOPIC, "partition", "0"), told.metadata());
    }
}
