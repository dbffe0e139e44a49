/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.consumer;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.client.QuorateClient;
import io.quorate.client.fake.FakeCluster;
import io.quorate.wire.RecordBatchBuilder;
import io.quorate.wire.RecordHeader;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Timeout;

/** A client and three nodes. The topic has two partitions, on nodes 1 and 2; node 3 coordinates groups. */
@Timeout(60)
abstract class ConsumerFixture {
    static final TopicPartition FIRST = new TopicPartition(FakeCluster.TOPIC, 0);
    static final TopicPartition SECOND = new TopicPartition(FakeCluster.TOPIC, 1);
    static final Duration MOMENT = Duration.ofMillis(5);

    final ScriptedCoordinator coordinator = new ScriptedCoordinator();
    final FakeCluster cluster = new FakeCluster(3, 2, coordinator::servicesOf);
    final QuorateClient client = QuorateClient.connect(cluster.uri());
    /** The calls of the listener. */
    final List<String> heard = new CopyOnWriteArrayList<>();

    final ConsumerConfig config = ConsumerConfig.DEFAULT
            .withCommitInterval(Duration.ofDays(1))
            .withListener(new PartitionListener() {
                @Override
                public void onAssigned(Consumer consumer, Set<TopicPartition> partitions) {
                    heard.add("assigned " + partitions);
                }

                @Override
                public void onRevoked(Consumer consumer, Set<TopicPartition> partitions) {
                    heard.add("revoked " + partitions);
                }

                @Override
                public void onLost(Consumer consumer, Set<TopicPartition> partitions) {
                    heard.add("lost " + partitions);
                }
            });
    private long producers;

    @BeforeEach
    void start() {
        coordinator.cluster = cluster;
    }

    @AfterEach
    void close() {
        try (cluster) {
            client.close();
        }
    }

    final void append(int partition, int records) {
        append(partition, records, new byte[1], List.of());
    }

    final void appendLost(int partition, int records) {
        append(partition, records, new byte[0], List.of(new RecordHeader("quorate.lost", new byte[0])));
    }

    private void append(int partition, int records, byte[] value, List<RecordHeader> headers) {
        RecordBatchBuilder batch = new RecordBatchBuilder(100);
        for (int i = 0; i < records; i++) {
            batch.append(5, null, value, headers);
        }
        cluster.append(partition, batch.buildView(++producers, 0, 0));
    }

    /** For example "1@5" for offset 5 of partition 1. */
    static String place(ConsumedRecord record) {
        return record.partition().partition() + "@" + record.offset();
    }

    /** Polls until it has this many records. Returns their places, by partition and then in the order of delivery. */
    static String read(Consumer consumer, int count) {
        List<ConsumedRecord> records = new ArrayList<>();
        while (records.size() < count) {
            records.addAll(consumer.poll(Duration.ofMinutes(1)));
        }
        records.sort(Comparator.comparing(ConsumedRecord::partition));
        return records.stream().map(ConsumerFixture::place).collect(Collectors.joining(" "));
    }

    /** Polls until the condition holds, and expects no record meanwhile. */
    static void idleUntil(Consumer consumer, BooleanSupplier condition) {
        while (!condition.getAsBoolean()) {
            assertEquals(List.of(), consumer.poll(MOMENT));
        }
    }

    static ConsumerConfig committingWhenRevoked(ConsumerConfig settings) {
        return settings.withListener(new PartitionListener() {
            @Override
            public void onRevoked(Consumer consumer, Set<TopicPartition> partitions) {
                ((GroupConsumer) consumer).commit();
            }
        });
    }
}
