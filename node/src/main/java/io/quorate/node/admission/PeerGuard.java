/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.admission;

import io.quorate.logstore.Stamp;
import io.quorate.node.seam.PeerMessage;
import io.quorate.node.seam.PeerMessage.Standing;
import io.quorate.node.seam.PeerMessage.Standing.Verdict;
import io.quorate.raft.log.NodeId;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Remembers the disk of each peer, and rejects peers that have lost theirs (promise P10).
 *
 * <pre>
 *   first contact, or a new start ──record it durably──► trusted: its messages count
 *   a different disk id ───────────────────────────────► rejected until the registry readmits it
 *   the recorded stamp is missing from its status ─────► not trusted, asked for that stamp
 *   asks for admission, on an empty or copied disk ────► gets this node's record of it
 * </pre>
 *
 * <p>Invariant: a peer's votes and acknowledgements count only after its disk id and the stamp of its start are durable
 * on this node. So the node that counted a quorum remembers every disk in it. A disk that was restored from a backup
 * lacks a stamp that this node has recorded.
 *
 * <p>A higher admission number than the recorded one needs no proof. The peer can only have it from a committed entry
 * of the registry, and this node's registry may be behind. Event loop only.
 */
public final class PeerGuard {
    private static final Logger LOG = LoggerFactory.getLogger(PeerGuard.class);

    private record Storage(int admission, long incarnation) {}

    /** @param seen the stamps in the member's last status */
    private record Member(Storage storage, PeerMessage.Lineage seen) {}

    /** @param origin whether the node asks with an original, copied or outdated directory */
    private record Asker(long incarnation, PeerMessage.Origin origin) {}

    private final NodeId self;
    private final PeerRecords records;
    private final List<NodeId> founders;
    private final Registrations registrations;
    private final BiConsumer<NodeId, PeerMessage> send;
    /** The peers whose last status claimed membership. */
    private final SortedMap<NodeId, Member> members = new TreeMap<>();
    /** The peers whose last status asked for admission. */
    private final SortedMap<NodeId, Asker> asking = new TreeMap<>();

    /**
     * @param founders the configured founders; used only until this node is admitted
     * @param registrations looks up a peer in the registry
     */
    public PeerGuard(
            NodeId self,
            PeerRecords records,
            List<NodeId> founders,
            Registrations registrations,
            BiConsumer<NodeId, PeerMessage> send) {
        this.self = self;
        this.records = records;
        this.founders = List.copyOf(founders);
        this.registrations = registrations;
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

    /** Whether the peer claims to be a member with a disk other than the recorded one. */
    public boolean isStranger(NodeId peer) {
        Member member = members.get(peer);
        return member != null && !isRecorded(records.latest(), peer, member.storage());
    }

    /** Whether the peer is a member with the recorded disk. The record need not be durable yet. */
    public boolean hasRecordedDisk(NodeId peer) {
        return members.containsKey(peer) && !isStranger(peer);
    }

    /** Returns the node's disk id if it asks for admission with an empty disk. */
    public Optional<Long> asking(NodeId node) {
        return Optional.ofNullable(asking.get(node))
                .filter(asker -> asker.origin() == PeerMessage.Origin.ORIGINAL)
                .map(Asker::incarnation);
    }

    /** Returns why the node is not admitted, according to its status; empty if it is admitted or has sent no status. */
    public Optional<Absence> absence(NodeId node) {
        Asker asker = asking.get(node);
        if (asker == null) {
            return isStranger(node) ? Optional.of(Absence.STRANGER) : Optional.empty();
        }
        return Optional.of(
                switch (asker.origin()) {
                    case ORIGINAL -> Absence.EMPTY_DISK;
                    case COPY -> Absence.COPY;
                    case OUTDATED -> Absence.OUTDATED;
                });
    }

    /** The peer has restarted. Its messages do not count until it has sent a status. */
    public void onNewProcess(NodeId peer) {
        members.remove(peer);
        asking.remove(peer);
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
        Optional<Registrations.Registration> registered = registrations.of(peer);
        boolean out = registered.isPresent()
                && (registered.get().removed() || registered.get().incarnation() == 0)
                && status.admission().getAsInt() <= registered.get().admission();
        if (out) {
            members.remove(peer);
            send.accept(
                    peer,
                    new Standing(
                            status.incarnation(),
                            Verdict.REMOVED,
                            registered.get().admission(),
                            0));
            return false;
        }
        Storage storage = new Storage(status.admission().getAsInt(), status.incarnation());
        Member before = members.put(peer, new Member(storage, status.lineage()));
        Optional<KnownPeers.Known> known = records.latest().node(peer).filter(found -> found.incarnation() != 0);
        if (known.isEmpty() || storage.admission() > known.get().admission()) {
            note(peer, storage, status.lineage().now());
        } else if (!isRecorded(records.latest(), peer, storage)) {
            reject(peer, storage, known.get(), before == null || !storage.equals(before.storage()));
        } else {
            checkStamps(peer, storage, known.get().seen(), status.lineage());
        }
        return trusts(peer);
    }

    /** Checks that a peer with the recorded disk id does not run on an older state of that disk. */
    private void checkStamps(NodeId peer, Storage storage, Optional<Stamp> seen, PeerMessage.Lineage lineage) {
        Optional<Stamp> now = lineage.now();
        if (now.isEmpty()) {
            return; // The peer's release has no stamps. That is normal during an upgrade.
        }
        if (seen.isEmpty() || lineage.covers(seen.get())) {
            note(peer, storage, now);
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
                List.of());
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
            if (!node.equals(self) && registered.incarnation() != 0 && news) {
                note(node, new Storage(registered.admission(), registered.incarnation()), Optional.empty());
            }
        });
    }

    private void reject(NodeId peer, Storage storage, KnownPeers.Known known, boolean first) {
        if (first) {
            LOG.warn(
                    "node {} is ignored: its disk differs from the one that node {} has recorded"
                            + " (admission {} instead of {})",
                    peer.value(),
                    self.value(),
                    storage.admission(),
                    known.admission());
        }
        send.accept(peer, new Standing(storage.incarnation(), Verdict.LOST, known.admission(), known.incarnation()));
    }

    private void answer(NodeId peer, Asker asker) {
        Standing standing = standingOf(peer, asker.incarnation());
        if (standing.verdict() == Verdict.FIRST) {
            note(peer, new Storage(0, asker.incarnation()), Optional.empty());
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
                now.nodes(true));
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
            return new Standing(incarnation, admission == 0 ? Verdict.FIRST : Verdict.ADMITTED, admission, 0);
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
        List<NodeId> first = now.admission().isPresent() ? now.founders() : founders;
        boolean founder = registered.isEmpty() && first.contains(peer) && now.hasRoomFor(peer);
        return new Standing(incarnation, founder ? Verdict.FIRST : Verdict.UNKNOWN, 0, 0);
    }

    /** @param stamp the peer's latest stamp; empty keeps the stamp that is recorded for this disk */
    private void note(NodeId peer, Storage storage, Optional<Stamp> stamp) {
        KnownPeers now = records.latest();
        Optional<KnownPeers.Known> known = now.node(peer);
        Optional<Stamp> seen =
                isRecorded(now, peer, storage) ? stamp.or(() -> known.flatMap(KnownPeers.Known::seen)) : stamp;
        KnownPeers.Known next = new KnownPeers.Known(
                storage.admission(),
                storage.incarnation(),
                known.map(KnownPeers.Known::peerAddress).orElse(""),
                false,
                seen);
        if (now.hasRoomFor(peer) && !known.equals(Optional.of(next))) {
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
