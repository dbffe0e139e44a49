/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.flow;

import io.quorate.client.consumer.Checkpoint;
import java.util.ArrayDeque;
import java.util.Optional;
import java.util.Queue;

/**
 * The emitted records of one partition, from the first unacknowledged one on. It keeps their places, and not their
 * bytes. The lock of the subscription guards it.
 */
final class Unacknowledged {
    /** One emitted record. */
    static final class Entry {
        private final Checkpoint after;
        private boolean acknowledged;

        private Entry(Checkpoint after) {
            this.after = after;
        }
    }

    private final Queue<Entry> entries = new ArrayDeque<>();
    private Optional<Checkpoint> processed = Optional.empty();

    Entry add(Checkpoint after) {
        Entry entry = new Entry(after);
        entries.add(entry);
        return entry;
    }

    void acknowledge(Entry entry) {
        entry.acknowledged = true;
        while (!entries.isEmpty() && entries.element().acknowledged) {
            processed = Optional.of(entries.remove().after);
        }
    }

    /** Notes that no further record lies before this place. It counts only if all records are acknowledged. */
    void passTo(Checkpoint end) {
        if (entries.isEmpty()
                && end.nextOffset() > processed.map(Checkpoint::nextOffset).orElse(0L)) {
            processed = Optional.of(end);
        }
    }

    int size() {
        return entries.size();
    }

    /** The place before which all emitted records are acknowledged; empty until the first one is. */
    Optional<Checkpoint> processed() {
        return processed;
    }

    /** The offset of the record that holds the commits back. There must be one. */
    long firstOffset() {
        return entries.element().after.nextOffset() - 1;
    }
}
