/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.replica;

import io.quorate.logstore.SegmentInfo;
import io.quorate.node.replication.group.LossRequest;
import io.quorate.node.seam.PeerMessage;
import io.quorate.raft.log.NodeId;
import java.util.Optional;

/** Repairs the log of one replica, and helps the other replicas of the group to repair theirs. Event loop only. */
public interface RepairDesk {
    /** Makes the desk of each replica of a node. */
    @FunctionalInterface
    interface Maker {
        RepairDesk deskOf(ReplicaContext context, Replica replica);
    }

    /**
     * Starts to repair the log of this replica, which does nothing else meanwhile. The repair ends with
     * {@link ReplicaHealth#goOnRepaired} or {@link ReplicaHealth#onRepairFailed}.
     *
     * @param knownEnd index of the last entry; {@code Long.MAX_VALUE} if that is not known for certain
     */
    void begin(long knownEnd);

    /** Forgets the repair, which has ended. */
    void over();

    /** Stops the repair, if there is one. {@code then} runs when no task uses the log any more. */
    void stop(Runnable then);

    /** Describes the current step of the repair for operators; empty if there is no repair. */
    Optional<String> progress();

    /** Gives up the records that are damaged on all replicas, at an operator's request. */
    void acceptLoss(LossRequest request);

    /** Returns true if the message is for the repair of this replica. A reply to a finished repair is dropped. */
    boolean takes(NodeId from, PeerMessage.Repair message);

    /** Handles a peer's message about its repair or about a comparison. Only while this replica runs. */
    void help(NodeId from, PeerMessage.Repair message);

    /** Called when a scrub has verified a sealed segment. */
    void onVerified(SegmentInfo segment);
}
