/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.transaction;

import io.quorate.node.api.OpenTransaction;
import io.quorate.raft.log.LogEntry;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The open and aborted transactions of a partition. It depends only on the log. Batches have no mark: one belongs to a
 * transaction if its producer has one open.
 *
 * <pre>
 *   entry    Begin A   A    B    A    End A: abort   Begin C   C    B
 *   offset             0    1    2                             3    4
 *                      └ aborted: A from 0 to 3                └ the stable offset
 * </pre>
 *
 * <p>Event loop only. A {@link State} is immutable.
 */
public final class TransactionTable {
    /** Where an {@link Marker.AbortPage} lies in the log, and the offsets that its ranges span. */
    public record Page(long index, long firstOffset, long nextOffset) {}

    /** A break at which transactions were open. It may have lost their commits, and no offset would show that. */
    public record Break(long generation, long stableOffset) {}

    /** All lists have the oldest first. So the next offsets of ranges and of pages never fall. */
    public record State(List<OpenTransaction> open, List<AbortedRange> aborted, List<Page> pages, List<Break> breaks) {}

    /** By producer id, the oldest first. */
    private final Map<Long, OpenTransaction> open = new LinkedHashMap<>();

    // These lists are replaced and never changed, because readers on other threads have them.
    private List<AbortedRange> aborted = List.of();
    private List<Page> pages = List.of();
    private List<Break> breaks = List.of();
    private boolean isUsed;

    /** Whether the log has had a marker. */
    public boolean isUsed() {
        return isUsed;
    }

    /** The oldest first. */
    public Collection<OpenTransaction> open() {
        return Collections.unmodifiableCollection(open.values());
    }

    public @Nullable OpenTransaction openOf(long producerId) {
        return open.isEmpty() ? null : open.get(producerId);
    }

    /** The outcome of each record below this offset is known. */
    public long stableOffset(long nextOffset) {
        return open.isEmpty() ? nextOffset : open.values().iterator().next().firstOffset();
    }

    /** The ranges that are in no page yet. */
    public List<AbortedRange> aborted() {
        return aborted;
    }

    /** The pages with a range that ends after this offset. */
    public List<Page> pagesAfter(long offset) {
        int first = pages.size();
        while (first > 0 && pages.get(first - 1).nextOffset() > offset) {
            first--;
        }
        return pages.subList(first, pages.size());
    }

    public boolean hasAborted() {
        return !aborted.isEmpty() || !pages.isEmpty();
    }

    public void apply(Marker marker, LogEntry entry) {
        isUsed = true;
        switch (marker) {
            case Marker.Begin begin -> begin(begin, entry);
            case Marker.End end -> {
                OpenTransaction ended = open.get(end.end().producerId());
                if (ended != null && end.end().ends(ended)) {
                    close(ended, end.end().commit(), entry.baseOffset());
                }
            }
            case Marker.AbortPage page -> turnOver(page.ranges(), entry.index());
            case Marker.Restate(State stated) -> {
                restore(Optional.of(new State(stated.open(), stated.aborted(), pages, stated.breaks())));
            }
        }
    }

    private void begin(Marker.Begin begin, LogEntry entry) {
        OpenTransaction older = open.get(begin.producer().id());
        if (older != null) {
            close(older, false, entry.baseOffset());
        }
        open.put(
                begin.producer().id(),
                new OpenTransaction(
                        begin.name(), begin.producer(), begin.number(), entry.baseOffset(), entry.timestampMillis()));
    }

    private void close(OpenTransaction ended, boolean commit, long nextOffset) {
        open.remove(ended.producer().id());
        if (!commit && ended.firstOffset() < nextOffset) {
            aborted = with(aborted, new AbortedRange(ended.producer().id(), ended.firstOffset(), nextOffset));
        }
    }

    private void turnOver(List<AbortedRange> ranges, long index) {
        Set<AbortedRange> paged = new LinkedHashSet<>(ranges);
        aborted = aborted.stream().filter(range -> !paged.contains(range)).toList();
        long first = ranges.stream().mapToLong(AbortedRange::firstOffset).min().orElse(0);
        long next = ranges.stream().mapToLong(AbortedRange::nextOffset).max().orElse(0);
        pages = with(pages, new Page(index, first, next));
    }

    private static <T> List<T> with(List<T> list, T last) {
        List<T> longer = new ArrayList<>(list.size() + 1);
        longer.addAll(list);
        longer.add(last);
        return Collections.unmodifiableList(longer);
    }

    /** Forgets the aborts of trimmed records. */
    public void trim(long lowWatermark) {
        if (hasAborted()) {
            aborted = aborted.stream()
                    .filter(range -> range.nextOffset() > lowWatermark)
                    .toList();
            pages = List.copyOf(pagesAfter(lowWatermark));
        }
    }

    // ---- breaks

    /** Call it before the first entry after a break is applied. */
    public void onBreak(long generation, long nextOffset) {
        if (stableOffset(nextOffset) < nextOffset) {
            breaks = with(breaks, new Break(generation, stableOffset(nextOffset)));
        }
    }

    public boolean hasBreaks() {
        return !breaks.isEmpty();
    }

    /** A committed reader that has come beyond this offset in that generation may have got records that are aborted now. */
    public long unstableAfter(long generation) {
        return breaks.stream()
                .filter(each -> each.generation() > generation)
                .mapToLong(Break::stableOffset)
                .min()
                .orElse(Long.MAX_VALUE);
    }

    /**
     * The generation that a committed reader is told for a record. One that became stable after a break counts as
     * appended after it. Otherwise its reader would be warned of that break at each reconnection.
     */
    public long generationAt(long offset, long appendedIn) {
        long generation = appendedIn;
        for (Break each : breaks) {
            generation = offset >= each.stableOffset() ? Math.max(generation, each.generation()) : generation;
        }
        return generation;
    }

    // ---- snapshots

    /** Empty unless the table {@link #isUsed}. */
    public Optional<State> state() {
        return isUsed ? Optional.of(new State(List.copyOf(open.values()), aborted, pages, breaks)) : Optional.empty();
    }

    public Marker restatement() {
        return new Marker.Restate(new State(List.copyOf(open.values()), aborted, List.of(), breaks));
    }

    public void restore(Optional<State> stored) {
        State state = stored.orElse(new State(List.of(), List.of(), List.of(), List.of()));
        isUsed = stored.isPresent();
        open.clear();
        state.open().forEach(each -> open.put(each.producer().id(), each));
        aborted = state.aborted();
        pages = state.pages();
        breaks = state.breaks();
    }
}
