/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.repair;

import io.quorate.logstore.CorruptLogException;
import io.quorate.logstore.ShortageException;
import io.quorate.logstore.Snapshot;
import io.quorate.logstore.StorageException;
import io.quorate.node.api.Breaks;
import io.quorate.node.api.LostRecords;
import io.quorate.node.api.Refusal;
import io.quorate.node.api.Result;
import io.quorate.node.replication.disk.GivenUpMarks;
import io.quorate.node.replication.group.GroupName;
import io.quorate.node.replication.group.LossRequest;
import io.quorate.node.replication.group.ReplicaObserver;
import io.quorate.node.replication.partition.PartitionReplica;
import io.quorate.node.seam.EventLoop;
import io.quorate.node.seam.GuardedLoop;
import io.quorate.node.seam.PeerMessage;
import io.quorate.node.seam.Transport;
import io.quorate.node.time.ClusterClock;
import io.quorate.raft.log.EntryId;
import io.quorate.raft.log.LogEntry;
import io.quorate.raft.log.NodeId;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Repairs a damaged log with entries from the other replicas of the group (promise P8).
 *
 * <p>{@link RepairPlan} decides each step. One request is under way at a time, replies have a size limit, and one
 * replica of a node fetches at a time ({@link RepairQueue}). No other code reads or writes the store during the repair.
 * The class is long because all its steps share one phase and one timer. Event loop only.
 */
final class ReplicaRepair {
    private static final Logger LOG = LoggerFactory.getLogger(ReplicaRepair.class);

    /** Fetched entries are written to the log once they exceed this size, in {@code LogEntry.sizeBytes()}. */
    static final int PART_BYTES = 32 << 20;

    static final long FIRST_PAUSE_MILLIS = 50;
    static final long LONGEST_PAUSE_MILLIS = 2_000;

    /** After this many pauses in a row, the repair asks for a new term, so that a leader commits an entry. */
    private static final int PAUSES_BEFORE_NEW_TERM = 5;

    private static final long NANOS_PER_MILLI = 1_000_000;

    private static final String NO_SOURCE =
            "the partition has no other replica from which it could be repaired; restore the lost records from a backup";

    /** Receives the outcome of the repair. Called on the event loop. */
    interface Listener {
        /** The log is whole. */
        void onRepaired();

        /** The disk has failed permanently. */
        void onFailed(StorageException fault);
    }

    /**
     * The step that the repair is at.
     *
     * <pre>
     *   NEW ──► WAITING ──► INSPECTING ──► ASKING ──► MENDING ──► repaired
     *              ▲            ▲             │          │
     *              │            └─────────────┼──────────┤ more damage
     *              └──────────────────────────┴──────────┘ no peer can help yet, or the disk has no room
     * </pre>
     */
    private enum Phase {
        /** Other tasks may still use the store. */
        NEW,
        /** Pauses after a failed attempt, longer each time, or waits in the {@link RepairQueue}. */
        WAITING,
        /** Reads the entries around the damage. */
        INSPECTING,
        /** Waits for the reply of a peer. The peers are asked one after the other. */
        ASKING,
        /** Changes the log. */
        MENDING
    }

    private final NodeId self;
    private final GuardedLoop loop;
    private final Transport transport;
    private final GivenUpMarks marks;
    private final RepairQueue queue;
    private final GroupName name;
    private final DamagedLog log;
    private final StoreTasks tasks;
    private final DamagedSource source;
    private final LossCheck lossCheck;
    private final LossAcceptance loss;
    private final CopySearch search;
    private final GivingUp givingUp;
    private final Supplier<List<NodeId>> sources;
    private final Listener listener;

    private final List<LogEntry> fetched = new ArrayList<>();
    private final SnapshotPieces pieces = new SnapshotPieces();
    private final ReplyTimeout timeout = new ReplyTimeout();
    private final Runnable turn = this::beginTurn;
    private Phase phase = Phase.NEW;

    /** Can become true in any phase, and stays true. */
    private boolean stopped;

    /** Null until the first inspection has ended. */
    private @Nullable RepairPlan plan;

    private List<NodeId> peers = List.of();
    private long fetchedBytes;
    /** Number of the latest request. Replies to earlier requests are ignored. */
    private long round;

