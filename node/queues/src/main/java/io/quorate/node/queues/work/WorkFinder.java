/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.queues.work;

import io.quorate.internal.v1.WorkAnswer;
import io.quorate.node.api.Refusal;
import io.quorate.node.api.Result;
import io.quorate.node.replication.group.GroupName;
import io.quorate.node.seam.EventLoop;
import io.quorate.raft.log.NodeId;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * Knows which partitions of a queue have work, for all calls on this node that ask for the same topics. The calls take the ready
 * partitions in turn. Each other partition has one open question at its leader, however many calls wait. Event loop only.
 *
 * <pre>
 *   unwatched ──a call──► watched ──"a record is due"──► ready
 *       ▲                  │   ▲                           │
 *       └─ timeout, and ───┘   └─── a lock got nothing ────┘       A refusal pauses the partition first.
 *          no call is left
 * </pre>
 */
final class WorkFinder {
    /** A lost question or answer delays a record by this long, and by the limit of a question. */
    private static final long WATCH_MILLIS = 5_000;

    private static final long PAUSE_MILLIS = 50;
    private static final int MAX_UNUSED_TICKS = 60;
    private static final int REFUSAL_TICKS = 5;

    /** Other nodes often win a record. Only a longer series of empty locks is slowed, so that it cannot become a busy loop. */
    private static final int FREE_MISSES = 3;

    /** One partition. */
    static final class Source {
        final GroupName name;

        /** The node that has the open question; empty unless the partition is watched. */
        private Optional<NodeId> asked = Optional.empty();

        /** Rises with each question and answer. Earlier questions and pauses are then ignored. */
        private long question;

        /** How often in a row it was ready, and then had no record. */
        private int misses;

        private boolean removed;

        private Source(GroupName name) {
            this.name = name;
        }
    }

    private final EventLoop loop;
    private final WorkQuestions leaders;
    private final String queue;
    private final Map<GroupName, Source> sources = new LinkedHashMap<>();
    private final Set<Source> unwatched = new LinkedHashSet<>();
    private final Set<Source> ready = new LinkedHashSet<>();
    private final Map<Source, Refusal> paused = new LinkedHashMap<>();

    private final Survey<Source> survey = new Survey<>(sources.values(), this::probe);

    /** Each wakes one idle call, the oldest first. */
    private final Set<Runnable> idle = new LinkedHashSet<>();

    private int calls;
    private int unusedTicks;

    /** The mean size of the last records, by which calls reserve memory. */
    private long recordBytes = WorkLimits.MAX_BYTES;

    WorkFinder(EventLoop loop, WorkQuestions leaders, String queue) {
        this.loop = loop;
        this.leaders = leaders;
        this.queue = queue;
    }

    void setPartitions(Set<GroupName> partitions) {
        for (Source source : List.copyOf(sources.values())) {
            if (!partitions.contains(source.name)) {
                source.removed = true;
                sources.remove(source.name);
                unwatched.remove(source);
                ready.remove(source);
                paused.remove(source);
            }
        }
        for (GroupName name : partitions) {
            if (!sources.containsKey(name)) {
                Source added = new Source(name);
                sources.put(name, added);
                watch(added);
            }
        }
    }

    /** After a round, each partition that had work is ready, and each that has refused is paused. */
    Survey<Source> survey() {
        return survey;
    }

    private void probe(Source source, Runnable done) {
        if (paused.containsKey(source)) {
            loop.execute(done);
            return;
        }
        leaders.awaitWork(source.name, queue, 0, result -> {
            boolean isEmpty = result instanceof Result.Ok<WorkAnswer> answer
                    && !answer.value().getHasWork();
            if (!isEmpty && !ready.contains(source) && !paused.containsKey(source)) {
                onAnswer(source, result);
            }
            done.run();
        });
    }

    long recordBytes() {
        return recordBytes;
    }

