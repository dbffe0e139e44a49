/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.disk;

import io.quorate.raft.Persist;
import io.quorate.raft.log.LogEntry;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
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
    Map<GroupCommit.Target, List<Persist>> takeDirect(Map<GroupCommit.Target, List<Persist>> round) {
        long largeBytes = Math.max(MIN_LARGE_BYTES, Math.min(MAX_LARGE_BYTES, forceNanos / NANOS_PER_BYTE));
        Map<GroupCommit.Target, List<Persist>> direct = new LinkedHashMap<>();
        for (Map.Entry<GroupCommit.Target, List<Persist>> each : round.entrySet()) {
            GroupCommit.Target target = each.getKey();
            long bytes = payloadBytes(each.getValue());
            if (bytes > 0) {
                // A log that has the disk to itself has no force to share.
                boolean staysAlone = round.size() == 1 && target == lastAlone;
                lastAlone = round.size() == 1 ? target : null;
                if ((staysAlone || bytes >= largeBytes) && !target.store().isSettling()) {
                    direct.put(target, each.getValue());
                }
            }
        }
        direct.keySet().forEach(round::remove);
        return direct;
    }

    private static long payloadBytes(List<Persist> persists) {
        long bytes = 0;
        for (Persist persist : persists) {
            bytes += persist.sizeBytes() - (long) persist.entries().size() * LogEntry.OVERHEAD_BYTES;
        }
        return bytes;
    }

    /** Notes how long one write and force took. */
    void onForced(long nanos) {
        forceNanos = Math.min(nanos, forceNanos + (nanos - forceNanos) / 16);
    }
}
