/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.link;

import io.quorate.node.api.Freshness;
import io.quorate.node.api.Marks;
import io.quorate.node.api.ReadConsistency;
import io.quorate.node.api.ReadSink;
import io.quorate.node.api.ReadSpec;
import io.quorate.node.api.Refusal;
import io.quorate.node.api.Result;
import io.quorate.node.api.Slice;
import io.quorate.node.api.StoredBatch;
import io.quorate.node.api.TopicPartition;
import io.quorate.sim.invariant.Invariant;
import io.quorate.sim.invariant.Violation;
import io.quorate.wire.InvalidBatchException;
import io.quorate.wire.RecordCursor;
import java.util.NavigableMap;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * The committed records of a partition, as one read has found them.
 *
 * @param marks those at the end of the read
 * @param rows by offset
 */
record ReadLog(Marks marks, NavigableMap<Long, Row> rows) {
    static Region.Request<ReadLog> of(TopicPartition partition, ReadConsistency consistency) {
        ReadSpec all = new ReadSpec(
                new ReadSpec.From.Earliest(),
                OptionalLong.empty(),
                0,
                false,
                Freshness.of(consistency).withCommitted(true));
        return (node, answer) ->
                node.read(partition, all, new Sink(partition, answer)).orRefuse(answer, session -> {});
    }

    static Region.Request<ReadLog> of(TopicPartition partition) {
        return of(partition, ReadConsistency.LEADER);
    }

    /** Whether an offset between two records has none. */
    boolean hasHoles() {
        return !rows.isEmpty() && rows.lastKey() - rows.firstKey() >= rows.size();
    }

    private static final class Sink implements ReadSink {
        private final TopicPartition partition;
        private final Consumer<Result<ReadLog>> answer;
        private final NavigableMap<Long, Row> rows = new TreeMap<>();

        Sink(TopicPartition partition, Consumer<Result<ReadLog>> answer) {
            this.partition = partition;
            this.answer = answer;
        }

        @Override
        public boolean isReady() {
            return true;
        }

        @Override
        public void onSlice(Slice slice) {
            for (StoredBatch batch : slice.batches()) {
                Violation.require(
                        !batch.isSkip(), Invariant.COPY_EQUALS_SOURCE, "a reader of %s gets a skip", partition);
                try {
                    for (RecordCursor record = batch.open().cursor(); record.next(); ) {
                        rows.put(record.offset(), Row.of(record));
                    }
                } catch (InvalidBatchException invalid) {
                    throw new Violation(Invariant.COPY_EQUALS_SOURCE, batch + " cannot be decoded", invalid);
                }
            }
        }

        @Override
        public void onCaughtUp(Marks marks) {
            // The read does not follow.
        }

        @Override
        public void onEnd(Marks marks) {
            // The first batch may begin before the start of the log.
            rows.headMap(marks.lowWatermark()).clear();
            answer.accept(new Result.Ok<>(new ReadLog(marks, rows)));
        }

        @Override
        public void onRefused(Refusal refusal) {
            answer.accept(new Result.Refused<>(refusal));
        }
    }
}
