/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.apps;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.kafka.clients.Count;
import io.quorate.kafka.clients.Driver;
import io.quorate.kafka.clients.NumberedTopic;
import io.quorate.kafka.clients.Seen;
import io.quorate.testkit.TestCluster;
import io.quorate.testkit.TestNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListTransactionsOptions;
import org.apache.kafka.clients.admin.ProducerState;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;

/**
 * Feeds numbered values to an application that copies them to a topic. Kills nodes and the application within its
 * transactions, while a consumer with {@code read_committed} follows that topic.
 */
final class ExactlyOnceRun implements AutoCloseable {
    /** One value of each key. Spring takes a transaction for each value. */
    private static final int STEP = 10;

    /** Gives values to the application. */
    interface Input {
        void add(List<String> values) throws Exception;
    }

    /** The place of a record in the output. */
    private record Place(int partition, long offset) {}

    private final TestCluster cluster;
    private final JavaClients clients;
    private final Path directory;
    private final String output;
    private final List<TopicPartition> partitions;
    private final Follower committed;
    private final Follower uncommitted;
    private int sent;

    /** Creates the topic for the output. */
    ExactlyOnceRun(TestCluster cluster, Path directory, String output, int partitionCount) {
        this.cluster = cluster;
        this.directory = directory;
        this.output = output;
        cluster.createTopic(output, partitionCount);
        clients = new JavaClients(cluster.kafkaAddress());
        partitions = IntStream.range(0, partitionCount)
                .mapToObj(partition -> new TopicPartition(output, partition))
                .toList();
        committed = new Follower("read_committed");
        uncommitted = new Follower("read_uncommitted");
    }

    /** The key of a value is its last digit. */
    static String keyOf(String value) {
        return value.substring(value.length() - 1);
    }

    /**
     * The settings that the application's producer needs, as lines of a properties file. No transaction reaches this
     * time-out, so the application itself must end that of its killed process.
     */
    String producerSettings(String prefix) {
        return """
                interceptor.classes=%s
                %s=%s
                transaction.timeout.ms=3600000
                enable.metrics.push=false
                """.formatted(HoldingInterceptor.class.getName(), HoldingInterceptor.DIRECTORY, directory)
                .lines()
                .map(line -> prefix + line + "\n")
                .collect(Collectors.joining());
    }

    /** Asserts that each value is copied once and in order. Returns what the application has logged after its restart. */
    String copyThroughKills(Callable<Driver> start, Input input) throws Exception {
        Place killedAt;
        try (Driver application = start.call()) {
            copyMore(application, input);

            Place held = holdTransaction(application, input);
            TestNode coordinator = coordinatorOf(held);
            cluster.leader(output, held.partition()).kill();
            cluster.restore();
            coordinator.kill();
            release();
            copyMore(application, input);
            cluster.restore();

            killedAt = holdTransaction(application, input);
            application.kill();
        }
        release();
        try (Driver application = start.call()) {
            copyMore(application, input);
            assertTrue(uncommitted.has(killedAt), "the killed process has written a record");
            assertFalse(committed.has(killedAt), "that record is aborted");
            return application.errors();
        }
    }

    /** The records that the consumer with {@code read_committed} has got. */
    List<ConsumerRecord<String, String>> committedRecords() {
        return committed.records;
    }

    private void feed(Input input) throws Exception {
        input.add(IntStream.range(sent, sent + STEP)
                .mapToObj(NumberedTopic::valueOf)
                .toList());
        sent += STEP;
    }

    private void copyMore(Driver application, Input input) throws Exception {
        feed(input);
        application.await(sent + " values are committed", () -> {
            committed.poll();
            return committed.count().lost() == 0;
        });
        application.await("no transaction is open, and both consumers have no lag", () -> {
            Map<TopicPartition, Long> ends = uncommitted.consumer.endOffsets(partitions);
            return committed.hasReached(ends) && uncommitted.hasReached(ends);
        });
        assertEquals(Count.NONE, committed.count(), application::errors);
    }

    /** Returns a record of a transaction that the application cannot end before {@link #release}. */
    private Place holdTransaction(Driver application, Input input) throws Exception {
        Path file = Files.createFile(directory.resolve(output));
        feed(input);
        application.await(
                "a transaction has a record", () -> Files.readString(file).endsWith("\n"));
        String[] words = Files.readAllLines(file).get(0).split(" ");
        return new Place(Integer.parseInt(words[0]), Long.parseLong(words[1]));
    }

    private void release() throws IOException {
        Files.delete(directory.resolve(output));
    }

    /** Fails unless the record's transaction is open. */
    private TestNode coordinatorOf(Place record) throws ExecutionException, InterruptedException {
        TopicPartition partition = partitions.get(record.partition());
        try (Admin admin = clients.admin()) {
            ProducerState producer =
                    admin
                            .describeProducers(List.of(partition))
                            .partitionResult(partition)
                            .get()
                            .activeProducers()
                            .stream()
                            .filter(each -> each.currentTransactionStartOffset().orElse(-1) == record.offset())
                            .findAny()
                            .orElseThrow(() -> new AssertionError("no open transaction begins at " + record));
            String name = admin.listTransactions(
                            new ListTransactionsOptions().filterProducerIds(List.of(producer.producerId())))
                    .all()
                    .get()
                    .iterator()
                    .next()
                    .transactionalId();
            return cluster.node(admin.describeTransactions(List.of(name))
                    .description(name)
                    .get()
                    .coordinatorId());
        }
    }

    @Override
    public void close() {
        committed.consumer.close();
        uncommitted.consumer.close();
    }

    /** A consumer of the whole output, and the records that it has got. */
    private final class Follower {
        private final KafkaConsumer<String, String> consumer;
        private final List<ConsumerRecord<String, String>> records = new ArrayList<>();

        Follower(String isolation) {
            consumer = clients.consumer(
                    Map.of("isolation.level", isolation, "auto.offset.reset", "earliest", "fetch.max.wait.ms", "100"));
            consumer.assign(partitions);
        }

        void poll() {
            consumer.poll(Duration.ofMillis(50)).forEach(records::add);
        }

        boolean hasReached(Map<TopicPartition, Long> ends) {
            poll();
            return ends.entrySet().stream().allMatch(end -> consumer.position(end.getKey()) >= end.getValue());
        }

        boolean has(Place place) {
            return records.stream().anyMatch(record -> place.equals(new Place(record.partition(), record.offset())));
        }

        /** An application may put words before a value. Only the values of one key have an order. */
        Count count() {
            List<Seen> seen = new ArrayList<>();
            for (ConsumerRecord<String, String> record : records) {
                String value = record.value().substring(record.value().lastIndexOf(' ') + 1);
                int number = Integer.parseInt(value.replaceAll("\\D", ""));
                seen.add(new Seen(Integer.parseInt(keyOf(value)), record.offset(), number, value));
            }
            return Count.of(sent, seen);
        }
    }
}
