/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.compaction;

import io.quorate.logstore.StorageException;
import io.quorate.node.api.Breaks;
import io.quorate.node.replication.base.BaseFile;
import io.quorate.node.replication.base.FileCopy;
import io.quorate.node.replication.base.HeldBase;
import io.quorate.node.replication.base.Manifest;
import io.quorate.node.replication.base.Pack;
import io.quorate.node.replication.group.MemberId;
import io.quorate.node.replication.replica.Replica;
import io.quorate.node.replication.replica.ReplicaContext;
import io.quorate.node.seam.EventLoop;
import io.quorate.node.seam.PeerMessage;
import io.quorate.raft.RaftCore;
import io.quorate.raft.RaftEvent;
import io.quorate.raft.log.EntryId;
import io.quorate.raft.log.NodeId;
import io.quorate.raft.log.Payload;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Copies the base of another member, and makes the replica hold it. It also replaces damaged files.
 *
 * <ol>
 *   <li>It fetches the manifest, and gives up if the replica's log contradicts it.
 *   <li>It fetches the files that the shelf lacks, one piece at a time. A file has the same bytes everywhere, so any
 *       member can stand in for the source. Of a damaged file it keeps the intact pieces, so members with different
 *       damage repair each other.
 *   <li>It waits until the base's last entry is applied, unless the base is taken <em>ahead</em> of the log.
 * </ol>
 *
 * <p>A copy that fails leaves its finished files for the next one. Event loop only.
 */
final class BaseCopy {
    private static final Logger LOG = LoggerFactory.getLogger(BaseCopy.class);

    /** How long a request waits for its answer, in election timeouts. */
    private static final int ANSWER_PATIENCE = 5;

    /** How often a silent member is asked for a piece. Giving up would discard the rest of the file. */
    private static final int ROUNDS_PER_PIECE = 4;

    private static final int LOOKS_PER_ELECTION_TIMEOUT = 20;

    interface Listener {
        void onProgress();

        /** No member has sent a piece of this file. These have answered that they lack it. */
        void onNobodySent(String file, Set<NodeId> answered);

        void onEnded(boolean isHeld);
    }

    private final Replica replica;
    private final ReplicaContext context;
    private final Compactor node;
    private final LocalBase local;
    private final Members members;
    private final Listener listener;
    private final Runnable turn;
    private final Deque<BaseFile> wanted = new ArrayDeque<>();
    private final NodeId source;

    /** The nodes that may have the present file; the first is asked, and goes last if it does not send the piece. */
    private final Deque<NodeId> peers = new ArrayDeque<>();

    /** How many nodes were asked for the present piece, and those of them that have answered. */
    private int asked;

    private final Set<NodeId> answered = new TreeSet<>();

    private Manifest target = Manifest.NONE;
    private @Nullable FileCopy file;
    private long lackingBytes;

    /** The term of the snapshot that needs this base; 0 unless the base is taken ahead of the log. */
    private long aheadTerm;

    private long round;

    /** Takes the answer to the last request, or an empty piece if none comes. Null unless one is awaited. */
    private @Nullable Consumer<Payload> onAnswer;

    private EventLoop.Timer timer = () -> {};

    /** True while neither a task nor the turn is under way, so that the copy can end at once. */
    private boolean isWaiting;

    /** Whether the copy waits for other copies of this node, and what it does then. */
    private boolean isQueued;

    private Runnable inTurn = () -> {};

    /** Claims the files, which must be free. */
    BaseCopy(Replica replica, Compactor node, LocalBase local, Members members, NodeId source, Listener listener) {
        this.replica = replica;
        this.context = replica.context();
        this.node = node;
        this.local = local;
        this.members = members;
        this.source = source;
        this.listener = listener;
        this.turn = () -> {
            isQueued = false;
            later(0, inTurn);
        };
        local.claim();
    }

    /** Whether a replica with this base may change to that one. */
    static boolean improves(PeerMessage.BaseId other, HeldBase own) {
        return other.floor() >= Math.max(1, own.floor())
                && (!own.isWhole() || other.compareTo(Members.idOf(own.manifest())) > 0);
    }

    /** The first turn also covers the manifest, so that it is fresh when its first file is fetched. */
    void start() {
        enqueue(this::askForManifest);
    }

    private void enqueue(Runnable next) {
        node.copies.leave(turn);
        inTurn = next;
        isQueued = true;
        waitInQueue();
        node.copies.enter(turn);
    }

    private void waitInQueue() {
        later(members.electionNanos(), () -> {
            waitInQueue();
            listener.onProgress();
        });
    }

    boolean isQueued() {
        return isQueued;
    }

    private void askForManifest() {
        ask(source, "", 0, piece -> {
            Manifest offered;
            try {
                offered = Manifest.decode(piece);
            } catch (IllegalArgumentException none) {
                fail("node " + source.value() + " has sent no manifest");
                return;
            }
            examine(offered);
        });
    }

