/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.consumer;

import io.quorate.client.consumer.ConsumedRecord;
import java.util.AbstractList;
import java.util.Arrays;
import java.util.List;
import java.util.RandomAccess;

/**
 * The list of one poll, which notes the records that the application reads from it. The application may change the list.
 * Their indexes have moved then, so a change or a later read counts for all records.
 */
final class PolledRecords extends AbstractList<ConsumedRecord> implements RandomAccess {
    private final List<ConsumedRecord> records;
    /** By the index in the poll. A flag for each record needs no lock, so a parallel stream can read the list. */
    private final boolean[] read;

    private boolean changed;

    PolledRecords(List<ConsumedRecord> records, boolean[] read) {
        this.records = records;
        this.read = read;
    }

    @Override
    public ConsumedRecord get(int index) {
        ConsumedRecord record = records.get(index);
        if (!changed) {
            read[index] = true;
        } else if (!read[0]) {
            Arrays.fill(read, true);
        }
        return record;
    }

    @Override
    public int size() {
        return records.size();
    }

    @Override
    public ConsumedRecord set(int index, ConsumedRecord record) {
        return toChange().set(index, record);
    }

    @Override
    public void add(int index, ConsumedRecord record) {
        toChange().add(index, record);
        modCount++;
    }

    @Override
    public ConsumedRecord remove(int index) {
        modCount++;
        return toChange().remove(index);
    }

    @Override
    protected void removeRange(int from, int to) {
        toChange().subList(from, to).clear();
        modCount++;
    }

    private List<ConsumedRecord> toChange() {
        if (!changed || !read[0]) {
            changed = true;
            Arrays.fill(read, true);
        }
        return records;
    }
}
