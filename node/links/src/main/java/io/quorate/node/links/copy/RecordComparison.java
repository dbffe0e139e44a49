/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.links.copy;

import io.quorate.logstore.StorageException;
import io.quorate.node.api.Marks;
import io.quorate.node.api.ReadConsistency;
import io.quorate.node.api.ReadSink;
import io.quorate.node.api.ReadSpec;
import io.quorate.node.api.Refusal;
import io.quorate.node.api.Refusal.Reason;
import io.quorate.node.api.Result;
import io.quorate.node.api.Slice;
import io.quorate.node.api.StoredBatch;
import io.quorate.node.cluster.service.NodeContext;
import io.quorate.node.replication.group.GroupName;
import io.quorate.wire.InvalidBatchException;
import io.quorate.wire.RecordCursor;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.Consumer;

/** Compares the first record of a batch from the source with the record at its offset in the copy. Event loop only. */
final class RecordComparison implements ReadSink {
    private final NodeContext node;
    private final GroupName name;
    private final StoredBatch theirs;
    private final List<StoredBatch> own = new ArrayList<>();
    private Consumer<Result<Boolean>> answer = result -> {};

    RecordComparison(NodeContext node, GroupName name, StoredBatch theirs) {
        this.node = node;
        this.name = name;
        this.theirs = theirs;
    }

    /** Answers false if the records differ. Compaction may have removed the copy's record, which proves nothing. */
    void start(Consumer<Result<Boolean>> then) {
        answer = then;
        long offset = theirs.baseOffset();
        ReadSpec spec = new ReadSpec(
                new ReadSpec.From.Offset(offset), OptionalLong.of(offset + 1), 0, false, ReadConsistency.LEADER);
        node.partitions().read(name, spec, this).ifOkOrElse(session -> {}, this::onRefused);
    }

    @Override
    public boolean isReady() {
        return true;
    }

    @Override
    public void onSlice(Slice slice) {
        own.addAll(slice.batches());
    }

    @Override
    public void onCaughtUp(Marks marks) {
        // The read does not follow.
    }

    @Override
    public void onEnd(Marks marks) {
        node.loop().offload(node.readers(), this::compare, answer, fault -> answer.accept(failed(fault)));
    }

    @Override
    public void onRefused(Refusal refusal) {
        answer.accept(new Result.Refused<>(refusal));
    }

    private Result<Boolean> compare() {
        try {
            RecordCursor wanted = theirs.open().cursor();
            wanted.next();
            for (StoredBatch batch : own) {
                for (RecordCursor record = batch.open().cursor(); record.next(); ) {
                    if (record.offset() == wanted.offset()) {
                        return new Result.Ok<>(
                                record.timestamp() == wanted.timestamp() && record.hasSameContent(wanted));
                    }
                }
            }
            return new Result.Ok<>(true);
        } catch (InvalidBatchException undecodable) {
            // Both sides may store a batch that nobody can open. Its bytes must then be equal.
            return new Result.Ok<>(
                    own.stream().anyMatch(batch -> batch.payload().equals(theirs.payload())));
        }
    }

    private static Result<Boolean> failed(StorageException fault) {
        return new Result.Refused<>(Refusal.of(Reason.REPLICA_FAILED, String.valueOf(fault.getMessage())));
    }
}
