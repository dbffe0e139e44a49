/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.consumer;

import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * Remembers the generations of the records that a consumer has taken since its last seek, with one entry for each
 * generation. Commits and new reads name only an offset, and find its generation here. Thread-safe.
 */
public final class SeenGenerations {
    /** By the first offset that has the generation. */
    private final NavigableMap<Long, Long> starts = new TreeMap<>();

    private long endOffset;

    /** Forgets all but the generation of the record before this offset, which may be 0. */
    public synchronized void restart(long offset, long lastGeneration) {
        starts.clear();
        starts.put(offset - 1, lastGeneration);
        endOffset = offset;
    }

    /** Notes that the records from {@code first} on, and before {@code end}, have this generation. */
    synchronized void note(long first, long end, long generation) {
        if (first > endOffset) {
            starts.put(endOffset, 0L);
        }
        if (first < endOffset) {
            // Records that are fetched again may be other ones, after a break.
            starts.tailMap(first, true).clear();
        }
        if (starts.isEmpty() || starts.lastEntry().getValue() != generation) {
            starts.put(first, generation);
        }
        endOffset = end;
    }

    /**
     * Notes that the offsets up to this one have no record.
     *
     * @param generation 0 if the last record's generation holds for them too
     */
    synchronized void extendTo(long offset, long generation) {
        if (generation > 0 && offset > endOffset) {
            note(endOffset, offset, generation);
        }
        endOffset = Math.max(endOffset, offset);
    }

    /** The generation of the record before this offset; 0 if unknown. */
    public synchronized long before(long offset) {
        Map.Entry<Long, Long> start = starts.lowerEntry(offset);
        return start == null || offset > endOffset ? 0 : start.getValue();
    }
}
