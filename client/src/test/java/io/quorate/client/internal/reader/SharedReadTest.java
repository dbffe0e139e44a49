/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.reader;

import static io.quorate.client.fake.FakeCluster.TOPIC;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.ClientConfig;
import io.quorate.client.ClientMetrics;
import io.quorate.client.QuorateClient;
import io.quorate.client.consumer.Checkpoint;
import io.quorate.client.consumer.ConsumedRecord;
import io.quorate.client.consumer.Consumer;
import io.quorate.client.consumer.ConsumerConfig;
import io.quorate.client.consumer.TopicPartition;
import io.quorate.client.fake.FakeCluster;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Tag("sockets")
@DisplayName("The reads of one client from one node")
@Timeout(60)
class SharedReadTest {
    private static final int BUDGET_BYTES = 4 << 20;
    private static final ConsumerConfig FROM_ZERO =
            ConsumerConfig.DEFAULT.withCheckpoints(partition -> Optional.of(new Checkpoint(partition, 0, 0)));

    private final LaneLogs logs = new LaneLogs();
    private final AtomicLong keptBytes = new AtomicLong();
    private final FakeCluster cluster = new FakeCluster(1, 1, id -> List.of(logs));
    private final QuorateClient client = QuorateClient.connect(
            ClientConfig.of(cluster.uri()).withReadBufferBytes(BUDGET_BYTES).withMetrics(new ClientMetrics() {
                @Override
                public void onRead(String topic, int partition, int records, long bytes, long lagRecords) {
                    keptBytes.addAndGet(bytes);
                }
            }));

    @AfterEach
    void close() {
        client.close();
        cluster.close();
    }

    private Consumer consumerOf(int partitions) {
        cluster.addPartitions(partitions - 1);
        return client.consumer(TOPIC, FROM_ZERO);
    }

    /** Reads so many records, and expects each partition in order from its start. */
    private static void read(Consumer consumer, int records) {
        Map<TopicPartition, Long> counts = new HashMap<>();
        int seen = 0;
        while (seen < records) {
            for (ConsumedRecord record : consumer.poll(Duration.ofMinutes(1))) {
                assertEquals(counts.merge(record.partition(), 1L, Long::sum) - 1, record.offset());
                seen++;
            }
        }
    }

    /** Lets all partitions get a record at once while the consumer is not polled. */
    private void wakeUp(Consumer consumer, int valueBytes) {
        while (!consumer.isCaughtUp() || !logs.allHaveCredit()) {
            consumer.poll(Duration.ofMillis(5));
        }
        logs.grow(1, valueBytes);
        while (consumer.progress().values().stream()
                .anyMatch(progress -> progress.lag().orElse(0) == 0)) {
            client.admin().describeTopic(TOPIC);
        }
    }

    @Test
    @DisplayName("share one stream for 1,000 partitions, and fetch a backlog beyond the budget only once")
    void thousandPartitions() {
        logs.grow(2, 8_000);

        read(consumerOf(1_000), 2_000);

        assertEquals(1, logs.streams.get());
        assertEquals(logs.sentBytes.get(), keptBytes.get());
    }

    @Test
    @DisplayName("stay within the budget when all idle partitions wake up at once, and miss nothing")
    void burst() {
        Consumer consumer = consumerOf(100);

        wakeUp(consumer, 100_000);

        assertTrue(keptBytes.get() <= BUDGET_BYTES, keptBytes + " bytes");
        read(consumer, 100);
    }

    @Test
    @DisplayName("serve a consumer although another one holds the whole budget, and one partition is stuck")
    void starvation() {
        logs.stuckPartition = 0;
        wakeUp(consumerOf(8), 1_000_000);

        read(client.consumer(TOPIC, FROM_ZERO), 7);
    }

    @Test
    @DisplayName("fetch nothing for a paused partition, whose lag is still known")
    void paused() {
        logs.grow(3, 10);
        TopicPartition only = new TopicPartition(TOPIC, 0);
        Consumer consumer = consumerOf(1);

        consumer.pause(Set.of(only));
        do {
            assertEquals(List.of(), consumer.poll(Duration.ofMillis(5)));
        } while (consumer.progress().get(only).lag().isEmpty());

        assertEquals(OptionalLong.of(3), consumer.progress().get(only).lag());
        assertEquals(0, logs.sentBytes.get());
    }
}
