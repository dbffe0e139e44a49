/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.bench;

import io.quorate.client.AppendResult;
import io.quorate.client.QuorateException;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.HdrHistogram.Histogram;
import org.jspecify.annotations.Nullable;

/**
 * The measurements of one run. Latency counts from the time at which a record was due to its acknowledgement. So a
 * stall counts for every record that it delayed.
 *
 * <p>Records that were due during the warm-up are noted, but not measured. Thread-safe.
 */
final class Measurement {
    private static final long HIGHEST_MICROS = 120_000_000L;
    private static final int SIGNIFICANT_DIGITS = 3;

    private final @Nullable AckBook book;
    private final Histogram latencyMicros = new Histogram(HIGHEST_MICROS, SIGNIFICANT_DIGITS);
    private final Map<String, Long> failures = new TreeMap<>();
    private long measureFromNanos;
    private long measured;
    private long acknowledged;
    private long failed;
    private long lastAckNanos;
    private long longestPauseNanos;
    private @Nullable QuorateException firstError;

    /** @param book null if the places of the records are not needed */
    Measurement(@Nullable AckBook book) {
        this.book = book;
    }

    /**
     * Measures all records that are due from this time on.
     *
     * @param nanos of {@link System#nanoTime}
     */
    synchronized void measureFrom(long nanos) {
        measureFromNanos = nanos;
        lastAckNanos = nanos;
    }

    synchronized void onAck(long sequence, long dueNanos, long nowNanos, AppendResult result) {
        acknowledged++;
        if (book != null) {
            book.put(sequence, result.partition(), result.offset());
        }
        if (dueNanos - measureFromNanos < 0) {
            return;
        }
        measured++;
        longestPauseNanos = Math.max(longestPauseNanos, nowNanos - lastAckNanos);
        lastAckNanos = nowNanos;
        latencyMicros.recordValue(Math.min(HIGHEST_MICROS, Math.max(0, (nowNanos - dueNanos) / 1_000)));
    }

    synchronized void onFailure(QuorateException error) {
        failed++;
        failures.merge(error.reason() + " (" + error.outcome().name().toLowerCase(Locale.ROOT) + ")", 1L, Long::sum);
        firstError = firstError == null ? error : firstError;
    }

    /** The number of acknowledged records, including those of the warm-up. */
    synchronized long acknowledged() {
        return acknowledged;
    }

    synchronized long measured() {
        return measured;
    }

    synchronized long failed() {
        return failed;
    }

    synchronized Optional<QuorateException> firstError() {
        return Optional.ofNullable(firstError);
    }

    /** Whether every further record would get the first error too. */
    synchronized boolean hasLastingError() {
        return firstError != null && !firstError.isTransient();
    }

    /** Failed records by reason and outcome. */
    synchronized Map<String, Long> failures() {
        return new TreeMap<>(failures);
    }

    /** The time from the end of the warm-up to the last acknowledgement. */
    synchronized long elapsedNanos() {
        return lastAckNanos - measureFromNanos;
    }

    synchronized long nanosSinceWarmUp(long nowNanos) {
        return nowNanos - measureFromNanos;
    }

    synchronized long longestPauseNanos() {
        return longestPauseNanos;
    }

    synchronized Histogram latencyMicros() {
        return latencyMicros.copy();
    }

    synchronized String progress(long nowNanos) {
        double seconds = (nowNanos - measureFromNanos) / 1e9;
        if (seconds <= 0) {
            return String.format(Locale.ROOT, "warming up · acknowledged %,d", acknowledged);
        }
        return String.format(
                Locale.ROOT,
                "%.1f s · acknowledged %,d · %,.0f records/s · p99 %.1f ms · failed %,d",
                seconds,
                measured,
                measured / seconds,
                latencyMicros.getValueAtPercentile(99) / 1e3,
                failed);
    }
}
