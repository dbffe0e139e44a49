/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.model;

import io.quorate.raft.Membership;
import io.quorate.raft.log.NodeId;
import java.util.Collection;
import java.util.List;
import java.util.Map;

/** Counts majorities for the checkers. They must not use the product's count, or they would share its mistakes. */
final class Quorums {
    private Quorums() {}

    static boolean isQuorum(Membership members, Collection<NodeId> nodes) {
        return isMajority(members.voters(), nodes)
                && (members.outgoing().isEmpty() || isMajority(members.outgoing(), nodes));
    }

    private static boolean isMajority(List<NodeId> voters, Collection<NodeId> nodes) {
        return 2 * voters.stream().filter(nodes::contains).count() > voters.size();
    }

    /** Returns the highest index that a quorum has reached; 0 if there is none. */
    static long agreedIndex(Membership members, Map<NodeId, Long> reached) {
        long agreed = 0;
        for (long index : reached.values()) {
            if (index > agreed
                    && isQuorum(
                            members,
                            reached.keySet().stream()
                                    .filter(node -> reached.getOrDefault(node, 0L) >= index)
                                    .toList())) {
                agreed = index;
            }
        }
        return agreed;
    }
}
