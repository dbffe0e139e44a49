/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.benchmarks.peers;

import io.quorate.client.measure.Readers;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/** Appends records and times their acknowledgements. A record that fails ends the measurement. */
final class Load {
    static final int RECORD_BYTES = 1024;

    private static final int PATIENCE_SECONDS = 60;

    /** So many that the batches of 100 partitions are large, and every log is filled within seconds. */
    private static final int IN_FLIGHT_TO_FILL = 10_000;

    private final Contender.Writer writer;
    private final List<byte[]> cycle;
    private int next;
    private long appended;
    private volatile @Nullable Exception failure;

    /** Repeats one record of 1 KiB. */
    Load(Contender.Writer writer) {
        this(writer, List.of(new byte[RECORD_BYTES]));
        new Random(1).nextBytes(cycle.get(0));
    }

    /** Repeats these records in their order. */
    Load(Contender.Writer writer, List<byte[]> cycle) {
        this.writer = writer;
        this.cycle = cycle;
    }

    /** Appends until {@link #appended} is this number. */
    void fillTo(long records) throws InterruptedException {
        Semaphore window = new Semaphore(IN_FLIGHT_TO_FILL);
        while (appended < records) {
            await(window, 1);
            append(window::release);
        }
        await(window, IN_FLIGHT_TO_FILL);
    }

    /** Keeps this many records unacknowledged. The time includes the wait for the last acknowledgement. */
    double recordsPerSecond(int inFlight, Duration length) throws InterruptedException {
        Semaphore window = new Semaphore(inFlight);
        long start = System.nanoTime();
        long records = 0;
        do {
            await(window, 1);
            append(window::release);
            records++;
        } while (System.nanoTime() - start < length.toNanos());
        await(window, inFlight);
        return records * 1e9 / (System.nanoTime() - start);
    }

    /**
     * Keeps this many records unacknowledged or short of the slowest reader, and counts those of all readers. The
     * readers must follow the log, and have all of it.
     */
    double deliveredPerSecond(int inFlight, Duration length, Readers readers) throws InterruptedException {
        Semaphore window = new Semaphore(inFlight);
        long before = readers.delivered() / readers.count();
        long start = System.nanoTime();
        long records = 0;
        do {
            records++;
            await(window, 1);
            readers.awaitEach(before + records - inFlight);
            append(window::release);
        } while (System.nanoTime() - start < length.toNanos());
        await(window, inFlight);
        readers.awaitEach(before + records);
        return readers.count() * records * 1e9 / (System.nanoTime() - start);
    }

    /** Appends one record at a time, at least one. Returns the latencies in ascending order. */
    double[] latenciesMillis(Duration length) throws InterruptedException {
        Semaphore answered = new Semaphore(0);
        LongStream.Builder latencies = LongStream.builder();
        long start = System.nanoTime();
        do {
            long sent = System.nanoTime();
            append(answered::release);
            await(answered, 1);
            latencies.add(System.nanoTime() - sent);
        } while (System.nanoTime() - start < length.toNanos());
        return latencies.build().sorted().mapToDouble(nanos -> nanos / 1e6).toArray();
    }

    /**
     * Appends at a fixed rate. Each latency counts from the time at which the record was due, so a log that holds up its
     * writer gains nothing. Returns the latencies in ascending order.
     */
    double[] latenciesMillis(int perSecond, Duration length) throws InterruptedException {
        double[] latencies = new double[(int) Math.max(1, perSecond * length.toMillis() / 1_000)];
        Semaphore answered = new Semaphore(0);
        long start = System.nanoTime();
        for (int i = 0; i < latencies.length; i++) {
            int record = i;
            long due = start + TimeUnit.SECONDS.toNanos(i) / perSecond;
            while (due - System.nanoTime() > 0) {
                LockSupport.parkNanos(due - System.nanoTime());
            }
            append(() -> {
                latencies[record] = (System.nanoTime() - due) / 1e6;
                answered.release();
            });
        }
        await(answered, latencies.length);
        Arrays.sort(latencies);
        return latencies;
    }

    /** Counts the records of all measurements so far. */
    long appended() {
        return appended;
    }

    private void append(Runnable onAnswer) {
        appended++;
        byte[] record = cycle.get(next);
        next = (next + 1) % cycle.size();
        writer.append(record, failed -> {
            if (failed != null) {
                failure = failed;
            }
            onAnswer.run();
        });
    }

    private void await(Semaphore answered, int answers) throws InterruptedException {
        if (!answered.tryAcquire(answers, PATIENCE_SECONDS, TimeUnit.SECONDS)) {
            throw new IllegalStateException("no acknowledgement within " + PATIENCE_SECONDS + " s");
        }
        if (failure != null) {
            throw new IllegalStateException("a record failed", failure);
        }
    }
}
