/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.replica;

import io.quorate.node.api.Breaks;
import io.quorate.node.api.DirectoryAdvice;
import io.quorate.node.replication.group.MemberId;
import io.quorate.raft.RaftEvent;
import io.quorate.raft.log.NodeId;

/** A leader lacks entries that this replica has committed. The replica cannot go on with its log. */
public record Contradiction(RaftEvent.HistoryContradicted event) {
    /**
     * Whether a restore or a recovery has given up these entries. The replica has then acknowledged nothing since that
     * break, so it may copy the log anew. Without a break, both histories may have records that count.
     */
    public boolean isAcrossBreak() {
        return Breaks.lieBetween(event.own().term(), event.term());
    }

    String describe(NodeId self) {
        String leader = "node " + MemberId.node(event.leader()).value() + " leads generation " + event.term()
                + " with another history than this replica has committed (" + event.reason() + ")";
        return isAcrossBreak()
                ? leader + "; a restore or a recovery has gone on without these entries, so the log is set aside and"
                        + " copied anew"
                : leader + "; a restart does not help: "
                        + DirectoryAdvice.startAnew(self.value(), DirectoryAdvice.ITS_DIRECTORY);
    }
}
