/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.raft;

import io.quorate.raft.log.EntryId;
import io.quorate.raft.log.EntryType;
import io.quorate.raft.log.GroupSnapshot;
import io.quorate.raft.log.HardState;
import io.quorate.raft.log.LogEntry;
import io.quorate.raft.log.NodeId;
import io.quorate.raft.log.RecoveredLog;
import io.quorate.raft.message.Message;
import io.quorate.raft.message.ReadIndexRequest;
import io.quorate.raft.message.ReadIndexResponse;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The state that all roles of one member share: term and vote, the log with its commit and durable index, the
 * membership and the outbox. Also the transitions from one role to another. The roles ({@link Follower},
 * {@link PreCandidate}, {@link Candidate}, {@link Leader}) work on this state; drivers reach it through
 * {@link RaftCore}.
 *
 * <p>Invariants: the term never falls; a member votes once per term; both are durable before any message shows them.
 * appliedIndex ≤ commitIndex ≤ lastIndex and appliedIndex ≤ durableIndex ≤ lastIndex.
 */
final class MemberCore {
    private final RaftConfig config;
    private final NodeId self;
    private final MembershipHistory memberships;

    /** The last of {@link #memberships}. Nearly every message needs it. */
    private Membership membership;

    /** The other members of the present membership, by id. */
    private List<NodeId> peers;

    private final Prng prng;
    private final RaftLog log;
    private final PersistTracker persists;
    private final Outbox outbox = new Outbox();
    private final Snapshots snapshots = new Snapshots();
    private final Voting voting;
    private final ElectionPace pace;
    /** Term and vote, on disk or on their way there. */
    private HardState hardState;

    /** The term of {@link #hardState}. Every message needs it. */
    private long term;

    private MemberRole role;
    /** The commit index of the latest {@link Outputs}: the driver may have applied the log up to here. */
    private long reportedCommitIndex;
    /** See {@link RaftCore#holdBack}. */
    private boolean heldBack;
    /** See {@link RaftCore#campaignOnlyWithEntryOf}. */
    private long awaitedTerm;
    /** See {@link RaftCore#trust}. */
    private Predicate<NodeId> isTrusted = peer -> false;
    /** See {@link RaftCore#setCrowded}. */
    private boolean crowded;
    /** See {@link RaftCore#permitQuiescence}. */
    private boolean quiescencePermitted = true;
    /** Whether this member counts no time and sends nothing until an input wakes it. */
    private boolean quiescent;

    /** @throws IllegalArgumentException if the log holds terms above the hard state's */
    MemberCore(RaftConfig config, NodeId self, MembershipHistory memberships, RecoveredLog recovered, Prng prng) {
        if (recovered.terms().last().term() > recovered.hardState().term()) {
            throw new IllegalArgumentException("the log ends with "
                    + recovered.terms().last() + ", but the hard state knows only term "
                    + recovered.hardState().term());
        }
        this.config = config;
        this.self = self;
        this.memberships = memberships.copy();
        this.membership = memberships.current();
        this.peers = membership.others(self);
        this.prng = prng;
        this.pace = new ElectionPace(config, prng);
        this.log = new RaftLog(recovered, config.tailBytes());
        this.persists = new PersistTracker(log.lastIndex());
        this.hardState = TermLimits.startingWith(recovered);
        this.term = hardState.term();
        if (!hardState.equals(recovered.hardState())) {
            pace.writes();
            persists.hardStateChanged();
            outbox.event(new RaftEvent.TermGivenUp(
                    hardState.term(), recovered.hardState().term()));
        }
        this.voting = new Voting(this);
        this.role = new Follower(this, Optional.empty());
        this.reportedCommitIndex = log.commitIndex();
    }

    // ------------------------------------------------------------------------------------------------------ state

    RaftConfig config() {
        return config;
    }

    NodeId self() {
        return self;
    }

    MemberRole role() {
        return role;
    }

    HardState hardState() {
        return hardState;
    }

    long term() {
        return term;
    }

    void setHardState(HardState newHardState) {
        hardState = newHardState;
        term = newHardState.term();
        pace.writes();
        persists.hardStateChanged();
    }

    ElectionPace pace() {
        return pace;
    }

    void onTick() {
        pace.onTick();
        voting.onTick();
        role.onTick();
    }

    /**
     * Whether time counts towards a campaign. It does not while term and vote are being written: the next request would
     * have to wait for that write, and no other member has seen this term yet.
     */
    boolean mayCampaign() {
        return !pace.isWriting() && !awaitsEntry();
    }

