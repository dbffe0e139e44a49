/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.model;

import static io.quorate.sim.invariant.Violation.require;

import io.quorate.raft.Membership;
import io.quorate.raft.log.EntryId;
import io.quorate.raft.log.NodeId;
import io.quorate.raft.message.VoteRequest;
import io.quorate.sim.invariant.Invariant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Records the candidates, pre-votes and votes of a group, by term. */
final class Ballots {
    private final long groupId;
    /** By term and candidate: the end of its log. */
    private final Map<Long, Map<NodeId, EntryId>> candidacies = new TreeMap<>();

    /**
     * By term and candidate: its possible memberships when it voted for itself. The membership may change while the
     * vote is flushed, before the requests are sent.
     */
    private final Map<Long, Map<NodeId, List<Membership>>> electorates = new TreeMap<>();

    private final Map<Long, Map<NodeId, TreeSet<NodeId>>> preVotes = new TreeMap<>();
    private final Map<Long, Map<NodeId, TreeSet<NodeId>>> votes = new TreeMap<>();
    /** By term: the members that its leader asked to campaign in the next term. */
    private final Map<Long, TreeSet<NodeId>> handedOver = new TreeMap<>();

    Ballots(long groupId) {
        this.groupId = groupId;
    }

    void preVoted(long term, NodeId candidate, NodeId supporter) {
        note(preVotes, term, candidate, supporter);
    }

    void voted(long term, NodeId candidate, NodeId supporter) {
        note(votes, term, candidate, supporter);
    }

    /** The leader of this term has asked the member to campaign in the next one. */
    void handedOver(long term, NodeId to) {
        handedOver.computeIfAbsent(term, any -> new TreeSet<>()).add(to);
    }

    /** The member votes for itself. Its membership at that moment is one of {@code memberships}. */
    void candidate(long term, NodeId candidate, List<Membership> memberships) {
        electorates.computeIfAbsent(term, any -> new TreeMap<>()).putIfAbsent(candidate, memberships);
    }

    private static void note(
            Map<Long, Map<NodeId, TreeSet<NodeId>>> ballots, long term, NodeId candidate, NodeId supporter) {
        ballots.computeIfAbsent(term, any -> new TreeMap<>())
                .computeIfAbsent(candidate, any -> new TreeSet<>())
                .add(supporter);
    }

    /** The other members that voted for the candidate. */
    Set<NodeId> votersFor(long term, NodeId candidate) {
        return votes.getOrDefault(term, Map.of()).getOrDefault(candidate, new TreeSet<>());
    }

    /** The end of the candidate's log; null if it does not campaign. */
    @Nullable
    EntryId endOf(long term, NodeId candidate) {
        return candidacies.getOrDefault(term, Map.of()).get(candidate);
    }

    /**
     * Checks a vote request. The candidate needs a quorum of pre-votes or a transfer from the leader. All its requests
     * in a term must name the same last entry.
     */
    void campaigns(NodeId from, VoteRequest request, Membership now) {
        TreeSet<NodeId> support =
                new TreeSet<>(preVotes.getOrDefault(request.term(), Map.of()).getOrDefault(from, new TreeSet<>()));
        support.add(from);
        List<Membership> electorate =
                electorates.getOrDefault(request.term(), Map.of()).getOrDefault(from, List.of(now));
        boolean asked =
                handedOver.getOrDefault(request.term() - 1, new TreeSet<>()).contains(from);
        require(
                request.transfer()
                        ? asked
                        : electorate.stream().anyMatch(membership -> Quorums.isQuorum(membership, support)),
                Invariant.ASKED_BEFORE_CAMPAIGN,
                "%s of group %d campaigns in term %d with the pre-votes of %s only",
                from,
                groupId,
                request.term(),
                support);
        EntryId end = candidacies
                .computeIfAbsent(request.term(), any -> new TreeMap<>())
                .computeIfAbsent(from, any -> request.lastEntry());
        require(
                end.equals(request.lastEntry()),
                Invariant.VOTES_FOR_COMPLETE_LOGS,
                "%s of group %d campaigns in term %d with a log up to %s, and with one up to %s",
                from,
                groupId,
                request.term(),
                end,
                request.lastEntry());
    }
}
