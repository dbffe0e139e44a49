/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.testkit;

import com.google.common.util.concurrent.Uninterruptibles;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** Waits for nodes, but never for ever. */
final class Patience {
    /** Far longer than anything takes on a busy machine. It only ends a test that hangs. */
    private static final Duration LIMIT = Duration.ofSeconds(60);

    private static final long POLL_MILLIS = 5;

    private Patience() {}

    /** @param missing says what has not happened, for the error after the time limit */
    static <T> T untilPresent(Supplier<Optional<T>> look, Supplier<String> missing) {
        long deadline = System.nanoTime() + LIMIT.toNanos();
        try {
            do {
                Optional<T> found = look.get();
                if (found.isPresent()) {
                    return found.get();
                }
                Thread.sleep(POLL_MILLIS);
            } while (System.nanoTime() - deadline < 0);
        } catch (InterruptedException interrupt) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted while " + missing.get(), interrupt);
        }
        throw new IllegalStateException("after " + LIMIT.toSeconds() + " s " + missing.get());
    }

    static void until(BooleanSupplier condition, Supplier<String> missing) {
        untilPresent(() -> condition.getAsBoolean() ? Optional.of(true) : Optional.empty(), missing);
    }

    /** Waits for a task on a node's event loop. An interrupt does not end this, so no fault is left half-made. */
    static <T> T get(CompletableFuture<T> task) {
        try {
            Uninterruptibles.getUninterruptibly(task, LIMIT.toSeconds(), TimeUnit.SECONDS);
            return task.join();
        } catch (ExecutionException | TimeoutException failure) {
            throw new IllegalStateException("the node does not answer the test kit", failure);
        }
    }
}
