/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.consumer;

import io.quorate.client.QuorateException;
import io.quorate.client.consumer.Checkpoint;
import io.quorate.client.consumer.ConsumedRecord;
import io.quorate.client.consumer.TopicPartition;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Knows which records of a consumer belong to the open transaction. It keeps other commits from covering them, and takes
 * them back after an abort. Polling thread only.
 *
 * <p>A transaction that names no records commits its whole poll, also the records that the application has not read from
 * the poll's list. That is right for an application that only counts them, and wrong for a loop with a transaction for each
 * record. The two look alike until the loop's second transaction. So the first transaction only warns, and the second one
 * is refused and takes the unread records back.
 */
public final class TransactionInput {
    private static final Logger LOG = LoggerFactory.getLogger(TransactionInput.class);
    private static final String NAME_THE_RECORDS =
            "For several transactions in one poll, use transact(consumer, records, work)";

    /** The offset of the transaction's first record in each partition that has one. */
    private final Map<Cursor, Long> starts = new HashMap<>();

    private boolean open;
    /** Whether an abort has taken records back since the last poll. */
    private boolean takenBack;

    /** Whether a transaction has committed records since the last poll. */
    private boolean spent;

    /** Whether the application has named the records of the open transaction. */
    private boolean named;

    /** Whether the warning of unread records was logged. A correct application may have them in each poll. */
    private boolean hasWarned;

    /** Empty if the poll had no records, or the consumer has moved since. */
    private Optional<LastPoll> lastPoll = Optional.empty();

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

    /** The open transaction covers all records that were delivered, and those of its own polls. */
    public void coverAll() {
        lastPoll.ifPresent(poll -> cover(poll, poll.uncovered()));
    }

    /** The open transaction covers these records of the last poll, and no later ones. */
    public void cover(List<ConsumedRecord> records) {
        named = true;
        if (lastPoll.isPresent()) {
            lastPoll.get().checkNext(records);
            cover(lastPoll.get(), records.size());
        } else if (!records.isEmpty()) {
            throw new IllegalStateException("the consumer has polled, sought or gone back after an abort since it"
                    + " delivered these records; poll, and name the records of that poll");
        }
    }

    private void cover(LastPoll poll, int count) {
        if (count > 0) {
            include(poll.cursor());
        }
        poll.cover(count);
    }

    void onPoll() {
        if (named) {
            throw new IllegalStateException(
                    "a transaction that names its records cannot poll; poll before it, or name no records");
        }
        takenBack = false;
        spent = false;
    }

    /** Returns the list for the application. Call it before the cursor's claim counts the records as delivered. */
    List<ConsumedRecord> onDelivered(Cursor cursor, List<ConsumedRecord> records) {
        LastPoll poll = new LastPoll(cursor, records);
        lastPoll = Optional.of(poll);
        if (open) {
            coverAll();
        }
        return poll.watch(records);
    }

    /** The application is done with the last poll, and its claim counts the delivered records as processed. */
    void onPollFinished() {
        lastPoll.ifPresent(LastPoll::takeBackRest);
        lastPoll = Optional.empty();
    }

    /** The cursor goes on elsewhere than behind the records in the application's hands. */
    void onMoved(Cursor cursor) {
        lastPoll = lastPoll.filter(poll -> poll.cursor() != cursor);
    }

    private void include(Cursor cursor) {
        if (open && !starts.containsKey(cursor)) {
            cursor.claim().setInTransaction(true);
            starts.put(cursor, cursor.claim().uncommittedOffset());
        }
    }

    /**
     * Returns the offsets that the transaction must commit.
     *
     * @param commit commits outside of the transaction, and waits for the answer
     */
    public Map<Claim, Long> offsets(boolean hasOutput, Consumer<Checkpoint> commit) {
        if (takenBack && hasOutput) {
            throw new IllegalStateException(
                    "the consumer has gone back after an abort, and delivers those records again;"
                            + " poll before you repeat the work, or their output would be written twice");
        }
        if (hasOutput && isSecond()) {
            throw refuseSecond(commit);
        }
        lastPoll.filter(poll -> starts.containsKey(poll.cursor())).ifPresent(this::noteUnread);
        Map<Claim, Long> offsets = new HashMap<>();
        starts.keySet()
                .forEach(cursor -> offsets.put(cursor.claim(), cursor.claim().deliveredOffset()));
        offsets.values().removeIf(offset -> offset == Claim.NONE);
        return offsets;
    }

    private void noteUnread(LastPoll poll) {
        if (poll.noteUnread() && !hasWarned) {
            hasWarned = true;
            LOG.warn(
                    "a transaction commits {}, which the application has not read. To commit a part of a poll, use"
                            + " transact(consumer, records, work). This consumer warns only once",
                    poll.describeUnread());
        }
    }

    private IllegalStateException refuseSecond(Consumer<Checkpoint> commit) {
        OptionalLong overtaken = lastPoll.map(LastPoll::overtaken).orElse(OptionalLong.empty());
        if (overtaken.isEmpty()) {
            return new IllegalStateException(describeSecond());
        }
        LastPoll poll = lastPoll.orElseThrow();
        String outcome;
        try {
            takeBack(poll.cursor(), overtaken.getAsLong(), commit);
            outcome = "so these come again";
        } catch (QuorateException failure) {
            outcome = "and only this consumer is sure to deliver these again, because the group's commit could not be"
                    + " lowered (" + failure.getMessage() + ")";
        }
        String text =
                "an earlier transaction has committed all records of the last poll (" + poll + "). The application"
                        + " had not read " + poll.describeUnread() + " by then, " + outcome
                        + "; if other records lack their output, reset the group's offsets. " + NAME_THE_RECORDS;
        LOG.error("a transaction is refused: {}", text);
        return new IllegalStateException(text);
    }

    /** Lowers the group's commit at once, because the refusal may end the application. */
    private void takeBack(Cursor cursor, long offset, Consumer<Checkpoint> commit) {
        spent = false;
        takenBack = true;
        onMoved(cursor);
        cursor.goBackBelowCommit(offset);
        commit.accept(new Checkpoint(cursor.claim().partition(), cursor.claim().groupId(), offset));
    }

    /** The application may take the failure for a passing one, and wait for records that do not come again. */
    public void onFailedWithOutput() {
        if (isSecond()) {
            LOG.error("a transaction has failed, and its input does not come again: {}", describeSecond());
        }
    }

    private boolean isSecond() {
        return spent && !named && starts.isEmpty();
    }

    private String describeSecond() {
        return "an earlier transaction has committed all records of the last poll"
                + lastPoll.map(poll -> " (" + poll + ")").orElse("")
                + ", so this one could not repeat them after an abort; if some lack their output, reset the group's"
                + " offsets. " + NAME_THE_RECORDS;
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
        starts.keySet().forEach(this::onMoved);
        starts.keySet().forEach(Cursor::close);
        starts.clear();
    }

    /** Ends the transaction. Without another outcome it was aborted, and its records come again. */
    public void close() {
        takenBack |= !starts.isEmpty();
        starts.keySet().forEach(this::onMoved);
        starts.forEach(Cursor::goBackTo);
        release();
        open = false;
        named = false;
    }

    private void release() {
        starts.keySet().forEach(cursor -> cursor.claim().setInTransaction(false));
        starts.clear();
    }
}
