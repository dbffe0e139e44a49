/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.consumer;

import io.quorate.client.ReaderConfig.Position;
import io.quorate.client.consumer.ConsumedRecord;
import java.nio.ByteBuffer;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The records that were taken from one cursor and are not finished. It knows which of them may be handled next, and
 * keeps the offsets of the claim at the first one. So no commit passes unfinished work. Polling thread only.
 */
final class Window {
    /** The key of all records, if the whole partition is handled in order. */
    private static final ByteBuffer WHOLE_PARTITION = ByteBuffer.allocate(0);

    private final Cursor cursor;
    private final boolean byKey;
    private final boolean restores;
    /** In the order of their offsets. */
    private final Set<Task> unfinished = new LinkedHashSet<>();

    private final Map<ByteBuffer, Task> lastOfKey = new HashMap<>();
    /** The lowest offset comes first, since the commit waits for it. */
    private final Queue<Task> ready = new PriorityQueue<>(Comparator.comparingLong(Task::offset));

    /** The offset after the last record that was taken. */
    private long takenEnd;

    private long taken;
    /** The offset after the highest record that was started. */
    private long startedEnd;

    private long bytes;
    /** A seek that waits until all records before {@code startedEnd} are finished. */
    private Optional<Position> seek = Optional.empty();

    /** Whether it has had tasks that do not wait for each other. */
    private boolean unordered;

    /** When the handover of the partition began. */
    private OptionalLong revokedNanos = OptionalLong.empty();

    Window(Cursor cursor, ConsumerParts parts) {
        this.cursor = cursor;
        this.byKey = parts.config().parallelism() > 1 && !parts.finishesInOrder();
        this.restores = parts.config().failurePolicy().isPresent();
    }

    Cursor cursor() {
        return cursor;
    }

    Claim claim() {
        return cursor.claim();
    }

    void add(ConsumedRecord record) {
        // A copy, since the handler gets the array.
        ByteBuffer key =
                byKey ? record.key().map(held -> ByteBuffer.wrap(held.clone())).orElse(null) : WHOLE_PARTITION;
        Task task = new Task(this, record, key, restores);
        Task previous = key == null ? null : lastOfKey.put(key, task);
        if (previous == null) {
            ready.add(task);
        } else {
            previous.next = task;
            task.behind = true;
        }
        unordered |= key == null || lastOfKey.size() > 1;
        task.number = taken++;
        unfinished.add(task);
        takenEnd = record.offset() + 1;
        bytes += task.bytes;
    }

    boolean hasReady() {
        return !ready.isEmpty();
    }

    /** @param holesOnly whether to start no record beyond those that were started */
    @Nullable
    Task start(boolean holesOnly) {
        Task task = ready.peek();
        if (task == null || ((holesOnly || seek.isPresent()) && task.offset() >= startedEnd)) {
            return null;
        }
        startedEnd = Math.max(startedEnd, task.offset() + 1);
        task.overtakes = unordered && firstOffset() < task.offset();
        return ready.remove();
    }

    /** Starts a task that is behind. It must not go to the handler. Returns false if a seek keeps it from starting. */
    boolean startEarly(Task task) {
        if (seek.isPresent()) {
            return false;
        }
        task.early = true;
        startedEnd = Math.max(startedEnd, task.offset() + 1);
        return true;
    }

    /** Whether a task is ready that lies before others that were started. */
    boolean hasHole() {
        Task task = ready.peek();
        return task != null && task.offset() < startedEnd;
    }

    /** How long the handover has lasted, counted from the first call. */
    long nanosInHandover(long nowNanos) {
        revokedNanos = OptionalLong.of(revokedNanos.orElse(nowNanos));
        return nowNanos - revokedNanos.getAsLong();
    }

    void retry(Task task) {
        ready.add(task);
    }

    /** The next task of this key may follow as soon as all earlier ones are released too. A second call does nothing. */
    void release(Task task) {
        task.released = true;
        for (Task first = task; first != null && first.released && !first.behind; ) {
            Task next = first.next;
            first.next = null;
            if (next != null) {
                next.behind = false;
                if (!next.early) {
                    ready.add(next);
                }
            } else if (first.key != null) {
                lastOfKey.remove(first.key, first);
            }
            first = next;
        }
    }

    void finish(Task task) {
        unfinished.remove(task);
        bytes -= task.bytes;
        claim().onFinished(firstOffset());
    }

    private long firstOffset() {
        return unfinished.isEmpty() ? takenEnd : unfinished.iterator().next().offset();
    }

    boolean isEmpty() {
        return unfinished.isEmpty();
    }

    /** Whether fetching the records again would repeat no work. */
    boolean isUntouched() {
        return firstOffset() >= startedEnd;
    }

    /** How many records lie between the first unfinished one and the end of those that were taken. */
    long span() {
        return unfinished.isEmpty() ? 0 : taken - unfinished.iterator().next().number;
    }

    long bytes() {
        return bytes;
    }

    void seekLater(Position position) {
        seek = Optional.of(position);
    }

    Optional<Position> seek() {
        return seek;
    }
}
