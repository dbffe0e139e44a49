/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.benchmarks.peers;

import io.quorate.client.measure.Readers;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntPredicate;
import java.util.function.LongConsumer;
import java.util.stream.DoubleStream;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/** Appends records and times their acknowledgements. A record that fails ends the measurement. */
public final class Load {
    public static final int RECORD_BYTES = 1024;

    private static final int PATIENCE_SECONDS = 60;

    /** So many that the batches of 100 partitions are large, and every log is filled within seconds. */
    private static final int IN_FLIGHT_TO_FILL = 10_000;

    private final Contender.Writer writer;
    private final List<byte[]> cycle;
    private int next;
    private long appended;
    private final AtomicLong acknowledged = new AtomicLong();
    private volatile @Nullable Exception failure;

    /** Repeats one record of 1 KiB. */
    public Load(Contender.Writer writer) {
        this(writer, List.of(new byte[RECORD_BYTES]));
        new Random(1).nextBytes(cycle.get(0));
    }

    /** Repeats these records in their order. */
    Load(Contender.Writer writer, List<byte[]> cycle) {
        this.writer = writer;
        this.cycle = cycle;
    }

    /** Appends until {@link #appended} is this number. */
    public void fillTo(long records) throws InterruptedException {
        Semaphore window = new Semaphore(IN_FLIGHT_TO_FILL);
        while (appended < records) {
            await(window, 1);
            append(window::release);
        }
        await(window, IN_FLIGHT_TO_FILL);
    }

    /** Keeps this many records unacknowledged. The time includes the wait for the last acknowledgement. */
    public double recordsPerSecond(int inFlight, Duration length) throws InterruptedException {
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
        return latenciesMillis(perSecond, sent -> sent < perSecond * length.toMillis() / 1_000);
    }

    /** As {@link #latenciesMillis(int, Duration)}, while the condition holds for the number of records so far. */
    double[] latenciesMillis(int perSecond, IntPredicate goesOn) throws InterruptedException {
        Waits waits = new Waits();
        Semaphore answered = new Semaphore(0);
        await(
                answered,
                pace(
                        perSecond,
                        goesOn,
                        due -> append(() -> {
                            waits.end(due);
                            answered.release();
                        })));
        return waits.take();
    }

    /**
     * As {@link #latenciesMillis(int, Duration)}, until a reader has each record.
     *
     * @param arrivals the reader gives it each record, by {@link Waits#endStamped}
     */
    double[] deliveryMillis(int perSecond, Duration length, Readers reader, Waits arrivals)
            throws InterruptedException {
        Semaphore answered = new Semaphore(0);
        long before = reader.delivered();
        int records = pace(
                perSecond,
                sent -> sent < perSecond * length.toMillis() / 1_000,
                due -> append(ByteBuffer.wrap(nextRecord().clone()).putLong(due).array(), answered::release));
        await(answered, records);
        reader.awaitEach(before + records);
        double[] waits = arrivals.take();
        if (waits.length != records) {
            throw new IllegalStateException("the reader got " + waits.length + " records of " + records);
        }
        return waits;
    }

    /** Sends at least one record, each with the {@code nanoTime} at which it is due. Returns their number. */
    private static int pace(int perSecond, IntPredicate goesOn, LongConsumer send) {
        long start = System.nanoTime();
        int sent = 0;
        do {
            long due = start + TimeUnit.SECONDS.toNanos(sent++) / perSecond;
            while (due - System.nanoTime() > 0) {
                LockSupport.parkNanos(due - System.nanoTime());
            }
            send.accept(due);
        } while (goesOn.test(sent));
        return sent;
    }

    /** Keeps this many records unacknowledged. Returns the latencies in ascending order. */
    double[] windowLatenciesMillis(int inFlight, Duration length) throws InterruptedException {
        Waits waits = new Waits();
        Semaphore window = new Semaphore(inFlight);
        long start = System.nanoTime();
        do {
            await(window, 1);
            long sent = System.nanoTime();
            append(() -> {
                waits.end(sent);
                window.release();
            });
        } while (System.nanoTime() - start < length.toNanos());
        await(window, inFlight);
        return waits.take();
    }

    /** Collects waits that end on any thread. */
    static final class Waits {
        private DoubleStream.Builder millis = DoubleStream.builder();

        synchronized void end(long startNanos) {
            millis.add((System.nanoTime() - startNanos) / 1e6);
        }

        /** For a record of {@link #deliveryMillis}, which begins with the time at which it was due. */
        void endStamped(byte[] record) {
            end(ByteBuffer.wrap(record).getLong());
        }

        /** Returns the waits since the last call, in ascending order. */
        synchronized double[] take() {
            double[] ascending = millis.build().sorted().toArray();
            millis = DoubleStream.builder();
            return ascending;
        }
    }

    /** Counts the records of all measurements so far. */
    public long appended() {
        return appended;
    }

    /** Any thread. */
    long acknowledged() {
        return acknowledged.get();
    }

    private byte[] nextRecord() {
        byte[] record = cycle.get(next);
        next = (next + 1) % cycle.size();
        return record;
    }

    private void append(Runnable onAnswer) {
        append(nextRecord(), onAnswer);
    }

    private void append(byte[] record, Runnable onAnswer) {
        appended++;
        writer.append(record, failed -> {
            if (failed != null) {
                failure = failed;
            }
            acknowledged.incrementAndGet();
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
