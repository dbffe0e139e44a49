/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.apps;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.client.ReceivedRecord;
import io.quorate.kafka.clients.Count;
import io.quorate.kafka.clients.Driver;
import io.quorate.kafka.clients.Programs;
import io.quorate.testkit.TestCluster;
import io.quorate.testkit.TestClusterConfig;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("kafka-apps")
@DisplayName("A word count in Kafka Streams")
class StreamsTest {
    private static final String GROUP = "word-count";
    private static final int PARTITIONS = 3;

    /** Each line has each word once, so the count of every word must equal the number of lines. */
    private static final List<String> WORDS =
            List.of("the quick brown fox jumps over a lazy dog and runs far away".split(" "));

    @AutoClose
    private final TestCluster cluster =
            TestCluster.start(TestClusterConfig.ofNodes(3).withSetting("log.retention_check_interval_ms", "200"));

    @AutoClose
    private final KafkaProducer<String, String> producer = new JavaClients(cluster.kafkaAddress()).producer(Map.of());

    private final WatchedTopic lines = new WatchedTopic(cluster, "lines");
    private final WatchedTopic repartition = new WatchedTopic(cluster, GROUP + "-words-repartition");
    private final WatchedTopic counts = new WatchedTopic(cluster, "counts");
    private int sent;

    @Test
    @DisplayName(
            "counts each word once when its coordinator is killed, and after it has restored its state from the compacted changelog")
    void killed(@TempDir Path state, @TempDir Path classes) throws Exception {
        cluster.createTopic(lines.name(), PARTITIONS);
        cluster.createTopic(counts.name(), PARTITIONS);
        List<String> command = new ArrayList<>(Programs.compile("kafka-streams", "WordCount", classes));
        command.addAll(List.of(cluster.kafkaAddress(), state.toString()));
        try (Driver streams = Driver.inProcess(command)) {
            feed();
            streams.await("the first lines are counted", this::isIdle);

            repartition.killAmongRecords(lines.coordinatorOf(GROUP), streams, this::feed, this::isIdle);
            streams.await("all lines are counted", this::isIdle);
            assertEquals(Count.NONE, count());
            // Kafka's Admin remembers the dead leader. If it is closed amid a trim, it waits a minute for that node.
            streams.await("it has trimmed the repartition topic at the new leader", this::isTrimmed);

            new WatchedTopic(cluster, GROUP + "-words-changelog").compactNow(streams);
            streams.ask("restart");
            feed();
            streams.await("it has counted on after the restart", this::isIdle);
            streams.await("it has trimmed the repartition topic after the restart", this::isTrimmed);
            streams.finish();
            assertEquals(Count.NONE, count());
        }
    }

    private void feed() {
        IntStream.range(0, 60)
                .forEach(i -> producer.send(
                        new ProducerRecord<>(lines.name(), sent++ % PARTITIONS, null, String.join(" ", WORDS))));
    }

    /** Streams commits its input only after it has written the output. */
    private boolean isIdle() {
        producer.flush();
        return lines.isCommittedBy(GROUP) && repartition.isCommittedBy(GROUP);
    }

    private boolean isTrimmed() {
        return repartition.log().isEmpty();
    }

    /** A word whose last count is too low was lost, and one whose count is too high was doubled. Each step must add one. */
    private Count count() {
        Map<String, Integer> last = new HashMap<>();
        int reordered = 0;
        for (ReceivedRecord step : counts.log()) {
            String word = new String(step.key().orElseThrow(), UTF_8);
            int count = Integer.parseInt(new String(step.value(), UTF_8));
            reordered += count == last.getOrDefault(word, 0) + 1 ? 0 : 1;
            last.put(word, count);
        }
        int lost = 0;
        int doubled = 0;
        for (String word : WORDS) {
            lost += Math.max(0, sent - last.getOrDefault(word, 0));
            doubled += Math.max(0, last.getOrDefault(word, 0) - sent);
        }
        return new Count(lost, doubled, reordered);
    }
}
