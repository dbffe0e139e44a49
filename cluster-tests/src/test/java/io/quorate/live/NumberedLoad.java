/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.live;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.AppendResult;
import io.quorate.client.LogRecord;
import io.quorate.client.Producer;
import io.quorate.client.ProducerConfig;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import io.quorate.client.Reader;
import io.quorate.client.ReaderConfig;
import io.quorate.client.ReceivedRecord;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A producer that appends 0, 1, 2, … to one partition from a thread of its own until told to stop, and remembers where
 * each number was acknowledged. Afterwards the partition must hold exactly these numbers in this order.
 */
final class NumberedLoad implements AutoCloseable {
    private static final Duration DELIVERY_LIMIT = Duration.ofSeconds(60);
    private static final int VALUE_BYTES = 100;

    /** A test causes its next fault within this time after a step. */
    private static final long RUN_ON_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    private static final int RESTING_BURST = 50;
    private static final int RESTING_BURSTS_PER_SECOND = 10;

    private final QuorateClient client;
    private final String topic;
    private final int ratePerSecond;
    private final int burst;
    private final boolean rests;
    private final Producer producer;
    private final Thread thread;
    private final AtomicBoolean stopped = new AtomicBoolean();
    private final AtomicLong sent = new AtomicLong();
    private final AtomicLong acknowledged = new AtomicLong();
    private final ConcurrentHashMap<Long, Long> offsets = new ConcurrentHashMap<>();
    private final List<QuorateException> errors = new ArrayList<>();
    /** The time of the last acknowledgement. The client's thread writes it. */
    private final AtomicLong lastNanos = new AtomicLong(System.nanoTime());

    private final AtomicLong longestPauseNanos = new AtomicLong();

    /** The last time at which {@link #awaitProgress} has looked. */
    private volatile long awaitedNanos = System.nanoTime();

    /** Writes at full speed. */
    NumberedLoad(QuorateClient client, String topic, int partition) {
        this(client, topic, partition, 0);
    }

    /** @param ratePerSecond records per second, or 0 for full speed. After a pause the load catches up. */
    NumberedLoad(QuorateClient client, String topic, int partition, int ratePerSecond) {
        this(client, topic, partition, ratePerSecond, 1, false);
    }

    /** Writes 10,000 records a second, in bursts that leave the processors to the nodes that start meanwhile. */
    static NumberedLoad steady(QuorateClient client, String topic, int partition) {
        return new NumberedLoad(client, topic, partition, 10_000, 250, false);
    }

    /** Writes ten bursts a second. A cold node spends its time on appends, however few records they have. */
    static NumberedLoad inBursts(QuorateClient client, String topic, int partition, int ratePerSecond) {
        return new NumberedLoad(client, topic, partition, ratePerSecond, ratePerSecond / 10, false);
    }

    /**
     * Writes at full speed during each {@link #awaitProgress} and for a moment after it, so that a fault meets appends under way.
     * Otherwise it writes 500 records a second. So a long wait for a node adds few records, which the test has to read again.
     */
    static NumberedLoad inSteps(QuorateClient client, String topic, int partition) {
        return new NumberedLoad(client, topic, partition, 0, RESTING_BURST, true);
    }

    private NumberedLoad(
            QuorateClient client, String topic, int partition, int ratePerSecond, int burst, boolean rests) {
        this.rests = rests;
        this.burst = burst;
        this.client = client;
        this.topic = topic;
        this.ratePerSecond = ratePerSecond;
        ProducerConfig defaults = ProducerConfig.DEFAULT;
        this.producer = client.producer(
                topic,
                new ProducerConfig(
                                OptionalInt.of(partition),
                                defaults.linger(),
                                8 << 10,
                                256 << 10,
                                defaults.maxInflightBatches(),
                                DELIVERY_LIMIT)
                        .withStopAtFailure(false));
        this.thread = new Thread(this::produce, "numbered-load");
        thread.start();
    }

    private void produce() {
        Pace pace = new Pace(ratePerSecond);
        while (!stopped.get()) {
            long number = sent.getAndIncrement();
            pace.await(number - number % burst);
            if (rests && number % burst == 0 && System.nanoTime() - awaitedNanos > RUN_ON_NANOS) {
                new Pace(RESTING_BURSTS_PER_SECOND).await(1);
            }
            try {
                producer.send(
                        LogRecord.of(
                                ByteBuffer.allocate(VALUE_BYTES).putLong(number).array()),
                        (result, error) -> onCompletion(number, result, error));
            } catch (IllegalStateException closed) {
                // A test has failed and closes what it opened; its own message is the one that matters.
                return;
            }
        }
    }

    private void onCompletion(long number, AppendResult result, QuorateException error) {
        if (error == null) {
            offsets.put(number, result.offset());
            acknowledged.incrementAndGet();
            long now = System.nanoTime();
            long pause = now - lastNanos.getAndSet(now);
            longestPauseNanos.accumulateAndGet(pause, Math::max);
        } else {
            synchronized (errors) {
                errors.add(error);
            }
        }
    }

    long sent() {
        return sent.get();
    }

    long acknowledged() {
        return acknowledged.get();
    }

    /** Returns the longest time without an acknowledgement since the last call. */
    long longestPauseMillis() {
        return longestPauseNanos.getAndSet(0) / 1_000_000;
    }

    /** Waits for this number of further acknowledgements. */
    void awaitProgress(String when, long records) {
        long goal = acknowledged() + records;
        Await.until(records + " more records are acknowledged " + when, LiveCluster.FAILOVER_LIMIT, () -> {
            awaitedNanos = System.nanoTime();
            return acknowledged() >= goal;
        });
    }

    /** Stops sending, waits for all acknowledgements, and returns the number of records. */
    long finish() throws InterruptedException {
        stopped.set(true);
        thread.join();
        producer.flush();
        synchronized (errors) {
            assertEquals(List.of(), errors, "failed sends");
        }
        assertEquals(sent.get(), acknowledged(), "acknowledged records");
        return sent.get();
    }

    /** Reads the partition from its start: every number once, in order, where it was acknowledged. */
    void verify(int partition) {
        verify(partition, 0);
    }

    /** Verifies a partition that is trimmed below an offset, and that only this load has written. */
    void verify(int partition, long lowWatermark) {
        long expected = lowWatermark;
        try (Reader reader = client.reader(topic, partition, ReaderConfig.fromStart())) {
            while (!reader.isFinished()) {
                List<ReceivedRecord> records = reader.poll(Await.HANG);
                assertTrue(!records.isEmpty() || reader.isFinished(), "reading stopped at record " + expected);
                for (ReceivedRecord record : records) {
                    assertEquals(expected, ByteBuffer.wrap(record.value()).getLong(), "record at " + record.offset());
                    assertEquals(offsets.get(expected), record.offset(), "offset of record " + expected);
                    expected++;
                }
            }
        }
        assertEquals(sent.get(), expected, "records read");
    }

    @Override
    public void close() {
        stopped.set(true);
        producer.close(Duration.ofSeconds(1));
    }
}
