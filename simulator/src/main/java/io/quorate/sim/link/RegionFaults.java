/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.link;

import io.quorate.node.api.TopicPartition;
import io.quorate.node.replication.group.GroupName;
import io.quorate.sim.coverage.RareState;
import io.quorate.sim.machine.UncheckedNode;
import io.quorate.sim.recovery.Faults;
import io.quorate.sim.recovery.UncheckedCluster;
import io.quorate.sim.time.VirtualTime;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** The faults of one cluster. Most hit the leader of the registry or of a partition. */
final class RegionFaults {
    private final UncheckedCluster cluster;
    private final Faults faults;

    /** The nodes that were asked to stop. One that is not done when the faults end is killed. */
    private final Set<UncheckedNode> stopping = new LinkedHashSet<>();

    private final List<VirtualTime.Event> interruptions = new ArrayList<>();
    private boolean isCalm;

    RegionFaults(UncheckedCluster cluster) {
        this.cluster = cluster;
        this.faults = new Faults(cluster);
    }

    void start() {
        cluster.nodes.forEach(faults::start);
        // The offsets of one round may then arrive after those of the next.
        cluster.network.delayExchanges(cluster.any(List.of(0, 100, 300)), cluster.any(List.of(400, 2_500)));
    }

    void beginAny() {
        begin(anyGroup());
    }

    /** Keeps the news of one group from a node. That is mostly a linked partition. */
    void beginDeafness(UncheckedNode node) {
        deafen(
                node,
                anyLinked()
                        .filter(any -> !cluster.oneIn(5))
                        .map(TopicPartition::groupId)
                        .orElseGet(this::anyGroup));
    }

    /** Takes the leadership of a linked partition from its node. Returns that partition. */
    Optional<TopicPartition> depose() {
        Optional<TopicPartition> partition = anyLinked();
        partition.ifPresent(linked -> cluster.leaderOf(linked.groupId())
                .ifPresent(leader -> deafen(cluster.nodeOf(leader.raft().self()), linked.groupId())));
        return partition;
    }

    /** The first partition of a topic that a link has created, with its group id. */
    Optional<TopicPartition> anyLinked() {
        List<TopicPartition> linked = cluster.registry().stream()
                .flatMap(registry -> registry.links().topics().stream())
                .map(topic -> new TopicPartition(topic.getTopic(), 0, topic.getGroupId()))
                .toList();
        return linked.isEmpty() ? Optional.empty() : Optional.of(cluster.any(linked));
    }

    /** The nodes start from their snapshots. */
    void restartAll() {
        cluster.nodes.forEach(faults::kill);
        cluster.nodes.forEach(faults::start);
    }

    private long anyGroup() {
        List<Long> groups = new ArrayList<>();
        cluster.registry().ifPresent(registry -> registry.allPartitions().forEach(each -> groups.add(each.groupId())));
        return groups.isEmpty() || cluster.oneIn(3) ? GroupName.METADATA.groupId() : cluster.any(groups);
    }

    /** Hits the node that works on the operator's command, now or soon. */
    void interrupt(int withinMillis) {
        if (isCalm) {
            return;
        }
        interruptions.add(
                cluster.time.schedule(1_000L * cluster.prng.nextInt(1_000 * withinMillis), "link-interrupt", () -> {
                    cluster.sightings.met(RareState.LINK_COMMAND_INTERRUPTED);
                    begin(GroupName.METADATA.groupId());
                }));
    }

    private void begin(long groupId) {
        if (cluster.up().isEmpty()) {
            return;
        }
        UncheckedNode other = cluster.any(cluster.up());
        UncheckedNode node = cluster.leaderOf(groupId)
                .filter(leader -> !cluster.oneIn(5))
                .map(leader -> cluster.nodeOf(leader.raft().self()))
                .orElse(other);
        switch (cluster.prng.nextInt(12)) {
            case 0, 1 -> faults.kill(node);
            case 2 -> {
                faults.kill(node);
                faults.start(node);
            }
            case 3 -> cluster.nodes.forEach(faults::kill);
            case 4 -> faults.fill(node);
            case 5 -> faults.cut(node);
            case 6 -> {
                cluster.note(node.id(), "! its disk hangs");
                node.hangDisk();
            }
            case 7 -> {
                cluster.note(node.id(), "! its disk is slow");
                node.slowDisk(true);
            }
            case 8 -> {
                cluster.note(node.id(), "stops");
                stopping.add(node);
                node.stop();
            }
            case 9, 10 -> {
                cluster.note(node.id(), "! freezes");
                node.freeze();
            }
            default -> deafen(node, groupId);
        }
    }

    private void deafen(UncheckedNode node, long groupId) {
        if (node.isUp()) {
            cluster.note(node.id(), "! gets no news of g" + groupId);
            cluster.network.echo(node.id(), groupId, 500 + cluster.prng.nextInt(1_000));
        }
    }

    /** Leaves room on the disks, for the commands that work on them. */
    void killAll() {
        cluster.nodes.forEach(faults::kill);
        cluster.nodes.forEach(faults::free);
    }

    void end() {
        for (UncheckedNode node : cluster.nodes) {
            node.thaw();
            node.slowDisk(false);
            if (stopping.remove(node)) {
                faults.kill(node);
            }
        }
        faults.end();
        cluster.nodes.forEach(faults::start);
    }

    /** The late answer to a command could otherwise begin a fault that nobody ends. */
    void suspendDuring(Runnable wait) {
        isCalm = true;
        endAll();
        wait.run();
        isCalm = false;
    }

    /** Also drops the interruptions that are yet to come. */
    private void endAll() {
        interruptions.forEach(VirtualTime.Event::cancel);
        interruptions.clear();
        end();
    }

    void endForGood() {
        isCalm = true;
        endAll();
        cluster.network.makeReliable();
    }
}
