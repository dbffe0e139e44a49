/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.raft;

import io.quorate.raft.log.EntryId;
import io.quorate.raft.log.GroupSnapshot;
import io.quorate.raft.log.LogEntry;
import io.quorate.raft.log.NodeId;
import io.quorate.raft.log.RecoveredLog;
import io.quorate.raft.log.TermStarts;
import io.quorate.raft.message.Message;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Predicate;

/**
 * One member of a Raft group: a state machine without I/O, clock or logger. The same inputs and the same seed give the
 * same outputs. Its driver repeats one turn:
 *
 * <ol>
 *   <li>It calls {@link #tick}, {@link #step}, {@link #propose}, {@link #persisted} and the other inputs for all that
 *       has happened.
 *   <li>It calls {@link #drain} once and carries out everything in the {@link Outputs}.
 * </ol>
 *
 * <p>Messages go through {@link MessageFilter} to the present role: {@link Follower}, {@link PreCandidate},
 * {@link Candidate} or {@link Leader}. {@link MemberCore} has what the roles share. This class is long because it
 * documents the whole contract with the driver in one place.
 *
 * <p>Not thread-safe. A bad message from a peer is dropped and reported as an event. An {@link InvariantViolation}
 * means that this member's own state, or a report of its driver, contradicts the protocol: do not use the member after
 * it.
 *
 * <p>Raft: Ongaro and Ousterhout, "In Search of an Understandable Consensus Algorithm", 2014 (paper), and Ongaro's
 * dissertation of the same year (thesis). {@code docs/internals/protocol.md} has the tables.
 */
public final class RaftCore {
    public enum Role {
        FOLLOWER,
        PRE_CANDIDATE,
        CANDIDATE,
        LEADER
    }

    private final MemberCore core;
    private final MessageFilter filter;

    /**
     * @param recovered the log and hard state on this member's disk; copied
     * @param prng      for election timeouts; only this member may use it from now on
     * @throws IllegalArgumentException if {@code self} is not a voter, or the log holds terms above the hard state's
     */
    public RaftCore(RaftConfig config, NodeId self, Membership membership, RecoveredLog recovered, Prng prng) {
        this(config, self, initial(self, membership), recovered, prng);
    }

    private static MembershipHistory initial(NodeId self, Membership membership) {
        if (!membership.isVoter(self)) {
            throw new IllegalArgumentException(self + " is not a voter of " + membership.voters());
        }
        return new MembershipHistory(membership);
    }

    /**
     * @param memberships of the recovered log. This member need not be in any of them: it may be about to join
     * @throws IllegalArgumentException if the log holds terms above the hard state's
     */
    public RaftCore(RaftConfig config, NodeId self, MembershipHistory memberships, RecoveredLog recovered, Prng prng) {
        core = new MemberCore(config, self, memberships, recovered, prng);
        filter = new MessageFilter(core);
    }

    // ---------------------------------------------------------------------------------------------------- inputs

    /** One tick of time has passed. Need not be called while {@link #isQuiescent}. */
    public void tick() {
        if (!core.isQuiescent()) {
            core.onTick();
        }
    }

    /**
     * A message from a peer has arrived. One from a node that is not another member is dropped, with few exceptions.
     */
    public void step(NodeId from, Message message) {
        filter.receive(from, message);
    }

    /**
     * Time has passed, or may have passed, that was not delivered as ticks, so this member gives up its lease. Call
     * this when ticks are left out, and before any {@link #readIndex} that comes while ticks are due.
     */
    public void timeLost() {
        if (core.role() instanceof Leader leader) {
            leader.timeLost();
        }
    }

    /** {@link #disconnected(NodeId, long)} for a driver that has only one group. */
    public void disconnected(NodeId peer) {
        disconnected(peer, 0);
    }

    /**
     * The connection to a peer broke. A leader probes the peer's log again. One follower of that peer campaigns with
     * its next tick, the others after a short random delay. A campaign begins with pre-votes, so a leader that still
     * has a quorum stays.
     *
     * @param group the same number at all members. It picks the first follower, so that the groups of a lost node
     *     spread over the other nodes
     */
    public void disconnected(NodeId peer, long group) {
        if (core.isPeer(peer)) {
            wakeIfReliantOn(peer, WakeReason.PEER_DISCONNECTED);
            core.role().onDisconnected(peer, group);
        }
    }

