/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.consumer;

import io.quorate.client.consumer.ConsumedRecord;
import io.quorate.client.consumer.TopicPartition;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Knows which records of a consumer belong to the open transaction. It keeps other commits from covering them, and takes
 * them back after an abort. Polling thread only.
 */
public final class TransactionInput {
    /** The offset of the transaction's first record in each partition that has one. */
    private final Map<Cursor, Long> starts = new HashMap<>();

    private boolean open;
    /** Whether an abort has taken records back since the last poll. */
    private boolean takenBack;

    /** The records that a transaction has committed since the last poll. */
    private List<Range> spent = List.of();

    private PolledRecords.Progress lastPoll = new PolledRecords.Progress();
    private boolean beganWithinLoop;

    private record Range(TopicPartition partition, long first, long next) {
        @Override
        public String toString() {
            return "offsets " + first + " to " + (next - 1) + " of " + partition;
        }
    }

    TransactionInput() {}

    void begin(Collection<Cursor> cursors) {
        if (open) {
            throw new IllegalStateException("the consumer is part of another transaction; end that one first");
        }
        open = true;
        beganWithinLoop = lastPoll.isWithinLoop();
        for (Cursor cursor : cursors) {
            if (!cursor.isClosed()
                    && cursor.claim().uncommittedOffset() < cursor.claim().deliveredOffset()) {
                include(cursor);
            }
        }
    }

    void onPoll() {
        takenBack = false;
        spent = List.of();
        lastPoll = new PolledRecords.Progress();
        beganWithinLoop = false;
    }

    /** Returns the list that the application gets for the records of this poll. */
    List<ConsumedRecord> watch(List<ConsumedRecord> records) {
        return new PolledRecords(records, lastPoll);
    }

    /** Call it before the cursor's claim counts further records as delivered. */
    void include(Cursor cursor) {
        if (open && !starts.containsKey(cursor)) {
            cursor.claim().setInTransaction(true);
            starts.put(cursor, cursor.claim().uncommittedOffset());
        }
    }

    /** Returns the offsets that the transaction must commit. */
    public Map<Claim, Long> offsets(boolean hasOutput) {
        if (takenBack && hasOutput) {
            throw new IllegalStateException(
                    "the consumer has gone back after an abort, and delivers those records again;"
                            + " poll before you repeat the work, or their output would be written twice");
        }
        if (!spent.isEmpty() && hasOutput && starts.isEmpty()) {
            throw new IllegalStateException(
                    "an earlier transaction has committed all records of the last poll, so this one could not repeat"
                            + " them after an abort; write the output of a whole poll in one transaction. It has committed "
                            + spent + ": if some of these lack their output, reset the group's offsets");
        }
        if (beganWithinLoop && lastPoll.isWithinLoop() && !starts.isEmpty()) {
            throw new IllegalStateException(
                    "the transaction would commit all records of the last poll, but the loop over them has not ended;"
                            + " put that loop inside the transaction, or use run, which delivers one record at a time");
        }
        Map<Claim, Long> offsets = new HashMap<>();
        starts.keySet()
                .forEach(cursor -> offsets.put(cursor.claim(), cursor.claim().deliveredOffset()));
        offsets.values().removeIf(offset -> offset == Claim.NONE);
        return offsets;
    }

    /** A partition of the transaction that the consumer has given up. Its next owner repeats the records. */
    public Optional<TopicPartition> givenUp() {
        return starts.keySet().stream()
                .filter(cursor -> cursor.isClosed() && !cursor.claim().isDeleted())
                .map(cursor -> cursor.claim().partition())
                .findAny();
    }

    public void onCommitted(Map<Claim, Long> offsets) {
        if (!offsets.isEmpty()) {
            spent = starts.entrySet().stream()
                    .map(start -> new Range(
                            start.getKey().claim().partition(),
                            start.getValue(),
                            start.getKey().claim().deliveredOffset()))
                    .toList();
        }
        offsets.forEach((claim, offset) -> {
            claim.onProcessed();
            claim.raiseFloor(offset);
            claim.onCommitted(offset, claim.generations().before(offset));
        });
        release();
    }

    /** The claims stay out of all commits for good, so the consumer must give them up. */
    public void onUnknownOutcome() {
        takenBack |= !starts.isEmpty();
        starts.keySet().forEach(Cursor::close);
        starts.clear();
    }

    /** Ends the transaction. Without another outcome it was aborted, and its records come again. */
    public void close() {
        takenBack |= !starts.isEmpty();
        starts.forEach(Cursor::goBackTo);
        release();
        open = false;
    }

    private void release() {
        starts.keySet().forEach(cursor -> cursor.claim().setInTransaction(false));
        starts.clear();
    }
}
