/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.cluster.zone;

import io.quorate.raft.log.NodeId;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * Chooses the nodes that vote in the registry of a large cluster. A voter keeps its vote unless it is lost, leaves, or
 * is in a zone that has too many. No choice has fewer fit voters than the present one, unless all its voters are fit.
 */
public final class VoterChoice {
    /** From the best voter to the worst. */
    public enum Condition {
        FIT,
        /** Down, behind or drained. A restart looks like this, so a voter keeps its vote. */
        AWAY,
        /** A fit learner that was lost a short time ago. It gets a vote only if no other node can. */
        RETURNED,
        /** Fit, and being removed. */
        LEAVING,
        LOST;

        private boolean isFit() {
            return this != AWAY && this != LOST;
        }
    }

    public record Candidate(NodeId node, boolean votes, Condition condition) {
        private boolean isFirstChoice() {
            return condition == Condition.FIT || votes && condition == Condition.AWAY;
        }
    }

    private VoterChoice() {}

    /**
     * @param candidates among equals, an earlier one is preferred
     * @return fewer than {@code count} if too few are fit; more while a further voter is still needed
     */
    public static List<NodeId> of(List<Candidate> candidates, Zones zones, int count) {
        List<Candidate> ranked = candidates.stream()
                .filter(candidate -> candidate.votes() || candidate.condition().isFit())
                .sorted(Comparator.comparing((Candidate candidate) -> !candidate.votes())
                        .thenComparing(Candidate::condition))
                .toList();
        List<NodeId> chosen = new ArrayList<>(zones.choose(
                nodesOf(ranked.stream().filter(Candidate::isFirstChoice).toList()), count, ""));
        ranked.stream()
                .filter(candidate -> !candidate.isFirstChoice())
                .sorted(Comparator.comparing(Candidate::condition))
                .limit(count - chosen.size())
                .forEach(candidate -> chosen.add(candidate.node()));

        List<Candidate> voters = ranked.stream().filter(Candidate::votes).toList();
        boolean dropsFit =
                voters.stream().anyMatch(voter -> voter.condition().isFit() && !chosen.contains(voter.node()));
        boolean keepsUnfit =
                voters.stream().anyMatch(voter -> !voter.condition().isFit() && chosen.contains(voter.node()));
        // Such a change could leave no majority. It waits until the unfit voter is back or lost.
        return dropsFit && keepsUnfit ? nodesOf(voters) : chosen;
    }

    private static List<NodeId> nodesOf(List<Candidate> candidates) {
        return candidates.stream().map(Candidate::node).toList();
    }
}
