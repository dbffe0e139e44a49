/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.cluster.report;

import io.quorate.internal.v1.LogReport;
import io.quorate.logstore.LogStore;
import io.quorate.node.replication.replica.Replica;
import io.quorate.node.seam.GuardedLoop;
import io.quorate.raft.RaftCore;
import io.quorate.raft.log.LogEntry;
import io.quorate.raft.log.TermStarts;
import io.quorate.v1.Generation;
import io.quorate.v1.ListGenerationsRequest;
import io.quorate.v1.ListGenerationsResponse;
import java.util.ArrayDeque;
import java.util.Iterator;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Reads single entries of this node's logs for one report: those at which generations begin and end, or that hold
 * given offsets. It reads one at a time, so that the readers of the disk get their turns, and stops when its time is
 * up. Event loop only.
 */
final class LogProbe {
    /** Leaves half of the asker's patience for the way. */
    private static final long BUDGET_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    private final GuardedLoop loop;
    private final Sources node;
    private final long deadlineNanos;

    LogProbe(GuardedLoop loop, Sources node) {
        this.loop = loop;
        this.node = node;
        this.deadlineNanos = loop.clock().nanoTime() + BUDGET_NANOS;
    }

    /** Sets the append time of each log, at the offset that it is listed with. */
    void addTimes(Iterator<Map.Entry<LogReport.Builder, Long>> places, Runnable then) {
        if (!places.hasNext() || isLate()) {
            then.run();
            return;
        }
        Map.Entry<LogReport.Builder, Long> place = places.next();
        LogReport.Builder log = place.getKey();
        long offset = place.getValue();
        Consumer<Optional<LogEntry>> onRead = entry -> {
            entry.ifPresent(found -> log.setAppendTimeMs(found.timestampMillis()));
            loop.execute(() -> addTimes(places, then));
        };
        Optional<Replica> replica = node.replicas().replica(log.getGroupId());
        if (replica.isEmpty()) {
            onRead.accept(Optional.empty());
            return;
        }
        RaftCore core = replica.get().core();
        if (core.offsetAt(core.tailStart()).orElseThrow() <= offset && offset < core.nextOffset()) {
            onRead.accept(Optional.of(inMemory(core, offset)));
        } else {
            // The read thread also deletes segments, so the entry cannot vanish between the check and the read.
            read(
                    replica.get(),
                    store ->
                            offset < store.firstOffset() ? Optional.empty() : entry(store, store.indexOfOffset(offset)),
                    onRead);
        }
    }

    /** Finds the first entry that ends after the offset. */
    private static LogEntry inMemory(RaftCore core, long offset) {
        long low = core.tailStart();
        long high = core.lastIndex();
        while (low < high) {
            long middle = low + (high - low) / 2;
            if (core.tailEntry(middle).nextOffset() > offset) {
                high = middle;
            } else {
                low = middle + 1;
            }
        }
        return core.tailEntry(low);
    }

    /** Answers with the newest committed generations of a replica; with nothing if it cannot tell them. */
    void generations(
            Replica replica, ListGenerationsRequest request, Consumer<Optional<ListGenerationsResponse>> then) {
        TermStarts terms = replica.core().terms();
        long first = Math.max(terms.firstIndex(), replica.firstReadableIndex());
        long last = Math.min(replica.core().commitIndex(), replica.core().durableIndex());
        if (last < first && replica.core().durableIndex() >= first) {
            // After a start, only a leader can tell which entries are committed. An empty list would deny them.
            then.accept(Optional.empty());
            return;
        }
        while (request.getBeforeGeneration() != 0
                && last >= first
                && terms.termAt(last) >= request.getBeforeGeneration()) {
            last = terms.firstIndexOfTermAt(last) - 1;
        }
        new Walk(replica, terms, first, request.getLimit(), then).from(last);
    }

    /** Goes back through a log, one generation at a time. */
    private final class Walk {
        private final Replica replica;
        private final TermStarts terms;
        private final long firstIndex;
        private final int limit;
        private final Consumer<Optional<ListGenerationsResponse>> then;
        private final ArrayDeque<Generation> found = new ArrayDeque<>();

        Walk(
                Replica replica,
                TermStarts terms,
                long firstIndex,
                int limit,
                Consumer<Optional<ListGenerationsResponse>> then) {
            this.replica = replica;
            this.terms = terms;
            this.firstIndex = firstIndex;
            this.limit = limit;
            this.then = then;
        }

        void from(long last) {
            if (last < firstIndex || found.size() >= limit || isLate()) {
                end(last >= firstIndex);
                return;
            }
            long first = Math.max(firstIndex, terms.firstIndexOfTermAt(last));
            firstWithTime(
                    first,
                    last,
                    begin -> entryAt(last, finish -> {
                        long low = replica.lowWatermark();
                        found.addFirst(Generation.newBuilder()
                                .setGeneration(terms.termAt(last))
                                .setFirstOffset(Math.max(low, begin.baseOffset()))
                                .setNextOffset(Math.max(low, finish.nextOffset()))
                                .setFirstTimeMs(begin.timestampMillis())
                                .setLastTimeMs(finish.timestampMillis())
                                .build());
                        loop.execute(() -> from(first - 1));
                    }));
        }

        /** A leader's first entry is empty, and has no time. The entry after it begins at the same offset. */
        private void firstWithTime(long first, long last, Consumer<LogEntry> next) {
            entryAt(first, entry -> {
                if (entry.baseOffset() == entry.nextOffset() && first < last) {
                    entryAt(first + 1, next);
                } else {
                    next.accept(entry);
                }
            });
        }

        private void entryAt(long index, Consumer<LogEntry> next) {
            RaftCore core = replica.core();
            if (index >= core.tailStart() && index <= core.lastIndex()) {
                next.accept(core.tailEntry(index));
            } else {
                read(replica, store -> entry(store, index), read -> read.ifPresentOrElse(next, () -> end(true)));
            }
        }

        private void end(boolean more) {
            then.accept(
                    more && found.isEmpty()
                            ? Optional.empty()
                            : Optional.of(ListGenerationsResponse.newBuilder()
                                    .addAllGenerations(found)
                                    .setMore(more)
                                    .build()));
        }
    }

    private boolean isLate() {
        return loop.clock().nanoTime() - deadlineNanos >= 0;
    }

    private static Optional<LogEntry> entry(LogStore store, long index) {
        return index < store.firstIndex()
                ? Optional.empty()
                : store.read(index, index, 0).stream().findFirst();
    }

    /** The answer runs as a task of the report, so that a bug in it does not fail the replica. */
    private void read(Replica replica, Function<LogStore, Optional<LogEntry>> work, Consumer<Optional<LogEntry>> then) {
        if (!replica.isRunning() || replica.isBeingReplaced() || replica.isQuarantined()) {
            then.accept(Optional.empty());
            return;
        }
        replica.access()
                .offload(replica.context().readExecutor(), work, entry -> loop.run(() -> then.accept(entry)), fault -> {
                    loop.run(() -> then.accept(Optional.empty()));
                    replica.health().onReadFailed(fault);
                });
    }
}
