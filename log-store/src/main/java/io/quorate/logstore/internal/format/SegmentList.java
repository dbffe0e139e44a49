/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.logstore.internal.format;

import java.util.ArrayList;
import java.util.List;

/**
 * The segments of a log at one moment, in order. There is at least one, and the last is active. The list is immutable,
 * but the active segment grows. Lookups by index, offset and time are binary searches.
 */
public final class SegmentList {
    private final List<Segment> segments;
    /** Highest timestamp of each sealed segment and all before it. */
    private final long[] maxTimestamps;

    private final long activeBaseIndex;

    public SegmentList(List<Segment> segments) {
        this.segments = List.copyOf(segments);
        this.activeBaseIndex = segments.get(segments.size() - 1).baseIndex();
        this.maxTimestamps = new long[segments.size() - 1];
        long max = Long.MIN_VALUE;
        for (int i = 0; i < maxTimestamps.length; i++) {
            max = Math.max(max, segments.get(i).extent().maxTimestampMillis());
            maxTimestamps[i] = max;
        }
    }

    public int size() {
        return segments.size();
    }

    public Segment get(int at) {
        return segments.get(at);
    }

    public List<Segment> all() {
        return segments;
    }

    public Segment first() {
        return segments.get(0);
    }

    public Segment active() {
        return segments.get(segments.size() - 1);
    }

    public boolean isSealed(Segment segment) {
        int at = segments.indexOf(segment);
        return at >= 0 && at < segments.size() - 1;
    }

    public SegmentList with(Segment newActive) {
        List<Segment> grown = new ArrayList<>(segments);
        grown.add(newActive);
        return new SegmentList(grown);
    }

    public SegmentList withoutFirst() {
        return new SegmentList(segments.subList(1, segments.size()));
    }

    /** The list that ends with {@code newActive}, after a cut. */
    public SegmentList endingWith(Segment newActive) {
        List<Segment> shrunk = new ArrayList<>(segments.subList(0, ofIndex(newActive.baseIndex())));
        shrunk.add(newActive);
        return new SegmentList(shrunk);
    }

    /** Whether a segment starts at this index. Replicas ask for each entry, and most lie inside the active segment. */
    public boolean hasStartAt(long index) {
        return index <= activeBaseIndex && segments.get(ofIndex(index)).baseIndex() == index;
    }

    /** The last segment whose first index is not above {@code index}, or the first. */
    public int ofIndex(long index) {
        int low = 0;
        int high = segments.size() - 1;
        while (low < high) {
            int middle = (low + high + 1) >>> 1;
            if (segments.get(middle).baseIndex() <= index) {
                low = middle;
            } else {
                high = middle - 1;
            }
        }
        return low;
    }

    /** The last segment with entries whose first offset is not above {@code offset}, or the first. */
    public int ofOffset(long offset) {
        int low = 0;
        int high = segments.size() - 1;
        while (low < high) {
            int middle = (low + high + 1) >>> 1;
            if (segments.get(middle).header().baseOffset() <= offset
                    && !segments.get(middle).isEmpty()) {
                low = middle;
            } else {
                high = middle - 1;
            }
        }
        return low;
    }

    /** The first segment with an entry that is not older than {@code millis}, or the active one. */
    public int ofTimestamp(long millis) {
        int low = 0;
        int high = maxTimestamps.length;
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (maxTimestamps[middle] >= millis) {
                high = middle;
            } else {
                low = middle + 1;
            }
        }
        return low;
    }
}
