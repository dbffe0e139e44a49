/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.consumer;

import io.quorate.client.consumer.ConsumedRecord;
import java.util.List;
import java.util.OptionalLong;

/**
 * The records of one poll, which transactions cover from the first to the last. Once a transaction has covered a part, only
 * that part counts as delivered, so no commit passes the rest. Polling thread only.
 */
final class LastPoll {
    private final Cursor cursor;
    /** Apart from the records, because the application may change their list, and their values take memory. */
    private final long[] offsets;

    /** Which records the application has read from the poll's list, or has named. */
    private final boolean[] read;

    private int covered;
    /** The index from which the application had read no record when the work of the covering transaction ended. */
    private int firstUnread;

    /** @param records at least one */
    LastPoll(Cursor cursor, List<ConsumedRecord> records) {
        this.cursor = cursor;
        this.offsets = new long[records.size()];
        for (int i = 0; i < offsets.length; i++) {
            offsets[i] = records.get(i).offset();
        }
        this.read = new boolean[offsets.length];
        this.firstUnread = offsets.length;
    }

    /** Returns the list for the application. */
    List<ConsumedRecord> watch(List<ConsumedRecord> records) {
        return new PolledRecords(records, read);
    }

    Cursor cursor() {
        return cursor;
    }

    int uncovered() {
        return offsets.length - covered;
    }

    /** @throws IllegalArgumentException unless these are the first records that are not covered, in their order */
    void checkNext(List<ConsumedRecord> records) {
        Claim claim = cursor.claim();
        int at = covered;
        for (ConsumedRecord record : records) {
            if (at == offsets.length || record.groupId() != claim.groupId() || record.offset() != offsets[at]) {
                String next = at == offsets.length ? "has no further record" : "goes on at offset " + offsets[at];
                throw new IllegalArgumentException("the transaction names offset " + record.offset() + " of "
                        + record.partition() + ", but the last poll, of " + claim.partition() + ", " + next
                        + "; name each record once and in order, also those without output");
            }
            read[at++] = true;
        }
    }

    void cover(int count) {
        covered += count;
        cursor.claim().onDelivered(covered == 0 ? offsets[0] : offsets[covered - 1] + 1);
    }

    /** The work of a transaction that covers records has ended. Returns whether it covers some that are not read. */
    boolean noteUnread() {
        firstUnread = readUntil();
        return firstUnread < covered;
    }

    /**
     * The offset of the first record that was committed unread, if the application has read on since. A transaction that has
     * read no record was no step of a loop. It would get the same poll again, and repeat its output without end.
     */
    OptionalLong overtaken() {
        return firstUnread > 0 && firstUnread < covered && firstUnread < readUntil()
                ? OptionalLong.of(offsets[firstUnread])
                : OptionalLong.empty();
    }

    private int readUntil() {
        int end = read.length;
        while (end > 0 && !read[end - 1]) {
            end--;
        }
        return end;
    }

    /** The records that no transaction has covered come again, if transactions have left some. */
    void takeBackRest() {
        if (cursor.claim().deliveredOffset() <= offsets[offsets.length - 1]) {
            cursor.refetch(0);
        }
    }

    String describeUnread() {
        return describeFrom(firstUnread);
    }

    @Override
    public String toString() {
        return describeFrom(0);
    }

    private String describeFrom(int index) {
        return "offsets " + offsets[index] + " to " + offsets[offsets.length - 1] + " of "
                + cursor.claim().partition();
    }
}