    private void notePersisted() {
        if (pace.isWriting() && persists.isHardStateDurable()) {
            role.onHardStateDurable(pace.hasWritten());
        }
        role.onPersisted();
    }

    boolean isHardStateDurable() {
        return persists.isHardStateDurable();
    }

    long durableIndex() {
        return persists.durableIndex();
    }

    RaftLog log() {
        return log;
    }

    Snapshots snapshots() {
        return snapshots;
    }

    Voting voting() {
        return voting;
    }

    void trust(Predicate<NodeId> isTrusted) {
        this.isTrusted = isTrusted;
    }

    /** Whether the peer's answer may still come after this many ticks. */
    boolean waitsFor(NodeId peer, int ticks) {
        return ticks < config.electionTimeoutTicks() || trusts(peer, ticks);
    }

    boolean trusts(NodeId peer, int silentTicks) {
        return silentTicks < config.trustedTicks() && isTrusted.test(peer);
    }

    boolean isCrowded() {
        return crowded;
    }

    void setCrowded(boolean crowded) {
        this.crowded = crowded;
    }

    boolean isHeldBack() {
        return heldBack;
    }

    void holdBack(boolean held) {
        heldBack = held;
    }

    void campaignOnlyWithEntryOf(long term) {
        awaitedTerm = term;
    }

    boolean awaitsEntry() {
        return awaitedTerm > 0 && log.last().term() < awaitedTerm;
    }

    ForwardedReads newForwardedReads() {
        // Two round trips: to the leader, and from there to a majority. A leader survives while each takes a timeout.
        return new ForwardedReads(prng, 2 * config.electionTimeoutTicks());
    }

    ElectionTimer newElectionTimer() {
        ElectionTimer timer = new ElectionTimer(config, prng);
        if (membership().isOnlyVoter(self)) {
            timer.restartForOnlyVoter();
        } else if (term() == 0 && log.last().equals(EntryId.NONE)) {
            timer.restartForFreshGroup();
        }
        return timer;
    }

    /**
     * An only voter gets a normal timer as well: with a new term each tick, a slow disk would never finish its vote.
     */
    ElectionTimer newCampaignTimer(int earlyCampaign) {
        ElectionTimer timer = new ElectionTimer(config, prng);
        timer.restartForCampaign(earlyCampaign);
        return timer;
    }

    // ---------------------------------------------------------------------------------------------------- members

    MembershipHistory memberships() {
        return memberships;
    }

    /** The present membership. It is in force from when its entry is appended, committed or not. */
    Membership membership() {
        return membership;
    }

    /** The other members, by id. */
    List<NodeId> peers() {
        return peers;
    }

    boolean isPeer(NodeId node) {
        return !node.equals(self) && membership().isMember(node);
    }

    /** All voters; those of a joint membership are the incoming and the outgoing ones. */
    List<NodeId> voters() {
        return Stream.concat(membership().voters().stream(), membership().outgoing().stream())
                .sorted()
                .distinct()
                .toList();
    }

    List<NodeId> otherVoters() {
        return voters().stream().filter(voter -> !voter.equals(self)).toList();
    }

    private void membershipChanged() {
        membership = memberships.current();
        peers = membership.others(self);
        outbox.event(new RaftEvent.MembershipChanged(term(), memberships.currentIndex(), membership()));
        if (role instanceof Leader leader) {
            leader.membershipChanged();
        }
    }

    // ----------------------------------------------------------------------------------------------------- the log

    /** Appends to the log in memory; a new membership is in force at once. */
    void append(LogEntry entry) {
        log.append(entry);
        if (entry.type() == EntryType.MEMBERSHIP) {
            memberships.add(entry.index(), Membership.decode(entry.payload()).orElseThrow());
            membershipChanged();
        }
    }

    /** Raises the commit index to {@code index}, if that is higher. */
    void commitTo(long index) {
        if (index > log.commitIndex()) {
            log.commitTo(index);
        }
    }

    void truncateSuffix(long fromIndex, long newNextOffset) {
        log.truncateSuffix(fromIndex, newNextOffset);
        if (memberships.truncateSuffix(fromIndex)) {
            membershipChanged();
        }
        persists.truncated(fromIndex);
        outbox.event(new RaftEvent.LogTruncated(term(), fromIndex));
    }

