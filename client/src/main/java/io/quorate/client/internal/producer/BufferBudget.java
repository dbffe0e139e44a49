/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.producer;

import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;

/**
 * Limits the memory of a producer. Taking memory costs one atomic addition in the common case. Only a thread that finds
 * no room takes the lock.
 *
 * <p>Invariant: {@code used} is the sum of all that was acquired and not yet released. It is at most {@code limit},
 * unless a single request is larger: that one is let in alone.
 */
final class BufferBudget {
    private final long limit;
    private final AtomicLong used = new AtomicLong();
    private final ReentrantLock lock = new ReentrantLock(true);
    private final Condition released = lock.newCondition();
    /** The number of threads that wait for room. Changed only under the lock, but read without it. */
    private volatile int waiting;

    private boolean closed;

    BufferBudget(long limit) {
        this.limit = limit;
    }

    /** Takes the bytes if there is room now. */
    boolean tryAcquire(long bytes) {
        return tryAcquire(bytes, false);
    }

    /** @param modest whether the last quarter of the memory is to be left to others */
    boolean tryAcquire(long bytes, boolean modest) {
        long ceiling = modest ? limit - limit / 4 : limit;
        long current = used.get();
        while (current == 0 || current + bytes <= ceiling) {
            if (used.compareAndSet(current, current + bytes)) {
                return true;
            }
            current = used.get();
        }
        return false;
    }

    /**
     * Takes memory that is useful but not necessary. At most half of the limit is given to such uses, so they never
     * hold up a record.
     */
    boolean tryAcquireSpare(long bytes) {
        long current = used.get();
        while (current + bytes <= limit / 2) {
            if (used.compareAndSet(current, current + bytes)) {
                return true;
            }
            current = used.get();
        }
        return false;
    }

    /**
     * Waits for room.
     *
     * @param modest as for {@link #tryAcquire(long, boolean)}; asked again whenever memory is released
     * @return false if there was none in time
     * @throws IllegalStateException if the producer was closed meanwhile
     */
    @SuppressWarnings("NonAtomicVolatileUpdate") // the lock is held
    boolean acquire(long bytes, BooleanSupplier modest, long timeoutNanos) throws InterruptedException {
        lock.lockInterruptibly();
        waiting++;
        try {
            long remaining = timeoutNanos;
            while (true) {
                if (closed) {
                    throw Closed.exception();
                }
                if (tryAcquire(bytes, modest.getAsBoolean())) {
                    return true;
                }
                if (remaining <= 0) {
                    return false;
                }
                remaining = released.awaitNanos(remaining);
            }
        } finally {
            waiting--;
            lock.unlock();
        }
    }

    void release(long bytes) {
        used.addAndGet(-bytes);
        // A waiting thread first counts itself in `waiting` and then looks for room again. So it cannot be missed here.
        if (waiting > 0) {
            wakeAll();
        }
    }

    long limit() {
        return limit;
    }

    long used() {
        return used.get();
    }

    /** Wakes all waiting threads, which then throw. */
    void close() {
        lock.lock();
        try {
            closed = true;
        } finally {
            lock.unlock();
        }
        wakeAll();
    }

    private void wakeAll() {
        lock.lock();
        try {
            released.signalAll();
        } finally {
            lock.unlock();
        }
    }
}
