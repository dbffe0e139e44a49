/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.cluster.admission;

import io.quorate.logstore.Stamp;
import io.quorate.node.seam.Life;
import io.quorate.node.seam.PeerMessage;
import io.quorate.node.seam.PeerMessage.Standing;
import io.quorate.node.seam.PeerMessage.Standing.Verdict;
import io.quorate.raft.log.NodeId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Remembers the disk of each peer, and rejects peers that have lost theirs (promise P10).
 *
 * <pre>
 *   first contact, or a new start ──record it durably──► trusted: its messages count
 *   a different disk id ───────────────────────────────► rejected until the registry readmits it
 *   a higher admission number, or an unknown node ─────► not trusted while the claim is open, see {@link Claims}
 *   the recorded stamp is missing from its status ─────► not trusted, asked for that stamp
 *   asks for admission, on an empty or copied disk ────► gets this node's record of it
 * </pre>
 *
 * <p>Invariant: a peer's votes and acknowledgements count only after its disk id and the stamp of its start are durable
 * on this node. So the node that counted a quorum remembers every disk in it. A disk that was restored from a backup
 * lacks a stamp that this node has recorded.
 *
 * <p>No record rests on a peer's word for good. This node keeps the earlier record until the registry confirms the new
 * one. It goes back if the earlier disk returns before that, or if a current registry contradicts. Event loop only.
 */
public final class PeerGuard {
    private static final Logger LOG = LoggerFactory.getLogger(PeerGuard.class);

    /** @param seen the stamps in the member's last status */
    private record Member(Storage storage, PeerMessage.Lineage seen) {}

    /** @param origin whether the node asks with an original, copied or outdated directory */
    private record Asker(long incarnation, PeerMessage.Origin origin) {}

    private final NodeId self;
    private final PeerRecords records;
    private final Supplier<List<NodeId>> founders;
    private final Registrations registrations;
    private final BooleanSupplier awaitsRegistry;
    private final BiConsumer<NodeId, Standing> send;
    /** The peers whose last status claimed membership. */
    private final SortedMap<NodeId, Member> members = new TreeMap<>();
    /** The peers whose last status asked for admission. */
    private final SortedMap<NodeId, Asker> asking = new TreeMap<>();

    /** The disk that each peer's process was last rejected with, so that the log says it once. */
    private final SortedMap<NodeId, Storage> rejected = new TreeMap<>();

    /** The peers whose only record rests on their word, until the registry names a disk for them. */
    private final Set<NodeId> firstImpressions = new TreeSet<>();

    private final Claims claims = new Claims();

    /**
     * @param founders the configured founders; used only until this node is admitted
     * @param registrations looks up a peer in the registry
     * @param awaitsRegistry whether this node is admitted, and its replica of the registry has no entry yet, or does not vote and
     *     knows no commit while this node has no partition
     */
    public PeerGuard(
            NodeId self,
            PeerRecords records,
            Supplier<List<NodeId>> founders,
            Registrations registrations,
            BooleanSupplier awaitsRegistry,
            BiConsumer<NodeId, Standing> send) {
        this.self = self;
        this.records = records;
        this.founders = founders;
        this.registrations = registrations;
        this.awaitsRegistry = awaitsRegistry;
        this.send = send;
    }

    /** Whether the peer's messages count. */
    public boolean trusts(NodeId peer) {
        Member member = members.get(peer);
        if (member == null || !isRecorded(records.durable(), peer, member.storage())) {
            return false;
        }
        Optional<Stamp> now = member.seen().now();
        Optional<Stamp> noted = records.durable().node(peer).flatMap(KnownPeers.Known::seen);
        return now.isEmpty()
                || noted.filter(stamp -> isSameStart(stamp, now.get())).isPresent();
    }

    private static boolean isSameStart(Stamp one, Stamp other) {
        return one.start() == other.start() && one.random() == other.random();
    }

    /** Whether the peer claims to be a member with a disk other than the recorded one, and the claim is not open. */
    public boolean isStranger(NodeId peer) {
        return members.containsKey(peer) && !hasRecordedDisk(peer) && !claims.isOpen(peer);
    }

