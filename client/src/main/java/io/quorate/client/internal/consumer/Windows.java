/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.consumer;

import io.quorate.client.ReaderConfig.Position;
import io.quorate.client.consumer.ConsumedRecord;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The {@link Window}s of all partitions of one run. It limits their memory, and lets them take turns. A partition has a
 * window only while it has unfinished records. Polling thread only.
 */
final class Windows {
    /** No further records are taken while the unfinished ones have this size. Each partition has an equal share. */
    private static final long MAX_BYTES = 32 << 20;
    /** A partition is read this far beyond its first unfinished record. That limits the repeats after a crash. */
    private static final int MAX_SPAN = 10_000;

    private final ConsumerParts parts;
    private final Cursors cursors;
    private final Map<Cursor, Window> all = new HashMap<>();
    /** The windows that have ready tasks, in the order in which they are served. */
    private final Set<Window> turns = new LinkedHashSet<>();
    /** The windows whose cursors have lost their turn for lack of room. */
    private final Set<Window> full = new HashSet<>();

    private final Queue<Task> backingOff;
    private long bytes;

    Windows(ConsumerParts parts, Cursors cursors) {
        this.parts = parts;
        this.cursors = cursors;
        long origin = parts.loop().nanoTime();
        this.backingOff = new PriorityQueue<>(Comparator.comparingLong(task -> task.dueNanos - origin));
    }

    boolean hasRoom() {
        return bytes < MAX_BYTES;
    }

    /** Whether all partitions would take further records. */
    boolean wantsRecords() {
        return hasRoom() && full.isEmpty();
    }

    /** Uses the turn of a cursor. */
    void take(Cursor cursor, long nowNanos) {
        Window window = all.get(cursor);
        if (window != null && isFilledTo(window, 1)) {
            full.add(window);
            cursor.leaveTurn();
            return;
        }
        List<ConsumedRecord> records = cursor.take(parts.config().maxPollRecords(), nowNanos, window == null);
        if (!records.isEmpty()) {
            Window filled = all.computeIfAbsent(cursor, own -> new Window(own, parts));
            bytes -= filled.bytes();
            records.forEach(filled::add);
            bytes += filled.bytes();
            offer(filled);
        }
    }

    private boolean isFilledTo(Window window, int divisor) {
        long share = MAX_BYTES / Math.max(1, cursors.all().size());
        return window.span() >= MAX_SPAN / divisor || window.bytes() >= share / divisor;
    }

    private void offer(Window window) {
        if (window.hasReady()) {
            turns.add(window);
        }
    }

    /** The next task that may be handled. */
    @Nullable
    Task start() {
        return start(window -> window.claim().state() == Claim.State.OWNED, false);
    }

    /** As {@link #start()}, for records before others that were started. Finishing them lets the commit cover those. */
    @Nullable
    Task startHole(Predicate<Window> wanted) {
        return start(wanted, true);
    }

    private @Nullable Task start(Predicate<Window> wanted, boolean holesOnly) {
        for (Window window : turns) {
            boolean owned = !window.cursor().isClosed() && window.claim().isExclusive();
            boolean may = owned && wanted.test(window) && !isPaused(window);
            Task task = may ? window.start(holesOnly) : null;
            if (task != null) {
                turns.remove(window);
                offer(window);
                return task;
            }
        }
        return null;
    }

    private boolean isPaused(Window window) {
        return parts.paused().contains(window.claim().partition());
    }

    /** Frees the memory of paused partitions, unless that would repeat work. */
    void freePaused() {
        if (!parts.paused().isEmpty()) {
            all.values().stream()
                    .filter(window -> isPaused(window) && window.isUntouched())
                    .toList()
                    .forEach(this::takeBack);
        }
    }

    void backOff(Task task, long dueNanos) {
        task.dueNanos = dueNanos;
        backingOff.add(task);
    }

    /** Makes the tasks ready whose backoff is over. */
    void endBackoffs(long nowNanos) {
        while (nanosUntilRetry(nowNanos) <= 0) {
            Task task = backingOff.remove();
            task.window.retry(task);
            offer(task.window);
        }
    }

    long nanosUntilRetry(long nowNanos) {
        Task first = backingOff.peek();
        return first == null ? Long.MAX_VALUE : first.dueNanos - nowNanos;
    }

    /** See {@link Window#release}. */
    void release(Task task) {
        task.window.release(task);
        offer(task.window);
    }

    /** The window of this claim; empty if it has no unfinished record. */
    Optional<Window> of(Claim claim) {
        return Optional.ofNullable(cursors.all().get(claim.partition()))
                .filter(cursor -> cursor.claim() == claim)
                .map(all::get);
    }

    /** Also releases the task. */
    void finish(Task task) {
        release(task);
        Window window = task.window;
        window.finish(task);
        bytes -= task.bytes;
        if (!seekIfDue(window)) {
            if (window.isEmpty()) {
                // The cursor may be waiting for this, at a gap or a pause.
                forget(window);
                window.cursor().askForTurn();
            } else if (full.contains(window) && !isFilledTo(window, 2)) {
                // Not at the first free place, since each turn may have to unpack a batch again.
                full.remove(window);
                window.cursor().askForTurn();
            }
        }
    }

    /** Seeks as soon as all records of the partition up to the highest started one are finished. */
    void seek(Cursor cursor, Position position) {
        Window window = all.get(cursor);
        if (window != null) {
            window.seekLater(position);
            seekIfDue(window);
        } else if (!cursor.isClosed()) {
            cursor.seek(position);
        }
    }

    private boolean seekIfDue(Window window) {
        if (window.seek().isEmpty() || !window.isUntouched()) {
            return false;
        }
        forget(window);
        window.cursor().seek(window.seek().get());
        return true;
    }

    /** Forgets the partitions that the consumer has given up. */
    void dropClosed() {
        all.values().stream()
                .filter(window -> window.cursor().isClosed())
                .toList()
                .forEach(this::forget);
    }

    /** All unfinished records count as not delivered. */
    void takeBackAll() {
        List.copyOf(all.values()).forEach(this::takeBack);
    }

    private void takeBack(Window window) {
        forget(window);
        if (!window.cursor().isClosed()) {
            window.cursor().refetch(0);
            window.cursor().askForTurn();
        }
    }

    private void forget(Window window) {
        all.remove(window.cursor());
        turns.remove(window);
        full.remove(window);
        bytes -= window.bytes();
        if (!window.isUntouched()) {
            backingOff.removeIf(task -> task.window == window);
        }
    }
}
