/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.net;

import io.quorate.client.QuorateException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Waits for futures that fail with {@link QuorateException} only. */
public final class Futures {
    private Futures() {}

    /** The future's value. An exception is thrown with the caller's stack, and has the original one as its cause. */
    static <T> T join(CompletableFuture<T> future) {
        try {
            return future.get();
        } catch (InterruptedException e) {
            throw interrupted(e);
        } catch (ExecutionException e) {
            throw rethrown(e);
        }
    }

    /** Whether the future was done in time. */
    public static boolean await(CompletableFuture<?> future, long timeoutNanos) {
        try {
            future.get(timeoutNanos, TimeUnit.NANOSECONDS);
            return true;
        } catch (TimeoutException e) {
            return false;
        } catch (InterruptedException e) {
            throw interrupted(e);
        } catch (ExecutionException e) {
            throw rethrown(e);
        }
    }

    /**
     * Waits for the future even if the thread is interrupted, and then leaves it interrupted.
     *
     * @param patienceNanos how long to wait after the interrupt
     * @return whether the future is done
     */
    static boolean awaitThroughInterrupt(CompletableFuture<?> future, long patienceNanos) {
        try {
            future.get();
            return true;
        } catch (ExecutionException e) {
            return true;
        } catch (InterruptedException e) {
            try {
                return isDoneWithin(future, patienceNanos);
            } finally {
                Thread.currentThread().interrupt();
            }
        }
    }

    private static boolean isDoneWithin(CompletableFuture<?> future, long nanos) {
        long deadline = System.nanoTime() + nanos;
        while (true) {
            try {
                future.get(deadline - System.nanoTime(), TimeUnit.NANOSECONDS);
                return true;
            } catch (ExecutionException e) {
                return true;
            } catch (TimeoutException e) {
                return false;
            } catch (InterruptedException again) {
                // The first interrupt has been noted already.
            }
        }
    }

    public static QuorateException interrupted(InterruptedException e) {
        return interrupted(e, QuorateException.Outcome.UNKNOWN);
    }

    public static QuorateException interrupted(InterruptedException e, QuorateException.Outcome outcome) {
        Thread.currentThread().interrupt();
        return new QuorateException(
                "INTERRUPTED", "the calling thread was interrupted while it waited", true, outcome, e);
    }

    private static QuorateException rethrown(ExecutionException e) {
        if (e.getCause() instanceof QuorateException failure) {
            return new QuorateException(
                    failure.reason(),
                    failure.getMessage(),
                    failure.isTransient(),
                    failure.outcome(),
                    failure,
                    failure.metadata(),
                    failure.lastRefusal().orElse(null));
        }
        return new QuorateException(
                "INTERNAL",
                "a bug in the client: " + e.getCause(),
                false,
                QuorateException.Outcome.UNKNOWN,
                e.getCause());
    }
}
