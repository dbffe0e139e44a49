/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.cluster.service;

import io.quorate.node.api.NodeWarnings;
import io.quorate.node.cluster.ask.Questions;
import io.quorate.node.cluster.leaders.Leaders;
import io.quorate.node.cluster.metadata.MetadataService;
import io.quorate.node.cluster.metadata.MetadataStateMachine;
import io.quorate.node.cluster.metadata.Peers;
import io.quorate.node.cluster.setup.NodeSettings;
import io.quorate.node.feature.Features;
import io.quorate.node.replication.bucket.ArchiveSetup;
import io.quorate.node.replication.disk.DiskWatch;
import io.quorate.node.replication.group.LeaderLocator;
import io.quorate.node.replication.group.ReplicaObserver;
import io.quorate.node.replication.hosting.Partitions;
import io.quorate.node.replication.hosting.ReplicaFactory;
import io.quorate.node.replication.hosting.ReplicaReports;
import io.quorate.node.seam.GuardedLoop;
import io.quorate.node.seam.Life;
import io.quorate.node.time.ClusterClock;
import io.quorate.raft.Prng;
import io.quorate.raft.log.NodeId;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/**
 * The parts of an admitted node that its services use. Event loop only.
 *
 * @param readers the threads that read and open batches
 * @param time the cluster's time
 * @param features the formats that all nodes understand, and that may therefore be stored and sent
 * @param locator knows the leader of each group
 * @param observer gets events, for the flight recorder and the metrics
 * @param questions asks the services of other nodes
 * @param partitions takes the requests for the partitions on this node
 * @param reports describes the replicas on this node
 * @param factory takes the parts that a service has inside replicas
 * @param archive empty unless the node has a bucket
 */
public record NodeContext(
        NodeId self,
        GuardedLoop loop,
        Executor readers,
        ClusterClock time,
        Features features,
        LeaderLocator locator,
        ReplicaObserver observer,
        DiskWatch disk,
        MetadataService metadata,
        Questions questions,
        Peers peers,
        NodeWarnings warnings,
        Prng prng,
        Partitions partitions,
        ReplicaReports reports,
        ReplicaFactory factory,
        NodeSettings settings,
        Leaders leaders,
        Supplier<Life> life,
        Optional<ArchiveSetup> archive,
        Services services) {
    public MetadataStateMachine registry() {
        return metadata.registry();
    }

    /** The same loop, for work on behalf of the registry. A bug in its tasks ends only that replica, and not the node. */
    public GuardedLoop registryLoop() {
        return metadata.replica().context().loop();
    }
}
