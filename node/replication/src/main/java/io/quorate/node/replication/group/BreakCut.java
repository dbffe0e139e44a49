/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.group;

import io.quorate.node.api.Breaks;
import io.quorate.raft.RaftCore;
import io.quorate.raft.RaftEvent;
import io.quorate.raft.log.LogEntry;
import io.quorate.raft.log.NodeId;
import io.quorate.raft.log.TermStarts;
import io.quorate.raft.message.AppendRequest;
import io.quorate.raft.message.Message;
import org.jspecify.annotations.Nullable;

/**
 * A leader from beyond a break has made a replica cut records. Raft takes them for uncommitted, but they may have been
 * acknowledged before the restore or the recovery.
 *
 * @param event as the core reports the cut
 */
public record BreakCut(RaftEvent.LogTruncated event, long firstOffset, long records) {
    /** Passes a message to the core. Returns null unless that has caused such a cut. */
    public static @Nullable BreakCut step(RaftCore core, NodeId from, Message message) {
        if (!(message instanceof AppendRequest request)
                || request.entries().isEmpty()
                || request.entries().get(0).index() > core.lastIndex()) {
            core.step(from, message);
            return null;
        }
        TermStarts before = core.terms();
        long end = core.nextOffset();
        core.step(from, message);
        for (LogEntry entry : request.entries()) {
            long index = entry.index();
            if (before.knows(index) && before.termAt(index) != entry.term()) {
                TermStarts after = core.terms();
                boolean isCut = after.knows(index) && after.termAt(index) == entry.term();
                // If a later leader has replaced the records before the break, they were never committed.
                long lastTerm = before.last().term();
                boolean wasReplacedBefore = entry.term() > lastTerm && !Breaks.lieBetween(lastTerm, entry.term());
                return isCut
                                && !wasReplacedBefore
                                && end > entry.baseOffset()
                                && Breaks.lieBetween(before.termAt(index), request.term())
                        ? new BreakCut(
                                new RaftEvent.LogTruncated(request.term(), index),
                                entry.baseOffset(),
                                end - entry.baseOffset())
                        : null;
            }
        }
        return null;
    }

    public String describe() {
        return "this copy had " + records + (records == 1 ? " record" : " records") + " from offset " + firstOffset
                + " on, perhaps acknowledged; after a restore, keep the backup and restore it again, the newest copy"
                + " first";
    }
}
