/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.replica;

import io.quorate.node.api.Breaks;
import io.quorate.node.replication.disk.DiskSpace;
import io.quorate.node.replication.disk.GroupCommit;
import io.quorate.node.replication.group.ReplicaObserver;
import io.quorate.raft.Outputs;
import io.quorate.raft.Persist;
import io.quorate.raft.RaftCore;
import java.util.ArrayDeque;

/**
 * Passes the persists of one core to the {@link GroupCommit} in order, and releases the messages that wait for them.
 *
 * <p>A persist that replaces the whole log waits until no other task uses the log, and later persists wait with it.
 * Event loop only.
 */
final class PersistQueue {
    private final GroupCommit flushes;
    private final DiskSpace space;
    private final ReplicaObserver observer;
    private final Replica replica;
    private final long groupId;
    private final RaftCore core;
    private final PeerOutbox outbox;
    private final ArrayDeque<Persist> waiting = new ArrayDeque<>(1);

    PersistQueue(
            GroupCommit flushes,
            DiskSpace space,
            ReplicaObserver observer,
            Replica replica,
            RaftCore core,
            PeerOutbox outbox) {
        this.flushes = flushes;
        this.space = space;
        this.observer = observer;
        this.replica = replica;
        this.groupId = replica.name().groupId();
        this.core = core;
        this.outbox = outbox;
    }

    /** Sends the messages that need no write, queues the persist, and holds the other messages until it is durable. */
    void submit(Outputs outputs) {
        if (!outputs.persist().isEmpty()) {
            observer.onPersist(groupId, outputs.persist());
        }
        if (leadsBeforeDurableBreak()) {
            outbox.sendAfter(outputs.persist().sequence(), outputs.sendNow());
        } else {
            outbox.send(outputs.sendNow());
        }
        if (!outputs.persist().isEmpty()) {
            add(outputs.persist());
            space.handedOver(outputs.persist().sizeBytes());
        }
        outbox.sendAfter(outputs.persist().sequence(), outputs.sendAfterPersist());
    }

    /**
     * The first leader after a restore may make its followers set their logs aside. They then vote only for a log that has reached
     * the break, so the leader's log must do so first.
     */
    private boolean leadsBeforeDurableBreak() {
        long durable = core.durableIndex();
        return durable > 0
                && durable < core.leadershipStartIndex()
                && core.terms().knows(durable)
                && Breaks.lieBetween(core.terms().termAt(durable), core.term());
    }

    /** Sends only the messages that need no write. For the last outputs of a core whose log is damaged. */
    void sendWithoutWriting(Outputs outputs) {
        if (!outputs.persist().isEmpty()) {
            observer.onPersist(groupId, outputs.persist());
        }
        outbox.send(outputs.sendNow());
    }

    /** All persists up to this sequence are durable. */
    void onPersisted(long sequence) {
        outbox.persisted(sequence);
        observer.onPersisted(groupId, sequence);
        core.persisted(sequence);
        outbox.release();
    }

    /** Term and vote of all persists up to this sequence are durable, but their entries found no room. */
    void onHardStatePersisted(long sequence) {
        observer.onHardStatePersisted(groupId, sequence);
        core.hardStatePersisted(sequence);
        outbox.releaseVotes(sequence);
    }

    private void add(Persist persist) {
        LogAccess access = replica.access();
        replica.store().setCaching(replica.hasReaders());
        if (persist.replacement().isPresent()) {
            access.close();
        }
        if (access.isOpen() || access.isQuiet()) {
            write();
            flushes.add(replica, persist);
        } else {
            waiting.add(persist);
        }
    }

    /** Called when the last task on the log has ended. */
    void onLogQuiet() {
        write();
        flushes.kick();
    }

    private void write() {
        while (!waiting.isEmpty()) {
            flushes.add(replica, waiting.poll());
        }
    }

    /** Drops the waiting persists and the held messages. */
    void discard() {
        outbox.discard();
        waiting.clear();
    }
}
