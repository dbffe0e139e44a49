/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.live;

import static org.junit.jupiter.api.Assertions.fail;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;

/** Waits for another process. It always waits for a condition, never for a fixed time. */
public final class Await {
    /** Factor for all time limits, those of the nodes included. Use {@code -Dlive.patience=5} on a busy machine. */
    static final int PATIENCE = Integer.getInteger("live.patience", 1);

    /** No step takes this long, even on a busy machine, unless it hangs. */
    public static final Duration HANG = Duration.ofMinutes(1);

    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(20);
    private static final long COSTLY_POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(250);
    private static final long SLOW_POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(700);

    /** A condition. An exception means that it does not hold yet. */
    public interface Condition {
        boolean holds() throws Exception;
    }

    private Await() {}

    /**
     * The time after which a wait fails. A test can ask for more than {@link #HANG}, but not for less: a bound on a pause
     * belongs in virtual time, or in {@link Pauses}.
     */
    static Duration deadline(Duration limit) {
        return (limit.compareTo(HANG) > 0 ? limit : HANG).multipliedBy(PATIENCE);
    }

    /** Waits for the condition. At the {@link #deadline} it fails with the description, the last exception and the nodes' logs. */
    public static void until(String what, Duration limit, Condition condition) {
        poll(what, limit, POLL_NANOS, condition);
    }

    /** As {@link #until}, for a condition that is costly to check. */
    public static void slowly(String what, Duration limit, Condition condition) {
        poll(what, limit, SLOW_POLL_NANOS, condition);
    }

    private static void poll(String what, Duration limit, long pauseNanos, Condition condition) {
        Exception last = null;
        long deadline = System.nanoTime() + deadline(limit).toNanos();
        boolean inTime;
        do {
            // Read first, so that the condition is checked once more after this JVM has stood still.
            long began = System.nanoTime();
            inTime = began < deadline;
            try {
                if (condition.holds()) {
                    return;
                }
                last = null;
            } catch (Exception notYet) {
                last = notYet;
            }
            // A costly check must leave the processors to the nodes that it waits for.
            LockSupport.parkNanos(Math.max(pauseNanos, Math.min(4 * (System.nanoTime() - began), COSTLY_POLL_NANOS)));
        } while (inTime);
        fail(
                "waited " + deadline(limit).toSeconds() + " s until " + what
                        + (last == null ? "" : "; at last: " + last) + LiveCluster.logsOfOpenClusters(),
                last);
    }

    /** Waits until the source has a value, and returns it. */
    public static <T> T value(String what, Duration limit, Supplier<Optional<T>> source) {
        AtomicReference<T> found = new AtomicReference<>();
        until(what, limit, () -> {
            source.get().ifPresent(found::set);
            return found.get() != null;
        });
        return found.get();
    }
}
