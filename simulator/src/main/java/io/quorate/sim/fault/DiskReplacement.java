/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.fault;

import io.quorate.node.api.ClusterChange;
import io.quorate.node.api.Refusal.Reason;
import io.quorate.node.api.Result;
import io.quorate.node.replication.group.MemberId;
import io.quorate.raft.Prng;
import io.quorate.sim.check.ClusterChecker;
import io.quorate.sim.coverage.RareState;
import io.quorate.sim.coverage.Sightings;
import io.quorate.sim.invariant.Invariant;
import io.quorate.sim.machine.SimulatedNode;
import io.quorate.sim.scenario.Fault;
import io.quorate.sim.time.Timeline;
import io.quorate.sim.time.VirtualTime;
import io.quorate.sim.workload.ClientPort;
import io.quorate.sim.workload.Clients;
import java.util.ArrayList;
import java.util.List;

/**
 * Loses and swaps whole disks, and plays the operator. A lost disk is replaced by an empty one, and the operator
 * readmits its node. Swapped disks are put back.
 *
 * <p>The losses stay within the cluster's guarantees: until a node has recovered from a loss, no other node loses its
 * disk.
 */
public final class DiskReplacement {
    private static final int OPERATOR_PAUSE_MILLIS_MAX = 400;
    /** With fewer nodes, the loss of one leaves no majority. */
    private static final int NODES_MIN = 3;

    private static final long METADATA_GROUP = 0;

    private final VirtualTime time;
    private final List<SimulatedNode> nodes;
    private final ClusterChecker checker;
    private final Clients clients;
    private final Sightings sightings;
    private final Timeline timeline;
    private final Prng prng;
    private final List<SimulatedNode> lost = new ArrayList<>();
    private final List<SimulatedNode> mixedUp = new ArrayList<>();

    public DiskReplacement(
            VirtualTime time,
            List<SimulatedNode> nodes,
            ClusterChecker checker,
            Clients clients,
            Sightings sightings,
            Timeline timeline,
            Prng prng) {
        this.time = time;
        this.nodes = nodes;
        this.checker = checker;
        this.clients = clients;
        this.sightings = sightings;
        this.timeline = timeline;
        this.prng = prng;
    }

    // ---- lost disks

    void lose(Fault fault) {
        SimulatedNode node = nodes.get(fault.intOf("node") - 1);
        if (!mayBeLost(node)) {
            return;
        }
        note(node, fault);
        if (node.isUp()) {
            node.crash();
        }
        sightings.met(lost.contains(node) ? RareState.DISK_LOST_AGAIN : RareState.DISK_LOST);
        if (node.foundsWithoutOthers()) {
            sightings.met(RareState.FOUNDER_OF_GROWN_CLUSTER_LOST_DISK);
        }
        lost.add(node);
        node.loseDisk();
        startAfter(millis(fault.longOf("down")), List.of(node));
        time.schedule(
                millis(fault.longOf("down") + fault.longOf("operator")), "operator-readmits", () -> readmit(node));
    }

    /** Whether the cluster guarantees to survive the loss of this node's disk. */
    boolean mayBeLost(SimulatedNode node) {
        return checker.replicas(METADATA_GROUP).size() >= NODES_MIN
                && checker.oracles().stream().noneMatch(group -> hasTooFewReplicas(group.groupId()))
                && !node.disk().isForeign()
                && !node.isStale()
                && node.hasMemory()
                && mayBeDamaged(node);
    }

    boolean votesInRegistry(SimulatedNode node) {
        return checker.replicas(METADATA_GROUP).stream().map(MemberId::node).anyMatch(node.id()::equals);
    }

    /** A cluster that has just grown may still be copying a partition. */
    private boolean hasTooFewReplicas(long groupId) {
        int replicas = checker.replicas(groupId).size();
        return replicas > 0 && replicas < NODES_MIN;
    }

    /** Whether this node's disk may be damaged, because no other node can still suffer from loss or rot. */
    boolean mayBeDamaged(SimulatedNode node) {
        return checker.isWholeWithout(node.id())
                && nodes.stream()
                        .filter(other -> other != node)
                        .noneMatch(other -> other.disk().everRotted() || other.isWithoutMemory() || other.isStale());
    }