    /** Whether the peer claims to be a member, although the registry on this node has no such node. */
    public boolean isUnregisteredMember(NodeId peer) {
        return members.containsKey(peer) && registrations.of(peer).isEmpty();
    }

    /** Whether the peer is a member with the recorded disk. The record need not be durable yet. */
    public boolean hasRecordedDisk(NodeId peer) {
        Member member = members.get(peer);
        return member != null && isRecorded(records.latest(), peer, member.storage());
    }

    /** Whether the peer's last status asked for admission, so that it runs no replica. */
    public boolean isUnadmitted(NodeId peer) {
        return asking.containsKey(peer);
    }

    /** Returns the node's disk id if it asks for admission with an empty disk. */
    public Optional<Long> asking(NodeId node) {
        return Optional.ofNullable(asking.get(node))
                .filter(asker -> asker.origin() == PeerMessage.Origin.ORIGINAL)
                .map(Asker::incarnation)
                .filter(incarnation -> !hasBeenMember(node, incarnation));
    }

    /**
     * Whether this node has recorded a start of the peer as a member with this disk. That disk keeps its admission and
     * takes no other. So its request is a late message.
     */
    private boolean hasBeenMember(NodeId peer, long incarnation) {
        return records.latest()
                .node(peer)
                .filter(known -> known.incarnation() == incarnation)
                .flatMap(KnownPeers.Known::seen)
                .isPresent();
    }

    /** Returns why the node is not admitted, according to its status; empty if it is admitted or has sent no status. */
    public Optional<Absence> absence(NodeId node) {
        Asker asker = asking.get(node);
        if (asker == null) {
            return isStranger(node) ? Optional.of(Absence.STRANGER) : Optional.empty();
        }
        return Optional.of(
                switch (asker.origin()) {
                    case ORIGINAL -> isFirstDisk(node, asker.incarnation()) ? Absence.NEW : Absence.EMPTY_DISK;
                    case COPY -> Absence.COPY;
                    case OUTDATED -> Absence.OUTDATED;
                });
    }

    private boolean isFirstDisk(NodeId node, long incarnation) {
        Standing standing = standingOf(node, incarnation);
        return standing.admission() == 0
                && (standing.verdict() == Verdict.FIRST || standing.verdict() == Verdict.ADMITTED);
    }

    /** The peer has restarted. Its messages do not count until it has sent a status. */
    public void onNewProcess(NodeId peer) {
        members.remove(peer);
        asking.remove(peer);
        rejected.remove(peer);
        claims.forget(peer);
    }

    /**
     * Asks a peer to renew its stamp, because a second process uses its id. That process may run on a copy of the
     * peer's disk, and the copy will lack the new stamp.
     */
    public void onSecondProcess(NodeId peer) {
        Member member = members.get(peer);
        if (member != null && member.seen().now().isPresent()) {
            send.accept(peer, proofRequest(member.storage(), member.seen().now()));
        }
    }

    /** Handles a peer's status. Returns whether the peer is a trusted member. */
    public boolean onStatus(NodeId peer, PeerMessage.Status status) {
        if (status.admission().isEmpty()) {
            members.remove(peer);
            Asker asker = new Asker(status.incarnation(), status.lineage().origin());
            asking.put(peer, asker);
            answer(peer, asker);
            return false;
        }
        asking.remove(peer);
        if (reliesOnNobody()) {
            // An earlier process may have made these records. No entry comes before its leader's status.
            firstImpressions.addAll(records.latest().nodes().keySet());
        }
        Storage storage = new Storage(status.admission().getAsInt(), status.incarnation());
        Optional<Standing> removal = removalOf(peer, storage);
        if (removal.isPresent()) {
            members.remove(peer);
            send.accept(peer, removal.get());
            return false;
        }
        members.put(peer, new Member(storage, status.lineage()));
        Optional<KnownPeers.Known> known = records.latest().node(peer).filter(found -> found.incarnation() != 0);
        Optional<KnownPeers.Known> certain = known.map(KnownPeers.Known::certain);
        Optional<KnownPeers.Known> same = known.filter(found -> found.storage().equals(storage))
                .or(() -> certain.filter(found -> found.storage().equals(storage)));
        if (same.isPresent()) {
            claims.forget(peer);
            put(peer, same.get());
            checkStamps(peer, storage, same.get().seen(), status.lineage());
        } else if (certain.isEmpty() || storage.admission() > certain.get().admission() || reliesOnNobody()) {
            if (certain.isEmpty() && isExpected(peer, storage) || claims.onClaim(peer, storage)) {
                believe(peer, storage, status.lineage().now(), certain);
            } else if (claims.isRefuted(peer) && certain.isPresent()) {
                reject(peer, storage, certain.get());
            }
        } else {
            claims.forget(peer);
            reject(peer, storage, certain.get());
        }
        return trusts(peer);
    }

