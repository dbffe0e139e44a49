/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.apps;

import io.quorate.live.Await;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.jspecify.annotations.Nullable;

/** Makes Kafka's Java clients in this JVM, for the cluster at an address. Keys and values are text. */
record JavaClients(String address) {
    record Stored(
            String topic,
            int partition,
            long offset,
            long timestamp,
            String key,
            @Nullable String value) {}

    /** All that a consumer finds in a cluster. */
    record Content(Map<TopicPartition, Long> starts, Map<TopicPartition, Long> ends, List<Stored> records) {}

    Admin admin() {
        return Admin.create(config(Map.of()));
    }

    KafkaProducer<String, String> producer(Map<String, String> more) {
        return new KafkaProducer<>(config(more), new StringSerializer(), new StringSerializer());
    }

    KafkaConsumer<String, String> consumer(Map<String, String> more) {
        return new KafkaConsumer<>(config(more), new StringDeserializer(), new StringDeserializer());
    }

    /** Reads with {@code read_committed}. */
    Content content(List<TopicPartition> partitions) {
        try (KafkaConsumer<String, String> consumer = consumer(Map.of(
                "isolation.level", "read_committed", "auto.offset.reset", "earliest", "fetch.max.wait.ms", "50"))) {
            consumer.assign(partitions);
            Map<TopicPartition, Long> ends = consumer.endOffsets(partitions);
            List<Stored> records = new ArrayList<>();
            Await.until("a consumer has reached " + ends, Await.HANG, () -> {
                consumer.poll(Duration.ofMillis(50))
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

    /** Whether all transactions in these partitions have their markers. Kafka answers a commit before it writes those. */
    boolean isStable(List<TopicPartition> partitions) {
        try (KafkaConsumer<String, String> committed = consumer(Map.of("isolation.level", "read_committed"));
                KafkaConsumer<String, String> all = consumer(Map.of())) {
            return committed.endOffsets(partitions).equals(all.endOffsets(partitions));
        }
    }

    private Map<String, Object> config(Map<String, String> more) {
        Map<String, Object> config = new HashMap<>(more);
        config.put("bootstrap.servers", address);
        config.put("enable.metrics.push", "false");
        return config;
    }
}
