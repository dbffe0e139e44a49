/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.cluster.membership;

import io.quorate.node.cluster.admission.KnownPeers;
import io.quorate.node.cluster.admission.PeerGuard;
import io.quorate.node.cluster.admission.PeerRecords;
import io.quorate.node.cluster.admission.Registrations;
import io.quorate.node.cluster.leaders.Gossip;
import io.quorate.node.cluster.metadata.NodeRecord;
import io.quorate.node.cluster.metadata.Peers;
import io.quorate.node.cluster.setup.NodeSettings;
import io.quorate.node.seam.PeerMessage;
import io.quorate.node.seam.Transport;
import io.quorate.raft.log.NodeId;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.SortedMap;
import java.util.TreeSet;
import java.util.function.Supplier;

/**
 * Lists the other nodes and gives their addresses to the transport. It combines the configuration, the file of known
 * peers and the registry. Event loop only.
 *
 * @param registered the nodes in the registry, as far as this node has applied it
 * @param incarnation this node's disk id
 * @param lineage the stamps and origin of this node's data directory
 */
public record Contacts(
        NodeSettings settings,
        PeerRecords records,
        Peers peers,
        Transport transport,
        Supplier<SortedMap<NodeId, NodeRecord>> registered,
        long incarnation,
        Supplier<PeerMessage.Lineage> lineage) {

    /** Describes this node for its status messages. */
    public Gossip.Self myself() {
        PeerMessage.Lineage now = lineage.get();
        return new Gossip.Self(
                settings.clientAddress(),
                settings.ownPeerAddress(),
                settings.kafka(),
                settings.zone(),
                incarnation,
                // With a copied or outdated directory, the node claims no admission. It asks its peers instead.
                now.origin() == PeerMessage.Origin.ORIGINAL ? records.durable().admission() : OptionalInt.empty(),
                now);
    }

    /** All other nodes that were not removed, in ascending order. */
    public List<NodeId> others() {
        TreeSet<NodeId> others = new TreeSet<>(settings.peerAddresses().keySet());
        others.addAll(records.durable().nodes().keySet());
        others.remove(settings.nodeId());
        others.removeIf(this::hasLeft);
        return List.copyOf(others);
    }

    /** Asks the registry. If the registry does not know the node, the file of known peers decides. */
    private boolean hasLeft(NodeId node) {
        KnownPeers.Known known = records.durable().nodes().get(node);
        return registration(node).map(Registrations.Registration::removed).orElse(known != null && known.removed());
    }

    /** Returns the registry's record of a node's disk. It has none of a founder that began to leave before it was met. */
    public Optional<Registrations.Registration> registration(NodeId node) {
        return Optional.ofNullable(registered.get().get(node))
                .filter(found -> !found.isMember() || found.incarnation() != 0)
                .map(found -> new Registrations.Registration(
                        found.admission(), found.incarnation(), found.state() == NodeRecord.State.REMOVED));
    }

    /**
     * Returns the disk id with which this node has met a founder as a member; 0 if it has not. A disk that has only asked for
     * admission may be the second one of its node, and must not get the votes of the first.
     */
    public long firstDisk(NodeId node) {
        return Optional.ofNullable(records.latest().nodes().get(node))
                .filter(known -> known.admission() == 0 && known.seen().isPresent())
                .map(KnownPeers.Known::incarnation)
                .orElse(0L);
    }

    /** Returns the active members that the configuration does not name. */
    public List<NodeId> unconfigured() {
        return registered.get().values().stream()
                .filter(node -> node.state() == NodeRecord.State.ACTIVE)
                .map(NodeRecord::node)
                .filter(node -> !settings.peerAddresses().containsKey(node))
                .toList();
    }

    /** Connects to the nodes in the file of known peers. */
    public void reachKnown() {
        records.durable().nodes().forEach((node, known) -> reach(node, known.peerAddress()));
    }

    private void reach(NodeId node, String peerAddress) {
        if (!peerAddress.isEmpty() && !settings.peerAddresses().containsKey(node)) {
            transport.reach(node, peerAddress);
        }
    }

    /** Copies addresses, disk ids and removals from the registry to the known peers and the transport. */
    public void note(PeerGuard guard) {
        for (NodeRecord node : registered.get().values()) {
            records.noteRemoved(node.node(), node.state() == NodeRecord.State.REMOVED);
            if (node.state() == NodeRecord.State.REMOVED) {
                // A removed node stays connected while it runs, so that it learns of its removal.
                if (!peers.isUp(node.node())) {
                    transport.forget(node.node());
                }
            } else if (!node.node().equals(settings.nodeId())) {
                guard.onRegistered(node.node());
                if (!node.peerAddress().isEmpty()) {
                    records.noteAddress(node.node(), node.peerAddress());
                    reach(node.node(), node.peerAddress());
                }
            }
        }
    }
}
