/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.recovery;

import io.quorate.logstore.sim.SimulatedDisk;
import io.quorate.node.replication.group.GroupName;
import io.quorate.node.replication.group.ReplicaObserver;
import io.quorate.sim.archive.ArchiveChecker;
import io.quorate.sim.archive.Outages;
import io.quorate.sim.coverage.RareState;
import io.quorate.sim.machine.UncheckedNode;
import io.quorate.sim.time.Timeline;
import java.util.List;

/** The archive of a run with an operator. */
final class OperatorArchive {
    private static final int TWIN_MILLIS = 2_000;

    private final UncheckedCluster cluster;
    private final Faults faults;
    private final ArchiveChecker checker;
    private final Outages outages;

    OperatorArchive(UncheckedCluster cluster, Faults faults, Timeline timeline) {
        this.cluster = cluster;
        this.faults = faults;
        this.checker = new ArchiveChecker(
                cluster.time, cluster.prng.split(), cluster.sightings, timeline, this::judge, () -> true);
        this.outages = new Outages(checker.bucket(), cluster.time, cluster.nodes.size(), cluster.prng.split());
        cluster.nodes.forEach(node -> node.archiveInto(checker.bucket()));
    }

    /** Throws in an event of its own, where no part of a node can catch it. */
    private void judge(Runnable check) {
        cluster.time.schedule(0, "archive-check", check);
    }

    void beginFaults() {
        outages.start();
    }

    void endFaults() {
        outages.stop();
    }

    /** All nodes are down, and start from other disks. */
    void onNewLife() {
        checker.onNewLife();
    }

    /** Waits until all that is acknowledged by now is archived. */
    void awaitReceipt() {
        long now = cluster.wallMillis();
        cluster.await("a receipt", () -> checker.untilMillis() > now);
    }

    /** Ends the run: all nodes go back to clones of their disks, after their cluster has written a further receipt. */
    void runTwin() {
        List<UncheckedNode> members =
                cluster.nodes.stream().filter(UncheckedNode::hasDirectory).toList();
        members.forEach(faults::kill);
        List<SimulatedDisk> clones = members.stream()
                .map(node -> node.disk().snapshot(cluster.prng.nextLong()))
                .toList();
        members.forEach(faults::start);
        awaitReceipt();
        members.forEach(faults::kill);
        cluster.note(0, "> all nodes start on clones of their disks");
        checker.onNewLife();
        for (int at = 0; at < members.size(); at++) {
            UncheckedNode node = members.get(at);
            node.observe(ReplicaObserver.NONE);
            node.mount(clones.get(at));
            faults.start(node);
        }
        cluster.await(
                "a leader", () -> cluster.leaderOf(GroupName.METADATA.groupId()).isPresent());
        cluster.pass(TWIN_MILLIS);
        cluster.sightings.met(RareState.TWIN_STAYED_OUT);
    }
}
