/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.consumer;

import io.quorate.client.consumer.ConsumedRecord;
import java.util.AbstractList;
import java.util.Iterator;
import java.util.List;
import java.util.RandomAccess;

/** The records of one poll. It notices a loop over them that has not reached the last one. */
final class PolledRecords extends AbstractList<ConsumedRecord> implements RandomAccess {
    private final List<ConsumedRecord> records;
    private final Progress progress;

    /** Apart from the list, so that the consumer does not keep the records in memory. */
    static final class Progress {
        private boolean hasBegun;
        private boolean hasEnded;

        boolean isWithinLoop() {
            return hasBegun && !hasEnded;
        }
    }

    PolledRecords(List<ConsumedRecord> records, Progress progress) {
        this.records = records;
        this.progress = progress;
    }

    @Override
    public Iterator<ConsumedRecord> iterator() {
        progress.hasBegun = true;
        return super.iterator();
    }

    @Override
    public ConsumedRecord get(int index) {
        if (index == records.size() - 1) {
            progress.hasEnded = true;
        }
        return records.get(index);
    }

    @Override
    public int size() {
        return records.size();
    }

    @Override
    public ConsumedRecord set(int index, ConsumedRecord record) {
        return records.set(index, record);
    }

    @Override
    public void add(int index, ConsumedRecord record) {
        records.add(index, record);
    }

    @Override
    public ConsumedRecord remove(int index) {
        return records.remove(index);
    }
}
