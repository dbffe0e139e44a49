/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.live;

import io.quorate.client.Admin;
import io.quorate.client.LogRecord;
import io.quorate.client.Producer;
import io.quorate.client.ProducerConfig;
import io.quorate.client.QuorateClient;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/** Topics with thousands of partitions together, and ways to wait for all of them. */
final class ManyPartitions {
    private static final int PER_TOPIC = 1_000;
    private static final Duration LIMIT = Duration.ofMinutes(2);

    private final QuorateClient client;
    private final int count;
    private final List<Admin.TopicInfo> topics = new ArrayList<>();

    ManyPartitions(QuorateClient client, int count) {
        this.client = client;
        this.count = count;
    }

    void create() {
        for (int made = 0; made < count; made += PER_TOPIC) {
            topics.add(client.admin().createTopic("many-" + topics.size(), Math.min(PER_TOPIC, count - made), 3));
        }
    }

    void appendToEach(int recordBytes) {
        topics.forEach(
                topic -> appendToEach(client, topic.name(), topic.partitions().size(), recordBytes));
    }

    /** Appends one record to each partition, and waits until all are acknowledged. */
    static void appendToEach(QuorateClient client, String topic, int partitions, int recordBytes) {
        LogRecord record = LogRecord.of(new byte[recordBytes]);
        List<Producer> producers = IntStream.range(0, partitions)
                .mapToObj(partition -> client.producer(topic, ProducerConfig.DEFAULT.withPartition(partition)))
                .toList();
        try {
            producers.stream().map(producer -> producer.send(record)).toList().forEach(CompletableFuture::join);
        } finally {
            producers.forEach(Producer::close);
        }
    }

    /** Waits until every partition has met the condition. It asks for one topic at a time, which costs little. */
    void await(String what, Predicate<Admin.PartitionInfo> condition) {
        for (Admin.TopicInfo topic : topics) {
            poll(
                    10,
                    what + " in " + topic.name(),
                    () -> client.admin().describeTopic(topic.name()).partitions().stream()
                            .allMatch(condition));
        }
    }

    /** Waits until every replica on the node knows its leader, and knows that its whole log is committed. */
    void awaitServing(LiveCluster.Node node) {
        poll(
                2,
                "node " + node.id() + " serves all its replicas",
                () -> client.admin().describeCluster(node.clientAddress()).localGroups().stream()
                                .filter(group -> group.leaderId() != 0
                                        && group.commitIndex() > 0
                                        && group.commitIndex() == group.lastIndex())
                                .count()
                        >= count);
    }

    /** Asks rarely, because the answers are large and take processor time from the work that is measured. */
    private static void poll(int timesPerSecond, String what, Await.Condition condition) {
        Await.until(what, LIMIT, () -> {
            boolean holds = condition.holds();
            if (!holds) {
                new Pace(timesPerSecond).await(1);
            }
            return holds;
        });
    }
}
