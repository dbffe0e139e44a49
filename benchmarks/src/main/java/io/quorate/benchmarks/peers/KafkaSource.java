/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.benchmarks.peers;

import io.quorate.client.measure.Source;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteBufferDeserializer;

/**
 * Kafka's consumer as a reader of a benchmark. One that discards neither checks nor copies the records, but it still
 * finds each of them in its batch.
 */
final class KafkaSource implements Source {
    private static final Duration WAIT = Duration.ofSeconds(1);

    private final KafkaConsumer<Object, Object> consumer;
    private final boolean follows;
    private final boolean hasHoles;
    private final Map<TopicPartition, Long> ends;
    private final long[] nextOffsets;

    /** The offsets that the present pass from the start has yet to read. */
    private long left;

    private long passes;

    KafkaSource(
            Map<String, Object> common,
            String topic,
            int partitions,
            boolean follows,
            boolean discards,
            boolean hasHoles,
            IsolationLevel isolation) {
        Class<?> deserializer = discards ? ByteBufferDeserializer.class : ByteArrayDeserializer.class;
        Map<String, Object> settings = new TreeMap<>(Map.of(
                "key.deserializer",
                deserializer,
                "value.deserializer",
                deserializer,
                "check.crcs",
                !discards,
                "isolation.level",
                isolation.toString(),
                // With the default, the fetch at the end of a pass would hold up the next pass for half a second.
                "fetch.max.wait.ms",
                follows ? 500 : 5));
        settings.putAll(common);
        this.consumer = new KafkaConsumer<>(settings);
        List<TopicPartition> all = IntStream.range(0, partitions)
                .mapToObj(partition -> new TopicPartition(topic, partition))
                .toList();
        this.follows = follows;
        this.hasHoles = hasHoles;
        this.nextOffsets = new long[partitions];
        consumer.assign(all);
        this.ends = consumer.endOffsets(all);
        seek();
    }

    private void seek() {
        ends.forEach((partition, end) -> {
            nextOffsets[partition.partition()] = follows ? end : 0;
            consumer.seek(partition, nextOffsets[partition.partition()]);
            left += end;
        });
    }

    @Override
    public long poll() {
        long records = 0;
        for (ConsumerRecord<Object, Object> record : consumer.poll(WAIT)) {
            long skipped = record.offset() - nextOffsets[record.partition()];
            if (skipped < 0 || (skipped > 0 && !hasHoles)) {
                throw new IllegalStateException("partition " + record.partition() + " leapt to " + record.offset());
            }
            nextOffsets[record.partition()] += skipped + 1;
            left -= skipped + 1;
            records++;
        }
        if (!follows && left == 0) {
            passes++;
            seek();
        }
        return records;
    }

    /** Reads to the end, and returns the number of records. */
    long countPass() {
        long records = 0;
        for (long pass = passes; passes == pass; ) {
            records += poll();
        }
        return records;
    }

    @Override
    public void close() {
        consumer.close();
    }
}
