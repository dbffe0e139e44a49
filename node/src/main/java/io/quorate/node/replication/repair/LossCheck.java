/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.repair;

import io.quorate.node.seam.PeerMessage;
import io.quorate.raft.log.NodeId;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/** Decides from the peers' latest replies whether a replica may give up its damaged entries. Event loop only. */
final class LossCheck {
    private final NodeId self;

    /** The peers that did not answer their latest request. */
    private final Set<NodeId> silent = new TreeSet<>();

    /** The latest {@link PeerMessage.RepairReply#intactEnd} of each peer; 0 if its log is whole. */
    private final Map<NodeId, Long> intactEnds = new TreeMap<>();

    private int peerCount;

    LossCheck(NodeId self) {
        this.self = self;
    }

    /** Sets the nodes that hold the other replicas, and forgets the replies of all other nodes. */
    void setPeers(List<NodeId> peers) {
        silent.retainAll(peers);
        intactEnds.keySet().retainAll(peers);
        peerCount = peers.size();
    }

    void onReply(NodeId peer, PeerMessage.RepairReply reply) {
        silent.remove(peer);
        intactEnds.put(peer, reply.intactEnd());
    }

    void onTimeout(NodeId peer) {
        silent.add(peer);
        intactEnds.remove(peer);
    }

    boolean hasWholePeer() {
        return intactEnds.containsValue(0L);
    }

    /** Names the silent peers that may still have the entries; empty if all of them are among {@code gone}. */
    Optional<String> whyWaitForPeers(Set<Integer> gone) {
        List<Integer> mayHaveIt = silent.stream()
                .map(NodeId::value)
                .filter(node -> !gone.contains(node))
                .toList();
        return mayHaveIt.isEmpty()
                ? Optional.empty()
                : Optional.of("nodes " + mayHaveIt
                        + " do not answer and may have the damaged entries: bring them back, or say"
                        + " that they are gone for good");
    }

    /**
     * Why this log must not be cut at {@code end}, although no peer has the damaged entries; empty if it may.
     *
     * <p>Replicas that have cut their logs could elect one of themselves, and outvote a replica that has more entries.
     * So replicas cut one at a time, the longest log first, and only until a majority takes part. A leader then needs
     * the vote of each of them, so it has every entry that any of them has. A replica that has cut its log reports it
     * as whole to the next one. The check uses only these reports, because a restart would lose any local note.
     */
    Optional<String> whyNotEndHere(long end, Set<Integer> gone) {
        long whole = intactEnds.values().stream().filter(other -> other == 0).count();
        if (2 * whole > peerCount + 1) {
            return Optional.of("a majority of the replicas is whole: this one is repaired when they have a leader");
        }
        return intactEnds.entrySet().stream()
                .filter(other -> !gone.contains(other.getKey().value()))
                .filter(other -> other.getValue() > end
                        || other.getValue() == end && other.getKey().compareTo(self) < 0)
                .findFirst()
                .map(first -> "this log would end before index " + end + ", and that of node "
                        + first.getKey().value() + " has entries up to " + (first.getValue() - 1)
                        + ": accept the loss there first");
    }
}
