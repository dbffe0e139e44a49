/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.model;

import static io.quorate.sim.invariant.Violation.require;

import io.quorate.raft.Membership;
import io.quorate.raft.log.HardState;
import io.quorate.raft.log.LogEntry;
import io.quorate.raft.log.NodeId;
import io.quorate.sim.invariant.Invariant;
import java.util.Optional;

/**
 * Checks the state with which a member starts. It must be the durable state, changed by any prefix of the pending
 * writes. After a repair it may also contain entries from peers.
 */
final class RestartRule {
    private final long groupId;
    private final Membership initial;
    private final ChosenLog chosen;

    /** @param initial the group's first membership */
    RestartRule(long groupId, Membership initial, ChosenLog chosen) {
        this.groupId = groupId;
        this.initial = initial;
        this.chosen = chosen;
    }

    /**
     * @param membership the membership with which the member starts
     * @param image      the member's durable state; empty if its disk has nothing of this group
     */
    void opened(NodeId node, ModelMember member, Membership membership, Optional<DurableImages.Image> image) {
        HardState hardState = image.map(DurableImages.Image::hardState).orElse(HardState.INITIAL);
        ModelLog log = new ModelLog();
        image.ifPresent(found -> {
            require(
                    found.firstIndex() <= chosen.lastIndex() + 1,
                    Invariant.CHOSEN_IS_KEPT,
                    "%s of group %d has trimmed its log up to index %d, but only %d entries are committed",
                    node,
                    groupId,
                    found.firstIndex(),
                    chosen.lastIndex());
            // Trimmed entries were committed, so take them from the chosen log.
            log.replaceBy(chosen.upTo(found.firstIndex() - 1));
            for (long index = found.firstIndex(); index <= found.lastIndex(); index++) {
                log.append(found.entry(index).orElseThrow());
            }
        });
        if (member.isDamaged()) {
            requireSoundRepair(node, member, hardState, log);
            member.recovered(hardState, log);
            return;
        }
        require(
                member.mayRecover(hardState),
                Invariant.RECOVERS_WHAT_WAS_DURABLE,
                "%s of group %d starts with %s, but its disk held %s",
                node,
                groupId,
                hardState,
                member.durableHardState());
        require(
                member.mayRecover(log),
                Invariant.RECOVERS_WHAT_WAS_DURABLE,
                "%s of group %d starts with %s, but its disk held %s",
                node,
                groupId,
                log,
                member.durableLog());
        // A new member with only the start of the log does not know the founders, and is not one of them.
        boolean isNewcomer = log.membership().isEmpty() && !membership.isMember(node);
        require(
                log.lastIndex() == 0
                        || isNewcomer
                        || membership.equals(log.membership().orElse(initial)),
                Invariant.MEMBERSHIP_IS_THE_LOGS,
                "%s of group %d starts with %s, but its log has %s",
                node,
                groupId,
                membership,
                log.membership().orElse(initial));
        member.recovered(hardState, log);
    }

    /**
     * Checks a repaired log. Each entry must be chosen, or must have been in the log before. A durable entry may be
     * missing only if it can never be chosen, or if a pending write was about to remove it.
     */
    private void requireSoundRepair(NodeId node, ModelMember member, HardState hardState, ModelLog log) {
        require(
                member.mayRecover(hardState)
                        || hardState.term() > member.durableHardState().term()
                                && hardState.votedFor().isEmpty(),
                Invariant.REPAIR_KEEPS_WHAT_WAS_ACCEPTED,
                "%s of group %d is repaired with %s, but its disk held %s",
                node,
                groupId,
                hardState,
                member.durableHardState());
        for (long index = 1; index <= log.lastIndex(); index++) {
            LogEntry entry = log.entry(index).orElseThrow();
            require(
                    chosen.holds(entry) || member.mayHold(entry),
                    Invariant.REPAIR_KEEPS_WHAT_WAS_ACCEPTED,
                    "%s of group %d is repaired with %s, which it never had and which is not committed",
                    node,
                    groupId,
                    entry);
        }
        for (long index = 1; index <= member.durableLog().lastIndex(); index++) {
            LogEntry held = member.durableLog().entry(index).orElseThrow();
            require(
                    log.entry(index).filter(held::equals).isPresent()
                            || chosen.canNeverHold(held)
                            || member.mayHaveCut(index),
                    Invariant.REPAIR_KEEPS_WHAT_WAS_ACCEPTED,
                    "%s of group %d is repaired with %s, without %s, which may be committed: %d entries are chosen,"
                            + " up to %s",
                    node,
                    groupId,
                    log,
                    held,
                    chosen.lastIndex(),
                    chosen.last());
        }
    }
}
