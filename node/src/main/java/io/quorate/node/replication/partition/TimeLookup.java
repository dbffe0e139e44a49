/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.partition;

import io.quorate.logstore.LogStore;
import io.quorate.logstore.StorageException;
import io.quorate.node.api.FoundOffset;
import io.quorate.node.api.Result;
import io.quorate.node.time.ClusterClock;
import java.util.OptionalLong;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/**
 * Finds the first offset that was appended at or after a given time, with the log's index of append times.
 *
 * <p>It searches only the entries that are applied at the time of the request. They are committed, so they cannot be
 * truncated during the search. Timestamps from the future come from a wrong clock and are ignored. Event loop only; the
 * read thread searches.
 */
final class TimeLookup {
    private final ClusterClock time;
    private final Executor readExecutor;
    private final PartitionReplica partition;

    TimeLookup(ClusterClock time, Executor readExecutor, PartitionReplica partition) {
        this.time = time;
        this.readExecutor = readExecutor;
        this.partition = partition;
    }

    /** @param stalenessMillis that of the entries that are applied now */
    void find(long millis, OptionalLong stalenessMillis, Consumer<Result<FoundOffset>> answer) {
        long applied = partition.replica().appliedIndex();
        long end = partition.machine().nextOffset();
        long latest = time.millis() + ClusterClock.FUTURE_MILLIS;
        partition
                .replica()
                .access()
                .offload(
                        readExecutor,
                        log -> baseOffset(log, millis, latest, applied),
                        found -> answer.accept(new Result.Ok<>(new FoundOffset(
                                Math.max(found.orElse(end), partition.lowWatermark()),
                                partition.marks().withStaleness(stalenessMillis)))),
                        fault -> onFailed(fault, answer));
    }

    /** Runs on the read thread. That thread also deletes segments, so the entry cannot vanish before it is read. */
    private static OptionalLong baseOffset(LogStore store, long millis, long latest, long applied) {
        long index = store.indexOfTimestamp(millis, latest, applied);
        return index > applied
                ? OptionalLong.empty()
                // An entry without records has the offset of the next one.
                : OptionalLong.of(store.read(index, index, 0).get(0).baseOffset());
    }

    private void onFailed(StorageException fault, Consumer<Result<FoundOffset>> answer) {
        answer.accept(new Result.Refused<>(PartitionRefusals.ofReadFault(partition.name(), fault)));
        partition.replica().health().onReadFailed(fault);
    }
}
