/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.transaction;

import io.quorate.client.QuorateException;
import io.quorate.client.internal.producer.BatchingProducer;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.ObjIntConsumer;

/**
 * The producers of one transactional id, one for each topic. They keep their sessions from one transaction to the next.
 * Thread-safe.
 */
public final class TopicProducers {
    private final Function<String, BatchingProducer> opener;
    private final ObjIntConsumer<String> partitionCheck;
    private final Map<String, BatchingProducer> open = new ConcurrentHashMap<>();

    /** @param partitionCheck asks the cluster, and throws unless a topic has a partition */
    public TopicProducers(Function<String, BatchingProducer> opener, ObjIntConsumer<String> partitionCheck) {
        this.opener = opener;
        this.partitionCheck = partitionCheck;
    }

    BatchingProducer of(String topic) {
        return open.computeIfAbsent(topic, opener);
    }

    BatchingProducer of(String topic, int partition) {
        if (partition < 0) {
            throw new IllegalArgumentException("partition is " + partition + "; partitions are counted from 0");
        }
        BatchingProducer producer = of(topic);
        if (partition >= producer.partitions()) {
            partitionCheck.accept(topic, partition);
        }
        return producer;
    }

    /** Drops all records without a result. A failed record leaves a gap in the sequences, so no producer can go on. */
    void closeAll() {
        for (BatchingProducer producer : open.values()) {
            open.values().remove(producer);
            try {
                producer.close(Duration.ZERO);
            } catch (QuorateException unacknowledged) {
                // Their transaction is aborted, and their futures have failed.
            }
        }
    }
}
