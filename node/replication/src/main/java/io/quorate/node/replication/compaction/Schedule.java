/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.compaction;

import io.quorate.logstore.SegmentInfo;
import io.quorate.node.api.Compaction;
import io.quorate.node.replication.base.Manifest;
import io.quorate.node.replication.base.Pack;
import io.quorate.node.replication.partition.Retention;
import io.quorate.node.time.ClusterClock;
import java.util.ArrayList;
import java.util.List;

/**
 * Says which work on a compacted partition is due at one moment.
 *
 * <p>A replaced value must be off all disks after the maximum lag. The time between the two lags is spent like this:
 *
 * <pre>
 *   1/8   the active segment is sealed, and then packed
 *   1/2   the pack is swept
 *   the rest is for the sweep, the copies, and the deletion of segments and of the journal's old rounds
 * </pre>
 *
 * @param earliestMillis lower bound of the cluster's time; 0 if it is unknown, and then nothing is old
 * @param graceFromMillis see {@link ClusterClock#graceFromMillis}
 */
record Schedule(Compaction settings, long earliestMillis, long graceFromMillis) {
    private static final long LONGEST_SEGMENT_MILLIS = 24 * 3_600_000;
    private static final int SEGMENTS_PER_LAG = 8;

    /** Each look-up by key opens every pack, so small ones are joined even if they replace nothing. */
    private static final int MAX_SMALL_PACKS = 64;

    /** A manifest notes about this many confirmations within the time for which tombstones stay. */
    private static final int CONFIRMATIONS = 8;

    Schedule(Compaction settings, ClusterClock time) {
        this(settings, time.earliestMillis(), time.graceFromMillis());
    }

    /** @param ageMillis of the first records of the active segment */
    boolean seals(SegmentInfo active, long ageMillis) {
        long longest = Math.min(settings.segmentMillis(), slackMillis() / SEGMENTS_PER_LAG);
        return seals(active, ageMillis, settings.segmentBytes(), longest);
    }

    static boolean seals(SegmentInfo active, long ageMillis, long segmentBytes, long segmentMillis) {
        return active.nextOffset() > active.baseOffset()
                && (active.bytes() >= segmentBytes || ageMillis >= Math.min(segmentMillis, LONGEST_SEGMENT_MILLIS));
    }

    private long slackMillis() {
        return settings.maxLagMillis() - settings.minLagMillis();
    }

    /**
     * The segments that can be packed, in order.
     *
     * @param fromOffset earlier records are packed or trimmed
     * @param snapshotIndex a pack ends at a snapshot, so later entries must wait
     * @param heldOffset a queue needs the records from here on, so they wait for as long as the maximum lag allows
     */
    List<SegmentInfo> packable(List<SegmentInfo> segments, long fromOffset, long snapshotIndex, long heldOffset) {
        long[] newest = Retention.newestMillis(segments, earliestMillis);
        List<SegmentInfo> found = new ArrayList<>();
        for (int at = 0; at < segments.size(); at++) {
            SegmentInfo segment = segments.get(at);
            if (segment.nextOffset() <= Math.max(fromOffset, segment.baseOffset())) {
                continue;
            }
            boolean isOld = settings.minLagMillis() == 0 || isOlder(newest[at], settings.minLagMillis());
            boolean isHeld = segment.nextOffset() > heldOffset && !mustErase(newest[at]);
            if (!segment.isSealed() || segment.lastIndex() > snapshotIndex || !isOld || isHeld) {
                break;
            }
            found.add(segment);
        }
        return found;
    }

    /** Whether a segment must be packed now, so that its oldest record is swept in time. That is one eighth older than the newest. */
    private boolean mustErase(long newestMillis) {
        long ageMillis = settings.minLagMillis() + slackMillis() / 2 - slackMillis() / SEGMENTS_PER_LAG;
        return settings.erases() && (isOlder(newestMillis, ageMillis) || isFuture(newestMillis));
    }

    /** Whether sweeps wait for a queue that was started or reset within the base. They do not if values must be erased. */
    boolean waitsForQueue(Manifest manifest, long heldOffset) {
        return heldOffset < manifest.floor() && !settings.erases();
    }