    /** Repeats the request until the node is admitted, since it may crash or lose its disk again meanwhile. */
    void readmit(SimulatedNode node) {
        readmit(node, 0);
    }

    private void readmit(SimulatedNode node, int at) {
        if (!node.isWithoutMemory()) {
            return;
        }
        if (node.isBarred()) {
            sightings.met(RareState.NODE_WITHOUT_MEMORY_BARRED);
        }
        checker.onReadmissionAsked(node.id());
        ClientPort port = clients.connect(at, prng);
        ClusterChange change = new ClusterChange.ReadmitNode(node.id().value());
        port.change(change, answer -> port.reply(() -> onAnswer(node, port, answer)));
        clients.timeout(() -> askAgain(node, port, 0));
    }

    private void onAnswer(SimulatedNode node, ClientPort port, Result<ClusterChange.Accepted> answer) {
        int leader = 0;
        if (answer instanceof Result.Refused<ClusterChange.Accepted> refused) {
            Reason reason = refused.refusal().reason();
            clients.verdict()
                    .require(
                            reason != Reason.INTERNAL && reason != Reason.INVALID_ARGUMENT,
                            Invariant.ANSWER_PLAUSIBLE,
                            () -> "readmitting " + node.id() + " was refused: " + refused.refusal());
            leader = Clients.leaderNamedBy(refused.refusal());
        }
        askAgain(node, port, leader);
    }

    private void askAgain(SimulatedNode node, ClientPort port, int at) {
        if (port.isOpen()) {
            port.close();
            time.schedule(
                    millis(1 + prng.nextInt(OPERATOR_PAUSE_MILLIS_MAX)), "operator-readmits", () -> readmit(node, at));
        }
    }

    // ---- swapped disks

    void swap(Fault fault) {
        SimulatedNode one = nodes.get(fault.intOf("node") - 1);
        SimulatedNode other = nodes.get(fault.intOf("peer") - 1);
        // Only one swap at a time. An empty disk belongs to no node, so there would be nothing to detect.
        if (!mixedUp.isEmpty() || !one.hasMemory() || !other.hasMemory() || one.isStale() || other.isStale()) {
            return;
        }
        note(one, fault);
        for (SimulatedNode node : List.of(one, other)) {
            if (node.isUp()) {
                node.crash();
            }
        }
        // Check again: the crash may have lost everything that a node had written.
        if (one.hasMemory() && other.hasMemory()) {
            mixedUp.add(one);
            mixedUp.add(other);
            one.disk().putIn(other.disk());
            other.disk().putIn(one.disk());
        }
        startAfter(millis(fault.longOf("down")), List.of(one, other));
        time.schedule(millis(fault.longOf("down") + fault.longOf("operator")), "operator-swaps", () -> {
            if (mixedUp.contains(one)) {
                putDisksBack();
                start(one);
                start(other);
            }
        });
    }

    /** Gives both machines of a swap their own disks back, and leaves them down. */
    void putDisksBack() {
        for (SimulatedNode node : mixedUp) {
            if (node.isUp()) {
                node.crash();
            }
            node.disk().putBack();
        }
        mixedUp.clear();
    }

    /** Starts the nodes after a delay. Skips a node that was started meanwhile: another fault may keep it down. */
    private void startAfter(long nanos, List<SimulatedNode> down) {
        for (SimulatedNode node : down) {
            int starts = node.starts();
            time.schedule(nanos, "fault-restart", () -> {
                if (node.starts() == starts) {
                    start(node);
                }
            });
        }
    }

    private void start(SimulatedNode node) {
        if (!node.isUp()) {
            node.start();
        }
    }

    private void note(SimulatedNode node, Fault fault) {
        timeline.note(
                time.nowNanos(), node.id().value(), "! " + fault.toString().replaceFirst("^\\d+ ", ""));
    }

    private static long millis(long millis) {
        return 1_000_000L * millis;
    }
}
