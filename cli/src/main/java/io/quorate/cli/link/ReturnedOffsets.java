/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.link;

import io.quorate.node.links.proof.SourceReader.Partition;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Knows how far one partition is copied back, and which offsets its records have got at the source. The source leaves no holes,
 * so each hole here lowers the offsets of all later records there. Only the offsets of groups are kept, which bounds the memory.
 */
final class ReturnedOffsets {
    /** Offsets that all have a record. */
    record Range(long from, long until) {}

    /**
     * @param sourceEnd the source's end before the batch was sent
     * @param sum of the hashes of its records
     */
    record Batch(long sourceEnd, long sum, List<Range> ranges) {
        long count() {
            return ranges.stream()
                    .mapToLong(range -> range.until() - range.from())
                    .sum();
        }
    }

    final Partition partition;
    final long promotedAt;

    /** One for each attempt with the current sequence. The source stores at most one of them, while it knows the producer. */
    private final List<Batch> unconfirmed = new ArrayList<>();

    /** The batches of earlier sequences that took several attempts. One of these may still arrive. */
    private final Set<Batch> retried = new LinkedHashSet<>();

    /** The offsets at the source that have a batch for the second time. */
    private final SortedSet<Range> repeats = new TreeSet<>(Comparator.comparingLong(Range::from));

    /** By the offset here. Those beyond {@link #next} are not known yet. */
    private final NavigableMap<Long, Long> atSource = new TreeMap<>();

    private long next;
    private long nextAtSource;
    private long stored;
    private long equalUntil;
    private long deletedBelow;

    /** @param wanted the offsets that {@link #atSource} must know */
    ReturnedOffsets(Partition partition, long promotedAt, Collection<Long> wanted) {
        this.partition = partition;
        this.promotedAt = promotedAt;
        next = promotedAt;
        nextAtSource = promotedAt;
        equalUntil = promotedAt;
        wanted.forEach(offset -> atSource.put(offset, offset));
    }

    void onSent(Batch batch) {
        unconfirmed.add(batch);
    }

    void onStored(Batch batch, long firstOffset) {
        if (unconfirmed.size() > 1) {
            retried.addAll(unconfirmed);
        }
        unconfirmed.clear();
        if (firstOffset < nextAtSource) {
            // The source ended before the promotion's offset.
            nextAtSource = firstOffset;
            equalUntil = firstOffset;
            atSource.replaceAll((here, there) -> Math.min(there, firstOffset));
        }
        long at = firstOffset;
        for (Range range : batch.ranges()) {
            long shift = at - range.from();
            atSource.subMap(next, false, range.until(), true)
                    .replaceAll((here, there) -> here <= range.from() ? nextAtSource : here + shift);
            if (shift == 0 && equalUntil == range.from()) {
                equalUntil = range.until();
            }
            next = range.until();
            nextAtSource = next + shift;
            at = nextAtSource;
        }
        stored += batch.count();
    }

    void onRepeated(Range range) {
        repeats.add(range);
    }

    List<Range> repeats() {
        return List.copyOf(repeats);
    }

    /** The batches that the source may store once more, if it forgets the producer. */
    List<Batch> retried() {
        return List.copyOf(retried);
    }

    void onDeleted(long belowOffset) {
        deletedBelow = belowOffset;
    }

    /** Some records below this offset were deleted here before their copy; 0 if none was. */
    long deletedBelow() {
        return deletedBelow;
    }

    List<Batch> unconfirmed() {
        return List.copyOf(unconfirmed);
    }

    /** The source has all records below this offset of this cluster. */
    long next() {
        return next;
    }

    /** Where the source ends if nobody else has written, and no unconfirmed batch is stored. */
    long nextAtSource() {
        return nextAtSource;
    }

    /** The number of records that the source has got. */
    long stored() {
        return stored;
    }

    /** An offset up to this one names the same place on both sides. */
    long equalUntil() {
        return equalUntil;
    }

    /** The offset at the source just after the last record that lies before this offset here. Call it after the copy. */
    long atSource(long offset) {
        return offset > next ? nextAtSource : Objects.requireNonNull(atSource.get(offset));
    }
}
