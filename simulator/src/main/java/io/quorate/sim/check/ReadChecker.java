/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.check;

import static io.quorate.sim.invariant.Violation.require;

import io.quorate.node.api.Slice;
import io.quorate.node.api.StoredBatch;
import io.quorate.sim.invariant.Invariant;
import java.util.List;
import java.util.Optional;

/** Checks that one reader of a partition gets the committed batches, in order, and without gaps but those of compaction and aborts. */
public final class ReadChecker {
    private final GroupOracle oracle;
    private final String reader;

    /** Empty unless the reader is a committed one. */
    private final Optional<TransactionOracle> transactions;

    private long position;

    /** @param position the offset that the reader asked for */
    public ReadChecker(GroupOracle oracle, String reader, long position) {
        this(oracle, reader, position, false);
    }

    /** @param committed see {@link io.quorate.node.api.Freshness#committed} */
    public ReadChecker(GroupOracle oracle, String reader, long position, boolean committed) {
        this.transactions = oracle.transactions().filter(any -> committed);
        this.oracle = oracle;
        this.reader = reader;
        this.position = position;
    }

    /** The reader learns that its position was trimmed, and continues at the low-water mark. */
    public void onTrimmed(long lowWatermark) {
        require(
                lowWatermark > position && lowWatermark <= oracle.nextOffset(),
                Invariant.READS_ARE_COMMITTED_PREFIX,
                "%s of group %d was refused at offset %d with a low-water mark of %d; the committed log ends at %d",
                reader,
                oracle.groupId(),
                position,
                lowWatermark,
                oracle.nextOffset());
        // A replica that takes the start of its log for the low-water mark would hide its base.
        require(
                (oracle.table().isEmpty() && !oracle.bases().mayBeTiered()) || lowWatermark <= oracle.lowWatermark(),
                Invariant.KEPT_IS_EVERYWHERE,
                "%s of group %d is told of a low-water mark of %d, but only the offsets below %d are trimmed",
                reader,
                oracle.groupId(),
                lowWatermark,
                oracle.lowWatermark());
        position = lowWatermark;
    }

    /** The offset of the next record. */
    public long position() {
        return position;
    }

    public void onSlice(Slice slice) {
        transactions.ifPresent(outcomes -> outcomes.checkSlice(reader, slice));
        if (oracle.table().isPresent()) {
            oracle.table().get().checkSlice(reader, position, slice, transactions.isPresent());
            position = slice.nextOffset();
        } else if (transactions.isPresent()) {
            for (StoredBatch batch : slice.batches()) {
                passAborted(transactions.get(), batch.baseOffset());
                onBatches(List.of(batch));
            }
            passAborted(transactions.get(), slice.nextOffset());
        } else {
            onBatches(slice.batches());
        }
    }

    private void passAborted(TransactionOracle outcomes, long until) {
        require(
                outcomes.skipAborted(position) >= until,
                Invariant.ALL_COMMITTED_IS_READ,
                "%s of group %d did not get the record at offset %d",
                reader,
                oracle.groupId(),
                outcomes.skipAborted(position));
        position = Math.max(position, until);
    }

    void onBatches(List<StoredBatch> batches) {
        require(
                !batches.isEmpty(),
                Invariant.READS_ARE_COMMITTED_PREFIX,
                "%s was given a hole at %d",
                reader,
                position);
        for (StoredBatch batch : batches) {
            int at = oracle.recordsPosition(batch.baseOffset());
            require(
                    at >= 0 && oracle.losses().isServedAs(oracle.records().get(at), batch),
                    Invariant.READS_ARE_COMMITTED_PREFIX,
                    "%s of group %d was given %s, but the committed log has %s",
                    reader,
                    oracle.groupId(),
                    batch,
                    at >= 0 ? oracle.records().get(at) : "nothing at that offset");
            require(
                    batch.baseOffset() <= position && batch.nextOffset() > position,
                    Invariant.READS_ARE_COMMITTED_PREFIX,
                    "%s of group %d expected offset %d and was given %s",
                    reader,
                    oracle.groupId(),
                    position,
                    batch);
            position = batch.nextOffset();
        }
    }

    /** The reader is told where the log ends. */
    public void onHighWatermark(long highWatermark) {
        require(
                highWatermark <= oracle.nextOffset(),
                Invariant.READS_ARE_COMMITTED_PREFIX,
                "%s of group %d was told of a high-water mark of %d, but the committed log ends at %d",
                reader,
                oracle.groupId(),
                highWatermark,
                oracle.nextOffset());
    }

    /**
     * Checks the end of the log that a linearizable request has returned.
     *
     * @param acknowledged the end of the acknowledged records when the request was sent
     */
    public void onLinearizableEnd(long highWatermark, long acknowledged) {
        onHighWatermark(highWatermark);
        require(
                highWatermark >= acknowledged,
                Invariant.READS_SEE_ACKNOWLEDGED,
                "%s of group %d asked when everything up to offset %d was acknowledged, and was told that the log ends at %d",
                reader,
                oracle.groupId(),
                acknowledged,
                highWatermark);
    }
}
