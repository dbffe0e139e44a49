/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.recovery;

import io.quorate.node.api.ClusterChange;
import io.quorate.node.api.TopicPartition;
import io.quorate.node.api.TopicSettings;
import io.quorate.raft.Prng;
import io.quorate.sim.machine.UncheckedNode;
import io.quorate.sim.scenario.SimulationOptions;
import io.quorate.sim.time.Timeline;
import java.util.List;
import java.util.Set;

/** Moves a partition's only replica to a node whose disk has long been full. Few seeds with the operator do that. */
public final class MoveToSickNode {
    private static final int SICK_MILLIS = 3_000;

    private MoveToSickNode() {}

    /** Throws unless the move waits for the disk, and then ends. */
    public static void run(long seed) {
        Prng prng = new Prng(seed);
        SimulationOptions options =
                SimulationOptions.draw(prng.split(), Set.of()).withDefaultTimeouts();
        UncheckedCluster cluster = new UncheckedCluster(prng, options, 3, 3, false, new Timeline(false));
        ClusterClients clients = new ClusterClients(cluster, false);
        Faults faults = new Faults(cluster, clients);
        VoterChecker voters = new VoterChecker(cluster, faults);
        cluster.nodes.forEach(node -> node.observe(voters));
        cluster.nodes.forEach(faults::start);
        cluster.await("a topic", () -> {
            cluster.atAll(node -> node.createTopic("lone", 1, 1, TopicSettings.DEFAULT, answer -> {}));
            clients.discover();
            return !clients.present().isEmpty() && cluster.nodes.stream().noneMatch(faults::isSick);
        });
        TopicPartition partition = clients.present().get(0).partition();
        UncheckedNode target =
                cluster.nodes.get(cluster.holdersOf(partition).get(0).id() % cluster.nodes.size());

        faults.fill(target);
        faults.observe();
        cluster.pass(SICK_MILLIS);
        ClusterChange move = new ClusterChange.MovePartition(partition.topic(), 0, List.of(target.id()));
        cluster.atAll(node -> node.changeCluster(move, answer -> {}));
        cluster.pass(SICK_MILLIS);

        faults.end();
        cluster.await("the move", () -> {
            cluster.atAll(node -> node.changeCluster(move, answer -> {}));
            return cluster.holdersOf(partition).equals(List.of(target));
        });
    }
}