    /** Returns the verdict on an admission that a removal has ended. Adding the node again does not renew it. */
    private Optional<Standing> removalOf(NodeId peer, Storage storage) {
        return registrations
                .of(peer)
                .filter(registered -> registered.removed() || registered.incarnation() == 0)
                .filter(registered -> storage.admission() <= registered.admission())
                .map(registered -> new Standing(storage.incarnation(), Verdict.REMOVED, registered.admission(), 0));
    }

    /**
     * Whether this node has joined and still awaits the registry. It counts no quorum, so its records are only first
     * impressions. If one is of a stranger's disk, the true peer may be the leader, and the only source of the registry.
     */
    private boolean reliesOnNobody() {
        return records.latest().admission().orElse(0) > 0 && awaitsRegistry.getAsBoolean();
    }

    /** Whether the first contact with a peer is no surprise: it is a founder, or this node is new itself. */
    private boolean isExpected(NodeId peer, Storage storage) {
        return !claims.isRefuted(peer)
                && (records.latest().admission().isEmpty() || isBehindOwnAdmission() || isFounder(peer, storage));
    }

    private boolean isFounder(NodeId peer, Storage storage) {
        return storage.admission() == 0 && records.latest().founders().contains(peer);
    }

    /** Whether the registry on this node has not applied this node's admission yet. */
    public boolean isBehindOwnAdmission() {
        return registrations.of(self).map(Registrations.Registration::admission).orElse(0)
                < records.latest().admission().orElse(0);
    }

    private void believe(NodeId peer, Storage storage, Optional<Stamp> stamp, Optional<KnownPeers.Known> certain) {
        claims.forget(peer);
        if (certain.isEmpty()) {
            firstImpressions.add(peer);
        }
        note(
                peer,
                storage,
                stamp,
                certain.map(before -> new KnownPeers.Earlier(before.admission(), before.incarnation(), before.seen())));
    }

    /** Called whenever this node sends its regular status. */
    public void onRound() {
        claims.onRound();
    }

    /** The peer does not accept this node's disk, so its own word has no weight. */
    public void onRefusedBy(NodeId peer) {
        claims.onRefusedBy(peer);
    }

    /** Whether the peer has made a claim that is neither believed nor refuted. */
    public boolean hasOpenClaim(NodeId peer) {
        return claims.isOpen(peer);
    }

    /** Returns the peers that have made a claim and have no record. They need this node's status to refuse it. */
    public List<NodeId> unknownClaimants() {
        return claims.claimants().stream()
                .filter(peer -> records.durable().node(peer).isEmpty())
                .toList();
    }

    /**
     * Finds the claims and records that the registry on this node does not support. An admission is committed before a
     * peer can claim it. So a registry that catches up after this call decides them.
     *
     * @param voters supplies the nodes that vote in the registry's group; a founder votes before it is registered
     * @return the decision, to be run once the registry has caught up; empty if there is nothing to decide
     */
    public Optional<Runnable> doubts(Supplier<List<NodeId>> voters) {
        List<Map.Entry<NodeId, Storage>> doubted = new ArrayList<>(claims.open().entrySet());
        records.latest().nodes().forEach((peer, known) -> doubted.add(Map.entry(peer, known.storage())));
        doubted.removeIf(doubt -> !isAhead(doubt.getKey(), doubt.getValue(), voters.get()));
        return doubted.isEmpty()
                ? Optional.empty()
                : Optional.of(() -> doubted.stream()
                        .filter(doubt -> isAhead(doubt.getKey(), doubt.getValue(), voters.get()))
                        .forEach(doubt -> refute(doubt.getKey(), doubt.getValue())));
    }

