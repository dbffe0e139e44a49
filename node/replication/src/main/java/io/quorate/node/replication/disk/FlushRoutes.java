/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.disk;

import java.util.Collection;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a log's entries of one round go to the journal or straight to their segment. The journal saves
 * operations of the disk, but its bytes are written twice. So a node uses it while its rounds are small, and bypasses
 * it when they are large. A disk with {@link Headroom} takes the second write for free, so only large writes bypass it there.
 *
 * <p>A busy disk without headroom is short of operations too. So a log with a small batch may let the other logs go first,
 * and then writes several batches at once.
 *
 * <p>The rules count bytes, and not time: a disk that is short of bytes is slow too, and the journal would make it
 * slower. Flush thread only.
 */
final class FlushRoutes {
    enum Route {
        JOURNAL,
        /** To the segment of a log that has the disk to itself, and so has no force to share. */
        ALONE,
        /** To the segment, while other logs write too. */
        AMONG_OTHERS,
        /** Nowhere in this round. The next one decides again, with the entries that have arrived until then. */
        DEFERRED
    }

    /** A cloud's volume writes about this much in the time that a file system needs to make new file sizes durable. */
    private static final long BUSY_BYTES = 256 << 10;

    /**
     * A node stays busy down to this size of its rounds. Without the gap, a saturated disk would change routes all the
     * time, and write most entries twice.
     */
    private static final long STILL_BUSY_BYTES = 96 << 10;

    /** Such a volume takes one operation per 40 KiB. Some entries are left to the journal, so a write may be smaller. */
    private static final long WRITE_BYTES = 24 << 10;

    /** So few new bytes save little by their route. Their log waits for a write of twice the size. */
    private static final long FEW_BYTES = 8 << 10;

    /** XFS takes two operations for each append, so a smaller one cannot fill a volume's bytes. */
    private static final long FULL_WRITE_BYTES = 64 << 10;

    /** Bounds the wait of a log that gets no further entries. */
    private static final int MAX_DEFERRALS = 2;

    /**
     * From this many logs with small batches on, a round writes only a part of them, so that the logs take turns. Otherwise a batch
     * would wait for the rest of one long round, and then for all of the next.
     */
    private static final int MANY_LOGS = 24;

    /** A smaller write with its force takes more processor time than the way through the journal. */
    private static final long LARGE_BYTES = 128 << 10;

    /** All sizes shrink by this factor with segments below 1 MiB, whose journal would not hold a busy round. */
    private final long scale;

    /** The moving average of the rounds for which entries have arrived. */
    private long averageBytes;

    private boolean isBusy;

    /** The only log of the last round that had entries; null if there were several. */
    private GroupCommit.@Nullable Target lastAlone;

    FlushRoutes(int segmentBytes) {
        this.scale = Math.max(1, 4 * BUSY_BYTES / segmentBytes);
    }

    boolean isBusy() {
        return isBusy;
    }

    /** Sets the route of each log. At least one of them is not deferred. */
    @SuppressWarnings("ReferenceEquality") // It asks for the same log, and not for an equal one.
    void choose(Collection<LogShare> round, boolean hasHeadroom, boolean mayDefer) {
        long roundBytes = 0;
        for (LogShare share : round) {
            roundBytes += share.arrivedBytes();
        }
        boolean staysAlone = false;
        if (roundBytes > 0) {
            averageBytes += (roundBytes - averageBytes) / 4;
            isBusy = Math.max(roundBytes, averageBytes) * scale >= (isBusy ? STILL_BUSY_BYTES : BUSY_BYTES);
            GroupCommit.Target alone =
                    round.size() == 1 ? round.iterator().next().target() : null;
            staysAlone = alone != null && alone == lastAlone;
            lastAlone = alone;
        }
        boolean defers = mayDefer && isBusy && !hasHeadroom;
        int goFirst = 0;
        if (defers && round.stream().allMatch(this::isWorthAWait)) {
            goFirst = round.size() < MANY_LOGS ? round.size() : round.size() / (MAX_DEFERRALS + 1);
        }
        for (LogShare share : round) {
            if (goFirst-- <= 0 && defers && isWorthAWait(share)) {
                share.routeTo(Route.DEFERRED);
            } else if ((staysAlone || (isBusy && isWorthAWrite(share, hasHeadroom)))
                    && !share.store().isSettling()) {
                share.routeTo(staysAlone ? Route.ALONE : Route.AMONG_OTHERS);
            } else {
                share.routeTo(Route.JOURNAL);
            }
        }
    }

    /** A log with a vote or with few bytes never waits. */
    private boolean isWorthAWait(LogShare share) {
        long newBytes = share.payloadBytes() * scale;
        return newBytes >= FEW_BYTES
                && newBytes < FULL_WRITE_BYTES
                && share.deferrals() < MAX_DEFERRALS
                && share.hasOnlyEntries();
    }

    private boolean isWorthAWrite(LogShare share, boolean hasHeadroom) {
        long newBytes = share.payloadBytes() * scale;
        if (hasHeadroom) {
            return newBytes >= LARGE_BYTES;
        }
        // The young entries count, because the same write takes them along.
        long allBytes = newBytes + share.store().youngBytes() * scale;
        return newBytes > 0 && allBytes >= (newBytes < FEW_BYTES ? 2 * WRITE_BYTES : WRITE_BYTES);
    }
}
