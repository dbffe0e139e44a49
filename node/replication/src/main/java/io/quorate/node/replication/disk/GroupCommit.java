/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.disk;

import io.quorate.logstore.DiskFullException;
import io.quorate.logstore.LogStore;
import io.quorate.logstore.ShortageException;
import io.quorate.logstore.StorageException;
import io.quorate.logstore.TooManyOpenFilesException;
import io.quorate.node.replication.group.ReplicaObserver;
import io.quorate.node.seam.GuardedLoop;
import io.quorate.node.seam.ParallelExecutor;
import io.quorate.raft.Persist;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Writes the persists of all replicas of a node, and makes them durable together.
 *
 * <pre>
 *   loop:   add, add, add, kick ──► start a run, unless one is under way     report the round in one task
 *   flush:                          round: write and force the journal ──────┴─► wait ──► wait ──► report
 *   writers:                               write segments ─────────────────────────┘ force them ─┘
 * </pre>
 *
 * <p>Terms, votes and small entries go to the node's journal, where the first force serves all stores. They are
 * reported first. Meanwhile other threads write the entries that {@link FlushRoutes} sends straight to their segments.
 * The forces of these start after the last write, so that the file system commits their new sizes together. Those
 * threads only return outcomes: all state of this class belongs to the flush thread.
 *
 * <p>The persists of one target are written and reported in the order in which they were added. A disk fault or a
 * rejected write stops that target permanently, and affects no other.
 *
 * <p>A persist that finds no room waits, and later ones of its target wait with it. Only term and vote are still
 * written. They need no new space, and a full disk must not keep a group from voting.
 *
 * <p>Call {@link #add}, {@link #close} and {@link #kick} on the event loop only. At most one run is under way at a
 * time.
 */
public final class GroupCommit {
    /** The owner of a log. The outcomes of its persists are reported on the event loop. */
    public interface Target {
        LogStore store();

        /** Runs on the writing thread before the log is cut or replaced. A {@link StorageException} counts as one of that write. */
        default void beforeCut() {}

        /** Every persist up to {@code sequence} is durable. */
        void onPersisted(long sequence);

        /** Term and vote of every persist up to {@code sequence} are durable, though there was no room for the rest. */
        void onHardStatePersisted(long sequence);

        /** A write found no room. It waits, with all later ones, until a {@link #retry} succeeds. */
        void onDiskFull(DiskFullException full);

        /** Like {@link #onDiskFull}: a write that needs a new file waits until one can be opened. */
        default void onTooManyOpenFiles(TooManyOpenFilesException tooMany) {}

        /** The store takes no further writes. Only the persists that were already reported are durable. */
        void onStorageFailed(StorageException fault);

        /**
         * The store has rejected a persist that does not fit its log. No more of this target is written. Only the
         * persists that were already reported are durable.
         */
        void onRefused(RuntimeException refusal);
    }

    private sealed interface Job {}

    private record Write(Target target, Persist persist) implements Job {}

    /** Retries the writes that found no room. */
    private record Retry() implements Job {}

    private record Seal(Target target) implements Job {}

    /** Asks for another round, because seals or deferred persists are left. */
    private record NextRound() implements Job {}

    private record Close(Target target, Runnable onClosed) implements Job {}

    /** Stops using the target's store, but leaves it open. */
    private record Release(Target target, Runnable onReleased) implements Job {}

    /**
     * A write of this size fills the disk's queue by itself. Several at once would all end late, and the disk would seem
     * to be stalled.
     */
    private static final long SEQUENTIAL_BYTES = 1 << 20;

    /** A write or force that was started. */
    private record Step(LogShare share, Supplier<Boolean> outcome) {
        /** Returns when it has ended, or throws its failure. */
        void await() {
            var _ = outcome.get();
        }
    }

    private final GuardedLoop loop;
    private final Executor flushExecutor;
    private final Runnable afterEach;
    private final Runnable afterCompletions;

    private final FlushRoutes routes;
    private ReplicaObserver observer = ReplicaObserver.NONE;

    private final Object lock = new Object();
    private List<Job> pending = new ArrayList<>();
    private boolean running;

    /**
     * Counts started runs and finished writes, forces and closes. If it stands still during a run, the disk is slow.
     */
    private volatile long steps;

    private volatile boolean hasBacklog;
    private volatile boolean hasHeadroom;
    private volatile boolean isDiskBusy;

    /** The persists that have found no room yet, in order. Flush thread only. */
    private final Map<Target, List<Persist>> backlog = new LinkedHashMap<>();

    /** The persists that the last round has left to the next one. Flush thread only. */
    private final List<LogShare> deferred = new ArrayList<>();

    /** The targets whose store has failed. Flush thread only. */
    private final Set<Target> failed = new LinkedHashSet<>();

    /** The targets that wait for a seal, in order. Flush thread only. */
    private final Set<Target> toSeal = new LinkedHashSet<>();

    /**
     * @param flushExecutor runs the rounds. A {@link ParallelExecutor} also writes several segments at once
     * @param segmentBytes the size of the segments of most logs
     * @param afterEach runs on the loop after each completion
     * @param afterCompletions runs on the loop, once, after the completions of a round were delivered
     */
    public GroupCommit(
            GuardedLoop loop, Executor flushExecutor, int segmentBytes, Runnable afterEach, Runnable afterCompletions) {
        this.routes = new FlushRoutes(segmentBytes);
        this.afterEach = afterEach;
        this.loop = loop;
        this.flushExecutor = flushExecutor;
        this.afterCompletions = afterCompletions;
    }

    /** Sets the observer. Call before the first {@link #add}. */
    public void watch(ReplicaObserver newObserver) {
        observer = newObserver;
    }

    /** Tells the next rounds whether the disk has {@link Headroom}. */
    void setHeadroom(boolean exists) {
        hasHeadroom = exists;
    }

    /** Queues a persist; it is written after the next {@link #kick}. */
    public void add(Target target, Persist persist) {
        enqueue(new Write(target, persist));
    }

    /**
     * Seals the target's active segment after the queued writes, if it has entries. {@link LogStore#segments} shows the
     * result. If the store has failed or has no room, the request is dropped and the caller must repeat it. A
     * close or release drops it too, unless its turn has come.
     */
    public void seal(Target target) {
        enqueue(new Seal(target));
    }

    /** Closes the target's store after the queued writes, then runs {@code onClosed} on the loop. */
    public void close(Target target, Runnable onClosed) {
        enqueue(new Close(target, onClosed));
    }

    /** Tries the queued writes, stops using the target's store, then runs {@code onReleased} on the loop. */
    public void release(Target target, Runnable onReleased) {
        enqueue(new Release(target, onReleased));
    }

    private void enqueue(Job job) {
        synchronized (lock) {
            pending.add(job);
        }
    }

    /** Retries the writes that found no room, if there are any. */
    void retry() {
        if (hasBacklog) {
            enqueue(new Retry());
            kick();
        }
    }

    /** Starts a run if jobs are queued and no run is under way. */
    public void kick() {
        synchronized (lock) {
            if (running || pending.isEmpty()) {
                return;
            }
            running = true;
            noteStep();
        }
        flushExecutor.execute(this::runUntilNothingWaits);
    }

    /** Whether a run is under way. */
    public boolean isRunning() {
        synchronized (lock) {
            return running;
        }
    }

    /** Whether the recent rounds with entries were large, on a disk without headroom. Any thread. */
    public boolean isDiskBusy() {
        return isDiskBusy;
    }

    /** A counter that rises whenever a run makes progress. Any thread. */
    public long steps() {
        return steps;
    }

    private void runUntilNothingWaits() {
        try {
            for (List<Job> round = takeAll(); !round.isEmpty(); round = takeAll()) {
                flush(round);
            }
        } catch (RuntimeException | Error bug) {
            // The run stays marked as running, so the node writes nothing more after a bug in here.
            loop.fail(bug);
        }
    }

    /**
     * Takes all queued jobs, or ends the run if there are none. The list to which the loop adds must never leave the
     * lock, even if it is empty: the loop could fill it before the caller reads it.
     */
    private List<Job> takeAll() {
        synchronized (lock) {
            if (pending.isEmpty()) {
                running = false;
                return List.of();
            }
            List<Job> taken = pending;
            pending = new ArrayList<>(taken.size());
            return taken;
        }
    }

    private void flush(List<Job> round) {
        // In order of first appearance: deterministic, and the order in which replicas were drained.
        Map<Target, LogShare> shares = new LinkedHashMap<>(2 * round.size());
        deferred.forEach(share -> shares.put(share.target(), share));
        deferred.clear();
        List<Runnable> completions = new ArrayList<>(round.size());
        for (Job job : round) {
            if (job instanceof Write write && !failed.contains(write.target())) {
                shares.computeIfAbsent(write.target(), this::beginShare).add(write.persist());
            } else if (job instanceof Retry) {
                List.copyOf(backlog.keySet()).forEach(target -> shares.put(target, beginShare(target)));
            } else if (job instanceof Seal seal) {
                toSeal.add(seal.target());
            }
        }
        // A seal, a close and a release must follow the writes that were queued before them.
        boolean endsLogs = round.stream().anyMatch(job -> job instanceof Close || job instanceof Release);
        routes.choose(shares.values(), hasHeadroom, !endsLogs && toSeal.isEmpty());
        isDiskBusy = routes.isBusy() && !hasHeadroom;
        List<LogShare> journaled = new ArrayList<>(shares.size());
        List<LogShare> direct = new ArrayList<>();
        for (LogShare share : shares.values()) {
            switch (share.route()) {
                case JOURNAL -> journaled.add(share);
                case ALONE, AMONG_OTHERS -> direct.add(share);
                case DEFERRED -> deferred.add(share);
            }
        }
        long begunNanos = loop.clock().nanoTime();
        List<Step> writes = start(direct, LogShare::write, journaled.size() + direct.size() > 1);
        persist(start(journaled, LogShare::write, false), false, begunNanos, completions);
        if (!direct.isEmpty() && !completions.isEmpty()) {
            report(List.copyOf(completions));
            completions.clear();
        }
        persist(writes, direct.size() > 1, begunNanos, completions);
        sealOne(completions);
        for (Job job : round) {
            if (job instanceof Close close) {
                attempt(close.target(), completions, close.target().store()::close);
                forget(close.target());
                completions.add(close.onClosed());
            } else if (job instanceof Release release) {
                forget(release.target());
                completions.add(release.onReleased());
            }
        }
        if (!toSeal.isEmpty() || !deferred.isEmpty()) {
            enqueue(new NextRound());
        }
        hasBacklog = !backlog.isEmpty();
        report(completions);
    }

    /** A seal takes several forces, and all partitions of a topic come of age together. Votes must not wait for that. */
    private void sealOne(List<Runnable> completions) {
        if (toSeal.isEmpty()) {
            return;
        }
        Target target = toSeal.iterator().next();
        toSeal.remove(target);
        if (!failed.contains(target) && !backlog.containsKey(target)) {
            attempt(target, completions, () -> seal(target, completions));
        }
    }

    private void forget(Target target) {
        failed.remove(target);
        backlog.remove(target);
        toSeal.remove(target);
    }

    /** Work that is not parallel runs on the flush thread, when that asks for its outcome. */
    private List<Step> start(List<LogShare> shares, Consumer<LogShare> work, boolean isParallel) {
        List<Step> steps = new ArrayList<>(shares.size());
        for (LogShare share : shares) {
            Supplier<Boolean> task = () -> {
                work.accept(share);
                return true;
            };
            boolean isHandedOver = isParallel && share.unwrittenBytes() < SEQUENTIAL_BYTES;
            steps.add(new Step(share, isHandedOver ? ParallelExecutor.ahead(flushExecutor, task) : task));
        }
        return steps;
    }

    /** Waits for these writes, and then forces their logs. */
    private void persist(List<Step> writes, boolean isParallel, long begunNanos, List<Runnable> completions) {
        if (writes.isEmpty()) {
            return;
        }
        List<LogShare> shares = new ArrayList<>(writes.size());
        for (Step write : writes) {
            attempt(write.share().target(), completions, () -> finishWrite(write, completions));
            if (!failed.contains(write.share().target())) {
                shares.add(write.share());
            }
        }
        for (Step force : start(shares, share -> share.store().force(), isParallel)) {
            attempt(force.share().target(), completions, () -> finishForce(force, completions));
        }
        long nanos = loop.clock().nanoTime() - begunNanos;
        long sizeBytes = 0;
        for (LogShare share : shares) {
            if (!failed.contains(share.target()) && !backlog.containsKey(share.target())) {
                sizeBytes += share.writtenBytes();
                complete(share, completions);
            }
        }
        int groups = writes.size();
        long roundBytes = sizeBytes;
        completions.add(() -> observer.onFlushed(groups, roundBytes, nanos));
    }

    private static void finishWrite(Step write, List<Runnable> completions) {
        try {
            write.await();
        } catch (ShortageException shortage) {
            completions.add(() -> tell(write.share().target(), shortage));
        }
    }

    private void finishForce(Step force, List<Runnable> completions) {
        LogShare share = force.share();
        try {
            force.await();
        } catch (TooManyOpenFilesException tooMany) {
            // Without a journal, an idle log must open its files even for a vote.
            backlog.put(share.target(), share.leftWithoutForce());
            completions.add(() -> share.target().onTooManyOpenFiles(tooMany));
        }
    }

    private void complete(LogShare share, List<Runnable> completions) {
        Target target = share.target();
        for (Persist persist : share.written()) {
            long sequence = persist.sequence();
            completions.add(() -> target.onPersisted(sequence));
        }
        if (!share.isWritten()) {
            share.voteAhead().ifPresent(voted -> completions.add(() -> target.onHardStatePersisted(voted.sequence())));
            backlog.put(target, share.leftAfterForce());
        }
    }

    private void report(List<Runnable> completions) {
        loop.execute(() -> {
            for (Runnable completion : completions) {
                completion.run();
                afterEach.run();
            }
            afterCompletions.run();
        });
    }

    /** The target's persists that found no room must be written before its new ones. */
    private LogShare beginShare(Target target) {
        LogShare share = new LogShare(target);
        List<Persist> waiting = backlog.remove(target);
        if (waiting != null) {
            waiting.forEach(share::add);
        }
        return share;
    }

    private void attempt(Target target, List<Runnable> completions, Runnable diskWork) {
        try {
            diskWork.run();
        } catch (StorageException fault) {
            failed.add(target);
            completions.add(() -> target.onStorageFailed(fault));
        } catch (RuntimeException refusal) {
            failed.add(target);
            completions.add(() -> target.onRefused(refusal));
        }
        noteStep();
    }

    @SuppressWarnings("NonAtomicVolatileUpdate")
    private void noteStep() {
        // There is one writer at a time: the flush thread during a run, otherwise the loop.
        steps = steps + 1;
    }

    private static void seal(Target target, List<Runnable> completions) {
        try {
            target.store().sealActiveSegment();
        } catch (ShortageException shortage) {
            completions.add(() -> tell(target, shortage));
        }
    }

    private static void tell(Target target, ShortageException shortage) {
        if (shortage instanceof DiskFullException full) {
            target.onDiskFull(full);
        } else if (shortage instanceof TooManyOpenFilesException tooMany) {
            target.onTooManyOpenFiles(tooMany);
        }
    }
}
