/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.disk;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a log's entries of one round go to the journal or straight to their segment. The journal saves a
 * force, but its bytes are written twice. Flush thread only.
 */
final class FlushRoutes {
    private static final long MIN_LARGE_BYTES = 128 << 10;
    private static final long MAX_LARGE_BYTES = 1 << 20;

    /** About the time that a second write of one byte takes. */
    private static final long NANOS_PER_BYTE = 2;

    /** Follows the quickest recent rounds: it falls at once, and rises slowly. */
    private long forceNanos;

    /** The only log with entries in the last round that had any; null if there were several. */
    private GroupCommit.@Nullable Target lastAlone;

    /** Moves the logs that bypass the journal out of {@code round}, and returns them. */
    List<LogShare> takeDirect(List<LogShare> round) {
        long largeBytes = Math.max(MIN_LARGE_BYTES, Math.min(MAX_LARGE_BYTES, forceNanos / NANOS_PER_BYTE));
        boolean isAlone = round.size() == 1;
        List<LogShare> direct = new ArrayList<>();
        int kept = 0;
        for (int next = 0; next < round.size(); next++) {
            LogShare share = round.get(next);
            if (bypassesJournal(share, isAlone, largeBytes)) {
                direct.add(share);
            } else {
                round.set(kept++, share);
            }
        }
        round.subList(kept, round.size()).clear();
        return direct;
    }

    private boolean bypassesJournal(LogShare share, boolean isAlone, long largeBytes) {
        if (share.payloadBytes() == 0) {
            return false;
        }
        // A log that has the disk to itself has no force to share.
        boolean staysAlone = isAlone && share.target() == lastAlone;
        lastAlone = isAlone ? share.target() : null;
        return (staysAlone || share.payloadBytes() >= largeBytes)
                && !share.store().isSettling();
    }

    /** Notes how long one write and force took. */
    void onForced(long nanos) {
        forceNanos = Math.min(nanos, forceNanos + (nanos - forceNanos) / 16);
    }
}