    private boolean isAhead(NodeId peer, Storage storage, List<NodeId> voters) {
        return storage.incarnation() != 0
                && registrations
                        .of(peer)
                        .map(registered -> storage.admission() > registered.admission())
                        .orElse(!isFounder(peer, storage) && !(storage.admission() == 0 && voters.contains(peer)));
    }

    private void refute(NodeId peer, Storage storage) {
        claims.refute(peer, storage);
        if (!isRecorded(records.latest(), peer, storage)) {
            return;
        }
        KnownPeers.Known known = records.latest().node(peer).orElseThrow();
        Optional<Registrations.Registration> registered = registrations.of(peer);
        if (known.earlier().isPresent()) {
            put(peer, known.certain());
        } else if (registered.isPresent()) {
            put(
                    peer,
                    new KnownPeers.Known(
                                    registered.get().admission(),
                                    registered.get().incarnation(),
                                    known.peerAddress())
                            .removed(known.removed()));
        } else {
            records.change(records.latest().without(peer));
        }
    }

    /** Checks that a peer with the recorded disk id does not run on an older state of that disk. */
    private void checkStamps(NodeId peer, Storage storage, Optional<Stamp> seen, PeerMessage.Lineage lineage) {
        Optional<Stamp> now = lineage.now();
        if (now.isEmpty()) {
            return; // The peer's release has no stamps. That is normal during an upgrade.
        }
        if (seen.isEmpty() || lineage.covers(seen.get())) {
            note(peer, storage, now, records.latest().node(peer).flatMap(KnownPeers.Known::earlier));
        } else if (!isSameStart(seen.get(), now.get())) {
            // This is a different start, not a late message from the recorded one. The peer must show the recorded
            // stamp, or find out that its directory is outdated.
            send.accept(peer, proofRequest(storage, seen));
        }
    }

    private static Standing proofRequest(Storage storage, Optional<Stamp> seen) {
        return new Standing(
                storage.incarnation(),
                Verdict.LOST,
                storage.admission(),
                storage.incarnation(),
                seen,
                List.of(),
                List.of(),
                Life.FIRST);
    }

    /** Records the disk that the registry has for a node. Called when the registry changes. */
    public void onRegistered(NodeId node) {
        registrations.of(node).ifPresent(registered -> {
            Optional<KnownPeers.Known> known = records.latest().node(node);
            // An admission number has exactly one disk, and the registry decides which. A joining node may have
            // recorded a stranger's disk before it had the registry.
            boolean news = known.isEmpty()
                    || known.get().incarnation() == 0
                    || registered.admission() > known.get().admission()
                    || registered.admission() == known.get().admission()
                            && registered.incarnation() != known.get().incarnation();
            if (node.equals(self) || registered.incarnation() == 0) {
                return;
            }
            Storage storage = new Storage(registered.admission(), registered.incarnation());
            boolean isFirstImpression = firstImpressions.remove(node);
            if (news
                    || known.get().storage().equals(storage)
                            && known.get().earlier().isPresent()) {
                note(node, storage, Optional.empty(), Optional.empty());
            } else if (registered.admission() > known.get().certain().admission()
                    || (isFirstImpression && !known.get().storage().equals(storage))) {
                // The peer claims a still higher number. The registry's disk becomes the one to go back to.
                put(
                        node,
                        known.get()
                                .earlier(Optional.of(new KnownPeers.Earlier(
                                        registered.admission(), registered.incarnation(), Optional.empty()))));
            }
        });
    }

    private void reject(NodeId peer, Storage storage, KnownPeers.Known known) {
        if (!storage.equals(rejected.put(peer, storage))) {
            LOG.warn(
                    "node {} is ignored: its disk differs from the one that node {} has recorded"
                            + " (admission {} instead of {})",
                    peer.value(),
                    self.value(),
                    storage.admission(),
                    known.admission());
        }
        // The peer takes a number below its own for a late answer from before its admission.
        int admission = Math.max(known.admission(), storage.admission());
        send.accept(peer, new Standing(storage.incarnation(), Verdict.LOST, admission, known.incarnation()));
    }

