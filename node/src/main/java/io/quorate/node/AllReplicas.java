/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node;

import io.quorate.node.cluster.metadata.MetadataService;
import io.quorate.node.replication.group.GroupName;
import io.quorate.node.replication.hosting.LocalReplicas;
import io.quorate.node.seam.PeerMessage;
import io.quorate.raft.log.NodeId;

/** All replicas of a node: the registry's and the partitions'. Event loop only. */
final class AllReplicas {
    private final MetadataService metadata;
    private final LocalReplicas partitions;

    AllReplicas(MetadataService metadata, LocalReplicas partitions) {
        this.metadata = metadata;
        this.partitions = partitions;
    }

    /** Returns false if the message is damaged or its group has no replica here. */
    boolean step(NodeId from, PeerMessage.ForGroup message) {
        if (message.groupId() == GroupName.METADATA.groupId()) {
            metadata.step(from, message);
            return true;
        }
        return partitions.step(from, message);
    }

    /** Returns false if the message's group has no replica here. */
    boolean stepRepair(NodeId from, PeerMessage.Repair message) {
        if (message.groupId() == GroupName.METADATA.groupId()) {
            metadata.replica().stepRepair(from, message);
            return true;
        }
        return partitions.stepRepair(message.groupId(), from, message);
    }

    /** Returns false if the message's group has no replica here. */
    boolean stepUnreadable(NodeId from, PeerMessage.Unreadable message) {
        if (message.groupId() == GroupName.METADATA.groupId()) {
            metadata.replica().stepUnreadable(from, message);
            return true;
        }
        return partitions.stepUnreadable(from, message);
    }

    /** The connection to a node broke. */
    void disconnected(NodeId peer) {
        metadata.disconnected(peer);
        partitions.disconnected(peer);
    }

    void housekeep() {
        metadata.housekeep();
        partitions.housekeep();
    }

    /** Closes all logs, then runs {@code onStopped}. */
    void stop(Runnable onStopped) {
        partitions.stop(() -> metadata.stop(onStopped));
    }
}
