/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.replica;

import io.quorate.logstore.CorruptLogException;
import io.quorate.logstore.Damage;
import io.quorate.logstore.DiskFullException;
import io.quorate.logstore.LogStore;
import io.quorate.logstore.SegmentInfo;
import io.quorate.logstore.StorageException;
import io.quorate.node.api.ClusterView;
import io.quorate.node.api.LostRecords;
import io.quorate.node.api.Result;
import io.quorate.node.replication.disk.GroupCommit;
import io.quorate.node.replication.group.GroupLog;
import io.quorate.node.replication.group.GroupName;
import io.quorate.node.replication.group.MemberId;
import io.quorate.node.replication.group.StateMachine;
import io.quorate.node.replication.group.UnreadableLogException;
import io.quorate.node.seam.GuardedLoop;
import io.quorate.node.seam.PeerMessage;
import io.quorate.raft.InvariantViolation;
import io.quorate.raft.Membership;
import io.quorate.raft.Outputs;
import io.quorate.raft.Proposal;
import io.quorate.raft.ProposeResult;
import io.quorate.raft.RaftConfig;
import io.quorate.raft.RaftCore;
import io.quorate.raft.RaftEvent;
import io.quorate.raft.TransferResult;
import io.quorate.raft.log.EntryId;
import io.quorate.raft.log.NodeId;
import io.quorate.raft.message.Message;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * The member of one Raft group on this node. It connects the Raft core to the log on disk, the network and the state
 * machine. Event loop only.
 *
 * <pre>
 *   input ──► core ──drain──► send now
 *                       ├───► persist ──(flush)──► persisted ──► held messages leave, the core is drained again
 *                       ├───► loads ──(read thread)──► loaded, snapshotLoaded
 *                       ├───► restore the state machine from a snapshot that replaced the log
 *                       └───► apply up to the commit index, from memory or in chunks from disk
 * </pre>
 *
 * <p>A snapshot of the leader replaces the log in three steps: other tasks on the log end, the log is replaced, and the
 * state machine is restored. No entry is read or applied meanwhile.
 *
 * <p>This class keeps the replica's state and the order of its steps. {@link ReplicaTicks}, {@link Applier},
 * {@link PeerOutbox}, {@link PersistQueue}, {@link LogFeed}, {@link LeadershipNotifier} and {@link RepairDesk} do the
 * work. An exception in a step fails this replica, but neither the node nor another group: see {@link #run}.
 */
public final class Replica implements GroupCommit.Target, TailBudget.Tail {
    /** How long a read waits for its index to be applied, in election timeouts. */
    private static final int READ_PATIENCE = 4;

    /** How long after a read the tail counts as being in use, in election timeouts. Clients that poll come back. */
    private static final int READER_MEMORY = 100;

    private static final long SHORTAGE_PAUSE_NANOS = 200_000_000;

    /**
     * The life of a replica.
     *
     * <pre>
     *   RUNNING ──damage──► QUARANTINED ──repaired──► RUNNING, with a new core
     *   RUNNING, QUARANTINED ──disk fault, bug──► FAILED
     *   any state ──stop──► STOPPED
     * </pre>
     */
    private enum State {
        RUNNING,
        /** The log is damaged: no votes, acknowledgements or reads until it is repaired (promise P8). */
        QUARANTINED,
        /** After a disk fault or a bug. The replica never runs again in this process (promise P6). */
        FAILED,
        STOPPED
    }

    private final ReplicaContext context;

    // Each message needs these parts of the context, the name and the core. Copies spare it the cache misses.
    private final GuardedLoop loop;
    private final TurnScheduler turns;
    private final RaftConfig config;

    private int tenure;
    private final GroupName name;
    private final LogStore store;
    private final Function<GroupLog, RaftCore> cores;
    private final StateMachine machine;
    private final ReplicaListener listener;
    private final ReplicaTicks ticks;
    private final LogAccess access;
    private final SnapshotTaker snapshots;
    private final LogFeed feed;
    private final SegmentUpkeep upkeep;
    private final RaftEventLog log;
    private final Applier applier;
    private final LeadershipNotifier notifier;
    private final RepairDesk repairs;
    private final TailBudget.Account tail;
    private final StuckLog stuck = new StuckLog();

    /** Replaced after a repair, together with the next four fields. */
    private RaftCore core;

    private LeaderFitness fitness;
    private ReadBarrier reads;
    private ReadFaults readFaults;
    private PersistQueue persists;

    private State state = State.RUNNING;
    private String failure = "";
    /** Whether the {@link TurnScheduler} will drain this replica. */
    private boolean dirty;
    /** The tail is kept for readers before this tick. */
    private long readUntilTick;

    /**
     * Starts the replica, in quarantine if its log is damaged.
     *
     * @param cores creates a core from the recovered log, now and after each repair
     * @param machine in the state of the log's snapshot, or in its initial state if there is none
     */
    public Replica(
            ReplicaContext sharedContext,
            GroupName name,
            GroupLog recovered,
            Function<GroupLog, RaftCore> cores,
            StateMachine machine,
            ReplicaListener listener) {
        this.context = sharedContext.ofReplica(this::onBug);
        this.loop = context.loop();
        this.turns = context.turns();
        this.config = context.raft();
        this.ticks = new ReplicaTicks(this, turns.ticked(), config, name.groupId() == GroupName.METADATA.groupId());
        this.name = name;
        this.store = recovered.store();
        this.cores = cores;
        this.machine = machine;
        this.listener = listener;
        this.access = new LogAccess(loop, store, this::onLogQuiet);
        this.snapshots = new SnapshotTaker(
                context.self(),
                loop,
                context.backgroundExecutor(),
                context.observer(),
                name,
                access,
                this::onSnapshotSaved,
                this::onStorageFailed);
        this.feed = new LogFeed(context.readExecutor(), context.snapshots(), this, machine);
        this.log = new RaftEventLog(name, context.self(), turns.leadershipLines());
        this.applier = new Applier(
                context.self(),
                context.time(),
                context.readExecutor(),
                context.observer(),
                this,
                machine,
                listener,
                snapshots,
                recovered.snapshotEnd());
        this.upkeep = new SegmentUpkeep(context.readExecutor(), turns.flushes(), this, machine, applier, snapshots);
        this.notifier = new LeadershipNotifier(context.locator(), name, listener);
        this.tail = context.tails().open(this);
        this.repairs = context.repairs().deskOf(context, this);
        begin(recovered);
        store.damage().ifPresentOrElse(damage -> quarantine(damage, Long.MAX_VALUE), this::tellOpened);
    }

    private void begin(GroupLog recovered) {
        core = cores.apply(recovered);
        tenure = MemberId.tenure(core.self());
        fitness = new LeaderFitness(
                context.disk(), core, !name.equals(GroupName.METADATA), config.electionTimeoutTicks());
        reads = new ReadBarrier(core, READ_PATIENCE * config.electionTimeoutTicks());
        persists = new PersistQueue(
                turns.flushes(),
                context.disk().space(),
                context.observer(),
                this,
                core,
                new PeerOutbox(context.transport(), name, core.self()));
        readFaults = new ReadFaults(loop.clock(), store, log);
        EntryId snapshotEnd = recovered.snapshotEnd();
        boolean known = snapshotEnd.index() > 0 && store.damage().isEmpty();
        if (known) {
            core.snapshotTaken(snapshotEnd);
        }
        applier.restarted(known ? snapshotEnd.index() : 0);
        snapshots.restarted(snapshotEnd.index());
    }

    private void tellOpened() {
        context.observer().onOpened(name.groupId(), core.self(), core.membership());
        context.observer().onRestored(name.groupId(), applier.applied());
        ticks.start();
    }

    public GroupName name() {
        return name;
    }

    /**
     * Runs a step of this replica. If the step throws, only this replica fails: an unknown message, an entry that
     * cannot be applied or a bug must not harm other groups.
     */
    public void run(Runnable step) {
        loop.run(step);
    }

    /** Like {@link #run}, for a step with a result. Returns the result of {@code otherwise} if the step throws. */
    public <T> T answer(Supplier<T> step, Supplier<T> otherwise) {
        try {
            return loop.call(step);
        } catch (RuntimeException | InvariantViolation bug) {
            // The loop has already failed this replica.
            return otherwise.get();
        }
    }

    private void runInput(Runnable input) {
        if (state == State.RUNNING) {
            run(() -> {
                input.run();
                if (core.hasOutputs()) {
                    markDirty();
                } else {
                    ticks.resumeIfNeeded();
                }
            });
        }
    }

    // ---- queries

    /** The node's services, with a loop on which a bug fails only this replica. */
    public ReplicaContext context() {
        return context;
    }

    /** For queries only. Inputs must go through this class, so that the core is drained. */
    public RaftCore core() {
        return core;
    }

    @Override
    public LogStore store() {
        return store;
    }

    public boolean isRunning() {
        return state == State.RUNNING;
    }

    public boolean hasFailed() {
        return state == State.FAILED;
    }

    public boolean isQuarantined() {
        return state == State.QUARANTINED;
    }

    /** Whether the replica runs but cannot extend its log, because it gets entries that this release cannot read. */
    public boolean isStuck() {
        return state == State.RUNNING && !stuck.why(core.lastEntry()).isEmpty();
    }

    /** Why the replica has failed, is stuck or is in quarantine, with the progress of a repair; otherwise empty. */
    public String failure() {
        if (state == State.RUNNING) {
            return stuck.why(core.lastEntry());
        }
        return repairs.progress()
                .map(progress -> failure + "; repair from the other replicas: " + progress)
                .orElse(failure);
    }

    public long appliedIndex() {
        return applier.appliedIndex();
    }

    /** The last applied entry. */
    public EntryId appliedId() {
        return applier.applied();
    }

    /** All work on the log outside the flush thread goes through this. */
    public LogAccess access() {
        return access;
    }

    /** Whether a snapshot of the leader or a repair is changing the log. The log cannot be read meanwhile. */
    public boolean isBeingReplaced() {
        return !access.isOpen();
    }

    /** Whether this member leads {@code term} and the listener has been told so. */
    public boolean leads(long term) {
        return state == State.RUNNING
                && notifier.ledTerm() == term
                && core.role() == RaftCore.Role.LEADER
                && core.term() == term;
    }

    /** Whether the current term has a leader, and the node's leader locator knows it. */
    public boolean hasReportedLeader() {
        return notifier.hasReportedLeader(core.term());
    }

    /** Whether this member leads, and has applied all entries that earlier leaders may have committed. */
    public boolean isReadyLeader() {
        return notifier.ledTerm() != 0 && leads(notifier.ledTerm()) && appliedIndex() >= core.leadershipStartIndex();
    }

    List<NodeId> membersOn(NodeId node) {
        return core.membership().others(core.self()).stream()
                .filter(member -> MemberId.node(member).equals(node))
                .toList();
    }

    /** The nodes of the group's other members. */
    public List<NodeId> otherNodes() {
        return core.membership().others(core.self()).stream()
                .map(MemberId::node)
                .distinct()
                .toList();
    }

    public ClusterView.GroupView view(long highWatermark) {
        return GroupViews.of(this, highWatermark, context.disk().tickMillis());
    }

    // ---- inputs

    /** Lets one tick pass; see {@link ReplicaTicks}. */
    void tick() {
        fitness.tick();
        core.tick();
        boolean readsAreLate = reads.tick();
        if (core.hasOutputs() || readsAreLate) {
            markDirty();
        }
    }

    /** Wakes the replica if it is idle. */
    void wake() {
        runInput(core::wake);
    }

    /** Tells the core that a node has been silent for this many ticks. */
    void silent(NodeId node, int silentTicks) {
        ticks.onPeerLost();
        if (state == State.RUNNING) {
            run(() -> {
                membersOn(node).forEach(member -> core.silent(member, silentTicks));
                if (core.hasOutputs()) {
                    markDirty();
                }
            });
        }
    }

    /** Whether a message is for this member, and not for another tenure of this node. */
    public boolean isMeant(PeerMessage.ForGroup message) {
        return message.toStay() == tenure;
    }

    /** @param from the sender's {@link MemberId} */
    public void step(NodeId from, Message message) {
        runInput(() -> core.step(from, message));
    }

    /** The connection to a node broke. */
    public void disconnected(NodeId node) {
        ticks.onPeerLost();
        turns.ticked().expectAbsentFollowers();
        runInput(() -> membersOn(node).forEach(member -> core.disconnected(member, name.groupId())));
    }

    /** Only while {@link #leads}. */
    public ProposeResult propose(Proposal proposal) {
        ProposeResult result =
                answer(() -> core.propose(proposal), () -> new ProposeResult.NotLeader(Optional.empty()));
        markDirty();
        return result;
    }

    /**
     * Tells the reader when all entries that were acknowledged before this call are applied, or that this cannot be
     * confirmed in time. A leader asks a majority, a follower asks its leader. Only while {@link #isRunning}.
     */
    public void awaitLinearizable(ReadBarrier.Reader reader) {
        run(() -> {
            if (turns.ticked().isLate()) {
                core.timeLost();
            }
            reads.ask(reader);
            markDirty();
        });
    }

    /** Takes the next step towards this membership; see {@link RaftCore#changeMembership}. */
    public void changeMembership(Membership wanted) {
        runInput(() -> core.changeMembership(wanted));
    }

    /** Whether this member leads, and exactly this membership is both current and committed. */
    public boolean hasSettledOn(Membership wanted) {
        return isReadyLeader()
                && core.membership().equals(wanted)
                && core.membershipAt(core.commitIndex()).equals(wanted);
    }

    /** See {@link ReplicaListener#hasRedirectedWriters}. */
    public boolean hasRedirectedWriters() {
        return state == State.RUNNING && listener.hasRedirectedWriters();
    }

    /** Hands leadership to another voter; see {@link RaftCore#transferLeadership}. */
    public TransferResult handOver(NodeId target) {
        TransferResult result = answer(
                () -> core.transferLeadership(target), () -> new TransferResult.Refused("the replica has failed"));
        markDirty();
        return result;
    }

    /** Stops the replica, and closes the log after the queued writes. {@code onClosed} runs on the event loop. */
    public void stop(Runnable onClosed) {
        state = State.STOPPED;
        tail.clear();
        ticks.stop();
        persists.discard();
        snapshots.discard();
        reads.abandon();
        feed.releaseArrived();
        // The group may continue without this member, in lower generations than it has campaigned in.
        notifier.withdraw();
        repairs.stop(() -> {
            turns.flushes().close(this, onClosed);
            turns.flushes().kick();
        });
    }

    // ---- one turn

    /** Schedules a drain after an input. If the input woke the replica, it gets ticks again. */
    void markDirty() {
        ticks.resumeIfNeeded();
        if (!dirty) {
            dirty = true;
            turns.add(this);
        }
    }

    /** First half of a turn: carries out the outputs of the core. */
    void drain() {
        dirty = false;
        if (state == State.RUNNING && core.hasOutputs()) {
            run(this::carryOut);
        }
    }

    private void carryOut() {
        Outputs outputs = core.drain();
        persists.submit(outputs);
        outputs.restore().ifPresent(applier::replaced);
        if (state != State.RUNNING) {
            return;
        }
        feed.serve(outputs);
        applier.committed(outputs.commitIndex());
        if (!outputs.reads().isEmpty() || !outputs.events().isEmpty()) {
            outputs.reads().forEach(reads::onOutcome);
            outputs.events().forEach(this::tell);
        }
    }

    private void tell(RaftEvent event) {
        log.log(event, notifier.ledTerm() != 0);
        context.observer().onRaftEvent(name.groupId(), event);
        if (event instanceof RaftEvent.TransferAborted) {
            listener.onLeaderSettled();
        }
    }

    private void onLogQuiet() {
        if (state == State.RUNNING) {
            persists.onLogQuiet();
        }
    }

    private void onSnapshotSaved(EntryId last) {
        if (state == State.RUNNING && access.isOpen()) {
            core.snapshotTaken(last);
        }
    }

    /** Second half of a turn: applies committed entries, reports changes of leadership and releases reads. */
    void applyCommitted() {
        if (state == State.RUNNING) {
            run(this::apply);
        }
    }

    private void apply() {
        applier.applyCommitted();
        if (state != State.RUNNING) {
            return;
        }
        notifier.notice(core);
        reads.release(appliedIndex());
        if (state == State.RUNNING) {
            tail.update();
            if (core.hasOutputs()) {
                markDirty();
            }
        }
    }

    // ---- memory and disk

    @Override
    public long tailBytes() {
        return core.tailBytes();
    }

    @Override
    public boolean isTailInUse() {
        return turns.ticked().lastTick() < readUntilTick || core.isTailNeeded();
    }

    /** Notes that a client reads this replica, so that it keeps more entries in memory for a while. */
    public void noteReader() {
        readUntilTick = turns.ticked().lastTick() + (long) READER_MEMORY * config.electionTimeoutTicks();
    }

    @Override
    public void shrinkTail(long maxBytes) {
        core.shrinkTail(maxBytes);
    }

    /** See {@link SegmentUpkeep#trim}. */
    public void trim(long keepFromIndex, Consumer<Boolean> onDone) {
        upkeep.trim(keepFromIndex, onDone);
    }

    public SegmentUpkeep upkeep() {
        return upkeep;
    }

    /** Notices faults of background work, which an idle log would hide. Retries snapshots that wait for disk space. */
    public void housekeep() {
        if (state == State.RUNNING && access.isOpen()) {
            run(() -> store.failure().ifPresentOrElse(this::fail, this::checkForDamage));
        }
        if (state == State.RUNNING) {
            run(snapshots::saveNext);
        }
    }

    public long lowWatermark() {
        return machine.lowWatermark();
    }

    /** Entries before this index are deleted, or about to be. */
    public long firstReadableIndex() {
        return upkeep.firstReadableIndex();
    }

    @Override
    public void onPersisted(long sequence) {
        runInput(() -> persists.onPersisted(sequence));
    }

    @Override
    public void onHardStatePersisted(long sequence) {
        runInput(() -> persists.onHardStatePersisted(sequence));
    }

    @Override
    public void onDiskFull(DiskFullException full) {
        context.disk().space().onNoRoom();
    }

    // ---- damage, repair and failure

    /**
     * Handles a failed read of the log. Damage starts a repair, and a disk fault fails the replica. After a misread or
     * a shortage of open files the caller may read again; see {@link #afterShortage}.
     */
    public void onReadFailed(StorageException fault) {
        if (!readFaults.tolerate(fault)) {
            onStorageFailed(fault);
        }
    }

    /** Runs a task again after a pause, in which disk space or open files may become available. */
    public void afterShortage(Runnable again) {
        loop.schedule(SHORTAGE_PAUSE_NANOS, again);
    }

    /** Puts the replica in quarantine if a read has found damage in its log. */
    public void checkForDamage() {
        if (state == State.RUNNING) {
            store.damage().ifPresent(this::onDamaged);
        }
    }

    private void onDamaged(Damage damage) {
        fitness.handOverToBest();
        if (!core.followers().isEmpty() && core.hasOutputs()) {
            persists.sendWithoutWriting(core.drain());
        }
        quarantine(damage, core.lastIndex());
        end();
    }

    /** @param knownEnd index of the last entry; {@code Long.MAX_VALUE} if that is not known for certain */
    private void quarantine(Damage damage, long knownEnd) {
        log.quarantined(damage);
        state = State.QUARANTINED;
        failure = String.valueOf(damage.asException().getMessage());
        persists.discard();
        access.close();
        context.observer().onQuarantined(name.groupId(), core.self(), damage);
        repairs.begin(knownEnd);
    }

    /** Called when a scrub has verified a sealed segment. */
    public void onVerified(SegmentInfo segment) {
        repairs.onVerified(segment);
    }

    public void onRepairFailed(StorageException fault) {
        if (state == State.QUARANTINED) {
            fail(fault);
        }
    }

    /** Leaves the quarantine, with a new core for the repaired log. */
    public void goOnRepaired(GroupLog recovered) {
        if (state != State.QUARANTINED) {
            return;
        }
        if (store.damage().isPresent()) {
            // Reading the repaired log has found more damage.
            quarantine(store.damage().get(), Long.MAX_VALUE);
            return;
        }
        log.repaired();
        repairs.over();
        failure = "";
        state = State.RUNNING;
        access.reopen();
        boolean replaced;
        try {
            begin(recovered);
            replaced = applier.continueAfterRepair(recovered);
        } catch (UnreadableLogException unreadable) {
            fail(unreadable);
            return;
        }
        context.observer().onRepaired(name.groupId());
        tellOpened();
        if (replaced) {
            listener.onRestored();
        } else {
            listener.onRepaired();
        }
        markDirty();
    }

    /** Handles a message with entries that this release cannot read. They are neither stored nor acknowledged. */
    public void stepUnreadable(NodeId from, PeerMessage.Unreadable message) {
        if (state == State.RUNNING && message.toStay() == tenure) {
            UnreadableLogException why =
                    new UnreadableLogException(message.what() + ", which this release does not know;" + " start node "
                            + context.self().value() + " with the release that the other nodes run");
            if (stuck.note(core.lastEntry(), String.valueOf(why.getMessage()))) {
                log.stuck(why);
                context.observer().onFailed(name.groupId(), why);
            }
        }
    }

    /** See {@link RepairDesk#acceptLoss}. */
    public void acceptLoss(Set<Integer> gone, Consumer<Result<LostRecords>> answer) {
        repairs.acceptLoss(gone, answer);
    }

    /** Handles a peer's message about the repair of its log or of this one. */
    public void stepRepair(NodeId from, PeerMessage.Repair message) {
        run(() -> {
            if (!repairs.takes(from, message) && state == State.RUNNING && access.isOpen()) {
                repairs.help(from, message);
            }
        });
    }

    @Override
    public void onStorageFailed(StorageException fault) {
        if (state != State.RUNNING) {
            return;
        }
        if (fault instanceof CorruptLogException && store.damage().isPresent()) {
            onDamaged(store.damage().get());
        } else {
            fail(fault);
        }
    }

    /** The store has rejected a write of this replica, which is a bug. */
    @Override
    public void onRefused(RuntimeException refusal) {
        onBug(refusal);
    }

    private void onBug(Throwable bug) {
        if (state == State.RUNNING || state == State.QUARANTINED) {
            log.failedByBug(bug);
            repairs.stop(repairs::over);
            tail.clear();
            fail(bug, "unexpected error: " + bug);
        } else {
            log.bugAfterTheEnd(bug);
        }
    }

    /** Fails the replica, because its disk has failed or its log holds data that this release cannot read. */
    void fail(RuntimeException fault) {
        log.failed(fault);
        fail(fault, String.valueOf(fault.getMessage()));
    }

    private void fail(Throwable fault, String why) {
        state = State.FAILED;
        ticks.stop();
        failure = why;
        persists.discard();
        context.observer().onFailed(name.groupId(), fault);
        end();
    }

    private void end() {
        listener.onFailed();
        notifier.endLeadership();
        reads.abandon();
        feed.releaseArrived();
        notifier.withdraw();
    }
}