    /**
     * The driver has heard nothing from a peer's node for {@code ticks}, in this group or any other. If groups may
     * quiesce, the driver must call this at least once whenever the silence reaches a minimum election timeout: a
     * quiescent member does not watch its peers itself. The member then counts time again, as if it had never stopped.
     */
    public void silent(NodeId peer, int ticks) {
        if (core.isPeer(peer)) {
            wakeIfReliantOn(peer, WakeReason.PEER_SILENT);
            core.role().onSilent(peer, ticks);
        }
    }

    /**
     * The driver believes that a peer's node has stopped, although its connection stands. Followers of that peer
     * campaign as after {@link #disconnected(NodeId, long)}, unless they {@linkplain #trust trust} it again by then.
     */
    public void suspected(NodeId peer, long group) {
        if (core.role() instanceof Follower follower
                && follower.reliesOn(peer)
                && !core.config().usesLeases()) {
            core.wake(WakeReason.PEER_SILENT, Optional.empty());
            follower.onSuspected(group);
        }
    }

    /**
     * Sets the peers that the driver vouches for; at first there are none. The silence of such a peer may last
     * {@link RaftConfig#trustedTicks} instead of an election timeout. Until then its followers neither campaign nor
     * grant pre-votes, and its leader counts it as in contact. To Raft that is a slow clock, which is safe for any answer.
     *
     * @param isTrusted whether the peer's node is heard. For this member's leader also: whether that node says that it
     *     leads. It is asked during later inputs
     */
    public void trust(Predicate<NodeId> isTrusted) {
        core.trust(isTrusted);
    }

    private void wakeIfReliantOn(NodeId peer, WakeReason reason) {
        if (core.role().reliesOn(peer)) {
            core.wake(reason, reason == WakeReason.PEER_DISCONNECTED ? Optional.of(peer) : Optional.empty());
        }
    }

    /** Makes a quiescent member count time again. A leader then tells its followers, and a follower its leader. */
    public void wake() {
        core.wake(WakeReason.DRIVER, Optional.empty());
    }

    /**
     * Sets whether this member may quiesce; at first it may. A member that has quiesced already stays so: see
     * {@link #wake}.
     */
    public void permitQuiescence(boolean permitted) {
        core.permitQuiescence(permitted);
    }

    /**
     * Sets whether the driver has so many groups that their heartbeats and campaigns add up; at first it has not. Votes,
     * entries and commits follow the same rules either way. A crowded member saves messages:
     *
     * <ul>
     *   <li>New entries take the place of the next heartbeat; of every second one until all followers acknowledge them.
     *   <li>Every second heartbeat is also left out while a follower has not answered the last one.
     *   <li>The group quiesces after one heartbeat interval.
     *   <li>It also quiesces while a minority is absent. The driver must then {@link #wake} the leader now and then, if
     *       one of the {@link #absentFollowers} may be back.
     *   <li>Of two members that ask each other for a pre-vote, one withdraws.
     * </ul>
     */
    public void setCrowded(boolean crowded) {
        core.setCrowded(crowded);
    }

    /** Gives a follower a whole election timeout and these ticks, so that another member of a new group campaigns first. */
    public void postponeCampaign(int extraTicks) {
        if (core.role() instanceof Follower follower) {
            follower.postponeCampaign(extraTicks);
        }
    }

    /**
     * Tells a follower without a leader that this member probably leads. When its time is up, the follower calls that
     * member and waits another election timeout. A call wakes a quiescent leader, as a pre-vote does, but no other
     * member. A member without a term cannot call, since only the answer to a pre-vote may name term 0.
     */
    public void callInsteadOfCampaign(NodeId presumedLeader) {
        if (core.role() instanceof Follower follower && core.isPeer(presumedLeader) && core.term() > 0) {
            follower.callInsteadOfCampaign(presumedLeader);
        }
    }

    /** This many ticks were left out because this member was quiescent. They add to the silence of absent followers. */
    public void rested(int ticks) {
        if (core.role() instanceof Leader leader) {
            leader.rested(ticks);
        }
    }

    /**
     * Gives up leadership, if this member leads, because its driver knows that another member should lead: the disk
     * does not answer, for example. An only voter stays leader, since no other member can replace it.
     *
     * @param reason the cause in words, for the event
     */
    public void stepDown(FollowerCause cause, String reason) {
        if (core.role() instanceof Leader && !membership().isOnlyVoter(self())) {
            core.becomeFollower(term(), Optional.empty(), cause, reason);
        }
    }

    /**
     * Like {@link #stepDown}, for a reason that concerns this member alone. The follower that has the most of the log
     * is asked to campaign at once, so that the group does not have to time out first.
     */
    public void giveWay(FollowerCause cause, String reason) {
        if (core.role() instanceof Leader leader && !membership().isOnlyVoter(self())) {
            leader.giveWay();
            core.becomeFollower(term(), Optional.empty(), cause, reason);
        }
    }

