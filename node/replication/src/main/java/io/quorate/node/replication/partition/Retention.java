/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.partition;

import io.quorate.logstore.SegmentInfo;
import io.quorate.node.api.TopicSetting;
import io.quorate.node.api.TopicSettings;
import io.quorate.node.replication.base.Manifest;
import io.quorate.node.replication.base.Pack;
import io.quorate.node.time.ClusterClock;
import java.util.ArrayList;
import java.util.List;

/**
 * How much of a partition is kept. Whole segments are deleted, the oldest first. The active segment must be sealed
 * before it can be deleted.
 *
 * @param millis a segment may be deleted once its newest record is this old, by the cluster's time; 0: no limit
 * @param bytes a segment may be deleted if this many bytes of the log remain; 0: no limit
 */
public record Retention(long millis, long bytes) {
    static final Retention OFF = new Retention(0, 0);

    /** A segment is sealed after the retention time divided by this, because its records are deleted together. */
    private static final int SEGMENTS_PER_TIME = 8;

    /** How many trimmed segments are kept for replicas that lag. Beyond that, a snapshot is faster. */
    static final int MAX_LACKED_SEGMENTS = 2;

    public Retention {
        if (millis < 0 || bytes < 0) {
            throw new IllegalArgumentException("retention of " + millis + " ms, " + bytes + " bytes is negative");
        }
    }

    public static Retention of(TopicSettings settings) {
        return settings.isRetentionOff()
                ? OFF
                : new Retention(settings.get(TopicSetting.RETENTION_MS), settings.get(TopicSetting.RETENTION_BYTES));
    }

    /**
     * Whether to seal the active segment before it is full, so that it can be deleted in time. That is the case if its
     * first records are old, or if all its records are trimmed or packed.
     *
     * @param sinceMillis append time of the segment's first records; 0 if it is not known yet
     * @param keepFromOffset first offset that the log must keep
     */
    boolean seals(SegmentInfo active, long sinceMillis, long keepFromOffset, long nowMillis) {
        boolean hasRecords = active.nextOffset() > active.baseOffset();
        boolean isOld = millis > 0 && sinceMillis > 0 && nowMillis - sinceMillis >= segmentMillis();
        return hasRecords && (isOld || active.nextOffset() <= keepFromOffset);
    }

    /**
     * Whether the log needs a new entry with the current time. That is the case if its last records have a timestamp
     * from the future or none, and no later entry limits their real append time.
     */
    boolean lacksTime(List<SegmentInfo> segments, long earliestMillis) {
        for (int at = segments.size() - 1; at >= 0; at--) {
            SegmentInfo segment = segments.get(at);
            if (segment.maxTimestampMillis() > 0 || isUndated(segment)) {
                return millis > 0 && earliestMillis > 0 && segment.isSealed() && hasUnknownAge(segment, earliestMillis);
            }
        }
        return false;
    }

    /**
     * The first offset to keep.
     *
     * @param segments the log's segments, in order
     * @param lastIndex last applied index; later entries are always kept
     * @param lowWatermark the current mark; the result is never lower
     * @param earliestMillis lower bound of the current time; 0 if it is unknown, and then no record is too old
     */
    public long lowWatermark(List<SegmentInfo> segments, long lastIndex, long lowWatermark, long earliestMillis) {
        long left = segments.stream().mapToLong(SegmentInfo::bytes).sum();
        long keepFrom = lowWatermark;
        long[] newest = newestMillis(segments, earliestMillis);
        for (int at = 0; at < segments.size(); at++) {
            SegmentInfo segment = segments.get(at);
            boolean tooOld = millis > 0 && newest[at] < earliestMillis - millis;
            boolean tooMuch = bytes > 0 && left - segment.bytes() >= bytes;
            if (!segment.isSealed() || segment.lastIndex() > lastIndex || !(tooOld || tooMuch)) {
                break;
            }
            left -= segment.bytes();
            keepFrom = Math.max(keepFrom, segment.nextOffset());
        }
        return keepFrom;
    }

