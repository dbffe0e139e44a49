/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.reader;

import io.quorate.client.internal.net.Futures;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/** The partitions that have something for one caller, in the order in which they are served. Thread-safe. */
public final class Turns<T> {
    private final Deque<T> order = new ArrayDeque<>();
    private final Set<T> waiting = new HashSet<>();
    private boolean woken;

    /** Gives the partition a turn after the others, unless it has one. */
    public synchronized void add(T partition) {
        if (waiting.add(partition)) {
            order.addLast(partition);
            notifyAll();
        }
    }

    /** Gives the partition the next turn. */
    public synchronized void addFirst(T partition) {
        if (!waiting.add(partition)) {
            order.removeLastOccurrence(partition);
        }
        order.addFirst(partition);
    }

    public synchronized Optional<T> next() {
        Optional<T> next = Optional.ofNullable(order.poll());
        next.ifPresent(waiting::remove);
        return next;
    }

    /** Ends the present or the next wait. */
    public synchronized void wake() {
        woken = true;
        notifyAll();
    }

    /** Waits for a turn or for {@link #wake}. It may return early. */
    public synchronized void awaitTurn(long nanos) {
        if (order.isEmpty()) {
            awaitWake(nanos);
        }
    }

    /** Waits for {@link #wake}. It may return early. */
    public synchronized void awaitWake(long nanos) {
        try {
            if (!woken) {
                TimeUnit.NANOSECONDS.timedWait(this, nanos);
            }
            woken = false;
        } catch (InterruptedException e) {
            throw Futures.interrupted(e);
        }
    }
}
