/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.cluster.recovery;

import io.quorate.internal.v1.StoredLife;
import io.quorate.logstore.CorruptLogException;
import io.quorate.logstore.DirectoryInspection.Owner;
import io.quorate.logstore.Journal;
import io.quorate.logstore.LogStore;
import io.quorate.logstore.SegmentInfo;
import io.quorate.logstore.StorageException;
import io.quorate.logstore.io.Disk;
import io.quorate.node.api.Breaks;
import io.quorate.node.api.DirectoryAdvice;
import io.quorate.node.cluster.admission.KnownPeers;
import io.quorate.node.cluster.admission.KnownPeersFile;
import io.quorate.node.cluster.admission.LifeCodec;
import io.quorate.node.seam.Life;
import io.quorate.raft.Prng;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Records an operator's promise that a copied or restored data directory is the newest one. Nodes cannot check this
 * themselves: after all of them were restored, none remembers a newer state.
 *
 * <p>The directory begins a new {@link Life}. Each node is adopted by itself, so the id of that life follows from the one
 * before. It is tentative until a majority shares it. Blocks.
 */
public final class Adoption {
    /** About three years. Kafka's clients see a generation as 31 bits. */
    private static final long MAX_AGE_SECONDS = 100_000_000;

    private Adoption() {}

    /**
     * Lets the next node on this directory use it as it is. That node also forgets the stamps that it has seen from its
     * peers. A founder that was kept out as a second cluster only forgets the outsiders: it has lost no history.
     *
     * @param directory the data directory of a stopped node
     * @return the cluster and node that own the directory; empty if it is not a data directory
     * @throws StorageException if the directory is in use or damaged, or the disk fails
     * @throws RecoveryRefusedException if the node has learnt that its cluster went on without it
     */
    public static Optional<Owner> adopt(Disk disk, Path directory, long nowMillis) {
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
                    StoredLife next = nextLife(node, known, nowMillis);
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

    private static StoredLife nextLife(StoppedNode node, KnownPeers known, long nowMillis) {
        StoredLife stored = node.life().read();
        boolean isRepeated = stored.getLife().getTentative();
        Life before = LifeCodec.decode(isRepeated ? stored.getPrevious() : stored.getLife());
        long term = before.generation();
        long groupId = before.groupId();
        long newestMillis = 0;
        Journal journal = node.readJournal();
        for (long group : node.groups(journal)) {
            groupId = Math.max(groupId, group);
            try (LogStore store = node.dryRun(journal, group)) {
                term = Math.max(term, store.hardState().term());
                newestMillis = store.segments().stream()
                        .mapToLong(SegmentInfo::maxTimestampMillis)
                        .reduce(newestMillis, Math::max);
            } catch (CorruptLogException unusable) {
                // The node reports it. The jump is far larger than the difference between two groups.
            }
        }
        // One more for each second of its age. So a backup that is restored twice does not repeat its generations.
        long age = newestMillis == 0 ? 0 : Math.max(0, Math.min((nowMillis - newestMillis) / 1_000, MAX_AGE_SECONDS));
        List<Long> disks = new ArrayList<>(before.formerDisks());
        known.nodes().values().forEach(peer -> disks.add(peer.incarnation()));
        disks.add(node.directory().incarnation());
        Life next = new Life(
                new Prng(before.id()).nextLong() | 1,
                Math.max(nowMillis, before.sinceMillis() + 1),
                term + Breaks.JUMP + age,
                groupId + Breaks.JUMP + age,
                disks,
                true);
        return stored.toBuilder()
                .setLife(LifeCodec.encode(next))
                .setPrevious(LifeCodec.encode(before))
                .build();
    }
}
