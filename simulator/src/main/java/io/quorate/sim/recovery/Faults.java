/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.recovery;

import io.quorate.node.replication.group.GroupName;
import io.quorate.raft.Prng;
import io.quorate.sim.machine.UncheckedNode;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/** Kills nodes, cuts links, and lets disks hang, fill up, rot and get lost. It knows for how long a node has been sick. */
public final class Faults {
    /** Below the critical watermark, but with room for votes. */
    private static final long LITTLE_BYTES = 8 << 20;

    private final UncheckedCluster cluster;
    private final ClusterClients clients;

    /** By node id: when it was first seen down, stalled or full, in ms. */
    private final Map<Integer, Long> sickSince = new TreeMap<>();

    private final Set<Integer> full = new TreeSet<>();

    /** The nodes that have lost a disk or a journal since the cluster was last whole. */
    private final Set<Integer> lost = new TreeSet<>();

    /** For a run without {@link ClusterClients}. Nothing rots then. */
    public Faults(UncheckedCluster cluster) {
        this(cluster, new ClusterClients(cluster, false));
    }

    Faults(UncheckedCluster cluster, ClusterClients clients) {
        this.cluster = cluster;
        this.clients = clients;
    }

    void beginAny() {
        if (cluster.up().isEmpty()) {
            return;
        }
        UncheckedNode node = cluster.any(cluster.up());
        switch (cluster.prng.nextInt(cluster.mayRot ? 14 : 8)) {
            case 0, 1 -> kill(node);
            case 2, 3 -> {
                cluster.note(node.id(), "! its disk hangs");
                node.hangDisk();
            }
            case 4 -> fill(node);
            case 5 -> cut(node);
            case 6, 7 -> {
                if (isSpare(node)) {
                    wipe(node);
                    start(node);
                }
            }
            default -> rot(cluster.oneIn(2) ? List.of(node) : cluster.nodes);
        }
    }

    /** Whether two other nodes have the registry. Without a registry there is no way back, and nothing to test. */
    boolean isSpare(UncheckedNode node) {
        return cluster.nodes.stream()
                        .filter(other -> other != node)
                        .flatMap(other -> other.replica(GroupName.METADATA.groupId()).stream())
                        .filter(replica -> replica.appliedIndex() > 0
                                && replica.raft()
                                        .membership()
                                        .isVoter(replica.raft().self()))
                        .count()
                >= 2;
    }

    public void kill(UncheckedNode node) {
        if (node.isUp()) {
            cluster.note(node.id(), "! is down");
            node.crash();
        }
    }

    public void start(UncheckedNode node) {
        if (!node.isUp()) {
            cluster.note(node.id(), "starts");
            node.start();
        }
    }

    public void fill(UncheckedNode node) {
        cluster.note(node.id(), "! its disk is full");
        full.add(node.id());
        node.disk().leaveFree(cluster.oneIn(3) ? 0 : LITTLE_BYTES);
    }

    public void free(UncheckedNode node) {
        full.remove(node.id());
        node.disk().limitCapacity(Long.MAX_VALUE);
    }

    public void cut(UncheckedNode node) {
        UncheckedNode other = cluster.any(cluster.up());
        cluster.note(node.id(), "! is cut off from " + (other == node ? "all" : "n" + other.id()));
        if (other == node) {
            cluster.cutOff(List.of(node));
        } else {
            cluster.cut(node, other);
        }
    }

    /** The same place rots on all these nodes. */
    private void rot(List<UncheckedNode> nodes) {
        if (clients.present().isEmpty()) {
            return;
        }
        PartitionClients victim = cluster.any(clients.present());
        long place = cluster.prng.nextLong();
        for (UncheckedNode node : nodes) {
            if (cluster.rot(node.disk(), victim.partition().groupId(), new Prng(place))) {
                cluster.note(node.id(), "! " + victim.partition() + " rots");
                victim.history().onDamage();
                cluster.givenUp.onDamaged(victim.partition().groupId());
            }
        }
    }

    /** Gives a machine an empty disk, and leaves it off. */
    void wipe(UncheckedNode node) {
        kill(node);
        free(node);
        cluster.note(node.id(), "! gets an empty disk");
        node.wipe();
        onLost(node);
    }

    void onLost(UncheckedNode node) {
        lost.add(node.id());
    }

    Set<Integer> lost() {
        return new TreeSet<>(lost);
    }

    /** The cluster depends on no lost disk, or only on these. */
    void resetLost(Set<Integer> nodes) {
        lost.clear();
        lost.addAll(nodes);
    }

    /** Ends all faults that can end, and starts the machines that have a data directory. */
    public void end() {
        cluster.note(0, "the faults end");
        cluster.heal();
        for (UncheckedNode node : cluster.nodes) {
            free(node);
            node.unhangDisk();
            if (node.hasDirectory()) {
                start(node);
            }
        }
        // A fault may follow at once. It is news to the leaders, who hear that the node has recovered.
        observe();
    }

    /** Call after each step. */
    void observe() {
        for (UncheckedNode node : cluster.nodes) {
            if (isSick(node)) {
                sickSince.putIfAbsent(node.id(), cluster.time.nowMillis());
            } else {
                sickSince.remove(node.id());
            }
        }
    }

    /** A disk that hangs counts only once a write waits for it, since nothing else can show that. */
    boolean isSick(UncheckedNode node) {
        return node.sources().isEmpty() || node.isStalled() || full.contains(node.id());
    }

    long sickMillis(UncheckedNode node) {
        long now = cluster.time.nowMillis();
        return isSick(node) ? now - sickSince.getOrDefault(node.id(), now) : 0;
    }
}
