/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.benchmarks.peers;

import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Consumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.jspecify.annotations.Nullable;

/** Transactional producers, each on a thread. One append is one transaction, which writes the record to each partition. */
final class Committers implements Contender.Writer, AutoCloseable {
    private final List<KafkaProducer<byte[], byte[]>> all;
    private final Queue<KafkaProducer<byte[], byte[]>> idle;
    private final ExecutorService threads;
    private final String topic;
    private final int partitions;

    Committers(List<KafkaProducer<byte[], byte[]>> producers, String topic, int partitions) {
        this.all = producers;
        this.idle = new ConcurrentLinkedQueue<>(producers);
        this.threads = Executors.newFixedThreadPool(producers.size());
        this.topic = topic;
        this.partitions = partitions;
    }

    @Override
    public void append(byte[] record, Consumer<@Nullable Exception> done) {
        threads.execute(() -> done.accept(commit(record)));
    }

    private @Nullable Exception commit(byte[] record) {
        KafkaProducer<byte[], byte[]> producer = idle.remove();
        try {
            producer.beginTransaction();
            for (int partition = 0; partition < partitions; partition++) {
                producer.send(new ProducerRecord<>(topic, partition, null, record));
            }
            producer.commitTransaction();
            return null;
        } catch (RuntimeException failure) {
            return failure;
        } finally {
            idle.add(producer);
        }
    }

    @Override
    public void close() {
        threads.shutdownNow();
        all.forEach(producer -> producer.close(Duration.ZERO));
    }
}
