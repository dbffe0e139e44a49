/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.testkit.history;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import io.quorate.client.ReadConsistency;
import io.quorate.client.ReaderConfig;
import io.quorate.client.TopicReader;
import io.quorate.client.consumer.Consumer;
import io.quorate.client.consumer.ConsumerConfig;
import io.quorate.client.consumer.TopicPartition;
import io.quorate.testkit.TestNode;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;

/** New clients that know one node read a whole topic. They must reach the end of each partition, or fail. */
final class WholeReads {
    private static final Duration POLL = Duration.ofMillis(20);

    private WholeReads() {}

    /** @param token the session of the writer */
    static void check(TestNode entrance, String token, String topic, Map<TopicPartition, Long> ends) {
        Map<Integer, Long> expected = new TreeMap<>();
        ends.forEach((partition, end) -> {
            if (partition.topic().equals(topic)) {
                expected.put(partition.partition(), end);
            }
        });
        for (ReadConsistency level :
                List.of(ReadConsistency.LEADER, ReadConsistency.SESSION, ReadConsistency.BOUNDED)) {
            check(entrance, token, expected, level + " reader", client -> read(client, topic, level));
            check(entrance, token, expected, level + " consumer", client -> consume(client, topic, level));
        }
    }

    private static void check(
            TestNode entrance,
            String token,
            Map<Integer, Long> expected,
            String who,
            Function<QuorateClient, Map<Integer, Long>> read) {
        try (QuorateClient client = QuorateClient.connect(entrance.address())) {
            client.session().merge(token);
            assertEquals(expected, read.apply(client), "the positions at which a " + who + " has ended");
        } catch (QuorateException e) {
            if (!e.isTransient()) {
                throw e;
            }
        }
    }

    private static Map<Integer, Long> read(QuorateClient client, String topic, ReadConsistency level) {
        try (TopicReader reader = client.reader(topic, ReaderConfig.fromStart().with(level))) {
            while (!reader.isFinished()) {
                reader.poll(POLL);
            }
            return reader.positions();
        }
    }

    private static Map<Integer, Long> consume(QuorateClient client, String topic, ReadConsistency level) {
        try (Consumer consumer = client.consumer(topic, ConsumerConfig.DEFAULT.withConsistency(level))) {
            while (!consumer.isCaughtUp()) {
                consumer.poll(POLL);
            }
            Map<Integer, Long> positions = new TreeMap<>();
            consumer.progress()
                    .forEach((partition, at) ->
                            positions.put(partition.partition(), at.position().orElseThrow()));
            return positions;
        }
    }
}
