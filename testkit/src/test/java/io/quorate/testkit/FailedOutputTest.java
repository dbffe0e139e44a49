/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.testkit;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.LogRecord;
import io.quorate.client.PartitionWriter;
import io.quorate.client.Producer;
import io.quorate.client.ProducerConfig;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import io.quorate.client.QuorateException.Kind;
import io.quorate.client.TopicOptions;
import io.quorate.client.consumer.ConsumedRecord;
import io.quorate.client.consumer.ConsumerConfig;
import io.quorate.client.consumer.FailurePolicy;
import io.quorate.client.consumer.GroupConsumer;
import io.quorate.client.queue.Job;
import io.quorate.client.queue.Worker;
import io.quorate.client.queue.WorkerConfig;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("sockets")
@DisplayName("An application that sends a record for each input, and does not wait for it,")
@WithQuorate(nodes = 3)
@Timeout(120)
class FailedOutputTest {
    private static final Duration PATIENCE = Duration.ofMinutes(1);
    private static final ConsumerConfig EAGER = ConsumerConfig.DEFAULT.withCommitInterval(Duration.ofMillis(1));

    private static int tests;

    /** Also the name of the group or queue. Its second record is too large for the output. */
    private final String input = "input-" + ++tests;

    private final String small = "small-" + tests;
    private QuorateClient client;
    private Producer output;

    @BeforeEach
    void createTopics(QuorateClient connected) {
        client = connected;
        client.admin().createTopic(input, 1, 3);
        client.admin().createTopic(small, 1, 1, TopicOptions.NONE.withSetting("max.batch.bytes", "2000"));
        try (var writer = client.writer(input, 0, ProducerConfig.DEFAULT)) {
            writer.append(Stream.of("a", "x".repeat(3_000), "c")
                    .map(value -> LogRecord.of(value.getBytes(UTF_8)))
                    .toList());
        }
        output = client.producer(small, ProducerConfig.DEFAULT);
    }

    @AfterEach
    void close() {
        output.close();
    }

    /** Its callback sees a failure, as one that only logs does. */
    private void copy(byte[] value) {
        output.send(LogRecord.of(value), (result, error) -> {});
    }

    private long nextOfGroup() {
        try (GroupConsumer successor = client.consumer(input, input, ConsumerConfig.DEFAULT)) {
            return successor.poll(PATIENCE).getFirst().offset();
        }
    }

    @ParameterizedTest(name = "with a failure policy: {0}")
    @ValueSource(booleans = {false, true})
    @DisplayName("has its run end at the input whose output fails, and commits only those before it")
    void run(boolean hasPolicy) {
        try (GroupConsumer member =
                client.consumer(input, input, hasPolicy ? EAGER.withFailurePolicy(FailurePolicy.stop()) : EAGER)) {
            QuorateException thrown =
                    assertThrows(QuorateException.class, () -> member.run(record -> copy(record.value())));

            assertEquals(Kind.RECORD_TOO_LARGE, thrown.kind());
        }
        assertEquals(1, nextOfGroup());
    }

    @Test
    @DisplayName("gets the failure from a later poll, and then the same records again")
    void poll() {
        try (GroupConsumer member = client.consumer(input, input, EAGER)) {
            member.poll(PATIENCE).forEach(record -> copy(record.value()));

            assertThrows(QuorateException.class, () -> member.poll(PATIENCE));

            assertEquals(0, member.poll(PATIENCE).getFirst().offset());
        }
        assertEquals(0, nextOfGroup());
    }

    /** The ways in which a send throws, and so has neither a future nor a callback that fails. */
    enum Refusal {
        STOPPED_PRODUCER,
        STOPPED_WRITER,
        CLOSED_PRODUCER,
        CLOSED_PRODUCER_WITH_CALLBACK,
        CLOSED_WRITER,
        NEGATIVE_OFFSET
    }

    private Runnable sendThatThrows(Refusal refusal) {
        LogRecord fits = LogRecord.of(new byte[1]);
        LogRecord tooLarge = LogRecord.of(new byte[3_000]);
        PartitionWriter writer = client.writer(small, 0, ProducerConfig.DEFAULT);
        switch (refusal) {
            case STOPPED_PRODUCER -> assertThrows(CompletionException.class, output.send(tooLarge)::join);
            case STOPPED_WRITER -> assertThrows(CompletionException.class, writer.append(List.of(tooLarge))::join);
            case CLOSED_PRODUCER, CLOSED_PRODUCER_WITH_CALLBACK -> output.close();
            case CLOSED_WRITER -> writer.close();
            case NEGATIVE_OFFSET -> {}
        }
        return switch (refusal) {
            case STOPPED_PRODUCER, CLOSED_PRODUCER -> () -> output.send(fits);
            case CLOSED_PRODUCER_WITH_CALLBACK -> () -> copy(new byte[1]);
            case STOPPED_WRITER, CLOSED_WRITER -> () -> writer.append(List.of(fits));
            case NEGATIVE_OFFSET -> () -> writer.appendAt(-1, List.of(fits));
        };
    }

