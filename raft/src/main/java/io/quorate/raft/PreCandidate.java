/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.raft;

import io.quorate.raft.log.NodeId;
import io.quorate.raft.message.PreVoteRequest;
import io.quorate.raft.message.PreVoteResponse;
import io.quorate.raft.message.VoteRequest;
import io.quorate.raft.message.VoteResponse;
import java.util.Optional;

/**
 * Asks whether it would win before it disturbs anyone with a new term (thesis §9.6). Its own term and vote stay as they
 * are. It knows no leader: it must be able to grant the pre-votes of others, or a group could refuse itself for ever.
 */
final class PreCandidate extends Campaign {
    private final CampaignCause cause;

    /** The term in which this member would be a candidate. */
    private final long campaignTerm;

    /** Whether this member leaves the term to a rival. It campaigns again when its time is up. */
    private boolean withdrawn;

    /** @param earlyCampaign see {@link ElectionTimer#restartForCampaign} */
    PreCandidate(MemberCore core, CampaignCause cause, int earlyCampaign) {
        super(core, earlyCampaign);
        this.cause = cause;
        this.campaignTerm = core.term() + 1;
        tally.grant(core.self());
        PreVoteRequest request = new PreVoteRequest(campaignTerm, core.log().last());
        core.otherVoters().forEach(peer -> core.outbox().sendNow(peer, request));
    }

    @Override
    public RaftCore.Role kind() {
        return RaftCore.Role.PRE_CANDIDATE;
    }

    @Override
    void onTimeout() {
        campaignAgain("pre-vote got " + tally.grants() + " of "
                + core.membership().voters().size());
    }

    /**
     * Crowded drivers, and busy members that have lost or suspect their leader, begin their campaigns within one round
     * trip. Two rivals with equal logs would each win the other's pre-vote, and then split the votes. So the one with the
     * higher id withdraws.
     */
    @Override
    void onRivalSupported(NodeId rival, PreVoteRequest request) {
        boolean isSuspicion = cause == CampaignCause.LEADER_SILENT && earlyCampaign != ElectionTimer.NORMAL;
        boolean together = core.isCrowded() || cause == CampaignCause.LEADER_DISCONNECTED || isSuspicion;
        withdrawn |= together && request.term() == campaignTerm && rival.compareTo(core.self()) < 0;
    }

    @Override
    public void onPreVoteResponse(NodeId from, PreVoteResponse response) {
        if (!withdrawn && response.granted() && response.term() == campaignTerm) {
            tally.grant(from);
            if (tally.isWon()) {
                core.becomeCandidate(earlyCampaign, false, tally.granted());
            }
        }
    }

    @Override
    public void onVoteRequest(NodeId from, VoteRequest request) {
        if (core.voting().voteUnlessGivenOrOutdated(from, request)) {
            core.becomeFollower(core.term(), Optional.empty(), FollowerCause.VOTED_FOR_OTHER, "voted for " + from);
        }
    }

    @Override
    public void onVoteResponse(NodeId from, VoteResponse response) {
        // Ignored: answers an earlier candidacy in this term, which has timed out.
    }

    @Override
    public void onPersisted() {
        // Nothing waits for the disk: a pre-vote needs nothing durable.
    }
}
