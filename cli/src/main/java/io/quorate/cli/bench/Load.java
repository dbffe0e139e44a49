/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.bench;

import static java.util.Objects.requireNonNull;

import io.quorate.cli.base.Progress;
import io.quorate.client.LogRecord;
import io.quorate.client.Producer;
import io.quorate.client.QuorateException;
import io.quorate.client.measure.Readers;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * Sends the records of a run from one thread.
 *
 * <p>Closed loop: at any time, {@code inFlight} records are unacknowledged. A record is due when it is sent. Open loop:
 * record i is due {@code i / rate} seconds after the start, no matter how slow the cluster is.
 *
 * <p>The closed loop also stays at most {@code inFlight} records ahead of the slowest reader. Otherwise the readers
 * would fall behind, and the run would measure reads from the disk.
 *
 * @param rate     records per second; 0: closed loop
 * @param inFlight of the closed loop
 * @param records  number of measured records, without those of the warm-up; 0: no limit
 * @param runNanos duration after the warm-up; ignored if {@code records} is given
 * @param keyed    whether each record has a key of its own
 */
record Load(double rate, int inFlight, long records, long runNanos, long warmupNanos, boolean keyed) {
    private static final long PROGRESS_NANOS = 50_000_000L;

    /**
     * Returns when everything is acknowledged and delivered to the readers, or has failed.
     *
     * @param onMeasure runs when the warm-up is over
     */
    void run(
            Producer producer,
            BenchRecord form,
            Measurement measurement,
            Readers readers,
            Progress progress,
            Runnable onMeasure)
            throws InterruptedException {
        // The open loop takes no slots and only releases them: its queue are the records in flight, which the producer
        // bounds.
        Semaphore slots = new Semaphore(rate > 0 ? 0 : inFlight);
        long start = System.nanoTime();
        long measureStart = start + warmupNanos;
        measurement.measureFrom(measureStart);
        boolean warm = false;
        long measuredRecords = 0;
        for (long sequence = 0; ; sequence++) {
            if (rate <= 0 && readers.count() > 0) {
                readers.awaitEach(sequence + 1 - inFlight - measurement.failed());
            }
            long due = awaitTurn(sequence, start, slots, progress);
            if (!warm && due - measureStart >= 0) {
                warm = true;
                onMeasure.run();
            }
            if (warm && isOver(measuredRecords, due - measureStart)) {
                break;
            }
            measuredRecords += warm ? 1 : 0;
            send(producer, form, measurement, slots, sequence, due);
            if (measurement.hasLastingError()) {
                break;
            }
        }
        producer.flush();
        readers.awaitEach(measurement.acknowledged());
    }

    private void send(
            Producer producer, BenchRecord form, Measurement measurement, Semaphore slots, long sequence, long due) {
        Producer.Callback callback = (result, error) -> {
            if (error == null) {
                measurement.onAck(sequence, due, System.nanoTime(), requireNonNull(result));
            } else {
                measurement.onFailure(error);
            }
            slots.release();
        };
        try {
            producer.send(record(form, sequence), callback);
        } catch (QuorateException refused) {
            callback.onCompletion(null, refused);
        }
    }

    boolean isOver(long measuredRecords, long nanosSinceWarmUp) {
        return records > 0 ? measuredRecords >= records : nanosSinceWarmUp >= runNanos;
    }

    LogRecord record(BenchRecord form, long sequence) {
        byte[] value = form.encode(sequence);
        return keyed
                ? LogRecord.of(Long.toString(sequence).getBytes(StandardCharsets.US_ASCII), value)
                : LogRecord.of(value);
    }

    /** Waits until the record may be sent, and returns the time at which it was due. */
    private long awaitTurn(long sequence, long start, Semaphore slots, Progress progress) throws InterruptedException {
        while (rate <= 0 && !slots.tryAcquire(PROGRESS_NANOS, TimeUnit.NANOSECONDS)) {
            progress.tick();
        }
        return awaitDue(sequence, start, progress);
    }

    /** Waits until the record is due, and returns that time. In the closed loop it is due now. */
    long awaitDue(long sequence, long start, Progress progress) {
        progress.tick();
        if (rate <= 0) {
            return System.nanoTime();
        }
        long due = start + (long) (sequence * 1e9 / rate);
        long wait = due - System.nanoTime();
        while (wait > 0) {
            LockSupport.parkNanos(Math.min(wait, PROGRESS_NANOS));
            progress.tick();
            wait = due - System.nanoTime();
        }
        return due;
    }
}
