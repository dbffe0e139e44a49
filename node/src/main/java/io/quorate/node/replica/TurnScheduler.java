/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replica;

import io.quorate.node.disk.DiskLimits;
import io.quorate.node.disk.DiskSpace;
import io.quorate.node.disk.DiskWatch;
import io.quorate.node.disk.GroupCommit;
import io.quorate.node.group.ReplicaObserver;
import io.quorate.node.seam.GuardedLoop;
import io.quorate.raft.log.NodeId;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;

/**
 * Drains all replicas that got input in one turn of the event loop together. Their messages then share frames, and
 * their writes share a flush.
 *
 * <p>Replicas are drained in the order of their first input. Event loop only.
 */
public final class TurnScheduler {
    private final GuardedLoop loop;
    private final GroupCommit flushes;
    private final TickedReplicas ticked;
    private final RaftEventLog.Limit leadershipLines;
    private List<Replica> dirty = new ArrayList<>();
    private List<Replica> drained = new ArrayList<>();
    private boolean scheduled;
    private boolean running;

    public TurnScheduler(GuardedLoop loop, Executor flushExecutor) {
        this.loop = loop;
        this.leadershipLines = new RaftEventLog.Limit(loop.clock());
        this.ticked = new TickedReplicas(loop.clock());
        this.flushes = new GroupCommit(loop, flushExecutor, this::run);
    }

    /** Delivers the ticks to the replicas of this scheduler. */
    public TickedReplicas ticked() {
        return ticked;
    }

    RaftEventLog.Limit leadershipLines() {
        return leadershipLines;
    }

    public GroupCommit flushes() {
        return flushes;
    }

    /** Creates the watch for the disk to which the replicas write. */
    public DiskWatch watchDisk(
            NodeId self, DiskLimits limits, int tickMillis, DiskSpace space, ReplicaObserver observer) {
        flushes.watch(observer);
        return new DiskWatch(self, flushes, limits, tickMillis, space, observer);
    }

    /** Schedules a replica that got input to be drained in this turn. */
    void add(Replica replica) {
        dirty.add(replica);
        if (!scheduled && !running) {
            scheduled = true;
            loop.execute(this::runScheduled);
        }
    }

    private void runScheduled() {
        scheduled = false;
        run();
    }

    /** Drains until nothing is left to drain. */
    private void run() {
        if (running) {
            return;
        }
        running = true;
        try {
            do {
                List<Replica> turn = dirty;
                dirty = drained;
                for (Replica replica : turn) {
                    replica.drain();
                }
                // Start the flush first, so that the disk works while this thread applies entries.
                flushes.kick();
                for (Replica replica : turn) {
                    replica.applyCommitted();
                }
                turn.clear();
                drained = turn;
            } while (!dirty.isEmpty());
        } finally {
            running = false;
        }
    }
}
