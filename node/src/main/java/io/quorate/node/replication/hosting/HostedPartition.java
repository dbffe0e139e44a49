/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.hosting;

import io.quorate.node.api.ClusterView;
import io.quorate.node.api.Refusal;
import io.quorate.node.api.TopicSettings;
import io.quorate.node.replication.partition.PartitionLog;
import io.quorate.node.replication.partition.PartitionReplica;
import io.quorate.node.replication.replica.Replica;
import io.quorate.raft.log.NodeId;
import io.quorate.raft.message.Message;

/** Hosts the replica of a partition with records. */
record HostedPartition(PartitionReplica partition) implements HostedReplica {
    @Override
    public Replica replica() {
        return partition.replica();
    }

    @Override
    public PartitionLog log() {
        return partition.log();
    }

    @Override
    public void configure(TopicSettings settings) {
        partition.configure(settings);
    }

    @Override
    public boolean step(NodeId from, Message message) {
        return partition.step(from, message);
    }

    @Override
    public void housekeep() {
        partition.housekeep();
    }

    @Override
    public ClusterView.GroupView view() {
        return partition.view();
    }

    @Override
    public void stop(Refusal toReaders, Runnable onClosed) {
        partition.stop(toReaders, onClosed);
    }
}
