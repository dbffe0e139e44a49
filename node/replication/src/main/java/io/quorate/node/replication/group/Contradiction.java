/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.group;

import io.quorate.node.api.Breaks;
import io.quorate.node.api.DirectoryAdvice;
import io.quorate.node.seam.PeerMessage;
import io.quorate.raft.RaftEvent;
import io.quorate.raft.log.EntryId;
import io.quorate.raft.log.LogEntry;
import io.quorate.raft.log.NodeId;
import java.util.Optional;
import java.util.stream.Stream;

/** A leader lacks entries that this replica has committed. The replica cannot go on with its log. */
public record Contradiction(RaftEvent.HistoryContradicted event) {
    /**
     * Whether a restore or a recovery has given up these entries. The replica has then acknowledged nothing since that
     * break, so it may copy the log anew. Without a break, both histories may have records that count.
     */
    public boolean isAcrossBreak() {
        return Breaks.lieBetween(event.own().term(), event.term());
    }

    /** Finds a committed entry from after a break in a peer's answer, at an index that is applied here. */
    public static Optional<Contradiction> inRepair(NodeId from, PeerMessage.Repair message, EntryId applied) {
        return committedIn(message)
                .filter(id -> id.index() <= applied.index() && Breaks.lieBetween(applied.term(), id.term()))
                .findFirst()
                .map(id -> new RaftEvent.HistoryContradicted(
                        id.term(), from, applied, "entry " + id + " contradicts committed " + applied))
                .map(Contradiction::new);
    }

    /**
     * Whether this replica's log may have gone on after the other history. The peer is then the outdated one, and has to give up
     * its own log.
     *
     * @param last the last entry of this replica's log that is known
     * @param hasUnknownEnd whether damage hides the end of that log
     * @param term the term of this replica
     */
    public boolean mayBeOutdated(EntryId last, boolean hasUnknownEnd, long term) {
        return Breaks.lieBetween(event.term(), hasUnknownEnd ? term : last.term());
    }

    private static Stream<EntryId> committedIn(PeerMessage.Repair message) {
        if (message instanceof PeerMessage.RepairReply reply) {
            return Stream.concat(
                            Stream.of(reply.committed()),
                            reply.entries().stream().map(LogEntry::id))
                    .filter(id -> id.index() <= reply.committed().index());
        }
        return message instanceof PeerMessage.RepairSnapshotPiece piece ? Stream.of(piece.snapshot()) : Stream.empty();
    }

    public String describe(NodeId self) {
        String leader = "node " + MemberId.node(event.leader()).value() + " has another history in generation "
                + event.term() + " than this replica has committed (" + event.reason() + ")";
        return isAcrossBreak()
                ? leader + "; a restore or a recovery has gone on without these entries, so the log is set aside and"
                        + " copied anew"
                : leader + "; a restart does not help: "
                        + DirectoryAdvice.startAnew(self.value(), DirectoryAdvice.ITS_DIRECTORY);
    }
}
