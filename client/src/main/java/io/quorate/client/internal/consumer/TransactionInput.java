/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.consumer;

import io.quorate.client.consumer.TopicPartition;
import java.util.Collection;
import java.util.HashMap;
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

    /** Whether a transaction has committed records since the last poll. */
    private boolean spent;

    TransactionInput() {}

    void begin(Collection<Cursor> cursors) {
        if (open) {
            throw new IllegalStateException("the consumer is part of another transaction; end that one first");
        }
        open = true;
        for (Cursor cursor : cursors) {
            if (!cursor.isClosed()
                    && cursor.claim().uncommittedOffset() < cursor.claim().deliveredOffset()) {
                include(cursor);
            }
        }
    }

    void onPoll() {
        takenBack = false;
        spent = false;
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
        if (spent && hasOutput && starts.isEmpty()) {
            throw new IllegalStateException(
                    "an earlier transaction has committed all records of the last poll, so this one could not repeat"
                            + " them after an abort; write the output of a whole poll in one transaction");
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
        spent |= !offsets.isEmpty();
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