    /** False while a pack is younger than the minimum lag, which may have been raised since it was made. */
    boolean maySweep(Manifest manifest) {
        return settings.minLagMillis() == 0
                || manifest.packs().stream()
                        .mapToLong(Pack::maxAppendMillis)
                        .allMatch(millis -> isOlder(millis, settings.minLagMillis()) || isFuture(millis));
    }

    /** Whether the size of the dirty packs, their number or the maximum lag calls for a sweep. */
    boolean needsSweep(Manifest manifest, long packBytes) {
        List<Pack> dirty = manifest.dirtyPacks();
        long lagMillis = settings.minLagMillis() + slackMillis() / 2;
        boolean hasLag = settings.maxLagMillis() < Long.MAX_VALUE;
        return !dirty.isEmpty()
                && (manifest.isFull()
                        || manifest.dirtyBytes() >= settings.minDirtyRatio() * manifest.bytes()
                        || dirty.stream()
                                        .filter(pack -> pack.bytes() <= packBytes / 4)
                                        .count()
                                >= MAX_SMALL_PACKS
                        || dirty.stream()
                                .anyMatch(pack -> isOlder(pack.minAppendMillis(), lagMillis)
                                        || (hasLag && isFuture(pack.maxAppendMillis()))));
    }

    /** Whether tombstones may go, or have waited as long for the sweep with which their time begins. */
    boolean hasOldTombstones(Manifest manifest) {
        return manifest.hasTombstoneBefore(tombstonesBefore(manifest))
                || manifest.dirtyPacks().stream()
                        .anyMatch(pack -> pack.tombstones() > 0
                                && isOlder(pack.maxAppendMillis(), settings.deleteRetentionMillis()));
    }

    /** The tombstones before this offset have stayed long enough. */
    long tombstonesBefore(Manifest manifest) {
        return manifest.confirmed().stream()
                .filter(this::isExpired)
                .mapToLong(Manifest.Confirmed::sweptOffset)
                .max()
                .orElse(0);
    }

    private boolean isExpired(Manifest.Confirmed confirmed) {
        return isOlder(Math.max(confirmed.millis(), graceFromMillis), settings.deleteRetentionMillis());
    }

    /** Whether the last sweep has passed tombstones whose time has not begun. */
    boolean awaitsConfirmation(Manifest manifest) {
        List<Manifest.Confirmed> valid = validConfirmations(manifest);
        long confirmedOffset = valid.isEmpty() ? 0 : valid.get(valid.size() - 1).sweptOffset();
        return confirmedOffset < manifest.sweptOffset()
                && manifest.packsAfter(confirmedOffset).stream()
                        .anyMatch(pack -> pack.firstTombstoneOffset() < manifest.sweptOffset());
    }

    /**
     * The manifest's confirmations, with one for its last sweep if that is due. Call it only if every member has
     * confirmed that sweep.
     */
    List<Manifest.Confirmed> confirm(Manifest manifest, long nowMillis) {
        List<Manifest.Confirmed> all = validConfirmations(manifest);
        boolean isSpaced = all.isEmpty()
                || isOlder(all.get(all.size() - 1).millis(), settings.deleteRetentionMillis() / CONFIRMATIONS);
        if (!isSureOf(nowMillis) || !isSpaced || !awaitsConfirmation(manifest)) {
            return manifest.confirmed();
        }
        while (all.size() > 1 && (isExpired(all.get(1)) || all.size() > 2 * CONFIRMATIONS)) {
            all.remove(0);
        }
        all.add(new Manifest.Confirmed(manifest.sweptOffset(), Math.max(nowMillis, earliestMillis)));
        return all;
    }

    /** False while the cluster's time is unknown, or in doubt after a leap. */
    boolean isSureOf(long nowMillis) {
        return earliestMillis > 0 && !isFuture(nowMillis);
    }

    /** A wrong clock must not keep tombstones for ever. */
    private List<Manifest.Confirmed> validConfirmations(Manifest manifest) {
        List<Manifest.Confirmed> valid = new ArrayList<>(manifest.confirmed());
        valid.removeIf(confirmed -> isFuture(confirmed.millis()));
        return valid;
    }

    private boolean isOlder(long millis, long ageMillis) {
        return earliestMillis > 0 && millis <= earliestMillis && earliestMillis - Math.max(0, millis) >= ageMillis;
    }

    private boolean isFuture(long millis) {
        return earliestMillis > 0 && millis > earliestMillis + ClusterClock.FUTURE_MILLIS;
    }
}
