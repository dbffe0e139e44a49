/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.partition;

import io.quorate.node.api.FoundOffset;
import io.quorate.node.api.Marks;
import io.quorate.node.api.ReadConsistency;
import io.quorate.node.api.ReadSession;
import io.quorate.node.api.ReadSink;
import io.quorate.node.api.ReadSpec;
import io.quorate.node.api.RecordSearch;
import io.quorate.node.api.Refusal;
import io.quorate.node.api.Result;
import io.quorate.node.replication.disk.DiskWatch;
import io.quorate.node.replication.disk.ReadTurns;
import io.quorate.node.replication.group.GroupName;
import io.quorate.node.replication.group.LeaderLocator;
import io.quorate.node.replication.replica.ReadBarrier;
import io.quorate.node.replication.replica.Replica;
import io.quorate.node.seam.GuardedLoop;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Starts the reads of a partition once this replica can serve their consistency. It then wakes each {@link LogReader}
 * when there are new entries, and refuses it when the replica cannot serve it any more. Event loop only.
 */
final class PartitionReads {
    private final GuardedLoop loop;
    private final Executor readExecutor;
    private final ReadTurns readTurns;
    private final DiskWatch disk;
    private final LeaderLocator leaders;
    private final TimeLookup lookup;
    private final PartitionReplica partition;
    private final GroupName name;
    private final Replica replica;
    private final Set<LogReader> readers = new LinkedHashSet<>();

    private List<LogReader> waitingReaders = new ArrayList<>();

    /** Null until the first search. A repair may change the records, so it is dropped with the readers then. */
    private @Nullable RecordLookup records;

    PartitionReads(
            GuardedLoop loop,
            Executor readExecutor,
            ReadTurns readTurns,
            DiskWatch disk,
            LeaderLocator leaders,
            TimeLookup lookup,
            PartitionReplica partition) {
        this.loop = loop;
        this.readExecutor = readExecutor;
        this.readTurns = readTurns;
        this.disk = disk;
        this.leaders = leaders;
        this.lookup = lookup;
        this.partition = partition;
        this.name = partition.name();
        this.replica = partition.replica();
    }

    void tail(ReadConsistency consistency, Consumer<Result<Marks>> answer) {
        begin(
                consistency,
                () -> answer.accept(new Result.Ok<>(partition.marks())),
                refusal -> answer.accept(new Result.Refused<>(refusal)));
    }

    void findOffset(long appendTimeMillis, ReadConsistency consistency, Consumer<Result<FoundOffset>> answer) {
        begin(
                consistency,
                () -> lookup.find(appendTimeMillis, answer),
                refusal -> answer.accept(new Result.Refused<>(refusal)));
    }

    void findRecord(RecordSearch search, Consumer<Result<Optional<RecordSearch.Match>>> answer) {
        begin(
                ReadConsistency.LEADER,
                () -> {
                    if (records == null) {
                        records = new RecordLookup(readExecutor, readTurns, partition);
                    }
                    records.find(search, answer);
                },
                refusal -> answer.accept(new Result.Refused<>(refusal)));
    }

    /** Runs {@code read} once this replica can serve the consistency, or gives {@code otherwise} the refusal. */
    private void begin(ReadConsistency consistency, Runnable read, Consumer<Refusal> otherwise) {
        Optional<Refusal> refusal = whyNotReadable(consistency);
        if (refusal.isPresent()) {
            otherwise.accept(refusal.get());
        } else if (consistency.isLinearizable()) {
            whenLinearizable(consistency, read, otherwise);
        } else {
            read.run();
        }
    }

    /**
     * Starts a read. A linearizable read first waits until this replica has applied all entries that were acknowledged
     * before it. It needs no further check after that: every delivered entry is committed, and only the high-water mark
     * can be out of date. A read that needs the leader ends with the leadership.
     */
    Result<ReadSession> read(ReadSpec spec, ReadSink sink) {
        ReadConsistency consistency = spec.consistency();
        Optional<Refusal> refusal = whyNotReadable(consistency);
        LogReader reader = new LogReader(loop, readExecutor, readTurns, disk, partition, this, spec, sink);
        if (refusal.isEmpty() && !consistency.isLinearizable()) {
            refusal = reader.begin();
        }
        if (refusal.isPresent()) {
            return new Result.Refused<>(refusal.get());
        }
        readers.add(reader);
        if (consistency.isLinearizable()) {
            whenLinearizable(
                    consistency,
                    () -> reader.begin().ifPresentOrElse(reader::refuse, () -> loop.execute(reader::resume)),
                    reader::refuse);
        } else {
            loop.execute(reader::resume);
        }
        return new Result.Ok<>(reader);
    }

    /** Only if {@link #whyNotReadable} is empty. */
    private void whenLinearizable(ReadConsistency consistency, Runnable read, Consumer<Refusal> otherwise) {
        replica.awaitLinearizable(new ReadBarrier.Reader() {
            @Override
            public void onSafe() {
                whyUnfit().ifPresentOrElse(otherwise, read);
            }

            @Override
            public void onUnsafe() {
                otherwise.accept(
                        consistency.needsLeader()
                                ? partition.whyNotLeading().orElseGet(() -> PartitionRefusals.readOvertaken(name))
                                : whyNoReadIndex());
            }
        });
    }

    private Refusal whyNoReadIndex() {
        return whyUnfit()
                .or(() -> leaders.noQuorum(name, replica.core().membership()))
                .orElseGet(() -> PartitionRefusals.noReadIndex(name));
    }

    private Optional<Refusal> whyNotReadable(ReadConsistency consistency) {
        return consistency.needsLeader() ? partition.whyNotLeading() : whyUnfit();
    }

    /** Empty if the log on this node can be read, even if it lags. */
    private Optional<Refusal> whyUnfit() {
        if (replica.isQuarantined()) {
            return Optional.of(PartitionRefusals.corruptReplica(name, replica.failure()));
        }
        if (replica.isRunning() && replica.isBeingReplaced()) {
            return Optional.of(PartitionRefusals.catchingUp(name));
        }
        return replica.isRunning() ? Optional.empty() : Optional.of(partition.notLeading());
    }

    /** Wakes the reader when more entries have been applied. */
    void awaitMore(LogReader reader) {
        waitingReaders.add(reader);
    }

    void forget(LogReader reader) {
        readers.remove(reader);
        // Without writers, the next entry that would clear this list may never come.
        waitingReaders.remove(reader);
    }

    /** Wakes the readers that have caught up. */
    void onApplied() {
        List<LogReader> woken = waitingReaders;
        if (!woken.isEmpty()) {
            waitingReaders = new ArrayList<>(woken.size());
            for (LogReader reader : woken) {
                reader.wake();
            }
        }
    }

    /** Wakes all readers, which have paused while a snapshot replaced the log. */
    void onRestored() {
        waitingReaders.clear();
        for (LogReader reader : List.copyOf(readers)) {
            loop.execute(reader::wake);
        }
    }

    void refuseAll(Refusal refusal) {
        List.copyOf(readers).forEach(reader -> reader.refuse(refusal));
        refuseSearches(refusal);
        records = null;
    }

    /** Refuses the reads that only the leader may serve. */
    void refuseLeaderReads(Refusal refusal) {
        for (LogReader reader : List.copyOf(readers)) {
            if (reader.needsLeader()) {
                reader.refuse(refusal);
            }
        }
        refuseSearches(refusal);
    }

    private void refuseSearches(Refusal refusal) {
        if (records != null) {
            records.refuseAll(refusal);
        }
    }
}
