/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.cluster.recovery;

import io.quorate.internal.v1.StoredLife;
import io.quorate.logstore.CorruptLogException;
import io.quorate.logstore.DataDirectory;
import io.quorate.logstore.DirectoryInspection.Owner;
import io.quorate.logstore.Journal;
import io.quorate.logstore.LogStore;
import io.quorate.logstore.StorageException;
import io.quorate.logstore.io.Disk;
import io.quorate.node.api.Breaks;
import io.quorate.node.api.DirectoryAdvice;
import io.quorate.node.api.InternalTopic;
import io.quorate.node.cluster.admission.KnownPeers;
import io.quorate.node.cluster.admission.KnownPeersFile;
import io.quorate.node.cluster.admission.LifeCodec;
import io.quorate.node.cluster.admission.LifeFile;
import io.quorate.node.cluster.metadata.MetadataStateMachine;
import io.quorate.node.cluster.metadata.NodeRecord;
import io.quorate.node.replication.compaction.BaseFiles;
import io.quorate.node.replication.group.GroupLog;
import io.quorate.node.replication.group.UnreadableLogException;
import io.quorate.node.replication.hosting.GroupDirectories;
import io.quorate.node.seam.Life;
import io.quorate.raft.Prng;
import io.quorate.raft.log.NodeId;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Records an operator's promise that a copied or restored data directory is the newest one. Nodes cannot check this
 * themselves: after all of them were restored, none remembers a newer state.
 *
 * <p>The directory begins a new {@link Life}. Each node is adopted by itself, so the id of that life follows from the one
 * before. It is tentative until a majority shares it. Blocks.
 */
public final class Adoption {
    /** The highest term and group id that a directory knows of. */
    private record Highest(long term, long groupId) {
        static Highest in(StoppedNode node, Life life) {
            long term = life.generation();
            long groupId = life.groupId();
            Journal journal = node.readJournal();
            for (long group : node.groups(journal)) {
                groupId = Math.max(groupId, group);
                try (LogStore store = node.dryRun(journal, group)) {
                    term = Math.max(term, store.hardState().term());
                } catch (CorruptLogException unusable) {
                    // The node reports it, and the replica takes no records.
                }
            }
            return new Highest(term, groupId);
        }
    }

    private Adoption() {}

    /**
     * Lets the next node on this directory use it as it is. That node also forgets the stamps that it has seen from its
     * peers. A founder that was kept out as a second cluster only forgets the outsiders: it has lost no history.
     *
     * @param directory the data directory of a stopped node
     * @param leftOut the nodes that are not restored. The registry waits for all other members, and may wait for other removed
     *     nodes; see {@link UnheardNodes}
     * @return the cluster and node that own the directory; empty if it is not a data directory
     * @throws StorageException if the directory is in use or damaged, or the disk fails
     * @throws RecoveryRefusedException if the node has learnt that its cluster went on without it
     */
    public static Optional<Owner> adopt(Disk disk, Path directory, Collection<Integer> leftOut, long nowMillis) {
        return StoppedNode.open(disk, directory).map(opened -> {
            try (StoppedNode node = opened) {
                node.plan().checkNoneUnfinished();
                KnownPeersFile file = node.peers();
                KnownPeers known = file.read().orElse(KnownPeers.EMPTY);
                if (known.admission().isPresent()) {
                    checkNotSuperseded(node);
                }
                if (!known.outsiders().isEmpty()) {
                    file.write(known.withOutsiders(List.of()));
                } else if (known.admission().isPresent()) {
                    catchUpWithBases(node);
                    StoredLife next = nextLife(node, known, leftOut, nowMillis);
                    node.committed().delete();
                    node.life().write(next);
                }
                file.forgetSeen();
                // The directory is adopted last, so that the node still distrusts it after a crash between these steps.
                node.directory().stamps().adopt();
                return new Owner(
                        node.clusterId(),
                        node.id().value(),
                        Optional.of(node.directory().incarnation()));
            }
        });
    }

    /** Says what a restore does to transactions; empty unless the directory of this stopped node knows of any. */
    public static Optional<String> warning(Disk disk, Path directory) {
        return StoppedNode.open(disk, directory).flatMap(opened -> {
            try (StoppedNode node = opened) {
                return registryOf(node)
                        .flatMap(registry -> registry.topic(InternalTopic.TRANSACTIONS.topic()))
                        .map(used -> Plan.describeTransactions(true));
            }
        });
    }

    /** Names the removed nodes for which an adopted directory may wait, so that the operator knows it before the start. */
    public static Optional<String> warningOfRemoved(Disk disk, Path directory) {
        StoredLife life = new LifeFile(disk, directory).read();
        List<Integer> removed = life.getRemovedNodeIdsList();
        return removed.isEmpty() || !life.getLife().getTentative()
                ? Optional.empty()
                : Optional.of("the cluster may wait for nodes " + removed + ", which were removed or leaving; if they"
                        + " stay off for good, repeat this command with " + without(removed) + " added");
    }

    /** The option of the command that leaves these nodes out. */
    static String without(List<Integer> nodes) {
        return "--without " + nodes.stream().map(String::valueOf).collect(Collectors.joining(","));
    }

