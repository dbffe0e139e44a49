/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.partition;

import io.quorate.logstore.LogStore;
import io.quorate.node.api.Breaks;
import io.quorate.node.api.Result;
import io.quorate.node.replication.replica.Replica;
import io.quorate.raft.log.EntryType;
import io.quorate.raft.log.LogEntry;
import io.quorate.raft.log.TermStarts;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/** Finds the {@linkplain Breaks breaks} in the applied log of a partition that this node leads. Event loop only. */
public final class BreakSearch {
    /**
     * The first record that is kept stands in for a trimmed break, which may lie far before it. A consumer may have
     * committed that record at once, and its coordinator's clock may be behind by this much.
     */
    private static final long SKEW_MILLIS = 5_000;

    /** @param generation 0 for the start of a log whose break is trimmed */
    private record Start(long index, long generation) {}

    private BreakSearch() {}

    /** No majority confirms the leader, so an idle partition stays idle. The answer has the leader's generation. */
    public static void run(PartitionReplica partition, Consumer<Result<Breaks.Found>> answer) {
        partition
                .whyNotLeading()
                .ifPresentOrElse(why -> answer.accept(new Result.Refused<>(why)), () -> search(partition, answer));
    }

    private static void search(PartitionReplica partition, Consumer<Result<Breaks.Found>> answer) {
        Replica replica = partition.replica();
        List<Start> starts = startsIn(partition);
        long applied = replica.appliedIndex();
        long end = partition.machine().nextOffset();
        long nowMillis = replica.context().time().millis();
        long generation = replica.core().term();
        replica.access()
                .offload(
                        replica.context().readExecutor(),
                        log -> starts.stream()
                                .map(start -> place(log, start, applied)
                                        .orElse(new Breaks.Place(start.generation(), end, nowMillis)))
                                .toList(),
                        breaks -> answer.accept(new Result.Ok<>(
                                new Breaks.Found(partition.name().groupId(), generation, breaks))),
                        fault -> {
                            answer.accept(new Result.Refused<>(PartitionRefusals.ofReadFault(partition.name(), fault)));
                            replica.health().onReadFailed(fault);
                        });
    }

    private static List<Start> startsIn(PartitionReplica partition) {
        TermStarts terms = partition.replica().core().terms();
        long trimmed = Math.max(terms.before().index(), partition.keepFromIndex() - 1);
        List<Start> starts = new ArrayList<>();
        for (long index = partition.replica().appliedIndex(); index > trimmed; ) {
            long term = terms.termAt(index);
            index = Math.max(trimmed, terms.firstIndexOfTermAt(index) - 1);
            if (Breaks.lieBetween(terms.termAt(index), term)) {
                starts.add(new Start(index + 1, term));
            }
        }
        if (Breaks.lieBetween(0, terms.termAt(trimmed))) {
            starts.add(new Start(trimmed + 1, 0));
        }
        return starts;
    }

    /** Empty if no record follows. Runs on the read thread. Only the entries of elections and trims come before one. */
    private static Optional<Breaks.Place> place(LogStore log, Start start, long applied) {
        long skewMillis = start.generation() == 0 ? SKEW_MILLIS : 0;
        for (long index = start.index(); index <= applied; index++) {
            LogEntry entry = log.read(index, index, 0).get(0);
            if (entry.type() == EntryType.RECORDS) {
                return Optional.of(
                        new Breaks.Place(start.generation(), entry.baseOffset(), entry.timestampMillis() - skewMillis));
            }
        }
        return Optional.empty();
    }
}