    /** Lets an only voter that leads elect itself in a new term. Any other leader gets a new term by a transfer. */
    public void renewTerm(String reason) {
        if (core.role() instanceof Leader && membership().isOnlyVoter(self())) {
            core.becomeFollower(term(), Optional.empty(), FollowerCause.ASKED_TO, reason);
        }
    }

    /** Adopts the newer term of a member that cannot show it in a message of Raft, because its log is damaged. */
    public void learnTerm(NodeId member, long term) {
        if (core.isPeer(member) && term > term() && TermLimits.isPlausible(term, term())) {
            core.wake(WakeReason.MESSAGE, Optional.of(member));
            core.becomeFollower(term, Optional.empty(), FollowerCause.NEWER_TERM, member + " is in term " + term);
        }
    }

    /** The disk does nothing at all. This time must not count as the time that the disk needs to write a vote. */
    public void diskHangs() {
        core.pace().hangs();
    }

    /**
     * Sets whether this member is held back: it follows and votes, but does not campaign. No effect on an only voter.
     */
    public void holdBack(boolean held) {
        core.holdBack(held);
    }

    /**
     * Keeps this member from campaigning, even as an only voter, until its log has an entry of this term or a later one.
     * This is for a member that copies its log anew: it passes through memberships that the group has long left. Call
     * it before the first tick, or with 0 to end the wait.
     */
    public void campaignOnlyWithEntryOf(long term) {
        core.campaignOnlyWithEntryOf(term);
    }

    /**
     * Lets this member vote only for a log that has an entry of this term or a later one. This is for a member that has
     * given up entries which it had acknowledged: its own log no longer shows that a candidate lacks them.
     */
    public void voteOnlyForEntryOf(long term) {
        core.voting().requireTerm(term);
    }

    /** Whether the log lacks the entry that {@link #campaignOnlyWithEntryOf} has asked for. */
    public boolean awaitsEntry() {
        return core.awaitsEntry();
    }

    /** Whether the membership lets this member campaign: it is a voter, or was one before an uncommitted change. */
    public boolean canCampaign() {
        return core.canCampaign();
    }

    /**
     * Hands leadership to a follower. Once the follower has the whole log and this member has applied it, this leader
     * asks the follower to campaign. The group is without a leader for about one round trip.
     */
    public TransferResult transferLeadership(NodeId target) {
        if (!(core.role() instanceof Leader leader)) {
            return new TransferResult.Refused(self() + " does not lead");
        }
        core.wake(WakeReason.CHANGE, Optional.empty());
        return leader.transferTo(target);
    }

    /**
     * Changes the members of the group. New voters first join as learners. When they have caught up, and a majority of
     * the wanted voters has just written an entry, a joint membership follows, and then the wanted one. Before the joint
     * membership, another request replaces this one. A leader that is not among the new voters steps down at the end.
     *
     * @param wanted simple, not joint; refused if its version is below the version of the present membership
     */
    public MembershipResult changeMembership(Membership wanted) {
        return changeMembership(wanted, node -> true);
    }

    /**
     * Like {@link #changeMembership(Membership)}, but the group does not give up a majority of fit voters.
     *
     * @param isFit false for a member that still acknowledges, but should not be relied on, such as one whose disk is
     *     nearly full. It is asked during later inputs too
     */
    public MembershipResult changeMembership(Membership wanted, Predicate<NodeId> isFit) {
        if (wanted.isJoint()) {
            throw new IllegalArgumentException("a joint membership cannot be asked for, only a simple one: " + wanted);
        }
        core.wake(WakeReason.CHANGE, Optional.empty());
        return core.role() instanceof Leader leader
                ? leader.changeMembership(wanted, isFit)
                : new MembershipResult.NotLeader(core.role().leader());
    }

    /**
     * The follower that this leader is handing leadership to; empty if there is none, or if this member does not lead.
     */
    public Optional<NodeId> transferTarget() {
        return core.role() instanceof Leader leader ? leader.transferTarget() : Optional.empty();
    }