    /** A snapshot of the leader takes the place of the whole log (paper §7). */
    void install(GroupSnapshot snapshot) {
        long committedBefore = log.commitIndex();
        log.replaceBy(snapshot);
        persists.replaced(snapshot, committedBefore);
        snapshots.install(snapshot);
        // An older snapshot may be durable but not handed out yet. It would make the driver open a log that is just
        // being replaced.
        outbox.withdrawRestore();
        // A change of members beyond the commit index is undone with the log that held it.
        memberships.replaceBy(
                snapshot.last().index(),
                Membership.decode(snapshot.membership()).orElse(memberships.at(committedBefore)));
        if (!memberships.current().equals(membership)) {
            membershipChanged();
        }
        outbox.event(new RaftEvent.SnapshotInstalled(term(), snapshot.last()));
    }

    /** See {@link RaftCore#persisted}. */
    void persisted(long sequence) {
        persists.completed(sequence);
        log.evict(persists.durableIndex(), role.firstIndexToKeep());
        snapshots.becameDurable(persists.durableIndex()).ifPresent(outbox::restore);
        notePersisted();
    }

    /** See {@link RaftCore#hardStatePersisted}. */
    void hardStatePersisted(long sequence) {
        persists.hardStateCompleted(sequence);
        notePersisted();
    }

    /** See {@link RaftCore#applied}. */
    void applied(long index) {
        Invariants.check(
                index <= reportedCommitIndex, "applied <= commit index handed out", index, reportedCommitIndex);
        log.appliedTo(index);
        log.evict(persists.durableIndex(), role.firstIndexToKeep());
    }

    /** See {@link RaftCore#snapshotTaken}. */
    void snapshotTaken(EntryId last) {
        Invariants.check(
                last.index() <= persists.durableIndex(), "a snapshot is durable", last.index(), durableIndex());
        // Otherwise the log would count as committed up to this index, although the group has committed other entries.
        long logTerm = last.index() < log.firstIndex() - 1
                ? last.term()
                : log.idAt(last.index()).term();
        Invariants.check(
                logTerm == last.term(), "a snapshot ends with an entry of the log, of its term", last.term(), logTerm);
        commitTo(last.index());
        reportedCommitIndex = Math.max(reportedCommitIndex, last.index());
        log.appliedTo(last.index());
        snapshots.taken(last);
    }

    /** See {@link RaftCore#prefixTrimmed}. */
    void prefixTrimmed(long firstIndex) {
        Invariants.check(
                firstIndex <= snapshots.newest().index() + 1,
                "entries that are cut are in a snapshot",
                firstIndex,
                snapshots.newest().index());
        log.truncatePrefix(firstIndex);
        memberships.truncatePrefix(firstIndex);
        if (role instanceof Leader leader) {
            leader.prefixTrimmed();
        }
    }

    // ---------------------------------------------------------------------------------------------------- effects

    Outbox outbox() {
        return outbox;
    }

    /**
     * Sends a message that vouches only for term and vote: at once if they are durable, otherwise as soon as they are.
     */
    void reply(NodeId to, Message message) {
        if (persists.isHardStateDurable()) {
            outbox.sendNow(to, message);
        } else {
            outbox.sendAfterPersist(to, message);
        }
    }

    /** This member does not lead. The sender learns that from the term in the answer, now or soon. */
    void refuseRead(NodeId from, ReadIndexRequest request) {
        reply(from, new ReadIndexResponse(term(), request.readId(), false, 0));
    }

    void drop(NodeId from, String reason) {
        outbox.event(new RaftEvent.MessageDropped(term(), from, reason));
    }

    /** Drops a message that shows another history than this member's. */
    void contradicted(NodeId leader, String reason) {
        drop(leader, reason);
        EntryId own = role instanceof Leader ? log.last() : log.idAt(log.commitIndex());
        outbox.event(new RaftEvent.HistoryContradicted(term(), leader, own, reason));
    }

    boolean hasOutputs() {
        return !outbox.isEmpty()
                || role.hasOutputs()
                || persists.hasPending(log)
                || applicableIndex() > reportedCommitIndex;
    }

    Outputs drain() {
        role.beforeDrain();
        Persist persist = persists.issue(hardState, log);
        long applicable = applicableIndex();
        Invariants.check(
                applicable >= reportedCommitIndex,
                "commit index handed out never falls",
                applicable,
                reportedCommitIndex);
        reportedCommitIndex = applicable;
        return outbox.take(persist, applicable);
    }

