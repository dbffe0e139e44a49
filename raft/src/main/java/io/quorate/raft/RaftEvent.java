/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.raft;

import io.quorate.raft.log.EntryId;
import io.quorate.raft.log.NodeId;

/**
 * Something that happened inside a member, for logs, metrics and tests. Where there is a reason, {@code cause} is for
 * programs and {@code reason} says it in words. The protocol does not depend on events.
 */
public sealed interface RaftEvent {
    /** The member's term at that time. */
    long term();

    record BecameFollower(long term, FollowerCause cause, String reason) implements RaftEvent {}

    record BecamePreCandidate(long term, CampaignCause cause, String reason) implements RaftEvent {}

    record BecameCandidate(long term) implements RaftEvent {}

    record BecameLeader(long term, long lastIndex) implements RaftEvent {}

    /** The group has been idle for a while: this member counts no time until something wakes it. */
    record Quiesced(long term) implements RaftEvent {}

    /** A quiescent member counts time again. */
    record Woken(long term, WakeReason reason) implements RaftEvent {}

    /**
     * The term on this member's disk, {@code spentTerm}, is too high for further elections, so the member starts in
     * {@code term}. See {@link TermLimits}.
     */
    record TermGivenUp(long term, long spentTerm) implements RaftEvent {}

    /** A follower has heard the leader of its term. */
    record FollowsLeader(long term, NodeId leader) implements RaftEvent {}

    record VoteGranted(long term, NodeId candidate) implements RaftEvent {}

    record VoteRefused(long term, NodeId candidate, VoteRefusal cause, String reason) implements RaftEvent {}

    /** Another member has asked for a pre-vote and does not get it. No term changes by that. */
    record PreVoteRefused(long term, NodeId candidate, VoteRefusal cause, String reason) implements RaftEvent {}

    /** A leader has begun to hand leadership to {@code target}. */
    record TransferStarted(long term, NodeId target) implements RaftEvent {}

    /** A leader has given up handing over and takes proposals again. */
    record TransferAborted(long term, NodeId target, TransferFailure cause, String reason) implements RaftEvent {}

    /** The leader has asked this member to take over, but it must not campaign. */
    record TransferDeclined(long term, NodeId leader, TransferFailure cause, String reason) implements RaftEvent {}

    /**
     * The membership has changed: by an entry, because such an entry was cut, or by a snapshot.
     *
     * @param index from which the membership is in force
     */
    record MembershipChanged(long term, long index, Membership membership) implements RaftEvent {}

    /** A follower needs entries from {@code lacksFrom} on, but this leader's log begins only at {@code firstIndex}. */
    record FollowerNeedsSnapshot(long term, NodeId follower, long lacksFrom, long firstIndex) implements RaftEvent {}

    /**
     * A follower needs a snapshot, but the newest one is too large to send. The follower cannot catch up until there is
     * a smaller one.
     */
    record SnapshotTooLarge(long term, NodeId follower, EntryId last, long bytes, long maxBytes) implements RaftEvent {}

    /** A snapshot of the leader has replaced this member's whole log. */
    record SnapshotInstalled(long term, EntryId last) implements RaftEvent {}

    /** Uncommitted entries of an earlier leader were deleted: {@code fromIndex} and all later ones. */
    record LogTruncated(long term, long fromIndex) implements RaftEvent {}

    /**
     * This member has acknowledged all entries up to {@code acknowledged} in this term, but its log ends at
     * {@code lastIndex}. The disk has lost durable entries, for example because an older copy of it was restored.
     */
    record AcknowledgedMissing(long term, NodeId leader, long acknowledged, long lastIndex) implements RaftEvent {}

    /**
     * The log of a leader cannot have the entries that this member has committed: the group has two histories. Raft
     * never brings that about, but restored disks do. The message had no effect. The driver must stop using this member
     * and its state machine.
     *
     * @param own the last entry that this member has committed; the last of its log, if it leads the same term itself
     */
    record HistoryContradicted(long term, NodeId leader, EntryId own, String reason) implements RaftEvent {}

    /** A peer has sent a message that no correct peer sends. It had no effect. */
    record MessageDropped(long term, NodeId from, String reason) implements RaftEvent {}
}
