/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.raft;

import io.quorate.raft.log.NodeId;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;

/**
 * Takes a group from one membership to another in steps. Each step is an entry of the log, and the next step waits
 * until it is committed.
 *
 * <pre>
 *   voters A --announcement--> A, new ones as learners --B is ready--> A and B joint --> B      (paper §6)
 * </pre>
 *
 * <p>From the joint entry on, nothing is committed without a majority of B, not even a way back. So B is ready only
 * when its new members have caught up, and a majority of B has just written the announcement. That also holds if no
 * member is new: in an idle group, a member whose disk hangs has all entries and answers every heartbeat.
 *
 * <p>Every leader takes the last step, even if an earlier leader began the change. Only the leader that was asked for
 * the change takes the other steps; under a new leader, learners stay learners. Belongs to one leadership.
 */
final class MembershipChange {
    private final MemberCore core;
    /** Index of the first entry of this leadership. */
    private final long startIndex;
    /** The membership that was asked for; empty when there is nothing to do for it any more. */
    private Optional<Membership> target = Optional.empty();
    /** See {@link RaftCore#changeMembership(Membership, Predicate)}. */
    private Predicate<NodeId> isFit = node -> true;
    /** The commit index at the latest mark. Marks are one heartbeat interval apart. */
    private long markedCommitIndex;
    /** The commit index at the mark before that, so one to two heartbeat intervals ago. */
    private long formerCommitIndex;

    private int ticksSinceMark;

    /** Index of the latest announcement of the target; 0 before the first. */
    private long announcedIndex;

    private long ticksSinceAnnouncement;
    /** For how long an announcement proves that the disks which have written it work. */
    private long proofTicks;

    /** @param startIndex index of the first entry of this leadership */
    MembershipChange(MemberCore core, long startIndex) {
        this.core = core;
        this.startIndex = startIndex;
    }

    void onTick() {
        ticksSinceAnnouncement++;
        ticksSinceMark++;
        if (ticksSinceMark >= core.config().heartbeatTicks()) {
            ticksSinceMark = 0;
            formerCommitIndex = markedCommitIndex;
            markedCommitIndex = core.log().commitIndex();
        }
    }

    /**
     * Whether a member keeps up with the log. Under load it always lacks the newest entries, so it is measured by what
     * was committed a moment ago.
     */
    private boolean hasCaughtUp(long matchIndex) {
        return matchIndex >= Math.max(startIndex, formerCommitIndex);
    }

    /**
     * Whether a step is not committed yet, or the membership is joint. Until the new voters are ready no change is
     * under way: a new request may replace the present one.
     */
    boolean isUnderWay() {
        return core.membership().isJoint()
                || core.memberships().currentIndex() > core.log().commitIndex();
    }

    void begin(Membership wanted, Predicate<NodeId> isFit) {
        this.isFit = isFit;
        if (target.filter(asked -> asked.voters().equals(wanted.voters())).isEmpty()) {
            announcedIndex = 0;
            proofTicks = core.config().electionTimeoutTicks();
        }
        target = Optional.of(wanted);
    }

    /**
     * The next step, if there is one and it may be taken; empty if not.
     *
     * @param matchIndex up to which index a member is known to have the log durably
     * @param answers whether the leader is in contact with a member
     */
    Optional<Membership> nextStep(ToLongFunction<NodeId> matchIndex, Predicate<NodeId> answers) {
        Membership current = core.membership();
        if (core.memberships().currentIndex() > core.log().commitIndex()) {
            return Optional.empty();
        }
        if (current.isJoint()) {
            return Optional.of(current.settled());
        }
        if (target.isEmpty()) {
            return Optional.empty();
        }
        Membership wanted = target.get();
        if (current.equals(wanted)) {
            target = Optional.empty();
            return Optional.empty();
        }
        if (current.voters().equals(wanted.voters())) {
            return Optional.of(wanted);
        }
        List<NodeId> newcomers = new ArrayList<>(wanted.voters());
        newcomers.removeAll(current.voters());
        if (announcedIndex == 0 || !current.learners().containsAll(newcomers)) {
            return Optional.of(announce(newcomers, wanted.version()));
        }
        Predicate<NodeId> keepsUp = node -> hasCaughtUp(matchIndex.applyAsLong(node));
        Predicate<NodeId> writes = node -> matchIndex.applyAsLong(node) >= announcedIndex;
        if (!newcomers.stream().allMatch(keepsUp)
                || !wanted.hasQuorum(keepsUp.and(writes).and(answers))) {
            return Optional.empty();
        }
        if (current.hasQuorum(isFit.and(answers)) && !wanted.hasQuorum(isFit.and(answers))) {
            return Optional.empty();
        }
        if (ticksSinceAnnouncement > proofTicks) {
            // A disk may have failed since it wrote. The next proof lasts longer, so that slow disks get through too.
            proofTicks = 2 * ticksSinceAnnouncement;
            return Optional.of(announce(newcomers, wanted.version()));
        }
        List<NodeId> learners = new ArrayList<>(wanted.learners());
        learners.removeAll(current.voters());
        return Optional.of(new Membership(wanted.voters(), current.voters(), learners, wanted.version()));
    }

    /** The caller appends the result at once. */
    private Membership announce(List<NodeId> newcomers, int version) {
        announcedIndex = core.log().lastIndex() + 1;
        ticksSinceAnnouncement = 0;
        List<NodeId> learners = new ArrayList<>(core.membership().learners());
        learners.addAll(newcomers);
        return new Membership(core.membership().voters(), List.of(), learners, version);
    }
}
