/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.live;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.ClientConfig;
import io.quorate.client.LogRecord;
import io.quorate.client.Producer;
import io.quorate.client.ProducerConfig;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import io.quorate.client.QuorateException.Kind;
import io.quorate.client.ReaderConfig.Position;
import io.quorate.client.TopicOptions;
import io.quorate.client.consumer.ConsumedRecord;
import io.quorate.client.consumer.Consumer;
import io.quorate.client.consumer.ConsumerConfig;
import io.quorate.client.consumer.Gap;
import io.quorate.client.consumer.GroupConsumer;
import io.quorate.client.consumer.TopicPartition;
import io.quorate.testkit.TestCluster;
import io.quorate.testkit.WithQuorate;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** {@code -Dconsumers.partitions=1000} runs the first test with that many partitions. */
@Tag("sockets")
@DisplayName("On three real nodes")
@Timeout(300)
@WithQuorate(nodes = 3)
class ConsumersLiveTest {
    private static final int PARTITIONS = Integer.getInteger("consumers.partitions", 6);
    private static final Duration MOMENT = Duration.ofMillis(5);

    private final TestCluster cluster;
    private final QuorateClient client;
    private final List<Gap> gaps = new ArrayList<>();
    private final ConsumerConfig config =
            ConsumerConfig.DEFAULT.withGapHandler(gaps::add).withCommitInterval(Duration.ofDays(1));
    private final Map<TopicPartition, Long> nextOffsets = new HashMap<>();

    ConsumersLiveTest(TestCluster cluster, QuorateClient client) {
        this.cluster = cluster;
        this.client = client;
    }

    private void write(String topic, int records) {
        try (Producer producer = client.producer(topic, ProducerConfig.DEFAULT)) {
            for (int i = 0; i < records; i++) {
                producer.send(LogRecord.of(Integer.toString(i).getBytes(UTF_8), new byte[200]));
            }
        }
    }

    /** Polls each consumer once, and expects every record exactly once over all of them. Returns their number. */
    private int poll(Consumer... consumers) {
        int count = 0;
        for (Consumer consumer : consumers) {
            for (ConsumedRecord record : consumer.poll(MOMENT)) {
                assertEquals(nextOffsets.merge(record.partition(), 1L, Long::sum) - 1, record.offset());
                count++;
            }
        }
        return count;
    }

    private void read(int records, Consumer... consumers) {
        int count = 0;
        while (count < records) {
            count += poll(consumers);
        }
        assertEquals(records, count);
    }

    @Test
    @DisplayName("a consumer of two topics gets every record once and in order, through the death of a leader")
    void leaderDies() {
        cluster.createTopic("wide", PARTITIONS);
        cluster.createTopic("narrow", 1);
        write("wide", 20 * PARTITIONS);
        write("narrow", 5);
        try (QuorateClient frugal =
                        QuorateClient.connect(ClientConfig.of(cluster.uri()).withReadBufferBytes(2 << 20));
                Consumer consumer = frugal.consumer(List.of("wide", "narrow"), config)) {
            read(20 * PARTITIONS + 5, consumer);

            cluster.leader("wide", 0).kill();
            write("wide", 20 * PARTITIONS);

            read(20 * PARTITIONS, consumer);
        }
    }

    @ParameterizedTest(name = "in a group: {0}")
    @ValueSource(booleans = {false, true})
    @DisplayName("a consumer is told of trimmed records and of a recreated topic, and reads added partitions")
    void topicChanges(boolean inGroup) {
        String topic = "changing-" + inGroup;
        TopicPartition first = new TopicPartition(topic, 0);
        cluster.createTopic(topic, 1);
        write(topic, 5);
        try (Consumer consumer = inGroup ? client.consumer(topic, topic, config) : client.consumer(topic, config)) {
            read(5, consumer);
            client.admin().trim(topic, 0, 3);
            consumer.seek(first, Position.offset(1));
            nextOffsets.put(first, 3L);
            read(2, consumer);

            client.admin().deleteTopic(topic);
            cluster.createTopic(topic, 1);
            nextOffsets.clear();
            write(topic, 1);
            read(1, consumer);

            client.admin().alterTopic(topic, 2, TopicOptions.NONE);
            write(topic, 20);
            read(20, consumer);

            assertEquals(List.of(new Gap.Trimmed(first, 1, 3), new Gap.Recreated(first, 5)), gaps);
            assertEquals(2, nextOffsets.size());
        }
    }

    @Test
    @DisplayName("members repeat nothing while they join and leave, and while their coordinator dies")
    void members() {
        cluster.createTopic("shared", 4);
        write("shared", 40);
        try (GroupConsumer first = client.consumer("pool", "shared", config)) {
            read(40, first);
            long firstGeneration = first.generation();
            try (GroupConsumer second = client.consumer("pool", "shared", config)) {
                while (second.assignment().size() < 2) {
                    poll(first, second);
                }
                first.assignment()
                        .forEach(kept -> assertTrue(first.fencingToken(kept).orElseThrow() <= firstGeneration));
                second.assignment()
                        .forEach(moved -> assertTrue(second.fencingToken(moved).orElseThrow() > firstGeneration));

                cluster.node(client.groups().describe("pool").summary().coordinatorId())
                        .kill();
                write("shared", 40);
                read(40, first, second);
                second.commit();
            }
            write("shared", 40);
            read(40, first);
        }
    }

    @Test
    @DisplayName("the heir of a static member goes on where that one was, without waiting for its session")
    void heir() {
        ConsumerConfig named = config.withInstanceId("worker-1").withSessionTimeout(Duration.ofMinutes(30));
        cluster.createTopic("inherited", 1);
        write("inherited", 3);
        try (GroupConsumer old = client.consumer("static", "inherited", named)) {
            read(3, old);
            try (GroupConsumer heir = client.consumer("static", "inherited", named)) {
                assertEquals(
                        Kind.MEMBER_FENCED,
                        assertThrows(QuorateException.class, () -> read(1, old)).kind());
                write("inherited", 2);
                read(2, heir);
            }
        }
    }
}
