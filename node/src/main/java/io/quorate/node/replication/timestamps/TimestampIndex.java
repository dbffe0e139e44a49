/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.timestamps;

import java.util.ArrayList;
import java.util.List;

/**
 * Remembers the highest timestamps in the parts of a log that a search has read, so that later searches can skip them.
 * It covers the log from its start without gaps, and only in memory. When it is full, neighbouring spans are joined.
 */
public final class TimestampIndex {
    /** The limit means about 60 KiB of memory, and spans of 128 MiB in a log of 100 GiB. */
    static final int MAX_SPANS = 1_024;

    private static final long FIRST_SPAN_BYTES = 2 << 20;

    /**
     * Consecutive entries. A highest timestamp is -1 if no record has one.
     *
     * @param nextIndex exclusive, like {@code nextOffset}
     */
    public record Span(
            long nextIndex,
            long baseOffset,
            long nextOffset,
            long sizeBytes,
            long maxRecordMillis,
            long maxAppendMillis) {
        long maxMillis(boolean byAppendTime) {
            return byAppendTime ? maxAppendMillis : maxRecordMillis;
        }

        Span join(Span next) {
            return new Span(
                    next.nextIndex,
                    baseOffset,
                    next.nextOffset,
                    sizeBytes + next.sizeBytes,
                    Math.max(maxRecordMillis, next.maxRecordMillis),
                    Math.max(maxAppendMillis, next.maxAppendMillis));
        }
    }

    private List<Span> spans = new ArrayList<>(0);

    /** The last span grows until it has this size. */
    private long spanBytes = FIRST_SPAN_BYTES;

    /** The entries before this one have no kept records. */
    private long firstKeptIndex;

    /** The first entry that no span covers. */
    private long nextIndex;

    /** Forgets the spans that have only trimmed records. */
    public void trim(long keepFromIndex, long lowWatermark) {
        while (!spans.isEmpty()
                && (spans.get(0).nextIndex() <= keepFromIndex || spans.get(0).nextOffset() <= lowWatermark)) {
            firstKeptIndex = spans.remove(0).nextIndex();
        }
        nextIndex = Math.max(nextIndex, keepFromIndex);
    }

    /** Adds the entries from {@code firstIndex} on, if they reach beyond the covered ones and leave no gap. */
    public void add(long firstIndex, Span span) {
        if (firstIndex > nextIndex || span.nextIndex() <= nextIndex) {
            return;
        }
        nextIndex = span.nextIndex();
        int last = spans.size() - 1;
        if (last >= 0 && spans.get(last).sizeBytes() < spanBytes) {
            spans.set(last, spans.get(last).join(span));
            return;
        }
        if (spans.size() == MAX_SPANS) {
            thin();
        }
        spans.add(span);
    }

    private void thin() {
        List<Span> joined = new ArrayList<>(MAX_SPANS);
        for (int i = 0; i < MAX_SPANS; i += 2) {
            joined.add(spans.get(i).join(spans.get(i + 1)));
        }
        spans = joined;
        spanBytes *= 2;
    }

    /** The first entry from {@code index} on that may have a timestamp of {@code millis} or later. */
    public long skip(long index, long millis, boolean byAppendTime) {
        long next = Math.max(index, firstKeptIndex);
        for (int i = index < nextIndex ? 0 : spans.size(); i < spans.size(); i++) {
            Span span = spans.get(i);
            if (span.nextIndex() > next) {
                if (span.maxMillis(byAppendTime) >= millis) {
                    return next;
                }
                next = span.nextIndex();
            }
        }
        return Math.max(next, nextIndex);
    }

    /** The highest timestamp of the spans that have no trimmed record; -1 if there is none. */
    public long maxKeptMillis(long lowWatermark, boolean byAppendTime) {
        return spans.stream()
                .filter(span -> span.baseOffset() >= lowWatermark)
                .mapToLong(span -> span.maxMillis(byAppendTime))
                .max()
                .orElse(-1);
    }
}