    /** The highest index that is committed and durable here. After a restart, all entries up to it are found again. */
    private long applicableIndex() {
        return Math.min(log.commitIndex(), persists.durableIndex());
    }

    // ------------------------------------------------------------------------------------------------ transitions

    /**
     * Asks for pre-votes. An only voter needs none and becomes a candidate at once.
     *
     * @param earlyCampaign see {@link ElectionTimer#restartForCampaign}
     */
    void campaign(CampaignCause cause, String reason, int earlyCampaign) {
        if (!canCampaign()) {
            becomeFollower(term(), Optional.empty(), FollowerCause.NOT_A_VOTER, "no voter, though " + reason);
        } else if (membership().isOnlyVoter(self) && term() < Long.MAX_VALUE) {
            becomeCandidate(ElectionTimer.NORMAL, false);
        } else if (term() == Long.MAX_VALUE) {
            becomeFollower(term(), Optional.empty(), FollowerCause.HELD_BACK, "no term is left, though " + reason);
        } else if (heldBack) {
            // As a follower without a leader it grants the pre-votes of other members.
            becomeFollower(term(), Optional.empty(), FollowerCause.HELD_BACK, "held back, though " + reason);
        } else {
            outbox.event(new RaftEvent.BecamePreCandidate(term(), cause, reason));
            enter(new PreCandidate(this, cause, earlyCampaign));
        }
    }

    /**
     * Whether this member may campaign. Voters may. So may a member that stops being a voter by a change that is not
     * known to be committed: if the others do not have that change, only this member's log may be complete enough to
     * win (thesis §4.2.2). Its own vote does not count then.
     */
    boolean canCampaign() {
        long changedAt = memberships.currentIndex();
        return membership().isVoter(self)
                || changedAt > log.commitIndex()
                        && memberships.at(changedAt - 1).isVoter(self);
    }

    /** @param transfer whether the leader has asked for this campaign */
    void becomeCandidate(int earlyCampaign, boolean transfer) {
        becomeCandidate(earlyCampaign, transfer, Set.of());
    }

    /** @param supporters the voters that have just granted a pre-vote */
    void becomeCandidate(int earlyCampaign, boolean transfer, Set<NodeId> supporters) {
        setHardState(new HardState(term() + 1, Optional.of(self)));
        outbox.event(new RaftEvent.BecameCandidate(term()));
        // An early timeout cures split votes. In a crowd they are rare, and answers queue behind those of other groups.
        enter(new Candidate(this, crowded ? ElectionTimer.NORMAL : earlyCampaign, transfer, supporters));
    }

    void becomeLeader() {
        snapshots.receiver().forget();
        pace.decided();
        Leader leader = new Leader(this);
        enter(leader);
        outbox.event(new RaftEvent.BecameLeader(term(), leader.startIndex()));
    }

    /** Steps down, or moves to a newer term. The vote stays as long as the term does. */
    void becomeFollower(long newTerm, Optional<NodeId> leader, FollowerCause cause, String reason) {
        if (newTerm != term()) {
            Invariants.check(newTerm > term(), "the term never falls", newTerm, term());
            setHardState(new HardState(newTerm, Optional.empty()));
        }
        outbox.event(new RaftEvent.BecameFollower(newTerm, cause, reason));
        enter(new Follower(this, leader));
    }

    /** A campaigning member has heard from the leader of its term. */
    MemberRole follow(NodeId leader) {
        becomeFollower(term(), Optional.of(leader), FollowerCause.LEADER_FOUND, leader + " leads term " + term());
        outbox.event(new RaftEvent.FollowsLeader(term(), leader));
        return role;
    }

    private void enter(MemberRole next) {
        quiescent = false;
        role.onLeave(next.leader());
        role = next;
    }

    // ------------------------------------------------------------------------------------------------- quiescence

    void permitQuiescence(boolean permitted) {
        quiescencePermitted = permitted;
    }

    boolean mayQuiesce() {
        return quiescencePermitted && config.quiesceAfterTicks() > 0;
    }

    boolean isQuiescent() {
        return quiescent;
    }

    void quiesce() {
        if (!quiescent) {
            quiescent = true;
            outbox.event(new RaftEvent.Quiesced(term()));
        }
    }

    /** @param by the peer whose message or failure wakes this member; empty if it is something else */
    void wake(WakeReason reason, Optional<NodeId> by) {
        if (quiescent) {
            quiescent = false;
            outbox.event(new RaftEvent.Woken(term(), reason));
            role.onWoken(by);
        }
    }
}
