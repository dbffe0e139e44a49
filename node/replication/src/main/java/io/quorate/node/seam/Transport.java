/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.seam;

import io.quorate.raft.log.NodeId;
import java.util.Optional;

/**
 * Carries messages between nodes. A message may be lost, delayed, duplicated or reordered, but not changed. All calls and callbacks run
 * on the node's event loop.
 */
public interface Transport {
    interface Receiver {
        void onMessage(NodeId from, PeerMessage message);

        /** The peer is connected, so messages in both directions will probably arrive. */
        void onConnected(NodeId peer);

        /** The connection broke. Messages in flight are probably lost. If some still arrive, this may be called again after them. */
        void onDisconnected(NodeId peer);

        /** A process of the peer connects for the first time. No message of an earlier process follows. */
        default void onNewProcess(NodeId peer) {}

        /**
         * A second process uses the id of a connected peer. The transport rejects it at every attempt.
         *
         * @param address the peer address that the second process reports, host:port
         */
        default void onSecondProcess(NodeId peer, String address) {}

        /** A peer has rejected this process, because it is connected to another one with this node's id. */
        default void onTurnedAway(NodeId by) {}

        /** The life that a handshake shows and demands; empty for a node that was never admitted, which joins any. */
        default Optional<Life> life() {
            return Optional.empty();
        }

        /** A handshake has failed, because the peer is in another life. */
        default void onOtherLife(NodeId peer, Life life) {}
    }

    /** Starts listening and connects to all peers. It keeps reconnecting until it is closed. */
    void start(Receiver receiver);

    /**
     * Connects to a peer at this address (host:port) from now on. Does nothing if the address is already known. A
     * transport may also learn of peers when they connect.
     */
    void reach(NodeId peer, String address);

    /** Disconnects from the peer and stops dialing it. The peer may connect again. Does nothing if it is unknown. */
    void forget(NodeId peer);

    /**
     * Rejects peers whose release does not know this feature level, including connected ones. A transport without a
     * handshake cannot check this.
     */
    default void requireFeatureLevel(int level) {}

    /** Sends without blocking. The message is dropped if the peer is not connected or its queue is full. */
    void send(NodeId to, PeerMessage message);

    /** Disconnects from all peers. The receiver is not called any more. */
    void close();
}