    /**
     * Appends an entry to the log, if this member leads and has room. The entry is in the log when this returns, so a
     * proposal cannot be appended in a later term than the one in which it was admitted.
     */
    public ProposeResult propose(Proposal proposal) {
        if (!(core.role() instanceof Leader leader)) {
            return new ProposeResult.NotLeader(core.role().leader());
        }
        if (leader.transferTarget().isPresent()) {
            return new ProposeResult.Transferring(leader.transferTarget().get());
        }
        long uncommittedBytes = core.log().uncommittedBytes();
        long sizeBytes = (long) proposal.payload().size() + LogEntry.OVERHEAD_BYTES;
        if (uncommittedBytes > 0 && uncommittedBytes + sizeBytes > core.config().maxUncommittedBytes()) {
            return new ProposeResult.Overloaded(uncommittedBytes);
        }
        core.wake(WakeReason.PROPOSAL, Optional.empty());
        LogEntry entry =
                leader.append(proposal.type(), proposal.recordCount(), proposal.timestampMillis(), proposal.payload());
        return new ProposeResult.Admitted(entry.id(), entry.baseOffset());
    }

    /**
     * Asks for a read index: a read that begins now is linearizable on a state machine that has applied this index
     * (thesis §6.4). A leader confirms with a round of heartbeats that it still leads; reads that arrive meanwhile
     * share the next round. A follower asks its leader. The answer is in {@link Outputs#reads}.
     *
     * @param requestId chosen by the driver; the outcome carries it
     */
    public void readIndex(long requestId) {
        core.wake(WakeReason.READ, Optional.empty());
        core.role().onReadIndex(requestId);
    }

    /** Every {@link Persist} up to this sequence is on disk. Cumulative, never falls. */
    public void persisted(long sequence) {
        core.persisted(sequence);
    }

    /**
     * Term and vote of every {@link Persist} up to this sequence are on disk, but perhaps not its entries: a full disk
     * still has room for term and vote. Messages that wait for such a persist may now be sent, except those that vouch
     * for entries ({@link Message#vouchesForEntries}). Cumulative. Calling this is optional.
     */
    public void hardStatePersisted(long sequence) {
        core.hardStatePersisted(sequence);
    }

    /**
     * The state machine has applied everything up to {@code index}.
     *
     * @param index at most the last {@link Outputs#commitIndex} that was handed out
     */
    public void applied(long index) {
        core.applied(index);
    }

    /**
     * A snapshot of the state machine as of {@code last} is on disk. If the state machine started from a snapshot, call
     * this right after the start, too: entries in a snapshot are committed.
     *
     * @param last an entry of the log that is applied, or, at the start, durable
     */
    public void snapshotTaken(EntryId last) {
        core.snapshotTaken(last);
    }

    /**
     * The log on disk begins at {@code firstIndex} now.
     *
     * @param firstIndex at most the index after the newest snapshot, since a follower can get the cut entries only from
     *                   there
     */
    public void prefixTrimmed(long firstIndex) {
        core.prefixTrimmed(firstIndex);
    }

    /** The answer to a {@link SnapshotLoad}. Empty if the snapshot could not be read: the core asks again later. */
    public void snapshotLoaded(NodeId follower, Optional<GroupSnapshot> snapshot) {
        if (core.role() instanceof Leader leader) {
            leader.snapshotLoaded(follower, snapshot);
        }
    }

    /** The answer to an {@link EntryLoad}. Empty if the entries could not be read: the core asks again later. */
    public void loaded(NodeId follower, long fromIndex, List<LogEntry> entries) {
        if (core.role() instanceof Leader leader) {
            leader.loaded(follower, fromIndex, entries);
        }
    }

    // --------------------------------------------------------------------------------------------------- outputs

    /** Whether {@link #drain} would return anything to do. The driver must not sleep while this holds. */
    public boolean hasOutputs() {
        return core.hasOutputs();
    }

    /** Everything that the driver must do now. Each effect is returned once. */
    public Outputs drain() {
        return core.drain();
    }

    // ----------------------------------------------------------------------------------------------------- views

    public NodeId self() {
        return core.self();
    }

    /** The present membership. It is in force from when its entry is appended, committed or not. */
    public Membership membership() {
        return core.membership();
    }

    /** The membership as of an entry of the log. A snapshot that ends with this entry must contain it. */
    public Membership membershipAt(long index) {
        return core.memberships().at(index);
    }

    public Role role() {
        return core.role().kind();
    }

    public long term() {
        return core.term();
    }

    /**
     * Whether this member is quiescent: it needs no ticks and sends nothing until an input wakes it. Only a follower
     * that knows its leader, or a leader whose followers are quiescent or absent, can be so.
     */
    public boolean isQuiescent() {
        return core.isQuiescent();
    }

    /** Whether this member leads, and a follower is absent. A quiescent leader may not notice that it is back. */
    public boolean missesFollowers() {
        return core.role() instanceof Leader leader && leader.missesFollowers();
    }

