/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.apps;

import static io.quorate.kafka.clients.NumberedTopic.valueOf;
import static java.util.stream.Collectors.toMap;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.kafka.clients.Count;
import io.quorate.kafka.clients.Driver;
import io.quorate.kafka.clients.Seen;
import io.quorate.live.Await;
import io.quorate.testkit.TestCluster;
import io.quorate.testkit.TestClusterConfig;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.admin.TransactionState;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("kafka-apps")
@DisplayName("The guide for links")
class LinkedMoveTest {
    private static final String GROUP = "billing";
    private static final String TOPIC = "orders";
    private static final List<TopicPartition> ORDERS = IntStream.range(0, 3)
            .mapToObj(partition -> new TopicPartition(TOPIC, partition))
            .toList();
    private static final TopicPartition COMPACTED = new TopicPartition("prices", 0);
    private static final TopicPartition TRIMMED = new TopicPartition("clicks", 0);
    private static final List<TopicPartition> ALL =
            Stream.concat(ORDERS.stream(), Stream.of(COMPACTED, TRIMMED)).toList();
    private static final int STEP = 30;
    private static final Duration POLL = Duration.ofMillis(50);

    private record Stored(
            String topic,
            int partition,
            long offset,
            long timestamp,
            String key,
            @Nullable String value) {}

    /** All that a consumer finds in a cluster. */
    private record Content(Map<TopicPartition, Long> starts, Map<TopicPartition, Long> ends, List<Stored> records) {}

    private final List<Seen> billed = new ArrayList<>();
    private int sent;

    @Test
    @DisplayName("moves topics with equal offsets through a killed leader, and a group loses and repeats no record")
    void moves(@TempDir Path directory) throws Exception {
        try (SourceKafka source =
                        new SourceKafka(directory, Set.of(SourceKafka.Option.SCRAM), "log.cleaner.backoff.ms=100");
                TestCluster cluster = TestCluster.start(
                        TestClusterConfig.ofNodes(3).withSetting("links.sources_dir", directory.toString()))) {
            source.writeFile(directory, "old");
            MovingGuide guide = new MovingGuide("links.md", 60, "kafka-apps", directory, source.address(), cluster);
            JavaClients kafka = new JavaClients(source.address());
            JavaClients quorate = new JavaClients(cluster.kafkaAddress());
            createTopics(source.admin(), kafka);
            copyUnderLoad(guide, kafka, cluster);

            Content original = content(kafka, ALL);
            awaitCopy(source.admin(), quorate, original);
            List<String> verified = guide.run("quorate link copy-access");
            String equal = String.format(
                    Locale.ROOT,
                    "equal: compared %,d records in 5 partitions of 3 topics, and the offsets of 1 group",
                    original.records().size());
            assertTrue(verified.contains(equal), verified::toString);
            guide.run("quorate link promote");
            assertEquals(original, content(quorate, ALL));

            findsForgottenProducer(guide, kafka);
            guide.runCommand("quorate link delete old");
            assertEquals(List.of(), cluster.client().links().list());
            assertEquals(List.of(), guide.notRun());

            produceAt(quorate, original.ends());
            assertTrue(billed.size() < sent - ORDERS.size(), "the group must have copied records left to read");
            readOn(quorate, "none", sent);
            assertEquals(Count.NONE, Count.of(sent, billed));
            assertEquals(sent, billed.size(), "aborted records must not be copied");
        }
    }

    private static void createTopics(Admin admin, JavaClients kafka) throws ExecutionException, InterruptedException {
        NewTopic compacted = new NewTopic(COMPACTED.topic(), 1, (short) 1)
                .configs(Map.of("cleanup.policy", "compact", "segment.ms", "100", "min.cleanable.dirty.ratio", "0"));
        admin.createTopics(List.of(
                        new NewTopic(TOPIC, ORDERS.size(), (short) 1),
                        compacted,
                        new NewTopic(TRIMMED.topic(), 1, (short) 1)))
                .all()
                .get();
        try (KafkaProducer<String, String> producer = kafka.producer(Map.of("compression.type", "gzip"))) {
            for (int i = 0; i < 2 * STEP; i++) {
                producer.send(new ProducerRecord<>(TRIMMED.topic(), "click", valueOf(i)));
                producer.send(new ProducerRecord<>(COMPACTED.topic(), "price-" + i % STEP, valueOf(i)));
            }
            producer.send(new ProducerRecord<>(COMPACTED.topic(), "price-0", null));
            producer.flush();
            admin.deleteRecords(Map.of(TRIMMED, RecordsToDelete.beforeOffset(STEP)))
                    .all()
                    .get();
            Await.until("Kafka has each key of the compacted topic once", Await.HANG, () -> {
                // Kafka cleans only closed segments, and only a later record closes one.
                Content found = content(kafka, List.of(COMPACTED));
                producer.send(new ProducerRecord<>(COMPACTED.topic(), "after-" + found.ends(), "filler"))
                        .get();
                return found.records().stream()
                                .filter(record -> record.key().startsWith("price-"))
                                .count()
                        == STEP;
            });
        }
    }

