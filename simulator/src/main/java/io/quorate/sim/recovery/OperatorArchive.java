/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.recovery;

import io.quorate.internal.v1.RestoreOrder;
import io.quorate.logstore.sim.SimulatedDisk;
import io.quorate.node.api.TopicPartition;
import io.quorate.node.archive.restore.Folder;
import io.quorate.node.archive.restore.RestoreRequest;
import io.quorate.node.cluster.recovery.RecoveryRefusedException;
import io.quorate.node.replication.bucket.Bucket;
import io.quorate.node.replication.bucket.BucketShelf;
import io.quorate.node.replication.group.GroupName;
import io.quorate.node.replication.group.ReplicaObserver;
import io.quorate.sim.archive.ArchiveChecker;
import io.quorate.sim.archive.Outages;
import io.quorate.sim.coverage.RareState;
import io.quorate.sim.invariant.Invariant;
import io.quorate.sim.invariant.Violation;
import io.quorate.sim.machine.UncheckedNode;
import io.quorate.sim.time.Timeline;
import java.time.Instant;
import java.util.HexFormat;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.LongFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** The archive of a run with an operator. */
final class OperatorArchive {
    private static final int TWIN_MILLIS = 2_000;
    private static final int CLAIM_MILLIS = 60_000;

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

    /** Goes back to the last receipt, or to any time that is kept since the cluster was last whole. May do so twice. */
    void restore(OfflineCommands offline, int founders, long wholeMillis) {
        long from =
                Math.max(wholeMillis, cluster.wallMillis() - checker.bucket().keepMillis() + 1);
        Optional<RestoreRequest.Time> at = Optional.of(checker.untilMillis() - from)
                .filter(span -> span > 0 && cluster.oneIn(2))
                .map(span -> from + cluster.prng.nextInt(span.intValue()))
                .filter(millis -> !checker.isInGap(millis))
                .map(millis -> new RestoreRequest.Time(millis, "then"));
        List<Integer> nodes = cluster.some(
                founders, IntStream.rangeClosed(1, founders).boxed().toList());
        Bucket bucket = checker.bucket().direct();
        LongFunction<ClusterClients.Promises> promisedBy = millis -> clients.stillKept(
                Objects.requireNonNull(promises.lowerEntry(millis)).getValue());
        List<UncheckedNode> machines =
                nodes.stream().map(id -> cluster.nodes.get(id - 1)).toList();
        RestoreOrder order = offline.restoreFromArchive(
                bucket, new RestoreRequest(Optional.empty(), at, nodes, Optional.empty(), false), promisedBy);
        if (cluster.oneIn(2)) {
            loseAfterClaim(machines.get(0));
            String folder = HexFormat.of().toHexDigits(order.getFolder());
            requireQuestion(bucket, List.of("--source " + folder + " --at " + Instant.ofEpochMilli(order.getAtMs())));
            Optional<RestoreRequest.Time> same = Optional.of(new RestoreRequest.Time(order.getAtMs(), "as before"));
            offline.restoreFromArchive(
                    bucket, new RestoreRequest(Optional.of(folder), same, nodes, Optional.empty(), false), promisedBy);
            cluster.sightings.met(RareState.RESTORED_AGAIN_BEFORE_FIRST_RECEIPT);
        }
        offline.startInAnyOrder(machines);
    }

    /** Lets a restored node run until it has claimed a folder. */
    private void loseAfterClaim(UncheckedNode node) {
        endFaults();
        faults.start(node);
        for (int millis = 0;
                cluster.registry().stream()
                        .allMatch(registry -> registry.archive().getReceipt().isEmpty());
                millis++) {
            Violation.require(millis < CLAIM_MILLIS, Invariant.CONVERGENCE, "the restored node claims no folder");
            cluster.pass(1);
        }
        faults.kill(node);
    }

    /** Restores a second cluster with the same id beside the first, and looks at the bucket as if that had died earlier. */
    void rehearse() {
        cluster.note(0, "> rehearse a restore");
        TrialRestore trial = new TrialRestore(cluster, checker.bucket());
        trial.awaitReceipt();
        awaitReceipt();
        trial.copyObjects();
        trial.awaitReceipt();
        long own = cluster.registry().orElseThrow().archive().getFolder();
        requireQuestion(
                trial.bucket(),
                Stream.of(own, trial.folder())
                        .map(folder -> HexFormat.of().toHexDigits(folder.longValue()))
                        .toList());
        trial.end();
        cluster.sightings.met(RareState.REHEARSAL_OUTLIVED_ITS_SOURCE);
    }

    private static void requireQuestion(Bucket bucket, List<String> choices) {
        try {
            Folder chosen = Folder.choose(bucket, Optional.empty(), OptionalLong.empty());
            throw Violation.of(
                    Invariant.RESTORE_DOES_NOT_GUESS,
                    "a restore takes %s, and does not offer %s",
                    chosen.name(),
                    choices);
        } catch (RecoveryRefusedException refused) {
            Violation.require(
                    choices.stream().allMatch(refused.cure()::contains),
                    Invariant.RESTORE_DOES_NOT_GUESS,
                    "a restore does not offer %s, but says: %s",
                    choices,
                    refused.cure());
        }
    }

    /**
     * The source is deleted before or after, and the new topic must outlive its objects.
     *
     * @param onRestored gets each partition of the source's topic, and its copy
     */
    void restoreTopic(TopicPartition source, BiConsumer<TopicPartition, TopicPartition> onRestored) {
        TopicRestoring restoring = new TopicRestoring(cluster, clients, faults, source.topic());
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
                BucketShelf.nameOf(cluster.registry().orElseThrow().archive().getFolder()) + source.groupId() + "/";
        // After a time off, the nodes doubt their clocks for long, and let nothing expire.
        boolean expires = !tiers && cluster.runMillis() == cluster.time.nowMillis();
        cluster.await(
                "the deletion of " + objects,
                () -> !expires || checker.bucket().direct().list(objects, "").isEmpty());
        restoring.handOver(onRestored.andThen((from, to) -> checker.onTopicRestored(from.groupId(), to.groupId())));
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