    private static Optional<MetadataStateMachine> registryOf(StoppedNode node) {
        try (LogStore store = node.dryRun(node.readJournal(), Survey.REGISTRY)) {
            return Optional.of(Survey.replay(GroupLog.of(store)));
        } catch (StorageException | UnreadableLogException unusable) {
            // The node reports it, and gets the registry from its peers.
            return Optional.empty();
        }
    }

    /**
     * A running node applies the end of its registry only under a leader, so it cannot tell these nodes before the election. A node
     * that is leaving counts too, because it leaves the registry's members before its removal is written.
     */
    private static List<Integer> removedNodes(StoppedNode node, Collection<Integer> leftOut) {
        return registryOf(node).stream()
                .flatMap(registry -> registry.nodes().values().stream())
                .filter(other -> other.state() == NodeRecord.State.LEAVING || other.state() == NodeRecord.State.REMOVED)
                .map(other -> other.node().value())
                .filter(id -> !leftOut.contains(id))
                .toList();
    }

    private static List<Integer> awaitedNodes(StoppedNode node, Collection<Integer> leftOut) {
        return registryOf(node).stream()
                .flatMap(registry -> registry.nodes().values().stream())
                .filter(other -> other.state() == NodeRecord.State.ACTIVE
                        && !other.node().equals(node.id()))
                .map(other -> other.node().value())
                .filter(id -> !leftOut.contains(id))
                .toList();
    }

    /**
     * The life of a node that starts on a copy without an adoption, when all other nodes do too. The originals may have
     * gone on, so the node makes a break. It keeps the id of its life and skips no group ids, because its peers may run
     * an older release. Like an adoption, this restarts the logs that are behind their bases.
     *
     * @param directory no log of it is open
     */
    public static Life lifeOfCopy(
            Disk disk, DataDirectory directory, String clusterId, NodeId id, Life before, long nowMillis) {
        StoppedNode node = new StoppedNode(disk, directory, clusterId, id);
        catchUpWithBases(node);
        Highest used = Highest.in(node, before);
        return before.from(nowMillis, Breaks.after(used.term(), nowMillis), used.groupId() + 1);
    }

    /** A log that is behind its base could win an election, and then give the offsets of that base to other records. */
    private static void catchUpWithBases(StoppedNode node) {
        List<Long> behind = new ArrayList<>();
        List<Long> withBase = new ArrayList<>(new BaseFiles(node.disk(), node.root()).groups());
        if (withBase.isEmpty()) {
            return;
        }
        Journal read = node.readJournal();
        withBase.retainAll(node.groups(read));
        for (long group : withBase) {
            try (LogStore store = node.dryRun(read, group)) {
                if (store.damage().isEmpty()
                        && StoredBase.of(node.disk(), node.root(), group, store).isAheadOf(store)) {
                    behind.add(group);
                }
            } catch (CorruptLogException unusable) {
                // The node reports it, and the replica takes no records.
            }
        }
        if (behind.isEmpty()) {
            return;
        }
        GroupDirectories logs = node.logs();
        try (Journal _ = logs.journal()) {
            for (long group : behind) {
                try (LogStore store = logs.open(group)) {
                    StoredBase base = StoredBase.of(node.disk(), node.root(), group, store);
                    // Nobody has accepted a loss, so a base with missing files is left to the repair.
                    if (base.held().isWhole() && base.catchUp(store, false)) {
                        base.fitTo(store, node.directory().incarnation());
                    }
                }
            }
        }
    }

    /** The next life would be the latest of all, and would stop the nodes of the life that has superseded this one. */
    private static void checkNotSuperseded(StoppedNode node) {
        int by = node.life().read().getSupersededBy();
        if (by != 0) {
            int id = node.id().value();
            throw new RecoveryRefusedException(
                    "node " + by + " has said that the cluster was recovered or restored, and this directory is from"
                            + " before that; adopting it could stop the nodes that serve now",
                    "unless another machine is node " + id + " by now, "
                            + DirectoryAdvice.startAnew(id, DirectoryAdvice.word(node.root()))
                            + "; only if those nodes have lost their disks for good, `quorate recover --help` shows"
                            + " how to go on from this directory");
        }
    }

    private static StoredLife nextLife(
            StoppedNode node, KnownPeers known, Collection<Integer> leftOut, long nowMillis) {
        StoredLife stored = node.life().read();
        boolean isRepeated = stored.getLife().getTentative();
        Life before = LifeCodec.decode(isRepeated ? stored.getPrevious() : stored.getLife());
        Highest used = Highest.in(node, before);
        List<Long> disks = new ArrayList<>(before.formerDisks());
        known.nodes().values().forEach(peer -> disks.add(peer.incarnation()));
        disks.add(node.directory().incarnation());
        Life next = new Life(
                new Prng(before.id()).nextLong() | 1,
                Math.max(nowMillis, before.sinceMillis() + 1),
                Breaks.after(used.term(), nowMillis),
                Breaks.after(used.groupId(), nowMillis),
                disks,
                true);
        return LifeFile.afterLoss(stored, next)
                .setPrevious(LifeCodec.encode(before))
                .addAllAwaitedNodeIds(awaitedNodes(node, leftOut))
                .clearRemovedNodeIds()
                .addAllRemovedNodeIds(removedNodes(node, leftOut))
                .build();
    }
}