    private void copyUnderLoad(MovingGuide guide, JavaClients kafka, TestCluster cluster) throws IOException {
        try (KafkaProducer<String, String> producer =
                kafka.producer(Map.of("transactional.id", "shop", "compression.type", "zstd"))) {
            producer.initTransactions();
            feed(producer);
            WatchedTopic copy = new WatchedTopic(cluster, TOPIC);
            try (Driver shell = guide.start("quorate link create")) {
                shell.await("the first records are copied", () -> {
                    feed(producer);
                    return !copy.log().isEmpty();
                });
                shell.finish();
                List<String> lines =
                        shell.output().stream().map(Driver.Line::text).toList();
                assertTrue(lines.stream().anyMatch(line -> line.matches("copies +all topics")), lines::toString);
            }
            readOn(kafka, "earliest", sent / 2);

            // The leader changes while a transaction is open at the source.
            beginToAbort(producer);
            cluster.leader(TOPIC, 0).kill();
            producer.abortTransaction();
            feed(producer);
        }
        // Kafka answers a commit before it has written the markers, which move the ends.
        try (Admin admin = kafka.admin()) {
            Await.until(
                    "the last transaction has its markers",
                    Await.HANG,
                    () -> admin.describeTransactions(List.of("shop"))
                                    .description("shop")
                                    .get()
                                    .state()
                            == TransactionState.COMPLETE_COMMIT);
        }
    }

    /** Aborts one transaction, and commits one. */
    private void feed(KafkaProducer<String, String> producer) {
        beginToAbort(producer);
        producer.abortTransaction();
        producer.beginTransaction();
        for (int i = 0; i < STEP; i++) {
            producer.send(nextOrder(i % ORDERS.size()));
        }
        producer.commitTransaction();
    }

    private static void beginToAbort(KafkaProducer<String, String> producer) {
        producer.beginTransaction();
        ORDERS.forEach(partition -> producer.send(new ProducerRecord<>(TOPIC, partition.partition(), "-1", "aborted")));
        producer.flush();
    }

    private ProducerRecord<String, String> nextOrder(int partition) {
        int number = sent++;
        return new ProducerRecord<>(TOPIC, partition, String.valueOf(number), valueOf(number));
    }

    private static void awaitCopy(Admin source, JavaClients quorate, Content original) {
        try (Admin admin = quorate.admin();
                KafkaConsumer<String, String> consumer = quorate.consumer(Map.of())) {
            Await.until(
                    "the copy has the source's ends, and the group's offsets",
                    Await.HANG,
                    () -> consumer.endOffsets(ALL).equals(original.ends())
                            && offsetsOfGroup(admin).equals(offsetsOfGroup(source)));
        }
    }

    private static Map<TopicPartition, Long> offsetsOfGroup(Admin admin)
            throws ExecutionException, InterruptedException {
        return admin.listConsumerGroupOffsets(GROUP).partitionsToOffsetAndMetadata().get().entrySet().stream()
                .collect(toMap(Map.Entry::getKey, entry -> entry.getValue().offset()));
    }

    private static void findsForgottenProducer(MovingGuide guide, JavaClients kafka)
            throws ExecutionException, InterruptedException, IOException {
        try (KafkaProducer<String, String> producer = kafka.producer(Map.of())) {
            producer.send(new ProducerRecord<>(TRIMMED.topic(), "click", "late"))
                    .get();
        }
        List<String> lines = guide.runCommand("quorate link verify old --source old.properties || echo exit $?");
        List<String> differences =
                lines.stream().filter(line -> line.startsWith("difference:")).toList();
        assertEquals(1, differences.size(), lines::toString);
        assertTrue(differences.get(0).startsWith("difference: clicks/0"), lines::toString);
        assertEquals("exit 3", lines.get(lines.size() - 1));
    }

    private void produceAt(JavaClients quorate, Map<TopicPartition, Long> ends)
            throws ExecutionException, InterruptedException {
        try (KafkaProducer<String, String> producer = quorate.producer(Map.of())) {
            for (TopicPartition partition : ORDERS) {
                long offset =
                        producer.send(nextOrder(partition.partition())).get().offset();
                assertEquals(ends.get(partition), offset, partition::toString);
            }
        }
    }

    /** Runs a member of the group until the group has read the orders with numbers below {@code count}. */
    private void readOn(JavaClients clients, String withoutOffset, int count) {
        try (KafkaConsumer<String, String> member = clients.consumer(Map.of(
                "group.id", GROUP,
                "auto.offset.reset", withoutOffset,
                "enable.auto.commit", "false",
                "isolation.level", "read_committed",
                "fetch.max.wait.ms", "50"))) {
            member.subscribe(List.of(TOPIC));
            Await.until(GROUP + " has read " + count + " records", Await.HANG, () -> {
                member.poll(POLL).forEach(record -> {
                    int number = Integer.parseInt(record.key());
                    if (number < count) {
                        billed.add(new Seen(record.partition(), record.offset(), number, record.value()));
                    } else {
                        TopicPartition partition = ORDERS.get(record.partition());
                        member.seek(partition, Math.min(record.offset(), member.position(partition)));
                        member.pause(List.of(partition));
                    }
                });
                return Count.of(count, billed).lost() == 0;
            });
            member.commitSync();
        }
    }

    private static Content content(JavaClients clients, List<TopicPartition> partitions) {
        try (KafkaConsumer<String, String> consumer = clients.consumer(Map.of(
                "isolation.level", "read_committed", "auto.offset.reset", "earliest", "fetch.max.wait.ms", "50"))) {
            consumer.assign(partitions);
            Map<TopicPartition, Long> ends = consumer.endOffsets(partitions);
            List<Stored> records = new ArrayList<>();
            Await.until("a consumer has reached " + ends, Await.HANG, () -> {
                consumer.poll(POLL)
                        .forEach(record -> records.add(new Stored(
                                record.topic(),
                                record.partition(),
                                record.offset(),
                                record.timestamp(),
                                record.key(),
                                record.value())));
                return ends.entrySet().stream().allMatch(end -> consumer.position(end.getKey()) >= end.getValue());
            });
            // The sort is stable, so each partition keeps the order in which it was read.
            records.sort(Comparator.comparing(Stored::topic).thenComparingInt(Stored::partition));
            return new Content(consumer.beginningOffsets(partitions), ends, records);
        }
    }
}
