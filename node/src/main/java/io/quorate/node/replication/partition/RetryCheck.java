/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.partition;

import io.quorate.node.api.Refusal;
import io.quorate.node.api.Result;
import io.quorate.node.api.StoredBatch;
import io.quorate.raft.log.Payload;
import io.quorate.wire.CodecUnavailableException;
import io.quorate.wire.InvalidBatchException;
import io.quorate.wire.RecordBatch;
import io.quorate.wire.RecordCursor;
import java.util.ArrayDeque;
import java.util.List;
import java.util.function.Consumer;

/**
 * Compares a batch with the one that has its sequences in the log. A client may give a sequence to other records after
 * a lost answer, as KafkaJS does. To call those a duplicate would acknowledge records that are not stored.
 *
 * <p>Timestamps and encoding do not count, since some clients encode each attempt anew. A trimmed original cannot be
 * compared, so its retry is believed. Below the floor, the records that are left are compared. Event loop only; the read thread reads and decodes, one batch at a time.
 */
final class RetryCheck {
    private record Retry(Payload batch, long baseOffset, int count, Consumer<Result<Boolean>> answer) {}

    private final PartitionReplica partition;
    private final PartitionLog log;
    private final Runnable step = this::step;
    private final ArrayDeque<Retry> waiting = new ArrayDeque<>(0);
    private boolean comparing;

    RetryCheck(PartitionReplica partition) {
        this.partition = partition;
        this.log = partition.log();
    }

    /** Whether the batch is surely the one at this offset. That is the usual case, and needs no other thread. */
    boolean isOriginalAt(long baseOffset, Payload batch) {
        return log.recentlyAppended(baseOffset)
                .filter(original -> original.baseOffset() == baseOffset
                        && original.payload().equals(batch))
                .isPresent();
    }

    /** Answers whether one batch of the log has these records at this offset. */
    void compare(Payload batch, long baseOffset, int count, Consumer<Result<Boolean>> answer) {
        waiting.add(new Retry(batch, baseOffset, count, answer));
        step();
    }

    /** Drops the comparisons that have not begun. */
    void abandon() {
        log.forget(step);
        waiting.clear();
    }

    /** Goes on as far as the originals are applied. Until then they could be cut from the log while they are read. */
    void step() {
        while (!comparing
                && !waiting.isEmpty()
                && waiting.element().baseOffset() < partition.machine().nextOffset()) {
            Retry retry = waiting.element();
            if (retry.baseOffset() + retry.count() <= log.startOffset()) {
                waiting.remove().answer().accept(new Result.Ok<>(true));
            } else if (partition.replica().isBeingReplaced()) {
                waiting.remove().answer().accept(new Result.Refused<>(PartitionRefusals.catchingUp(partition.name())));
            } else if (retry.baseOffset() < log.baseFloor()
                    && partition.replica().isBehindBase()) {
                waiting.remove().answer().accept(new Result.Refused<>(PartitionRefusals.behindBase(partition.name())));
            } else if (begin(retry)) {
                waiting.remove();
            } else {
                return;
            }
        }
    }

    private boolean begin(Retry retry) {
        long kept = Math.max(retry.baseOffset(), log.startOffset());
        boolean isPacked = kept < log.baseFloor();
        comparing = log.scanAppended(kept, step, chunk -> compare(retry, chunk.batches(), isPacked), same -> {
            comparing = false;
            retry.answer().accept(same);
            step();
        });
        return comparing;
    }

    /** Runs on the read thread, where an exception would fail the replica. */
    private static Result<Boolean> compare(Retry retry, List<StoredBatch> found, boolean isPacked) {
        if (isPacked && (found.isEmpty() || found.get(0).baseOffset() >= retry.baseOffset() + retry.count())) {
            return new Result.Ok<>(true);
        }
        StoredBatch original = found.get(0);
        long skipped = retry.baseOffset() - original.baseOffset();
        if (!isPacked && (skipped < 0 || skipped + retry.count() > original.recordCount())) {
            return new Result.Ok<>(false);
        }
        try {
            return new Result.Ok<>((skipped == 0 && original.payload().equals(retry.batch()))
                    || haveSameRecords(cursorOf(retry.batch()), original.open().cursor(), retry.baseOffset()));
        } catch (InvalidBatchException malformed) {
            return new Result.Ok<>(false);
        } catch (CodecUnavailableException missing) {
            return new Result.Refused<>(Refusal.of(
                    Refusal.Reason.REPLICA_FAILED,
                    "this node cannot decompress a retry to compare it with its original: " + missing.getMessage()));
        }
    }

    private static RecordCursor cursorOf(Payload batch) throws InvalidBatchException {
        return RecordBatch.of(batch.array(), batch.arrayOffset(), batch.size()).cursor();
    }

    private static boolean haveSameRecords(RecordCursor sent, RecordCursor stored, long baseOffset)
            throws InvalidBatchException {
        boolean hasStored = stored.next();
        for (long offset = baseOffset; sent.next(); offset++) {
            while (hasStored && stored.offset() < offset) {
                hasStored = stored.next();
            }
            if (hasStored && stored.offset() == offset && !sent.hasSameContent(stored)) {
                return false;
            }
        }
        return true;
    }
}
