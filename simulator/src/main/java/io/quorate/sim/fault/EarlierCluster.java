/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.fault;

import io.quorate.logstore.sim.SimulatedDisk;
import io.quorate.node.api.ClusterView.PartitionView;
import io.quorate.node.api.ClusterView.TopicView;
import io.quorate.node.api.Result;
import io.quorate.node.api.TopicPartition;
import io.quorate.node.group.MemberId;
import io.quorate.node.seam.PeerMessage;
import io.quorate.raft.Prng;
import io.quorate.raft.log.NodeId;
import io.quorate.sim.check.ClusterChecker;
import io.quorate.sim.coverage.RareStateWatch;
import io.quorate.sim.coverage.Sightings;
import io.quorate.sim.invariant.Verdict;
import io.quorate.sim.machine.NodeDisks;
import io.quorate.sim.machine.SimulatedNetwork;
import io.quorate.sim.machine.SimulatedNode;
import io.quorate.sim.scenario.SimulationOptions;
import io.quorate.sim.time.Timeline;
import io.quorate.sim.time.TraceHash;
import io.quorate.sim.time.VirtualTime;
import io.quorate.sim.workload.Clients;
import io.quorate.sim.workload.Flood;
import io.quorate.sim.workload.SimulatedPartition;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;

/** Runs another cluster with the same name and node ids, on a separate virtual time, to obtain its disks. */
public final class EarlierCluster {
    private static final int STEP_MILLIS = 50;
    private static final int FORMED_WITHIN_MILLIS = 30_000;
    private static final int FLOODS_MAX = 20;
    private static final int BATCHES_MAX = 10;
    private static final String TOPIC = "earlier";

    private final TraceHash trace = new TraceHash();
    private final VirtualTime time = new VirtualTime(trace);
    private final Verdict verdict = new Verdict();
    private final Sightings sightings = new Sightings();
    private final List<SimulatedNode> nodes = new ArrayList<>();
    private final ClusterChecker checker = new ClusterChecker(new NodeDisks(nodes), () -> false);
    private final SimulationOptions options;

    private EarlierCluster(SimulationOptions options, Prng prng) {
        this.options = options;
        SimulatedNetwork network = new SimulatedNetwork(
                time,
                prng.split(),
                trace,
                new Tap(),
                sightings,
                options.network(),
                options.nodes(),
                options.calmNanos());
        SimulatedNode.World world = new SimulatedNode.World(
                time,
                trace,
                network,
                checker,
                verdict,
                sightings,
                new RareStateWatch(checker, sightings, (node, groupId) -> 0),
                new Timeline(false),
                new IgnoredMoments());
        List<NodeId> founders =
                IntStream.rangeClosed(1, options.nodes()).mapToObj(NodeId::new).toList();
        founders.forEach(id -> nodes.add(new SimulatedNode(id, founders, options, world, prng.split())));
        checker.onGroup(0, founders);
    }

    /** Runs the cluster for a while, kills all nodes, and returns their disks in the order of the nodes. */
    public static List<SimulatedDisk> disksOf(SimulationOptions options, Prng prng) {
        EarlierCluster cluster = new EarlierCluster(options.calm(), prng);
        cluster.live(prng);
        return cluster.nodes.stream().map(node -> node.disk().backup(false)).toList();
    }

    private void live(Prng prng) {
        nodes.forEach(SimulatedNode::start);
        while (nodes.stream().allMatch(node -> topic(node).isEmpty())) {
            nodes.forEach(node -> node.onLoop(api -> api.createTopic(
                    TOPIC, 1, options.replicationFactor(), clients().topicSettings(), answer -> {})));
            run();
        }
        PartitionView partition = nodes.stream()
                .flatMap(node -> topic(node).stream())
                .findFirst()
                .orElseThrow()
                .partitions()
                .get(0);
        checker.onGroup(
                partition.groupId(),
                partition.replicas().stream().map(NodeId::new).toList());
        Flood flood = new Flood(
                List.of(new SimulatedPartition(new TopicPartition(TOPIC, 0, partition.groupId()))),
                clients(),
                prng.split());
        int floods = 1 + prng.nextInt(FLOODS_MAX);
        for (int i = 0; i < floods; i++) {
            nodes.forEach(node -> flood.at(node, 1 + prng.nextInt(BATCHES_MAX)));
            run();
        }
        nodes.forEach(SimulatedNode::crash);
    }

    private Clients clients() {
        return new Clients(time, nodes, checker, verdict, sightings, options.workload(), options.retentionMillis());
    }

    private static Optional<TopicView> topic(SimulatedNode node) {
        return node.api()
                .flatMap(api -> api.topic(TOPIC) instanceof Result.Ok<TopicView> known
                        ? Optional.of(known.value())
                        : Optional.empty());
    }

    private void run() {
        long until = time.nowNanos() + 1_000_000L * STEP_MILLIS;
        while (time.hasEventUntil(until)) {
            time.runNext();
        }
        time.advanceTo(until);
        verdict.violation().ifPresent(violation -> {
            throw violation;
        });
        if (time.nowMillis() > FORMED_WITHIN_MILLIS) {
            throw new IllegalStateException("the earlier cluster did not form in time");
        }
    }

    private final class Tap implements SimulatedNetwork.Tap {
        @Override
        public void onSend(NodeId from, NodeId to, PeerMessage message) {
            if (message instanceof PeerMessage.ForGroup forGroup) {
                checker.onSend(
                        MemberId.of(from, forGroup.fromStay()),
                        MemberId.of(to, forGroup.toStay()),
                        forGroup.groupId(),
                        forGroup.message());
            }
        }

        @Override
        public void onArrival(NodeId from, NodeId to, PeerMessage message) {
            // Arrivals matter only for rare states, which are not counted for this cluster.
        }
    }

    private static final class IgnoredMoments implements SimulatedNode.Moments {
        @Override
        public void onTruncation(int node) {}

        @Override
        public void onReplacement(int node) {}

        @Override
        public void onElection(int node) {}

        @Override
        public void onTransfer(int node, int target) {}

        @Override
        public void onPowerLost(int node) {}
    }
}
