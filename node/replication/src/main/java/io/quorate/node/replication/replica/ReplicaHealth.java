/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.replica;

import io.quorate.logstore.CorruptLogException;
import io.quorate.logstore.Damage;
import io.quorate.logstore.LogStore;
import io.quorate.logstore.SegmentInfo;
import io.quorate.logstore.StorageException;
import io.quorate.node.replication.group.Contradiction;
import io.quorate.node.replication.group.GroupLog;
import io.quorate.node.replication.group.LossRequest;
import io.quorate.node.replication.group.MemberId;
import io.quorate.node.replication.group.UnreadableLogException;
import io.quorate.node.seam.PeerMessage;
import io.quorate.raft.log.EntryId;
import io.quorate.raft.log.NodeId;
import java.util.Optional;

/**
 * Decides whether a replica runs. Damage puts it in quarantine until {@link RepairDesk} has repaired its log. A disk
 * fault, a bug or a {@link Contradiction} fails it. Event loop only.
 */
public final class ReplicaHealth {
    private static final long SHORTAGE_PAUSE_NANOS = 200_000_000;

    /**
     * The life of a replica.
     *
     * <pre>
     *   RUNNING ──damage──► QUARANTINED ──repaired──► RUNNING, with a new core
     *   RUNNING, QUARANTINED ──disk fault, bug, contradiction──► FAILED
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

    private final Replica replica;
    private final ReplicaContext context;
    private final LogStore store;
    private final RaftEventLog log;
    private final RepairDesk repairs;

    /** Replaced after a repair. */
    private ReadFaults readFaults;

    /** Invariant: RUNNING exactly if {@link Replica#isRunning}. */
    private State state = State.RUNNING;

    private String failure = "";

    /** Why the log could not be extended after {@link #stuckAt}. The reason expires when the log's end moves. */
    private String stuckReason = "";

    private EntryId stuckAt = EntryId.NONE;

    ReplicaHealth(Replica replica, RaftEventLog log) {
        this.replica = replica;
        this.context = replica.context();
        this.store = replica.store();
        this.log = log;
        this.repairs = context.repairs().deskOf(context, replica);
        this.readFaults = new ReadFaults(context.loop().clock(), store, log);
    }

    private void enter(State next) {
        state = next;
        replica.setRunning(next == State.RUNNING);
    }

    boolean hasFailed() {
        return state == State.FAILED;
    }

    boolean isQuarantined() {
        return state == State.QUARANTINED;
    }

    /** Whether the replica runs but cannot extend its log, because it gets entries that this release cannot read. */
    public boolean isStuck() {
        return state == State.RUNNING && !whyStuck().isEmpty();
    }

    private String whyStuck() {
        return !stuckReason.isEmpty() && replica.core().lastEntry().equals(stuckAt) ? stuckReason : "";
    }

    /** Why the replica has failed, is stuck or is in quarantine, with the progress of a repair; otherwise empty. */
    public String failure() {
        if (state == State.RUNNING) {
            return whyStuck();
        }
        return repairs.progress()
                .map(progress -> failure + "; repair from the other replicas: " + progress)
                .orElse(failure);
    }

    /** {@code then} runs when no repair uses the log any more. */
    void stopRepair(Runnable then) {
        repairs.stop(then);
    }

    void onStopped() {
        enter(State.STOPPED);
    }

    // ---- damage and repair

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
        context.loop().schedule(SHORTAGE_PAUSE_NANOS, again);
    }

    /** Puts the replica in quarantine if a read has found damage in its log. */
    public void checkForDamage() {
        if (state == State.RUNNING) {
            store.damage().ifPresent(this::onDamaged);
        }
    }

    private void onDamaged(Damage damage) {
        replica.handOverWithoutWriting();
        quarantine(damage, replica.core().lastIndex());
        replica.end();
    }

    /** @param knownEnd index of the last entry; {@code Long.MAX_VALUE} if that is not known for certain */
    void quarantine(Damage damage, long knownEnd) {
        log.quarantined(damage);
        enter(State.QUARANTINED);
        failure = String.valueOf(damage.asException().getMessage());
        replica.discardWrites();
        replica.access().close();
        context.observer()
                .onQuarantined(replica.name().groupId(), replica.core().self(), damage);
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
        enter(State.RUNNING);
        readFaults = new ReadFaults(context.loop().clock(), store, log);
        replica.resume(recovered);
    }

    /** Handles a message with entries that this release cannot read. They are neither stored nor acknowledged. */
    public void stepUnreadable(PeerMessage.Unreadable message) {
        if (state == State.RUNNING
                && message.toStay() == MemberId.tenure(replica.core().self())) {
            String reason = message.what() + ", which this release does not know; start node "
                    + context.self().value() + " with the release that the other nodes run";
            if (!whyStuck().equals(reason)) {
                stuckReason = reason;
                stuckAt = replica.core().lastEntry();
                UnreadableLogException why = new UnreadableLogException(reason);
                log.stuck(why);
                context.observer().onFailed(replica.name().groupId(), why);
            }
        }
    }

    /** See {@link RepairDesk#acceptLoss}. */
    public void acceptLoss(LossRequest request) {
        repairs.acceptLoss(request);
    }

    /** Handles a peer's message about the repair of its log or of this one. */
    public void stepRepair(NodeId from, PeerMessage.Repair message) {
        replica.run(() -> {
            if (state == State.QUARANTINED) {
                // The repair would put the other history into the log, below the state machine.
                Optional<Contradiction> found = Contradiction.inRepair(from, message, replica.appliedId());
                if (found.filter(this::mayBeOutdated).isPresent()) {
                    return;
                }
                found.map(Contradiction::event).ifPresent(replica::tell);
            }
            if (!repairs.takes(from, message)
                    && state == State.RUNNING
                    && replica.access().isOpen()) {
                repairs.help(from, message);
            }
        });
    }

    private boolean mayBeOutdated(Contradiction contradiction) {
        return contradiction.mayBeOutdated(
                replica.core().lastEntry(),
                store.damage().filter(Damage::isOpenEnded).isPresent(),
                replica.core().term());
    }

    // ---- failure

    void onStorageFailed(StorageException fault) {
        if (state != State.RUNNING) {
            return;
        }
        if (fault instanceof CorruptLogException && store.damage().isPresent()) {
            onDamaged(store.damage().get());
        } else {
            fail(fault);
        }
    }

    void onBug(Throwable bug) {
        if (state == State.RUNNING || state == State.QUARANTINED) {
            log.failedByBug(bug);
            repairs.stop(repairs::over);
            replica.releaseTail();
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

    /** Ends the replica. Across a break, the node starts another one with an empty log. */
    void onContradicted(Contradiction contradiction) {
        if (state != State.RUNNING && state != State.QUARANTINED) {
            return;
        }
        repairs.stop(repairs::over);
        String why = contradiction.describe(context.self());
        if (contradiction.isAcrossBreak()) {
            log.superseded(why);
            halt(why);
            replica.end();
        } else {
            fail(new IllegalStateException(why));
        }
    }

    private void fail(Throwable fault, String why) {
        halt(why);
        context.observer().onFailed(replica.name().groupId(), fault);
        replica.end();
    }

    private void halt(String why) {
        enter(State.FAILED);
        replica.stopTicks();
        failure = why;
        replica.discardWrites();
    }
}
