/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kubernetes;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.client.LogRecord;
import io.quorate.client.Producer;
import io.quorate.client.ProducerConfig;
import io.quorate.client.QuorateClient;
import io.quorate.client.Reader;
import io.quorate.client.ReaderConfig;
import io.quorate.kafka.clients.Count;
import io.quorate.kafka.clients.NumberedTopic;
import io.quorate.kafka.clients.Seen;
import io.quorate.live.Await;
import io.quorate.live.Pace;
import io.quorate.live.Pauses;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;

/** Appends a numbered record to each partition of a topic several times a second, until the JVM ends. Only the client retries. */
final class Writer {
    static final String TOPIC = "orders";
    static final int PARTITIONS = 6;

    /** The benchmark measures pauses, so it needs the finer steps. Ten rounds cost the nodes a third of a processor. */
    private static final int ROUNDS_PER_SECOND = Pauses.BOUNDED ? 10 : 5;

    private final QuorateClient client;
    private final AtomicInteger sent = new AtomicInteger();
    private final ConcurrentSkipListSet<Integer> unanswered = new ConcurrentSkipListSet<>();
    private final Queue<String> failures = new ConcurrentLinkedQueue<>();
    private final AtomicLong longestNanos = new AtomicLong();

    Writer(QuorateClient client) {
        this.client = client;
        Thread thread = new Thread(this::write, "writer");
        thread.setDaemon(true);
        thread.start();
    }

    private void write() {
        ProducerConfig patient = ProducerConfig.DEFAULT.withDeliveryTimeout(Release.PATIENCE);
        List<Producer> producers = IntStream.range(0, PARTITIONS)
                .mapToObj(partition -> client.producer(TOPIC, patient.withPartition(partition)))
                .toList();
        Pace pace = new Pace(ROUNDS_PER_SECOND);
        for (long round = 0; failures.isEmpty(); round++) {
            pace.await(round);
            producers.forEach(this::send);
        }
    }

    private void send(Producer producer) {
        int number = sent.get();
        unanswered.add(number);
        sent.incrementAndGet();
        long began = System.nanoTime();
        LogRecord record = LogRecord.of(
                Integer.toString(number).getBytes(UTF_8),
                NumberedTopic.valueOf(number).getBytes(UTF_8));
        producer.send(record, (result, error) -> {
            if (error != null) {
                failures.add(number + ": " + error);
            }
            longestNanos.accumulateAndGet(System.nanoTime() - began, Math::max);
            unanswered.remove(number);
        });
    }

    /** Waits until each partition has acknowledged a record that is sent from now on. Returns a number below which all are. */
    int awaitProgress() {
        int goal = sent.get() + PARTITIONS;
        Await.until(
                "the records below " + goal + " are acknowledged",
                Release.PATIENCE,
                () -> !failures.isEmpty() || (sent.get() >= goal && unanswered.lower(goal) == null));
        assertEquals(List.of(), List.copyOf(failures), "failed appends");
        return goal;
    }

    /** Returns the longest time that a record has waited for its acknowledgement, since the last call. */
    Duration longestPause() {
        return Duration.ofNanos(longestNanos.getAndSet(0));
    }

    /** Reads the whole topic, and compares it with the numbers below {@code acknowledged}. */
    Count count(int acknowledged) {
        List<Seen> records = new ArrayList<>();
        for (int partition = 0; partition < PARTITIONS; partition++) {
            try (Reader reader = client.reader(TOPIC, partition, ReaderConfig.fromStart())) {
                while (!reader.isFinished()) {
                    reader.poll(Duration.ofSeconds(10)).forEach(record -> records.add(Seen.of(record)));
                }
            }
        }
        return Count.of(acknowledged, records);
    }
}
