/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.partition;

import java.util.ArrayDeque;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * One queue for each producer with batches under way. Most partitions have one such producer at a time. Its queue is
 * used again and again, and needs no look-up.
 */
final class ByProducer<T> {
    private final ArrayDeque<T> first = new ArrayDeque<>(1);

    /** The owner of {@link #first}, while that is not empty. */
    private long firstProducerId;

    private final Map<Long, ArrayDeque<T>> others = new LinkedHashMap<>();

    /** The producer's items, oldest first; null if it has none. The caller must not change them. */
    @Nullable
    ArrayDeque<T> of(long producerId) {
        return producerId == firstProducerId && !first.isEmpty() ? first : others.get(producerId);
    }

    /** The number of producers that have items. */
    int size() {
        return others.size() + (first.isEmpty() ? 0 : 1);
    }

    void add(long producerId, T item) {
        ArrayDeque<T> queue = of(producerId);
        if (queue == null && first.isEmpty()) {
            firstProducerId = producerId;
            queue = first;
        } else if (queue == null) {
            queue = new ArrayDeque<>(1);
            others.put(producerId, queue);
        }
        queue.add(item);
    }

    /** The producer must have an item. */
    @SuppressWarnings("ReferenceEquality") // Two producers may have equal queues.
    void removeOldest(long producerId) {
        ArrayDeque<T> queue = Objects.requireNonNull(of(producerId));
        queue.remove();
        if (queue != first && queue.isEmpty()) {
            others.remove(producerId);
        }
    }
}
