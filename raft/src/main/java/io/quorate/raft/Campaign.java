/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.raft;

import io.quorate.raft.log.NodeId;
import io.quorate.raft.message.AppendRequest;
import io.quorate.raft.message.Heartbeat;
import io.quorate.raft.message.InstallSnapshot;
import io.quorate.raft.message.PreVoteRequest;
import io.quorate.raft.message.ReadIndexRequest;
import io.quorate.raft.message.ReadIndexResponse;
import io.quorate.raft.message.TimeoutNow;
import io.quorate.raft.quorum.VoteTally;
import java.util.Optional;

/**
 * Asks the other voters for support and counts their answers. A {@link PreCandidate} asks whether they would vote for
 * it, a {@link Candidate} asks for the votes. Here is everything that does not depend on which of the two it is.
 *
 * <p>A campaigning member knows no leader of its term. It follows the first one that it hears.
 */
abstract sealed class Campaign implements MemberRole permits PreCandidate, Candidate {
    final MemberCore core;
    final ElectionTimer timer;
    final int earlyCampaign;
    final VoteTally tally;

    /** @param earlyCampaign see {@link ElectionTimer#restartForCampaign} */
    Campaign(MemberCore core, int earlyCampaign) {
        this.core = core;
        this.earlyCampaign = earlyCampaign;
        this.timer = core.newCampaignTimer(earlyCampaign);
        this.tally = new VoteTally(core.membership().voters(), core.membership().outgoing());
    }

    /** No majority has answered in time: {@link #campaignAgain} is to be called. */
    abstract void onTimeout();

    @Override
    public final boolean timesOutNextTick() {
        return timer.expiresNextTick();
    }

    @Override
    public final void onTick() {
        if (core.mayCampaign() && timer.expiresOnTick()) {
            onTimeout();
        }
    }

    /**
     * Begins again with pre-votes, so that a member that cannot win does not drive terms up.
     *
     * @param result how many voters supported this campaign
     */
    final void campaignAgain(String result) {
        core.campaign(CampaignCause.LOST_BEFORE, result, ElectionTimer.earlyCampaignAfter(earlyCampaign));
    }

    @Override
    public final Optional<NodeId> leader() {
        return Optional.empty();
    }

    @Override
    public final void onPreVoteRequest(NodeId from, PreVoteRequest request) {
        if (core.voting().answerPreVote(from, request, Optional.empty())) {
            timer.backOff();
            onRivalSupported(from, request);
        }
    }

    /** This member has granted a pre-vote to another one. */
    void onRivalSupported(NodeId rival, PreVoteRequest request) {}

    // ------------------------------------------------------------------------------- messages of the term's leader

    @Override
    public final void onAppendRequest(NodeId from, AppendRequest request) {
        core.follow(from).onAppendRequest(from, request);
    }

    @Override
    public final void onHeartbeat(NodeId from, Heartbeat heartbeat) {
        core.follow(from).onHeartbeat(from, heartbeat);
    }

    @Override
    public final void onInstallSnapshot(NodeId from, InstallSnapshot piece) {
        core.follow(from).onInstallSnapshot(from, piece);
    }

    @Override
    public final void onTimeoutNow(NodeId from, TimeoutNow request) {
        // Ignored: this member campaigns already, because the leader that asks was silent.
    }

    // ----------------------------------------------------------------------------------------------------- reads

    @Override
    public final void onReadIndex(long requestId) {
        core.outbox().read(new ReadOutcome.Refused(requestId, ReadOutcome.Reason.NO_LEADER, Optional.empty()));
    }

    @Override
    public final void onReadIndexRequest(NodeId from, ReadIndexRequest request) {
        core.refuseRead(from, request);
    }

    @Override
    public final void onReadIndexResponse(NodeId from, ReadIndexResponse response) {
        // Ignored: the follower that this member was has given up its reads.
    }

    @Override
    public final void onLeave(Optional<NodeId> newLeader) {
        // No read waits here.
    }

    // ------------------------------------------------------------------------------------------------- quiescence

    @Override
    public final void onDisconnected(NodeId peer, long group) {
        // Nothing to do: a peer that does not answer does not vote.
    }

    @Override
    public final void onSilent(NodeId peer, int ticks) {
        // Nothing to do: a peer that does not answer does not vote.
    }

    @Override
    public final boolean reliesOn(NodeId peer) {
        return false;
    }

    @Override
    public final void onWoken(Optional<NodeId> by) {
        // Never called: a campaigning member does not quiesce.
    }

    // ---------------------------------------------------------------------------------------------------- outputs

    @Override
    public final boolean hasOutputs() {
        return false;
    }

    @Override
    public final void beforeDrain() {
        // Nothing is held back until the turn ends.
    }
}
