/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.measure;

import io.quorate.client.QuorateException;
import io.quorate.client.internal.net.Durations;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Runs the readers of a benchmark, each on a thread of its own, and counts their records. */
public final class Readers implements AutoCloseable {
    private final List<Source> sources = new ArrayList<>();
    private final List<Thread> threads = new ArrayList<>();
    private final long[] received;
    private final long patienceMillis;
    private @Nullable RuntimeException failure;
    private volatile boolean closed;

    /** The records of the reader that has the fewest. A writer looks at it for each record, so it needs no lock. */
    private volatile long fewest;

    private Readers(int count, Duration patience) {
        this.received = new long[count];
        this.patienceMillis = Durations.millis(patience);
        this.fewest = count == 0 ? Long.MAX_VALUE : 0;
    }

    /**
     * Opens the readers one after another, and starts them.
     *
     * @param count    with 0, nobody ever waits for the readers
     * @param patience how long {@link #awaitEach} waits for the next record of the slowest reader
     */
    public static Readers start(int count, Supplier<Source> open, Duration patience) {
        Readers readers = new Readers(count, patience);
        try {
            while (readers.sources.size() < count) {
                readers.sources.add(open.get());
            }
        } catch (RuntimeException failure) {
            readers.close();
            throw failure;
        }
        for (int i = 0; i < count; i++) {
            int number = i;
            Thread thread = new Thread(() -> readers.read(number), "quorate-bench-reader-" + number);
            thread.setDaemon(true);
            readers.threads.add(thread);
            thread.start();
        }
        return readers;
    }

    private void read(int number) {
        Source source = sources.get(number);
        try {
            while (!closed) {
                onRecords(number, source.poll());
            }
        } catch (InterruptedException closing) {
            Thread.currentThread().interrupt();
        } catch (RuntimeException e) {
            onFailure(e);
        }
    }

    private synchronized void onRecords(int number, long records) {
        received[number] += records;
        long least = Long.MAX_VALUE;
        for (long count : received) {
            least = Math.min(least, count);
        }
        if (least > fewest) {
            fewest = least;
            notifyAll();
        }
    }

    private synchronized void onFailure(RuntimeException e) {
        if (!closed && failure == null) {
            failure = e;
            notifyAll();
        }
    }

    public int count() {
        return received.length;
    }

    /** The records of all readers together. Throws the failure of a reader, if one has failed. */
    public synchronized long delivered() {
        throwIfFailed();
        long sum = 0;
        for (long count : received) {
            sum += count;
        }
        return sum;
    }

    /** Waits until every reader has this many records. Throws the failure of a reader, if one fails first. */
    public void awaitEach(long records) throws InterruptedException {
        while (fewest < records) {
            awaitMoreThan(Math.min(fewest, records - 1));
        }
    }

    private synchronized void awaitMoreThan(long records) throws InterruptedException {
        long start = System.nanoTime();
        while (fewest <= records) {
            throwIfFailed();
            long leftMillis = patienceMillis - TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - start);
            if (leftMillis <= 0) {
                throw new QuorateException(
                        "DEADLINE_EXCEEDED",
                        "a reader has got no record for " + patienceMillis + " ms, after its first " + records,
                        true,
                        QuorateException.Outcome.NOT_APPLIED,
                        null);
            }
            wait(leftMillis);
        }
    }

    private void throwIfFailed() {
        if (failure != null) {
            throw failure;
        }
    }

    /** Stops the readers and closes them. */
    @Override
    public void close() {
        closed = true;
        threads.forEach(Thread::interrupt);
        // A source is for one thread at a time, so an interrupt must not end this wait.
        boolean interrupted = false;
        for (Thread thread : threads) {
            while (thread.isAlive()) {
                try {
                    thread.join();
                } catch (InterruptedException e) {
                    interrupted = true;
                }
            }
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
        sources.forEach(Source::close);
    }
}
