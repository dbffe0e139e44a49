/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.live;

import io.quorate.client.Admin;
import io.quorate.client.LogRecord;
import io.quorate.client.Producer;
import io.quorate.client.ProducerConfig;
import io.quorate.client.QuorateClient;
import io.quorate.wire.Partitioner;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;

/** Topics with thousands of partitions together, and ways to wait for all of them. */
final class ManyPartitions {
    private static final String PREFIX = "many-";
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
            topics.add(client.admin().createTopic(PREFIX + topics.size(), Math.min(PER_TOPIC, count - made), 3));
        }
    }

    void appendToEach(int recordBytes) {
        topics.forEach(
                topic -> appendToEach(client, topic.name(), topic.partitions().size(), recordBytes));
    }

    /** Appends one record to each partition, and waits until all are acknowledged. */
    static void appendToEach(QuorateClient client, String topic, int partitions, int recordBytes) {
        // Random bytes, so that compression does not shrink them.
        byte[] value = new byte[recordBytes];
        new Random(1).nextBytes(value);
        Map<Integer, byte[]> keys = new TreeMap<>();
        for (int number = 0; keys.size() < partitions; number++) {
            byte[] key = Integer.toString(number).getBytes(StandardCharsets.UTF_8);
            keys.putIfAbsent(Partitioner.partition(key, partitions), key);
        }
        try (Producer producer = client.producer(topic, ProducerConfig.DEFAULT)) {
            keys.values().stream()
                    .map(key -> producer.send(LogRecord.of(key, value)))
                    .toList()
                    .forEach(CompletableFuture::join);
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

    /** Waits until every replica on the node was seen with a leader and with its whole log committed. */
    void awaitServing(LiveCluster.Node node) {
        Set<Long> serving = new TreeSet<>();
        poll(1, "node " + node.id() + " serves all its replicas", () -> {
            for (Admin.GroupInfo group :
                    client.admin().describeCluster(node.clientAddress()).localGroups()) {
                if (group.topic().startsWith(PREFIX)
                        && group.leaderId() != 0
                        && group.commitIndex() > 0
                        && group.commitIndex() == group.lastIndex()) {
                    serving.add(group.groupId());
                }
            }
            return serving.size() >= count;
        });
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