    private int nextPeer;
    /** How many peers could not help in this attempt. */
    private int failedPeers;
    /** How many attempts in a row have failed. */
    private int pauses;
    /** True while the repair asks for entries that need not be committed; see {@link RepairPlan#canCompare}. */
    private boolean comparing;
    /** True while it is this repair's turn in the {@link RepairQueue}. */
    private boolean inTurn;

    /** True if all peers were asked since the last change to the log, and none has the damaged entries. */
    private boolean noPeerHasEntries;

    private EventLoop.Timer timer = () -> {};
    private String progress = "waits for its turn";

    /**
     * Creates a repair that waits for {@link #start}.
     *
     * @param sources the other nodes with a replica; asked again for each attempt
     */
    ReplicaRepair(
            NodeId self,
            GuardedLoop loop,
            ClusterClock time,
            Transport transport,
            Executor backgroundExecutor,
            ReplicaObserver observer,
            GivenUpMarks marks,
            RepairQueue queue,
            DamagedLog log,
            Supplier<List<NodeId>> sources,
            Listener listener) {
        this.self = self;
        this.loop = loop;
        this.transport = transport;
        this.marks = marks;
        this.queue = queue;
        this.name = log.name();
        this.log = log;
        this.tasks = new StoreTasks(loop, backgroundExecutor);
        this.source = new DamagedSource(transport, tasks, log.store());
        this.lossCheck = new LossCheck(self);
        this.loss = new LossAcceptance(self, log, lossCheck, time);
        this.search = new CopySearch(loop, transport, log, lossCheck, timeout, () -> ++round);
        this.givingUp = new GivingUp(self, log, tasks, observer, loss, search);
        this.sources = sources;
        this.listener = listener;
    }

    /** Describes the current step for operators. */
    String progress() {
        return progress;
    }

    /** Call only when no other task reads or writes the store any more. */
    void start() {
        if (stopped) {
            return;
        }
        phase = Phase.WAITING;
        if (sources.get().isEmpty()) {
            LOG.error("{} on {}: {}", name, self, NO_SOURCE);
        }
        queue.enter(turn);
    }

    /** Stops the repair. {@code then} runs when no task uses the store any more. */
    void stop(Runnable then) {
        stopped = true;
        timer.cancel();
        leaveQueue();
        givingUp.stop();
        tasks.stop(then);
    }

    private boolean isActive() {
        return phase != Phase.NEW && !stopped;
    }

    /** Whether the repair waits for the reply to this request. */
    private boolean awaits(long requestRound) {
        return !stopped && phase == Phase.ASKING && requestRound == round;
    }

    private RepairPlan plan() {
        return Objects.requireNonNull(plan, "the damage has not been inspected yet");
    }

    private void beginTurn() {
        inTurn = true;
        inspect();
    }

    private void leaveQueue() {
        if (inTurn) {
            inTurn = false;
            queue.leave();
        } else {
            queue.withdraw(turn);
        }
    }

    private void inspect() {
        List<NodeId> present = List.copyOf(sources.get());
        noPeerHasEntries &= peers.containsAll(present);
        lossCheck.setPeers(present);
        peers = present;
        if (peers.isEmpty()) {
            noPeerHasEntries = true;
            pause(NO_SOURCE);
            return;
        }
        phase = Phase.INSPECTING;
        progress = "reads the entries around the damage";
        forgetFetched();
        comparing = false;
        failedPeers = 0;
        if (!noPeerHasEntries) {
            loss.setMembers(Optional.empty());
        } else if (loss.lacksMembers()) {
            onDisk(log::keptMembers, members -> {
                loss.setMembers(Optional.of(members));
                inspect();
            });
            return;
        }
        onDisk(log::plan, found -> {
            if (found.isEmpty()) {
                leaveQueue();
                listener.onRepaired();
            } else {
                plan = found.get();
                ask(plan().start());
            }
        });
    }

    // ---- asking

    private void ask(long fromIndex) {
        NodeId peer = peers.get(nextPeer % peers.size());
        round++;
        phase = Phase.ASKING;
        progress = "asks node " + peer.value() + " for entries from index " + fromIndex + " on";
        long toIndex = plan().end();
        boolean newTerm = plan().needsNewTerm() || pauses >= PAUSES_BEFORE_NEW_TERM;
        transport.send(
                peer,
                new PeerMessage.RepairRequest(
                        name.groupId(), round, log.term(), fromIndex, toIndex, newTerm && !comparing, comparing));
        awaitAnswer(peer);
    }

