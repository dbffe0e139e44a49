/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.recovery;

import io.quorate.logstore.sim.SimulatedDisk;
import io.quorate.node.cluster.restore.RestoreRequest;
import io.quorate.node.replication.bucket.BucketShelf;
import io.quorate.node.replication.group.GroupName;
import io.quorate.node.replication.group.ReplicaObserver;
import io.quorate.sim.archive.ArchiveChecker;
import io.quorate.sim.archive.Outages;
import io.quorate.sim.coverage.RareState;
import io.quorate.sim.machine.UncheckedNode;
import io.quorate.sim.time.Timeline;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.IntStream;

/** The archive of a run with an operator. */
final class OperatorArchive {
    private static final int TWIN_MILLIS = 2_000;

    private final UncheckedCluster cluster;
    private final ClusterClients clients;
    private final Faults faults;
    private final ArchiveChecker checker;
    private final Outages outages;
    private final boolean tiers;

    /** By time, in the present life. */
    private final NavigableMap<Long, ClusterClients.Promises> promises = new TreeMap<>();

    OperatorArchive(UncheckedCluster cluster, ClusterClients clients, Faults faults, Timeline timeline) {
        this.cluster = cluster;
        this.clients = clients;
        this.faults = faults;
        this.checker = new ArchiveChecker(
                cluster.time,
                cluster.prng.split(),
                cluster.sightings,
                timeline,
                cluster.givenUp,
                this::judge,
                () -> true,
                () -> 0,
                cluster::wallMillis);
        this.outages = new Outages(checker.bucket(), cluster.time, cluster.nodes.size(), cluster.prng.split());
        cluster.nodes.forEach(node -> node.archiveInto(checker.bucket()));
        tiers = cluster.oneIn(2);
        if (tiers) {
            // Old disks name old packs. They are of use only for as long as the archive keeps those.
            checker.bucket().keepAll();
        }
    }

    /** Whether some topics are tiered. Otherwise objects expire. */
    boolean tiers() {
        return tiers;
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
        notePromises();
        cluster.await("a receipt", () -> checker.untilMillis() > now);
    }

    /** A restore to a later time must have the records that are promised by now. */
    void notePromises() {
        promises.put(cluster.wallMillis(), clients.promises());
    }

    /** Goes back to the last receipt, or to any time that is kept since the cluster was last whole. */
    void restore(OfflineCommands offline, int founders, long wholeMillis) {
        long from =
                Math.max(wholeMillis, cluster.wallMillis() - checker.bucket().keepMillis() + 1);
        Optional<RestoreRequest.Time> at = Optional.of(checker.untilMillis() - from)
                .filter(span -> span > 0 && !checker.mayHaveGaps() && cluster.oneIn(2))
                .map(span -> from + cluster.prng.nextInt(span.intValue()))
                .filter(millis -> !checker.isInGapOfLoss(millis))
                .map(millis -> new RestoreRequest.Time(millis, "then"));
        List<Integer> nodes = cluster.some(
                founders, IntStream.rangeClosed(1, founders).boxed().toList());
        offline.restoreFromArchive(
                checker.bucket().direct(),
                new RestoreRequest(Optional.empty(), at, nodes, Optional.empty(), false),
                millis -> clients.stillKept(
                        Objects.requireNonNull(promises.lowerEntry(millis)).getValue()));
    }

    /** Ends the run. The source is deleted before or after, and the new topic must outlive its objects. */
    void restoreTopic(PartitionClients source) {
        TopicRestoring restoring = new TopicRestoring(cluster, faults, source);
        awaitReceipt();
        // A short keep would end during the restore.
        if (tiers && cluster.oneIn(2)) {
            restoring.deleteSource();
        }
        if (tiers) {
            restoring.restoreWithFaults(checker.bucket());
        } else {
            restoring.restore(0, () -> {});
        }
        restoring.deleteSource();
        String objects =
                BucketShelf.nameOf(cluster.registry().orElseThrow().archive().getFolder())
                        + source.partition().groupId() + "/";
        // After a time off, the nodes doubt their clocks for long, and let nothing expire.
        boolean expires = !tiers && cluster.runMillis() == cluster.time.nowMillis();
        cluster.await(
                "the deletion of " + objects,
                () -> !expires || checker.bucket().direct().list(objects, "").isEmpty());
        restoring.check();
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