    /**
     * The latest possible append time of each segment's newest record. A timestamp from the future comes from a wrong
     * clock, and would keep its segment too long. Such a segment gets the time of the next one, which was written
     * later. So does a segment whose records have lost their timestamps with their headers.
     */
    public static long[] newestMillis(List<SegmentInfo> segments, long earliestMillis) {
        long[] newest = new long[segments.size()];
        long behind = Long.MAX_VALUE;
        for (int at = segments.size() - 1; at >= 0; at--) {
            SegmentInfo segment = segments.get(at);
            newest[at] = hasUnknownAge(segment, earliestMillis) ? behind : segment.maxTimestampMillis();
            // Entries that Raft adds itself have no timestamp.
            behind = newest[at] > 0 ? newest[at] : behind;
        }
        return newest;
    }

    private static boolean hasUnknownAge(SegmentInfo segment, long earliestMillis) {
        return isUndated(segment) || segment.maxTimestampMillis() > earliestMillis + ClusterClock.FUTURE_MILLIS;
    }

    private static boolean isUndated(SegmentInfo segment) {
        return segment.maxTimestampMillis() == 0 && segment.nextOffset() > segment.baseOffset();
    }

    /** Estimates the bytes from an offset to the end of the log. The records of one segment count as equally large. */
    public static long bytesFrom(List<SegmentInfo> segments, long offset) {
        double bytes = 0;
        for (SegmentInfo segment : segments) {
            if (segment.nextOffset() > offset) {
                double records = (double) (segment.nextOffset() - segment.baseOffset());
                bytes += segment.bytes()
                        * (segment.baseOffset() >= offset ? 1 : (segment.nextOffset() - offset) / records);
            }
        }
        return Math.round(bytes);
    }

    /** The packs above the low-water mark as if they were sealed segments, and then the segments above the floor. */
    public static List<SegmentInfo> withPacks(Manifest manifest, List<SegmentInfo> segments, long lowWatermark) {
        List<SegmentInfo> all = new ArrayList<>();
        for (Pack pack : manifest.packsAfter(lowWatermark)) {
            all.add(new SegmentInfo(
                    0, 0, pack.baseOffset(), pack.nextOffset(), pack.bytes(), pack.maxAppendMillis(), true, 0));
        }
        for (SegmentInfo segment : segments) {
            if (manifest.floor() == 0 || !segment.isSealed() || segment.nextOffset() > manifest.floor()) {
                all.add(segment);
            }
        }
        return all;
    }

    /**
     * Whether a pack has records that are well past their time, and others that are not. Sweeps join old packs with new
     * ones, so such a pack might never be old as a whole.
     */
    boolean splits(Pack pack, long earliestMillis) {
        return millis > 0
                && earliestMillis - pack.minAppendMillis() - segmentMillis() > millis
                && pack.maxAppendMillis() >= earliestMillis - millis
                && pack.maxAppendMillis() <= earliestMillis + ClusterClock.FUTURE_MILLIS;
    }

    /** The time that records may span which are deleted together. */
    long segmentMillis() {
        return millis / SEGMENTS_PER_TIME;
    }

    /**
     * The first index to keep. Segments that are applied and entirely below the low-water mark are deleted, except the
     * newest few if a replica still lacks them.
     *
     * @param replicatedIndex last index that is durable on all replicas that the trim waits for
     */
    static long keepFromIndex(List<SegmentInfo> segments, long lastIndex, long replicatedIndex, long lowWatermark) {
        int free = 0;
        while (free < segments.size()
                && segments.get(free).isSealed()
                && segments.get(free).nextOffset() <= lowWatermark
                && segments.get(free).lastIndex() <= lastIndex) {
            free++;
        }
        int lacked = 0;
        while (lacked < Math.min(free, MAX_LACKED_SEGMENTS)
                && segments.get(free - 1 - lacked).lastIndex() > replicatedIndex) {
            lacked++;
        }
        int deletable = free - lacked;
        return deletable == 0 ? 0 : segments.get(deletable - 1).lastIndex() + 1;
    }
}