    private void awaitAnswer(NodeId peer) {
        long asked = round;
        timer = loop.schedule(timeout.nanos(), () -> {
            if (awaits(asked)) {
                timeout.onExpired(asked);
                lossCheck.onTimeout(peer);
                loss.onTimeout(peer);
                askNext("node " + peer.value() + " does not answer");
            }
        });
    }

    private void askNext(String why) {
        nextPeer++;
        failedPeers++;
        if (comparing) {
            forgetFetched(); // the next peer may have a different log
        }
        if (failedPeers < peers.size()) {
            ask(firstWanted() + fetched.size());
        } else if (!comparing && plan().canCompare()) {
            comparing = true;
            failedPeers = 0;
            forgetFetched();
            ask(firstWanted());
        } else {
            noPeerHasEntries |= comparing || pauses >= PAUSES_BEFORE_NEW_TERM;
            pause(why);
        }
    }

    private void forgetFetched() {
        fetched.clear();
        fetchedBytes = 0;
    }

    private long firstWanted() {
        return comparing && plan().canCompare() ? plan().firstIndex() : plan().start();
    }

    void onReply(NodeId from, PeerMessage.RepairReply reply) {
        if (search.awaits(reply)) {
            search.onReply(from, reply);
            return;
        }
        if (!awaits(reply.round())) {
            timeout.onLateReply(reply.round(), round);
            return;
        }
        timer.cancel();
        lossCheck.onReply(from, reply);
        long wanted = firstWanted() + fetched.size();
        if (!comparing && goesBeyond(reply.entries(), reply.committed())) {
            askNext("node " + from.value() + " sent entries that it does not know to be committed");
            return;
        }
        if (comparing && (reply.entries().isEmpty() || reply.entries().get(0).index() > wanted)) {
            askNext("no leader can commit anything, and node " + from.value() + " does not have entry " + wanted);
            return;
        }
        if (reply.firstIndex() > wanted && fetched.isEmpty() && reply.firstIndex() <= plan().firstIndex()) {
            plan = plan().unrooted();
            ask(plan().start());
            return;
        }
        if (reply.firstIndex() > wanted) {
            askForSnapshot(from, "node " + from.value() + " has trimmed its log up to index " + reply.firstIndex());
            return;
        }
        if (!reply.entries().isEmpty()) {
            if (reply.entries().get(0).index() != wanted || !PartitionReplica.areIntactBatches(reply.entries())) {
                askNext("node " + from.value() + " sent damaged entries, or entries that were not requested");
                return;
            }
            fetched.addAll(reply.entries());
            reply.entries().forEach(entry -> fetchedBytes += entry.sizeBytes());
        }
        if (comparing && !plan().canCompare()) {
            putBackIntact(from);
        } else if (comparing) {
            compare(from);
        } else {
            decide(from, reply);
        }
    }

    private static boolean goesBeyond(List<LogEntry> entries, EntryId committed) {
        if (entries.isEmpty()) {
            return false;
        }
        EntryId last = entries.get(entries.size() - 1).id();
        return last.index() > committed.index() || last.term() > committed.term();
    }

    private void compare(NodeId from) {
        if (fetched.get(fetched.size() - 1).index() < plan().end()) {
            if (fetchedBytes > PART_BYTES) {
                askNext("more is damaged than can be compared at once, " + PART_BYTES + " bytes");
            } else {
                ask(firstWanted() + fetched.size());
            }
            return;
        }
        plan().byComparison(List.copyOf(fetched))
                .ifPresentOrElse(
                        fill -> mend(
                                "puts back entries " + describe(fill.entries()) + ", which node " + from.value()
                                        + " has in its matching log",
                                () -> log.putBack(fill.entries())),
                        () -> askNext(
                                "node " + from.value() + " has a different entry " + plan().end() + " than this log"));
    }

