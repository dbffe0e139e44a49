/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.consumer;

import static java.util.Objects.requireNonNull;

/** Names one partition of a topic. Partitions count from 0. */
public record TopicPartition(String topic, int partition) implements Comparable<TopicPartition> {
    public TopicPartition {
        requireNonNull(topic, "topic");
        if (partition < 0) {
            throw new IllegalArgumentException("partition is " + partition + "; partitions count from 0");
        }
    }

    @Override
    public int compareTo(TopicPartition other) {
        int byTopic = topic.compareTo(other.topic);
        return byTopic != 0 ? byTopic : Integer.compare(partition, other.partition);
    }

    /** For example {@code orders/3}. */
    @Override
    public String toString() {
        return topic + "/" + partition;
    }
}