    /** Present if a partition is refusing. */
    Optional<Refusal> outage() {
        return paused.entrySet().stream()
                .findFirst()
                .map(first -> paused.size() == sources.size()
                        ? first.getValue()
                        : WorkLimits.partlyServed(first.getKey().name, first.getValue()));
    }

    /** Counts a tick, and returns true if no call has used this finder for long. */
    boolean expire() {
        return calls == 0 && ++unusedTicks > MAX_UNUSED_TICKS;
    }

    void enter() {
        calls++;
        unusedTicks = 0;
        unwatched.forEach(this::watch);
        unwatched.clear();
    }

    /** The call may have been woken for work that it has not taken. */
    void leave(Runnable wake) {
        calls--;
        idle.remove(wake);
        wakeOne();
    }

    boolean hasReady() {
        return !ready.isEmpty();
    }

    /** Only if {@link #hasReady}. */
    Source nextReady() {
        Source next = ready.iterator().next();
        ready.remove(next);
        ready.add(next);
        return next;
    }

    void await(Runnable wake) {
        idle.add(wake);
    }

    void stopWaiting(Runnable wake) {
        idle.remove(wake);
    }

    /** A call with records wakes one here, and one when it leaves. So a burst soon has all workers, and a single record wakes few. */
    void onRecords(Source source, LockedRecords locked) {
        source.misses = 0;
        recordBytes = locked.sizeBytes() / locked.records().size();
        wakeOne();
    }

    void onEmpty(Source source) {
        if (!ready.remove(source)) {
            return;
        }
        if (++source.misses > FREE_MISSES) {
            watchAfter(Math.min(source.misses - FREE_MISSES, PAUSE_MILLIS), source);
        } else {
            watch(source);
        }
    }

    void onRefused(Source source, Refusal refusal) {
        if (ready.remove(source)) {
            pause(source, refusal);
        }
    }

    /** A leader that has frozen neither answers nor breaks its connection. */
    void followLeaders() {
        for (Source source : sources.values()) {
            if (source.asked.isPresent() && !source.asked.equals(leaders.leaderOf(source.name))) {
                watch(source);
            }
        }
    }

    void wakeOne() {
        if (hasReady() && !idle.isEmpty()) {
            Runnable wake = idle.iterator().next();
            idle.remove(wake);
            loop.execute(wake);
        }
    }

    private void watch(Source source) {
        long question = ++source.question;
        source.asked = Optional.empty();
        if (source.removed) {
            return;
        }
        // A refusal outlasts the gap between two calls of a worker.
        if (calls == 0 && (!paused.containsKey(source) || unusedTicks > REFUSAL_TICKS)) {
            paused.remove(source);
            unwatched.add(source);
            return;
        }
        source.asked = leaders.leaderOf(source.name);
        // Only an answer ends a pause, because a leader that is out of reach is as silent as one without work.
        leaders.awaitWork(source.name, queue, paused.containsKey(source) ? 0 : WATCH_MILLIS, result -> {
            if (question == source.question) {
                onAnswer(source, result);
            }
        });
    }

    private void onAnswer(Source source, Result<WorkAnswer> result) {
        if (!source.removed) {
            source.question++;
            source.asked = Optional.empty();
            unwatched.remove(source);
            result.ifOkOrElse(answer -> onWatched(source, answer), refusal -> pause(source, refusal));
        }
    }

    private void onWatched(Source source, WorkAnswer answer) {
        paused.remove(source);
        if (answer.getHasWork()) {
            ready.add(source);
            wakeOne();
        } else {
            watch(source);
        }
    }

    /** Many partitions pause longer, so that their questions leave the loop time for the elections. */
    private void pause(Source source, Refusal refusal) {
        paused.put(source, refusal);
        watchAfter(Math.max(PAUSE_MILLIS, paused.size()), source);
    }

    private void watchAfter(long millis, Source source) {
        long question = source.question;
        loop.schedule(TimeUnit.MILLISECONDS.toNanos(millis), () -> {
            if (question == source.question) {
                watch(source);
            }
        });
    }
}
