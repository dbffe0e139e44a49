/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.cluster.metadata;

import io.quorate.node.api.TopicSettings;
import io.quorate.node.cluster.security.AccessChange;
import io.quorate.raft.log.NodeId;
import java.util.List;

/** A change to the registry. Each change is one entry in the log of the metadata group. */
public sealed interface Change {
    /**
     * Records the addresses of a member.
     *
     * @param incarnation the node's disk id
     * @param peerAddress where peers reach the node; empty means the configured address
     */
    record RegisterNode(NodeId node, String clientAddress, long incarnation, String peerAddress) implements Change {}

    /** Allows a node to join. */
    record AddNode(NodeId node, String peerAddress) implements Change {}

    /** Admits a node with this disk id. Its previous disk counts as lost. */
    record AdmitNode(NodeId node, long incarnation) implements Change {}

    record ChangeNodeState(NodeId node, NodeRecord.State state) implements Change {}

    /**
     * Gives a partition a new placement.
     *
     * @param nodes the new nodes; the first is the preferred leader
     * @param placement the version that is replaced, so that a late request changes nothing
     */
    record MovePartition(long groupId, List<NodeId> nodes, int placement) implements Change {
        public MovePartition {
            nodes = List.copyOf(nodes);
        }
    }

    /** Completes a move: the partition's group has committed the membership of this placement. */
    record SettlePartition(long groupId, int placement) implements Change {}

    /** Switches on the features up to this level. All members must know them. */
    record RaiseFeatureLevel(int level) implements Change {}

    /** Changes users, tokens, rules, quotas or the security mode. */
    record Access(AccessChange change) implements Change {}

    /** @param placements the nodes of each partition; the first is the preferred leader */
    record CreateTopic(String topic, int replicationFactor, TopicSettings settings, List<List<NodeId>> placements)
            implements Change {
        public CreateTopic {
            placements = placements.stream().map(List::copyOf).toList();
        }
    }

    /** @param groupId the expected group id of partition 0; 0 matches any */
    record DeleteTopic(String topic, long groupId) implements Change {}

    /**
     * @param groupId the expected group id of partition 0; 0 matches any
     * @param partitionsBefore the number of partitions when this was proposed; 0 means the current number
     * @param added the placements of the new partitions; another change may have created some of them meanwhile
     * @param replicationFactor the new number of replicas; 0 leaves it unchanged
     */
    record AlterTopic(
            String topic,
            long groupId,
            TopicSettings.Change settings,
            int partitionsBefore,
            List<List<NodeId>> added,
            int replicationFactor)
            implements Change {
        public AlterTopic {
            added = added.stream().map(List::copyOf).toList();
        }
    }
}
