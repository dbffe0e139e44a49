/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.cluster.recovery;

import com.google.protobuf.ByteString;
import io.quorate.internal.v1.ReplicaCopy;
import io.quorate.node.api.Breaks;
import io.quorate.node.replication.group.MemberId;
import io.quorate.raft.Membership;
import io.quorate.raft.log.EntryId;
import io.quorate.raft.log.NodeId;
import io.quorate.raft.log.Payload;
import java.util.Collections;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * One replica of a group after a restore, as its node describes it to the others.
 *
 * @param canCampaign whether its membership lets it campaign
 * @param isHeld whether it still waits for {@link FirstLeaders}
 */
record RestoredCopy(NodeId member, EntryId last, Membership membership, boolean canCampaign, boolean isHeld) {
    boolean couldWin(Predicate<NodeId> wouldVote) {
        return canCampaign && membership.hasQuorum(voter -> voter.equals(member) || wouldVote.test(voter));
    }

    /**
     * Returns a copy with other voters that has the first right to campaign.
     *
     * @param others by member: the other copies, as far as they are known
     * @param comesFirst whether another copy comes before this one, see {@link #comesBefore}
     * @param mayStart whether a voter that has not told of its copy may still start
     */
    Optional<RestoredCopy> rivalBefore(
            Map<NodeId, RestoredCopy> others, Predicate<RestoredCopy> comesFirst, Predicate<NodeId> mayStart) {
        return others.values().stream()
                .filter(other ->
                        other.isRivalOf(this) && comesFirst.test(other) && other.mightWin(this, others, mayStart))
                .findFirst();
    }

    /** Whether this copy has followed a leader of other voters since the break. A lost journal leaves one such entry too. */
    boolean hasGoneOnWithout(RestoredCopy own) {
        return !isHeld && isRivalOf(own) && last.index() > 1 && Breaks.lieBetween(own.last.term(), last.term());
    }

    boolean getsVoteOf(@Nullable RestoredCopy voter) {
        return voter != null && last.isAtLeastAsUpToDateAs(voter.last);
    }

    /**
     * Whether a copy with the same voters must leave the election to this one. Raft would also let a majority of older copies
     * win, and their leader would cut the newer records.
     */
    boolean isAheadOf(RestoredCopy own, Map<NodeId, RestoredCopy> others) {
        return !isRivalOf(own) && !own.getsVoteOf(this) && mightWin(own, others, _ -> false);
    }

    /** Raft itself decides between two copies that need a majority of the same voters. */
    private boolean isRivalOf(RestoredCopy other) {
        return Collections.disjoint(membership.electorates(), other.membership.electorates());
    }

    /**
     * The newer log comes first, unless the registry is from before its members, and could never manage them.
     *
     * @param placement the latest version of the members that the registry knows
     */
    boolean comesBefore(RestoredCopy other, int placement) {
        if (!isHeld) {
            return true;
        }
        boolean isKnown = membership.version() <= placement;
        boolean isOtherKnown = other.membership.version() <= placement;
        return isKnown == isOtherKnown ? last.isAtLeastAsUpToDateAs(other.last) : isKnown;
    }

    /** A voter that starts later may have any log. */
    boolean mightWin(RestoredCopy own, Map<NodeId, RestoredCopy> others, Predicate<NodeId> mayStart) {
        return canCampaign
                && membership.hasQuorum(voter -> {
                    RestoredCopy copy = voter.equals(own.member) ? own : others.get(voter);
                    return copy == null ? mayStart.test(voter) : getsVoteOf(copy);
                });
    }

    ReplicaCopy encode(long groupId) {
        return ReplicaCopy.newBuilder()
                .setGroupId(groupId)
                .setTenure(MemberId.tenure(member))
                .setLastTerm(last.term())
                .setLastIndex(last.index())
                .setMembership(ByteString.copyFrom(membership.encode().asReadOnlyBuffer()))
                .setCanCampaign(canCampaign)
                .setHeld(isHeld)
                .build();
    }

    /** Empty if the message is malformed. */
    static Optional<RestoredCopy> decode(NodeId node, ReplicaCopy copy) {
        if (copy.getLastTerm() < 0
                || copy.getLastIndex() < 0
                || Integer.compareUnsigned(copy.getTenure(), MemberId.MAX_TENURE) > 0) {
            return Optional.empty();
        }
        return Membership.decode(Payload.wrap(copy.getMembership().toByteArray()))
                .map(membership -> new RestoredCopy(
                        MemberId.of(node, copy.getTenure()),
                        new EntryId(copy.getLastTerm(), copy.getLastIndex()),
                        membership,
                        copy.getCanCampaign(),
                        copy.getHeld()));
    }
}