    @ParameterizedTest
    @EnumSource
    @DisplayName("gets the same records again if its loop only logs the exception of a send")
    void thrownBySend(Refusal refusal) {
        Runnable send = sendThatThrows(refusal);
        try (GroupConsumer member = client.consumer(input, input, EAGER)) {
            assertEquals(0, member.poll(PATIENCE).getFirst().offset());
            RuntimeException logged = assertThrows(RuntimeException.class, send::run);

            QuorateException thrown = assertThrows(QuorateException.class, () -> member.poll(Duration.ZERO));

            assertTrue(thrown.getMessage().contains(logged.getMessage()), thrown::getMessage);
            assertEquals(0, member.poll(PATIENCE).getFirst().offset());
        }
        assertEquals(0, committed());
    }

    @Test
    @DisplayName("has no input given up by its failure policy because its producer is closed")
    void closedUnderPolicy() {
        output.close();
        ConsumerConfig skipping = EAGER.withFailurePolicy(FailurePolicy.skip().withAttempts(1));
        try (GroupConsumer member = client.consumer(input, input, skipping)) {
            assertThrows(
                    IllegalStateException.class,
                    () -> member.run(record -> {
                        if (record.offset() == 2) {
                            member.stop();
                        }
                        copy(record.value());
                    }));
        }
        assertEquals(0, committed());
    }

    @Test
    @DisplayName("has its worker end before a closed producer uses up the deliveries of all jobs")
    void closedUnderWorker() {
        client.queues().create(input, List.of(input), Map.of());
        output.close();

        try (Worker worker = client.worker(input, WorkerConfig.DEFAULT)) {
            QuorateException thrown = assertThrows(
                    QuorateException.class,
                    () -> worker.run(job -> {
                        if (job.received().offset() == 2) {
                            worker.stop();
                        }
                        copy(job.received().value());
                    }));

            assertTrue(thrown.getMessage().contains("the producer has been closed"), thrown::getMessage);
        }
    }

    @Test
    @DisplayName("cannot commit the input itself either")
    void commit() {
        try (GroupConsumer member = client.consumer(input, input, EAGER)) {
            List<ConsumedRecord> records = member.poll(PATIENCE);
            records.forEach(record -> copy(record.value()));

            assertThrows(QuorateException.class, member::commit);
            assertThrows(
                    QuorateException.class,
                    () -> member.commit(List.of(records.getLast().checkpoint())));
        }
        assertEquals(0, nextOfGroup());
    }

    @Test
    @DisplayName("goes on if it catches the failure, and commits the last input before its run returns")
    void caught() {
        try (Producer tolerant = client.producer(small, ProducerConfig.DEFAULT.withStopAtFailure(false));
                GroupConsumer member = client.consumer(input, input, EAGER)) {
            member.run(record -> {
                tolerant.send(LogRecord.of(record.value())).exceptionally(failure -> null);
                if (record.offset() == 2) {
                    member.stop();
                }
            });
        }
        assertEquals(3, committed());
    }

    @Test
    @DisplayName("commits nothing while the output waits through an outage, although its handler has all input")
    void outage(TestCluster cluster) {
        TestNode onlyReplica = cluster.leader(small, 0);
        onlyReplica.kill();
        try (GroupConsumer member = client.consumer(input, input, EAGER)) {
            member.poll(PATIENCE).forEach(record -> copy(new byte[1]));
            // The records count as processed from here on, and many intervals pass.
            member.poll(Duration.ofMillis(500));
            assertEquals(0, committed());

            onlyReplica.restart();
        }
        assertEquals(3, committed());
    }

    private long committed() {
        return client.groups().describe(input).positions().stream()
                .flatMap(position -> position.commit().stream())
                .mapToLong(commit -> commit.offset())
                .sum();
    }

    @Test
    @DisplayName("has its worker release that job, and end before the stopped producer fails all others")
    void worker() {
        client.queues().create(input, List.of(input), Map.of());
        List<String> settled = new CopyOnWriteArrayList<>();
        WorkerConfig config = WorkerConfig.DEFAULT.withListener(new Worker.Listener() {
            @Override
            public void onSettled(Job job, Job.Outcome outcome) {
                settled.add(job.received().offset() + " " + outcome);
            }
        });

        try (Worker worker = client.worker(input, config)) {
            QuorateException thrown = assertThrows(
                    QuorateException.class,
                    () -> worker.run(job -> copy(job.received().value())));

            assertTrue(thrown.getMessage().contains("the producer has stopped"), thrown::getMessage);
        }
        assertEquals(
                List.of("0 ACCEPTED"),
                settled.stream().filter(each -> each.endsWith("ACCEPTED")).toList());
        assertTrue(settled.contains("1 RELEASED"), settled::toString);
    }
}