    private void decide(NodeId from, PeerMessage.RepairReply reply) {
        RepairPlan.Step step = plan().next(reply.committed(), List.copyOf(fetched));
        switch (step) {
            case RepairPlan.Fetch fetch -> {
                if (fetchedBytes > PART_BYTES && fetch.fromIndex() > plan().firstIndex()) {
                    List<LogEntry> part = fetched.subList((int) (plan().firstIndex() - plan().start()), fetched.size());
                    List<LogEntry> entries = List.copyOf(part);
                    mend("puts back a first part", () -> log.putBackPart(entries, fetch.toIndex()));
                } else if (reply.entries().isEmpty()
                        && fetch.fromIndex() <= reply.committed().index()) {
                    askNext("node " + from.value() + " could not read its entry " + fetch.fromIndex());
                } else {
                    ask(fetch.fromIndex());
                }
            }
            case RepairPlan.Fill fill ->
                mend("puts back entries " + describe(fill.entries()), () -> log.putBack(fill.entries()));
            case RepairPlan.Replace replace -> {
                noteReplacement(reply.committed());
                mend(
                        "puts back entries " + describe(replace.entries()) + " as the end of the log",
                        () -> log.replaceEnd(replace.entries()));
            }
            case RepairPlan.Reset _ ->
                askForSnapshot(
                        from, "node " + from.value() + " has trimmed the entries that are needed to compare the logs");
            case RepairPlan.Cut cut -> cut(cut.fromIndex(), reply.committed());
            case RepairPlan.Wait _ ->
                askNext("node " + from.value() + " knows " + reply.committed()
                        + " to be committed; the repair needs a later committed entry");
        }
    }

    // ---- accepting a loss

    /**
     * Gives up the records that no replica has any more, at an operator's request. All peers must have been asked
     * first, because a peer that has not answered may have the records.
     */
    void acceptLoss(LossRequest request) {
        Set<Integer> gone = request.gone();
        Consumer<Result<LostRecords>> answer = request.answer();
        Optional<Refusal> objection = whyNotYet(gone).map(loss::notYet).or(() -> loss.objection(gone));
        if (objection.isPresent()) {
            answer.accept(new Result.Refused<>(objection.get()));
            return;
        }
        timer.cancel();
        leaveQueue();
        forgetFetched();
        noPeerHasEntries = false;
        loss.nextIntactPart().ifPresentOrElse(part -> askForIntact(part, answer), () -> giveUp(request));
    }

    private void askForIntact(LossAcceptance.IntactPart part, Consumer<Result<LostRecords>> answer) {
        plan = plan().endingAt(part.lastIndex());
        comparing = true;
        nextPeer = peers.indexOf(part.peer());
        failedPeers = peers.size() - 1;
        ask(firstWanted());
        answer.accept(new Result.Refused<>(loss.notYet(part.whyWait())));
    }

    private void putBackIntact(NodeId from) {
        long next = firstWanted() + fetched.size();
        if (next <= plan().end() && (fetchedBytes <= PART_BYTES || next == plan().firstIndex())) {
            ask(next);
            return;
        }
        List<LogEntry> entries = plan().continuation(fetched);
        if (entries.isEmpty()) {
            askNext("node " + from.value() + " has a different entry " + plan().start() + " than this log");
        } else {
            mend(
                    "puts back entries " + describe(entries) + ", which node " + from.value() + " still has",
                    () -> log.store().losses().putBackBeforeYoung(entries));
        }
    }

    /** Takes no turn. A turn that came later would inspect a log that is in use again. */
    private void giveUp(LossRequest request) {
        phase = Phase.MENDING;
        progress = "gives up the records that no other replica has";
        givingUp.start(request, this::onGivenUp, this::onFault);
    }

    private void onGivenUp() {
        pauses = 0;
        if (log.store().damage().isPresent()) {
            pause("there is more damage");
        } else {
            listener.onRepaired();
        }
    }

    private Optional<String> whyNotYet(Set<Integer> gone) {
        if (!isActive() || tasks.isBusy() || !noPeerHasEntries || !peers.containsAll(sources.get())) {
            return Optional.of(
                    "the other replicas are being asked for the damaged entries; try again in a few seconds");
        }
        return lossCheck.whyWaitForPeers(gone);
    }

    // ---- helping a peer

    /** Handles the request of a peer whose log is damaged too. */
    void onRequest(NodeId from, PeerMessage.RepairRequest request) {
        if (isActive()) {
            source.onRequest(from, request);
        }
    }

    // ---- fetching a snapshot

