/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.logstore.internal.write;

import io.quorate.logstore.StorageException;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;

/**
 * Runs the background work of one store, and remembers whether the store is closed or has failed.
 *
 * <p>A background task changes the directory in short steps. Each step holds the {@link #gate} and first checks
 * {@link #isClosed}. So after {@link #close} returns, a task can only force bytes that it has already written.
 */
public final class Background {
    private final Object gate = new Object();
    private final Executor executor;
    private boolean closed;
    private volatile @Nullable StorageException failure;
    private long skippedSteps;

    public Background(Executor executor) {
        this.executor = executor;
    }

    /** The lock that a background step holds while it changes the directory. Never held during a force. */
    public Object gate() {
        return gate;
    }

    public void run(Runnable task) {
        try {
            executor.execute(task);
        } catch (RejectedExecutionException e) {
            // The node is stopping and has already stopped the executor. All background work is optional.
            skipped();
        }
    }

    /** Guarded by {@link #gate}. */
    public boolean isClosed() {
        return closed;
    }

    public void close() {
        synchronized (gate) {
            closed = true;
        }
    }

    /** Records a failure of the store. The first failure is final. */
    public void fail(StorageException cause) {
        synchronized (gate) {
            if (failure == null) {
                failure = cause;
            }
        }
    }

    /** Counts an optional step that could not be done. The store continues without it. */
    public void skipped() {
        synchronized (gate) {
            skippedSteps++;
        }
    }

    public long skippedSteps() {
        synchronized (gate) {
            return skippedSteps;
        }
    }

    public Optional<StorageException> failure() {
        return Optional.ofNullable(failure);
    }

    public boolean isAlive() {
        return failure == null;
    }

    /** Throws if the store has failed. */
    public void checkAlive() {
        StorageException cause = failure;
        if (cause != null) {
            throw new StorageException(cause.file(), "the store has already failed", cause);
        }
    }
}
