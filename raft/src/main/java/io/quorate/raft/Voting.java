/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.raft;

import io.quorate.raft.log.EntryId;
import io.quorate.raft.log.HardState;
import io.quorate.raft.log.NodeId;
import io.quorate.raft.message.PreVoteRequest;
import io.quorate.raft.message.PreVoteResponse;
import io.quorate.raft.message.VoteRequest;
import io.quorate.raft.message.VoteResponse;
import java.util.Optional;

/** Decides which votes and pre-votes a member grants, in any role (paper §5.2, §5.4.1, thesis §9.6). */
final class Voting {
    private final MemberCore core;
    /**
     * Ticks since this member last heard any leader, in any role or term; counted up to an election timeout. With
     * leases on, it must not vote for another member until an election timeout has passed.
     */
    private int ticksSinceAnyLeader;

    /** See {@link RaftCore#voteOnlyForEntryOf}. */
    private long leastLastTerm;

    Voting(MemberCore core) {
        this.core = core;
        // This member may have heard a leader just before it was restarted. Only in a new group there surely was none.
        boolean fresh = core.term() == 0 && core.log().last().equals(EntryId.NONE);
        this.ticksSinceAnyLeader = fresh ? core.config().electionTimeoutTicks() : 0;
    }

    void requireTerm(long term) {
        leastLastTerm = term;
    }

    void onTick() {
        ticksSinceAnyLeader = Math.min(ticksSinceAnyLeader + 1, core.config().electionTimeoutTicks());
    }

    /** The leader's node has been silent for this many ticks, some of which were not counted here. */
    void leaderSilent(int ticks) {
        ticksSinceAnyLeader =
                Math.max(ticksSinceAnyLeader, Math.min(ticks, core.config().electionTimeoutTicks()));
    }

    void leaderHeard() {
        ticksSinceAnyLeader = 0;
    }

    /** Whether a leader may hold a lease that forbids this member to support another one (thesis §6.4.1). */
    private boolean isBoundByLease() {
        return core.config().usesLeases()
                && !(core.role() instanceof Leader)
                && ticksSinceAnyLeader < core.config().electionTimeoutTicks();
    }

    /**
     * Whether a vote request of a newer term must be ignored. To adopt its term would end the leadership of a lease.
     */
    boolean mustIgnore(NodeId from, VoteRequest request) {
        if (request.transfer() || !isBoundByLease()) {
            return false;
        }
        core.outbox().event(new RaftEvent.VoteRefused(core.term(), from, VoteRefusal.LEASE, possibleLease()));
        return true;
    }

    private String possibleLease() {
        return "a leader was heard " + ticksSinceAnyLeader + " ticks ago and may hold a lease";
    }

    /**
     * Answers a pre-vote request; term, vote and log stay as they are (thesis §9.6). True if the pre-vote is granted.
     *
     * @param leaderInSight the leader, if this member hears one
     */
    boolean answerPreVote(NodeId from, PreVoteRequest request, Optional<NodeId> leaderInSight) {
        EntryId last = core.log().last();
        if (request.term() <= core.term()) {
            refusePreVote(from, VoteRefusal.STALE_TERM, "it asks for term " + request.term());
        } else if (leaderInSight.isPresent()) {
            refusePreVote(from, VoteRefusal.HEARS_LEADER, "leader " + leaderInSight.get() + " is in sight");
        } else if (isBoundByLease()) {
            refusePreVote(from, VoteRefusal.LEASE, possibleLease());
        } else if (core.pace().isAwaited() && isVoteOfOther(from)) {
            refusePreVote(from, VoteRefusal.VOTED_FOR_OTHER, "the election in term " + core.term() + " is under way");
        } else if (!isUpToDate(request.lastEntry(), request.term())) {
            refusePreVote(from, VoteRefusal.LOG_BEHIND, isNewer(last, request.lastEntry()));
        } else {
            core.reply(from, new PreVoteResponse(request.term(), true));
            return true;
        }
        return false;
    }

    private boolean isVoteOfOther(NodeId candidate) {
        return core.hardState()
                .votedFor()
                .filter(other -> !other.equals(candidate))
                .isPresent();
    }

    void refusePreVote(NodeId from, VoteRefusal cause, String reason) {
        core.outbox().event(new RaftEvent.PreVoteRefused(core.term(), from, cause, reason));
        core.reply(from, new PreVoteResponse(core.term(), false));
    }

    /** A log cannot have entries of a term that is still to come. Without this check, a damaged request could win. */
    private boolean isUpToDate(EntryId lastOfCandidate, long term) {
        return lastOfCandidate.term() <= term
                && lastOfCandidate.term() >= leastLastTerm
                && lastOfCandidate.isAtLeastAsUpToDateAs(core.log().last());
    }

    private String isNewer(EntryId own, EntryId other) {
        if (other.term() < leastLastTerm) {
            return "log " + other + " may lack entries that this member has given up";
        }
        return "log " + own + " is newer than " + other;
    }

    /**
     * One vote per term, and only for a log that has all committed entries (paper §5.2, §5.4.1). True if it is granted.
     */
    boolean voteUnlessGivenOrOutdated(NodeId from, VoteRequest request) {
        Optional<NodeId> votedFor = core.hardState().votedFor();
        if (votedFor.isPresent() && !votedFor.get().equals(from)) {
            refuse(from, VoteRefusal.VOTED_FOR_OTHER, "voted for " + votedFor.get());
            return false;
        }
        EntryId last = core.log().last();
        if (!isUpToDate(request.lastEntry(), request.term())) {
            refuse(from, VoteRefusal.LOG_BEHIND, isNewer(last, request.lastEntry()));
            return false;
        }
        if (votedFor.isEmpty()) {
            core.setHardState(new HardState(core.term(), Optional.of(from)));
        }
        core.outbox().event(new RaftEvent.VoteGranted(core.term(), from));
        core.reply(from, new VoteResponse(core.term(), true));
        return true;
    }

    void refuse(NodeId from, VoteRefusal cause, String reason) {
        core.outbox().event(new RaftEvent.VoteRefused(core.term(), from, cause, reason));
        core.reply(from, new VoteResponse(core.term(), false));
    }
}