    private void askForSnapshot(NodeId peer, String why) {
        round++;
        phase = Phase.ASKING;
        progress = why + "; asks it for a snapshot, from byte " + pieces.position() + " on";
        transport.send(
                peer,
                new PeerMessage.RepairSnapshotRequest(name.groupId(), round, pieces.snapshot(), pieces.position()));
        awaitAnswer(peer);
    }

    void onSnapshotPiece(NodeId from, PeerMessage.RepairSnapshotPiece piece) {
        if (!awaits(piece.round())) {
            timeout.onLateReply(piece.round(), round);
            return;
        }
        timer.cancel();
        if (!pieces.add(piece)) {
            askNext("node " + from.value() + " has a snapshot of " + piece.totalBytes()
                    + " bytes, or sent wrong pieces");
            return;
        }
        Optional<Snapshot> whole = pieces.whole();
        if (whole.isEmpty()) {
            askForSnapshot(from, "node " + from.value() + " has trimmed its log");
            return;
        }
        pieces.forget();
        Snapshot snapshot = whole.get();
        EntryId last = snapshot.last();
        if (plan().isMendedBy(last)) {
            noteReplacement(last);
            mend("goes on from the snapshot of " + last + " of node " + from.value(), () -> log.continueFrom(snapshot));
        } else if (!plan().isRootedBy(last)) {
            askNext("node " + from.value() + " has a snapshot of " + last
                    + ", which ends before the entries that are damaged, from index " + plan().firstIndex() + " on");
        } else if (plan().before().equals(Optional.of(last))) {
            plan = plan().withCommittedStart();
            forgetFetched();
            ask(plan().start());
        } else {
            cut(plan().firstIndex(), last);
        }
    }

    private static String describe(List<LogEntry> entries) {
        return entries.get(0).index() + " to " + entries.get(entries.size() - 1).index();
    }

    // ---- mending

    /** Raft takes the end of this log for uncommitted, but it may have been acknowledged before a restore or a recovery. */
    private void noteReplacement(EntryId committed) {
        if (Breaks.lieBetween(log.store().losses().lastKnownTerm(), committed.term())) {
            marks.note(new GivenUpMarks.Mark(name.groupId(), false));
        }
    }

    private void cut(long fromIndex, EntryId committed) {
        noteReplacement(committed);
        mend("drops the uncommitted entries from index " + fromIndex + " on", () -> log.cut(fromIndex));
    }

    private void mend(String what, Runnable mending) {
        progress = what;
        phase = Phase.MENDING;
        noPeerHasEntries = false;
        LOG.info("{} on {}: {}", name, self, what);
        onDisk(
                () -> {
                    marks.saveBeforeCut(name.groupId());
                    try {
                        mending.run();
                        return "";
                    } catch (IllegalArgumentException doesNotFit) {
                        return Objects.requireNonNullElse(doesNotFit.getMessage(), doesNotFit.toString());
                    }
                },
                refusal -> {
                    if (!refusal.isEmpty()) {
                        pause(refusal);
                    } else if (log.store().damage().isPresent()) {
                        pauses = 0;
                        inspect();
                    } else {
                        leaveQueue();
                        listener.onRepaired();
                    }
                });
    }

    private <T> void onDisk(Supplier<T> work, Consumer<T> then) {
        tasks.run(work, then, this::onFault);
    }

    /** A shortage can pass. Further damage is now known to the store, so the next attempt plans for it. */
    static boolean canPass(StorageException fault) {
        return fault instanceof ShortageException || fault instanceof CorruptLogException;
    }

    private void onFault(StorageException fault) {
        if (canPass(fault)) {
            pause(String.valueOf(fault.getMessage()));
        } else {
            leaveQueue();
            listener.onFailed(fault);
        }
    }

    /** Tries again later. Other replicas take their turn meanwhile. */
    private void pause(String why) {
        leaveQueue();
        phase = Phase.WAITING;
        progress = "waits: " + why;
        LOG.debug("{} on {}: repair {}", name, self, progress);
        long millis = Math.min(LONGEST_PAUSE_MILLIS, FIRST_PAUSE_MILLIS << Math.min(pauses, 10));
        pauses++;
        timer = loop.schedule(millis * NANOS_PER_MILLI, () -> {
            if (!stopped) {
                queue.enter(turn);
            }
        });
    }
}