    private void answer(NodeId peer, Asker asker) {
        Standing standing = standingOf(peer, asker.incarnation());
        if (standing.verdict() == Verdict.FIRST) {
            note(peer, new Storage(0, asker.incarnation()), Optional.empty(), Optional.empty());
        }
        Standing told = asker.origin() == PeerMessage.Origin.ORIGINAL ? standing : withStampAndMembers(peer, standing);
        // The peer relies on this node to remember the answer, so the record must be durable first.
        records.whenDurable(peer, () -> send.accept(peer, told));
    }

    private Standing withStampAndMembers(NodeId peer, Standing standing) {
        KnownPeers now = records.latest();
        List<NodeId> present = new ArrayList<>(now.nodes(false));
        present.add(self);
        return new Standing(
                standing.incarnation(),
                standing.verdict(),
                standing.admission(),
                standing.knownIncarnation(),
                now.node(peer)
                        .filter(known -> known.incarnation() == standing.incarnation())
                        .flatMap(KnownPeers.Known::seen),
                present,
                now.nodes(true),
                Life.FIRST);
    }

    private Standing standingOf(NodeId peer, long incarnation) {
        Optional<Registrations.Registration> registered = registrations.of(peer);
        if (registered.isPresent() && registered.get().removed()) {
            return new Standing(incarnation, Verdict.REMOVED, registered.get().admission(), 0);
        }
        if (registered.isPresent() && registered.get().incarnation() == incarnation) {
            return new Standing(incarnation, Verdict.ADMITTED, registered.get().admission(), 0);
        }
        Optional<KnownPeers.Known> known = records.latest().node(peer).filter(found -> found.incarnation() != 0);
        if (known.isPresent() && known.get().incarnation() == incarnation) {
            int admission = known.get().admission();
            Verdict verdict = admission == 0 ? Verdict.FIRST : Verdict.ADMITTED;
            return removalOf(peer, known.get().storage()).orElse(new Standing(incarnation, verdict, admission, 0));
        }
        if (known.isPresent()) {
            return new Standing(
                    incarnation,
                    Verdict.LOST,
                    known.get().admission(),
                    known.get().incarnation());
        }
        if (registered.isPresent() && registered.get().incarnation() != 0) {
            return new Standing(
                    incarnation,
                    Verdict.LOST,
                    registered.get().admission(),
                    registered.get().incarnation());
        }
        // The founders are fixed at admission. After that, the configuration only supplies addresses.
        KnownPeers now = records.latest();
        List<NodeId> first = now.admission().isPresent() ? now.founders() : founders.get();
        // A new member that lacks the registry has only a guess at them, and has missed the cluster's past.
        boolean founder =
                registered.isEmpty() && first.contains(peer) && now.hasRoomFor(peer) && !isBehindOwnAdmission();
        return new Standing(incarnation, founder ? Verdict.FIRST : Verdict.UNKNOWN, 0, 0);
    }

    /** @param stamp the peer's latest stamp; empty keeps the stamp that is recorded for this disk */
    private void note(NodeId peer, Storage storage, Optional<Stamp> stamp, Optional<KnownPeers.Earlier> earlier) {
        KnownPeers now = records.latest();
        Optional<KnownPeers.Known> known = now.node(peer);
        Optional<Stamp> seen =
                isRecorded(now, peer, storage) ? stamp.or(() -> known.flatMap(KnownPeers.Known::seen)) : stamp;
        String address = known.map(KnownPeers.Known::peerAddress).orElse("");
        put(peer, new KnownPeers.Known(storage.admission(), storage.incarnation(), address, false, seen, earlier));
    }

    private void put(NodeId peer, KnownPeers.Known next) {
        KnownPeers now = records.latest();
        if (now.hasRoomFor(peer) && !now.node(peer).equals(Optional.of(next))) {
            records.change(now.with(peer, next));
        }
    }

    private static boolean isRecorded(KnownPeers in, NodeId peer, Storage storage) {
        return in.node(peer)
                .filter(known ->
                        known.admission() == storage.admission() && known.incarnation() == storage.incarnation())
                .isPresent();
    }
}