    /** The followers that {@link #missesFollowers} refers to. */
    public List<NodeId> absentFollowers() {
        return core.role() instanceof Leader leader ? leader.absentFollowers() : List.of();
    }

    /** Whether the election timer ends with the next tick. A driver paces campaigns by withholding that tick. */
    public boolean isAboutToCampaign() {
        return !core.isQuiescent() && core.role().timesOutNextTick() && core.mayCampaign();
    }

    /** The leader of the current term, as far as this member knows. */
    public Optional<NodeId> leader() {
        return core.role().leader();
    }

    /**
     * The index of the no-op that this leader appended first. Once it is applied, the state machine has everything that
     * was committed under earlier leaders. 0 if this member does not lead.
     */
    public long leadershipStartIndex() {
        return core.role() instanceof Leader leader ? leader.startIndex() : 0;
    }

    /**
     * For how many ticks entries have waited in this leader's log without any being committed. 0 if none waits, or if
     * this member does not lead. A leader whose heartbeats arrive but whose entries do not would lead for ever, so its
     * driver should watch this and call {@link #giveWay}.
     */
    public int ticksWithoutCommit() {
        return core.role() instanceof Leader leader ? leader.ticksWithoutCommit() : 0;
    }

    /** The highest index known to be committed. It may not be durable here yet. */
    public long commitIndex() {
        return core.log().commitIndex();
    }

    public long lastIndex() {
        return core.log().lastIndex();
    }

    /** The last entry; {@link EntryId#NONE} if there never was one. */
    public EntryId lastEntry() {
        return core.log().last();
    }

    /** The first entry in the log that has the term of the last entry. 0 for an empty log. */
    public long lastTermStartIndex() {
        return core.log().lastIndex() < core.log().firstIndex()
                ? 0
                : core.log().terms().firstIndexOfTermAt(core.log().lastIndex());
    }

    public long durableIndex() {
        return core.durableIndex();
    }

    /** The first index of the log. Earlier entries are in a snapshot. */
    public long firstIndex() {
        return core.log().firstIndex();
    }

    /** The offset that the next record will get. */
    public long nextOffset() {
        return core.log().nextOffset();
    }

    /** The first offset in or after this entry. Empty if the entry is not in memory any more. */
    public OptionalLong offsetAt(long index) {
        if (index > lastIndex()) {
            return OptionalLong.of(nextOffset());
        }
        return index < tailStart()
                ? OptionalLong.empty()
                : OptionalLong.of(tailEntry(index).baseOffset());
    }

    /** A copy of the terms of all entries. */
    public TermStarts terms() {
        return core.log().terms().copy();
    }

    /** Entries in memory that are not yet committed, in bytes ({@link LogEntry#sizeBytes}). */
    public long uncommittedBytes() {
        return core.log().uncommittedBytes();
    }

    /** Durable and applied entries that are still in memory, in bytes ({@link LogEntry#sizeBytes}). */
    public long tailBytes() {
        return core.log().settledBytes();
    }

    /**
     * Drops the oldest durable and applied entries from memory until the rest take at most {@code maxBytes}. This is
     * for drivers with many groups, for which the limit of each ({@link RaftConfig#tailBytes}) is not enough. Dropped
     * entries are loaded from disk when they are needed.
     *
     * @param maxBytes 0 or more
     */
    public void shrinkTail(long maxBytes) {
        core.log().shrinkTail(maxBytes);
    }

    /** Whether this member leads, and has yet to send a follower applied entries from memory. */
    public boolean isTailNeeded() {
        return core.role().firstIndexToKeep() <= core.log().appliedIndex();
    }

    /** The first index that is still in memory; {@code lastIndex() + 1} when none is. */
    public long tailStart() {
        return core.log().tailStart();
    }

    /**
     * An entry in memory.
     *
     * @param index in [{@link #tailStart()}, {@link #lastIndex()}]
     * @throws IndexOutOfBoundsException otherwise
     */
    public LogEntry tailEntry(long index) {
        return core.log().tailEntry(index);
    }

    /** The highest index known to be durable at a voter. 0 if it is unknown, or if this member does not lead. */
    public long matchIndex(NodeId voter) {
        return core.role() instanceof Leader leader ? leader.matchIndex(voter) : 0;
    }

    /** The state of each follower, ordered by id. Empty if this member does not lead. */
    public List<FollowerStatus> followers() {
        return core.role() instanceof Leader leader ? leader.statuses() : List.of();
    }
}
