/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.raft;

import io.quorate.raft.log.NodeId;
import io.quorate.raft.message.AppendRequest;
import io.quorate.raft.message.Heartbeat;
import io.quorate.raft.message.HeartbeatResponse;
import io.quorate.raft.message.InstallSnapshot;
import io.quorate.raft.message.Message;
import io.quorate.raft.message.PreVoteRequest;
import io.quorate.raft.message.PreVoteResponse;
import io.quorate.raft.message.VoteRequest;
import java.util.Optional;

/**
 * Handles a message before the present role sees it:
 *
 * <ol>
 *   <li>drops it if its sender is not heard, or if its term cannot be one of the group's ({@link TermLimits});
 *   <li>wakes this member if it has quiesced;
 *   <li>adopts a newer term (paper §5.1);
 *   <li>hands the message to the role, or to {@link StaleTerm} if its term is older.
 * </ol>
 *
 * <p>A vote request of a newer term is always honoured, even by a member that hears a leader, unless leases are in use.
 * A member that was away still cannot disturb its group: it must win a pre-vote first, and members that hear a leader
 * refuse that.
 */
final class MessageFilter {
    private final MemberCore core;
    private final StaleTerm staleTerm;
    /**
     * The latest implausible term and its sender. A peer in such a term shows it with every message: one event is
     * enough.
     */
    private Optional<Implausible> lastImplausible = Optional.empty();

    private record Implausible(NodeId from, long term) {}

    MessageFilter(MemberCore core) {
        this.core = core;
        this.staleTerm = new StaleTerm(core);
    }

    void receive(NodeId from, Message message) {
        if (from.equals(core.self()) || !isHeard(from, message)) {
            core.drop(from, "not another member of this group");
            return;
        }
        if (!TermLimits.isPlausible(message.term(), core.term())) {
            Optional<Implausible> seen = Optional.of(new Implausible(from, message.term()));
            boolean again = lastImplausible.equals(seen);
            lastImplausible = seen;
            if (!again) {
                core.drop(from, "term " + message.term() + " is too far above term " + core.term());
            }
            if (!again || !mayJoinIn(message)) {
                return;
            }
        }
        if (!isAboutQuiescing(message)) {
            core.wake(WakeReason.MESSAGE, Optional.of(from));
        }
        if (message.term() > core.term() && showsTermOfSender(message)) {
            if (message instanceof VoteRequest request && core.voting().mustIgnore(from, request)) {
                return;
            }
            core.becomeFollower(
                    message.term(), Optional.empty(), FollowerCause.NEWER_TERM, from + " is in term " + message.term());
        }
        message.deliverTo(from, message.term() < core.term() ? staleTerm : core.role());
    }

    /**
     * Whether a term may be adopted although it is far above the own one. A node that joins has no term to compare
     * with, so it believes a leader that shows the same term twice: damage does not repeat itself.
     */
    private boolean mayJoinIn(Message message) {
        return core.term() == 0
                && !core.membership().isMember(core.self())
                && isOfLeader(message)
                && message.term() <= TermLimits.MAX_TERM;
    }

    private static boolean isOfLeader(Message message) {
        return message instanceof AppendRequest || message instanceof Heartbeat || message instanceof InstallSnapshot;
    }

    /**
     * Whether the sender may tell this member anything. These may, besides the members that it knows:
     *
     * <ul>
     *   <li>a leader: members that this one has not heard of yet may have elected it (thesis §4.1);
     *   <li>a candidate, if this member knows no leader: the majority may consist of members that it has not heard of
     *       yet;
     *   <li>every node, if this member is not in its own membership: then it does not know the members.
     * </ul>
     */
    private boolean isHeard(NodeId from, Message message) {
        return isOfLeader(message)
                || core.membership().isMember(from)
                || core.role().leader().equals(Optional.of(from))
                || (isCampaign(message) && core.role().leader().isEmpty())
                || (!core.membership().isMember(core.self()) && !(core.role() instanceof Leader));
    }

    private static boolean isCampaign(Message message) {
        return message instanceof PreVoteRequest || message instanceof VoteRequest;
    }

    /** Whether the sender has adopted the message's term. Pre-votes name the term in which it would campaign. */
    private static boolean showsTermOfSender(Message message) {
        if (message instanceof PreVoteResponse response) {
            return !response.granted();
        }
        return !(message instanceof PreVoteRequest);
    }

    private boolean isAboutQuiescing(Message message) {
        return message.term() == core.term()
                && (message instanceof Heartbeat heartbeat && heartbeat.quiesce()
                        || message instanceof HeartbeatResponse response && response.quiescent());
    }
}
