/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.cli.CliUnderTest.Ran;
import io.quorate.cli.base.ExitCode;
import io.quorate.client.ClientConfig;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import io.quorate.client.QuorateException.Kind;
import io.quorate.client.consumer.Checkpoint;
import io.quorate.client.consumer.CheckpointStore;
import io.quorate.client.consumer.ConsumedRecord;
import io.quorate.client.consumer.Consumer;
import io.quorate.client.consumer.ConsumerConfig;
import io.quorate.client.consumer.GroupConsumer;
import io.quorate.client.consumer.IdempotentHandler;
import io.quorate.client.consumer.StoredCheckpoint;
import io.quorate.client.consumer.TopicPartition;
import io.quorate.node.server.QuorateServer;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("sockets")
@DisplayName("An application with checkpoints, whose topic is restored under its own name,")
@Timeout(120)
class RestoredCheckpointTest {
    private static final Duration PATIENCE = Duration.ofMinutes(1);

    /** The store of one partition. */
    private static final class Ledger implements CheckpointStore<List<String>> {
        private final List<String> booked = new ArrayList<>();
        private Optional<StoredCheckpoint> stored = Optional.empty();

        @Override
        public Optional<Checkpoint> load(TopicPartition partition) {
            return stored.map(StoredCheckpoint::checkpoint);
        }

        @Override
        public Optional<StoredCheckpoint> loadWithGeneration(TopicPartition partition) {
            return stored;
        }

        @Override
        public boolean advance(
                Optional<Checkpoint> expected, Checkpoint next, Consumer.Handler<List<String>, Exception> effect) {
            throw new AssertionError("the handler stores generations");
        }

        @Override
        public boolean advanceWithGeneration(
                Optional<StoredCheckpoint> expected,
                StoredCheckpoint next,
                Consumer.Handler<List<String>, Exception> effect)
                throws Exception {
            effect.handle(booked);
            stored = Optional.of(next);
            return true;
        }

        void setGroupId(long groupId) {
            stored = stored.map(old -> new StoredCheckpoint(
                    new Checkpoint(
                            old.checkpoint().partition(),
                            groupId,
                            old.checkpoint().nextOffset()),
                    old.lastGeneration()));
        }
    }

    @TempDir
    Path directory;

    @TempDir
    Path archive;

    private final Ledger ledger = new Ledger();
    private final IdempotentHandler<List<String>> handler =
            new IdempotentHandler<>(ledger, (booked, record) -> booked.add(new String(record.value(), UTF_8)));
    private final ConsumerConfig tolerant =
            ConsumerConfig.DEFAULT.withCheckpoints(ledger).withGapHandler(_ -> {});

    private QuorateServer server;
    private QuorateClient client;
    /** When the first record was appended. */
    private Instant timeOfFirst;

    /** The ledger gets "a" and "b", but the group commits only "a". */
    @BeforeEach
    void bookTwoRecords() throws Exception {
        server = OneNode.start(directory, Map.of("QUORATE_ARCHIVE_URL", archive.toString()));
        client = QuorateClient.connect(ClientConfig.of(server.clientAddress()));
        run("", "topic create orders");
        run("a\n", "append orders");
        try (GroupConsumer member = client.consumer("billing", "orders", ConsumerConfig.DEFAULT)) {
            List<ConsumedRecord> first = member.poll(PATIENCE);
            handler.handle(first);
            member.commit();
            timeOfFirst = Instant.ofEpochMilli(first.getFirst().appendTimeMillis());
            run("b\n", "append orders");
            handler.handle(member.poll(PATIENCE));
        }
        run("", "topic delete orders");
    }

    @AfterEach
    void close() {
        client.close();
        server.close();
    }

    private void run(String input, String command) {
        Ran ran = new CliUnderTest(directory, Map.of("QUORATE_BOOTSTRAP", server.clientAddress()))
                .withInput(input)
                .run((command + " --timeout 60s").split(" ", -1));
        assertEquals(ExitCode.OK, ran.exitCode(), ran::toString);
    }

    private long groupId() {
        return client.admin().describeTopic("orders").partitions().getFirst().groupId();
    }

    private void bookUntil(Consumer consumer, String value) throws Exception {
        while (!ledger.booked.contains(value)) {
            handler.handle(consumer.poll(PATIENCE));
        }
    }

    @ParameterizedTest(name = "withCheckpoints and a gap handler that accepts all: {0}")
    @ValueSource(booleans = {false, true})
    @DisplayName("applies no record twice: it stops, and goes on after the cure that the exception names")
    void whole(boolean startsAtCheckpoint) throws Exception {
        run("", "topic restore orders");
        run("c\n", "append orders");
        ConsumerConfig config = startsAtCheckpoint ? tolerant : ConsumerConfig.DEFAULT;

        try (Consumer member = client.consumer("billing", "orders", config)) {
            String told = assertThrows(IllegalStateException.class, () -> bookUntil(member, "c"))
                    .getMessage();
            assertTrue(told.contains("If it was restored, set only the group id to " + groupId()), told);
        }
        ledger.setGroupId(groupId());
        try (Consumer member = client.consumer("billing", "orders", config)) {
            bookUntil(member, "c");
        }

        assertEquals(List.of("a", "b", "c"), ledger.booked);
    }

    @Test
    @DisplayName("learns after the cure which of its applied records a restore to an earlier time has lost")
    void earlierTime() {
        run("", "topic restore orders --at " + timeOfFirst.plusMillis(1));
        run("c\n", "append orders");

        try (Consumer member = client.consumer("billing", "orders", tolerant)) {
            assertThrows(IllegalStateException.class, () -> member.poll(PATIENCE));
            ledger.setGroupId(groupId());

            QuorateException told = assertThrows(QuorateException.class, () -> member.poll(PATIENCE));

            assertEquals(Kind.HISTORY_CHANGED, told.kind());
            assertEquals(OptionalLong.of(1), told.nextOffset());
        }
    }

    @Test
    @DisplayName(
            "goes on at offset 0 if the topic was created again instead, and its gap handler deletes the checkpoint")
    void createdAgain() throws Exception {
        run("", "topic create orders");
        run("c\n", "append orders");

        try (Consumer member =
                client.consumer("billing", "orders", tolerant.withGapHandler(_ -> ledger.stored = Optional.empty()))) {
            bookUntil(member, "c");
        }

        assertEquals(List.of("a", "b", "c"), ledger.booked);
    }
}