    /** Starts with a manifest that is known. */
    void start(Manifest manifest) {
        enqueue(() -> examine(manifest));
    }

    private void examine(Manifest manifest) {
        target = manifest;
        if (isAcceptable()) {
            HeldBase own = replica.base();
            local.offload(() -> survey(own), this::onSurveyed, this::fail);
        } else {
            fail("it is older than this replica's base, or of another history");
        }
    }

    /** The log of this node cannot be fed any more, and its snapshot of this term needs the base. */
    void takeAhead(NodeId sender, long term) {
        if (sender.equals(source)) {
            aheadTerm = term;
        }
    }

    long aheadTerm() {
        return aheadTerm;
    }

    long lackingBytes() {
        return lackingBytes;
    }

    private boolean isAcceptable() {
        EntryId last = target.lastEntry();
        if (replica.baseState().contradicts(last)) {
            if (Breaks.lieBetween(replica.core().lastEntry().term(), aheadTerm)) {
                // No snapshot would ever tell the core.
                replica.tell(new RaftEvent.HistoryContradicted(
                        aheadTerm, source, replica.appliedId(), "its base has entry " + last));
            }
            return false;
        }
        // A log that is trimmed past the entry cannot tell on which side of a break it was.
        boolean isInDoubt = last.index() < replica.core().terms().before().index()
                && Breaks.lieBetween(last.term(), replica.appliedId().term());
        boolean isFromLeader = replica.core().leader().map(MemberId::node).equals(Optional.of(source));
        return improves(Members.idOf(target), replica.base())
                && (!isInDoubt || isFromLeader || source.equals(context.self()));
    }

    /** Deletes the files of copies that were given up, and finds those to fetch. Runs in the background. */
    private List<BaseFile> survey(HeldBase own) {
        Set<String> others = new TreeSet<>(local.shelf().list());
        Set<String> intact = new TreeSet<>(others);
        own.damagedFiles().forEach(intact::remove);
        for (Manifest kept : List.of(own.manifest(), target)) {
            others.remove(kept.file().name());
            kept.files().forEach(named -> others.remove(named.name()));
        }
        // The remains of a lost base may have the only copy of records.
        if (!own.isLost() && !others.isEmpty()) {
            local.shelf().delete(List.copyOf(others));
        }
        // The snapshot comes first, because the source deletes it with its next pack. Only sweeps delete packs.
        return Stream.concat(
                        target.snapshot().stream(),
                        target.packs().stream().filter(Pack::isLocal).map(Pack::file))
                .filter(named -> !intact.contains(named.name()))
                .toList();
    }

    private void onSurveyed(List<BaseFile> missing) {
        wanted.addAll(missing);
        lackingBytes = missing.stream().mapToLong(BaseFile::bytes).sum();
        if (wanted.isEmpty() || !local.isInUse()) {
            nextFile();
        } else {
            openFile();
        }
    }

    private void nextFile() {
        if (wanted.isEmpty() || !local.isInUse()) {
            node.copies.leave(turn);
            install(members.nowNanos());
        } else {
            enqueue(this::openFile);
        }
    }

    private void openFile() {
        BaseFile next = wanted.element();
        if (!context.disk().space().hasRoomForStep(next.bytes())) {
            makeRoom();
            return;
        }
        // The member that has sent the last file stays first, or a source that has left would delay each file.
        Set<NodeId> inOrder = new LinkedHashSet<>(peers.stream().limit(1).toList());
        inOrder.add(source);
        inOrder.addAll(replica.peers().otherNodes());
        inOrder.remove(context.self());
        peers.clear();
        peers.addAll(inOrder);
        local.offload(
                () -> new FileCopy(local.shelf(), next),
                opened -> {
                    file = opened;
                    nextPiece(opened);
                },
                this::fail);
    }

    /** A disk that cannot take two bases gives up the old one, once the group cannot lose the new one. */
    private void makeRoom() {
        boolean isSafe = members.others().stream()
                .flatMap(member -> members.statusOf(member).stream())
                .anyMatch(status -> status.hasMajority() && status.base().equals(Members.idOf(target)));
        HeldBase own = replica.base();
        Set<Pack> old = new LinkedHashSet<>(own.manifest().packs());
        target.packs().forEach(old::remove);
        old.removeIf(pack -> !pack.isLocal());
        long freedBytes = old.stream().mapToLong(Pack::bytes).sum();
        boolean gains = freedBytes > 0 && context.disk().space().hasRoomForStep(lackingBytes - freedBytes);
        if (!isSafe || !(gains || own.isLost())) {
            fail("the disk has no room");
            return;
        }
        if (gains) {
            LOG.warn(
                    "{} on {}: the disk has no room for two bases; the old one is deleted first",
                    replica.name(),
                    context.self());
            replica.baseState().hold(HeldBase.lost(own.floor()));
        }
        // The next attempt sees the room.
        local.deleteAllBut(target, () -> fail("the disk has no room"));
    }

