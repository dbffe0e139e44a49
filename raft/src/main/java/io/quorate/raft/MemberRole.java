/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.raft;

import io.quorate.raft.log.NodeId;
import io.quorate.raft.message.AppendAccepted;
import io.quorate.raft.message.AppendRejected;
import io.quorate.raft.message.HeartbeatResponse;
import io.quorate.raft.message.MessageHandler;
import io.quorate.raft.message.SnapshotReceived;
import java.util.Optional;

/**
 * The role that a member has in its term, with the state that only this role needs. When the member leaves the role,
 * that state is dropped, so none of it outlives the term. {@link MessageFilter} passes on only messages of the member's
 * own term, and pre-votes, which name the term in which their sender would campaign.
 *
 * <pre>
 *              time out                majority would vote           majority voted, own vote durable
 *   Follower ------------> PreCandidate -----------------> Candidate ------------------------> Leader
 *      ^                        |                               |                                |
 *      +---- leader heard ------+------- leader heard ----------+       no quorum heard from ----+
 *      +---- a higher term, from every role
 * </pre>
 */
sealed interface MemberRole extends MessageHandler permits Follower, Campaign, Leader {
    RaftCore.Role kind();

    /** The leader of the term, as far as this member knows. */
    Optional<NodeId> leader();

    void onTick();

    /** Whether the election timer ends with the next tick that it counts. */
    boolean timesOutNextTick();

    /**
     * The present term and vote have become durable.
     *
     * @param patienceTicks how much longer than the usual timeout to wait for the outcome of an election
     */
    default void onHardStateDurable(int patienceTicks) {}

    /** A {@link Persist} has completed. */
    void onPersisted();

    /** The connection to a peer broke; see {@link RaftCore#disconnected(NodeId, long)}. */
    void onDisconnected(NodeId peer, long group);

    /** The driver has heard nothing from the peer's node for this many ticks. */
    void onSilent(NodeId peer, int ticks);

    /** Whether this member may be quiescent only while the peer is there. */
    boolean reliesOn(NodeId peer);

    /**
     * This member had quiesced and counts time again.
     *
     * @param by the peer whose message or failure has woken it; empty if it was something else
     */
    void onWoken(Optional<NodeId> by);

    /** The driver asks for a read index. Each request gets exactly one {@link ReadOutcome}. */
    void onReadIndex(long requestId);

    /** This role ends: requests that wait for it are refused. */
    void onLeave(Optional<NodeId> newLeader);

    /** The first entry that is still to be sent from memory; {@code Long.MAX_VALUE} if there is none. */
    default long firstIndexToKeep() {
        return Long.MAX_VALUE;
    }

    /** Whether {@link #beforeDrain} has something to add to the outputs. */
    boolean hasOutputs();

    /**
     * Called once before the outputs of a turn are collected. Messages of which one per turn is enough are sent here.
     */
    void beforeDrain();

    // Answers that only a leader has asked for. A member in any other role ignores them: if it led this term, it has
    // given that up since.

    @Override
    default void onAppendAccepted(NodeId from, AppendAccepted response) {}

    @Override
    default void onAppendRejected(NodeId from, AppendRejected response) {}

    @Override
    default void onHeartbeatResponse(NodeId from, HeartbeatResponse response) {}

    @Override
    default void onSnapshotReceived(NodeId from, SnapshotReceived response) {}
}
