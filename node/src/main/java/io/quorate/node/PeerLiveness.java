/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node;

import io.quorate.raft.log.NodeId;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.ObjIntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Detects silent peers on behalf of idle groups, which send no heartbeats. A node with idle groups sends each peer one
 * keep-alive for all of them. A peer is reported after a minimum election timeout without any message.
 *
 * <p>Time is counted in ticks of the loop. So a process that was paused reads its waiting messages before it considers
 * a peer silent. Event loop only.
 */
final class PeerLiveness {
    /** The number of keep-alives per minimum election timeout. There are several because some may be lost. */
    private static final int KEEP_ALIVES_PER_TIMEOUT = 3;

    private final int silenceTicks;
    private final int keepAliveTicks;
    private final Runnable sendKeepAlive;
    private final ObjIntConsumer<NodeId> onSilent;
    private final Map<NodeId, Integer> ticksSinceContact = new TreeMap<>();

    /** The peer that was noted last in this tick. A frame has hundreds of messages from the same one. */
    private @Nullable NodeId lastNoted;

    private int ticksSinceKeepAlive;

    /**
     * @param peers all other nodes
     * @param electionTimeoutTicks the minimum election timeout
     * @param sendKeepAlive sends a keep-alive to all peers
     * @param onSilent called once per silence, with the peer and the number of silent ticks
     */
    PeerLiveness(
            Iterable<NodeId> peers, int electionTimeoutTicks, Runnable sendKeepAlive, ObjIntConsumer<NodeId> onSilent) {
        this.silenceTicks = electionTimeoutTicks;
        this.keepAliveTicks = Math.max(1, electionTimeoutTicks / KEEP_ALIVES_PER_TIMEOUT);
        this.sendKeepAlive = sendKeepAlive;
        this.onSilent = onSilent;
        peers.forEach(peer -> ticksSinceContact.put(peer, 0));
    }

    /** Called for every message from the peer. */
    void onContact(NodeId peer) {
        if (!peer.equals(lastNoted)) {
            lastNoted = peer;
            ticksSinceContact.put(peer, 0);
        }
    }

    /** @param hasIdleGroups whether this node has an idle group, so that its peers depend on keep-alives */
    void tick(boolean hasIdleGroups) {
        lastNoted = null;
        ticksSinceKeepAlive++;
        if (ticksSinceKeepAlive >= keepAliveTicks && hasIdleGroups) {
            ticksSinceKeepAlive = 0;
            sendKeepAlive.run();
        }
        for (Map.Entry<NodeId, Integer> peer : ticksSinceContact.entrySet()) {
            int ticks = peer.getValue() + 1;
            if (ticks <= silenceTicks) {
                peer.setValue(ticks);
                if (ticks == silenceTicks) {
                    onSilent.accept(peer.getKey(), ticks);
                }
            }
        }
    }
}
