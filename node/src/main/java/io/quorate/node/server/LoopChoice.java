/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.server;

import io.quorate.raft.log.NodeId;
import java.util.HashMap;
import java.util.Map;

/**
 * Spreads the connections that carry records over the loops, by their numbers. Those are the lanes that take entries to
 * the peers, and the connections of a port. Each port counts for itself, so that the quiet connections of one do not push
 * the busy ones of another together. Thread-safe.
 */
final class LoopChoice {
    private final int[] lanes;
    private final Map<NodeId, Integer> loopOfPeer = new HashMap<>();
    private final Map<Object, int[]> connectionsByPort = new HashMap<>();

    LoopChoice(int loops) {
        this.lanes = new int[loops];
    }

    /** The loop for the entries to a peer. It is the same for each new connection. */
    synchronized int forEntriesTo(NodeId peer) {
        return loopOfPeer.computeIfAbsent(peer, any -> take(lanes, new int[lanes.length]));
    }

    /** The loop for a connection that a port has accepted. */
    synchronized int opened(Object port) {
        return take(connectionsByPort.computeIfAbsent(port, any -> new int[lanes.length]), lanes);
    }

    synchronized void closed(Object port, int loop) {
        connectionsByPort.getOrDefault(port, new int[lanes.length])[loop]--;
    }

    /** Of equally used loops, one with fewer lanes wins, because a lane carries the records of all clients. */
    private static int take(int[] counts, int[] others) {
        int best = 0;
        for (int loop = 1; loop < counts.length; loop++) {
            int more = counts[loop] + others[loop] - counts[best] - others[best];
            if (more < 0 || (more == 0 && others[loop] < others[best])) {
                best = loop;
            }
        }
        counts[best]++;
        return best;
    }
}