    private void nextPiece(FileCopy copy) {
        asked = 0;
        answered.clear();
        if (local.isInUse()
                && replica.base().damagedFiles().contains(wanted.element().name())) {
            write(copy, () -> copy.addOwn(node.limits.pieceBytes()), () -> askForPiece(copy));
        } else {
            askForPiece(copy);
        }
    }

    private void askForPiece(FileCopy copy) {
        String name = wanted.element().name();
        // A repair has its own intact pieces, so it loses nothing by starting again. A source that lacks the file has a
        // newer base, and a new replica may know only members that have long left.
        int rounds = replica.base().damagedFiles().contains(name) || answered.contains(source) ? 1 : ROUNDS_PER_PIECE;
        if (!local.isInUse()) {
            fail("the replica stops");
        } else if (answered.size() == peers.size() || asked++ >= rounds * peers.size()) {
            listener.onNobodySent(name, new TreeSet<>(answered));
            fail("no member has sent " + name);
        } else {
            ask(
                    peers.element(),
                    name,
                    copy.position(),
                    piece -> write(copy, () -> copy.add(piece), () -> {
                        peers.add(peers.remove());
                        askForPiece(copy);
                    }));
        }
    }

    private void write(FileCopy copy, Supplier<Boolean> add, Runnable otherwise) {
        long before = copy.position();
        local.offload(
                add,
                isAdded -> {
                    if (isAdded) {
                        onAdded(copy, (int) (copy.position() - before));
                    } else {
                        otherwise.run();
                    }
                },
                this::fail);
    }

    private void onAdded(FileCopy copy, int addedBytes) {
        lackingBytes -= addedBytes;
        context.disk().space().handedOver(addedBytes);
        listener.onProgress();
        if (copy.isDone()) {
            file = null;
            replica.baseState().onMended(wanted.remove().name());
            nextFile();
        } else {
            nextPiece(copy);
        }
    }

    private void ask(NodeId peer, String name, long position, Consumer<Payload> then) {
        round = node.prng.nextLong();
        onAnswer = then;
        context.transport()
                .send(peer, new PeerMessage.BaseRequest(replica.name().groupId(), round, name, position));
        later(ANSWER_PATIENCE * members.electionNanos(), () -> answer(Payload.EMPTY));
    }

    void onPiece(PeerMessage.BasePiece piece) {
        if (piece.round() == round && onAnswer != null) {
            peers.stream().limit(1).forEach(answered::add);
            answer(piece.piece());
        }
    }

    private void answer(Payload piece) {
        Consumer<Payload> then = onAnswer;
        if (then != null) {
            onAnswer = null;
            timer.cancel();
            isWaiting = false;
            then.accept(piece);
        }
    }

    private void later(long nanos, Runnable then) {
        isWaiting = true;
        timer.cancel();
        timer = context.loop().schedule(nanos, () -> {
            isWaiting = false;
            then.run();
        });
    }

    private void install(long sinceNanos) {
        boolean isOwn = target.name().equals(replica.base().manifest().name());
        if (!local.isInUse() || !(isOwn || isAcceptable())) {
            fail("it is not wanted any more");
        } else if (isOwn
                || (aheadTerm > 0 && !mayLeadSoon())
                || replica.appliedIndex() >= target.lastEntry().index()) {
            replica.baseState().campaignOnlyWith(aheadTerm > 0 ? target.lastEntry() : target.floorEntry());
            local.install(target, () -> end(true), this::fail);
        } else if (members.nowNanos() - sinceNanos < members.electionNanos()) {
            later(members.electionNanos() / LOOKS_PER_ELECTION_TIMEOUT, () -> install(sinceNanos));
        } else {
            fail("entry " + target.lastEntry() + " is not applied yet");
        }
    }

    /** The core of a quarantined replica only remembers its last role. */
    private boolean mayLeadSoon() {
        return replica.isRunning() && replica.core().role() != RaftCore.Role.FOLLOWER;
    }

    /** Ends the copy soon. Call it when the files are not {@linkplain LocalBase#isInUse in use} any more. */
    void stop() {
        if (isWaiting) {
            fail("the replica stops");
        }
    }

    private void fail(StorageException fault) {
        LOG.warn("{} on {}: cannot copy the base: {}", replica.name(), context.self(), fault.getMessage());
        end(false);
    }

    private void fail(String why) {
        LOG.debug("{} on {}: gives up the base {}: {}", replica.name(), context.self(), target.name(), why);
        end(false);
    }

    private void end(boolean isHeld) {
        timer.cancel();
        isWaiting = false;
        onAnswer = null;
        node.copies.leave(turn);
        FileCopy open = file;
        file = null;
        if (open == null) {
            local.release();
            listener.onEnded(isHeld);
        } else {
            local.tidy(context.backgroundExecutor(), open::close, () -> end(isHeld));
        }
    }
}
