/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.read;

import io.quorate.client.LogRecord;
import io.quorate.client.ReaderConfig;
import io.quorate.client.ReaderConfig.Position;
import io.quorate.client.ReceivedRecord;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.PriorityQueue;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Finds the records that were appended last, among several partitions. It searches backwards and notes only their
 * places. Then it reads them again, so large records do not add up in memory.
 */
final class LastRecords {
    /** Bounds the memory for the places. */
    static final int MAX_COUNT = 1_000_000;

    private static final int SMALLEST_STEP = 256;

    /** After an empty step of this size, the next one might reach far into the records before the hole. */
    private static final int LARGE_HOLE = 1 << 16;

    /** The records that are held at once, in order to print them by time. */
    private static final long MAX_HELD_BYTES = 16 << 20;

    /** The memory of the objects around the bytes of a record or header, roughly. */
    private static final int OBJECT_BYTES = 100;

    private record Place(long timeMillis, int partition, long offset, long bytes) {}

    private static final Comparator<Place> BY_TIME = Comparator.comparingLong(Place::timeMillis)
            .thenComparingInt(Place::partition)
            .thenComparingLong(Place::offset);

    private final Partitions partitions;
    private final int count;
    private final Predicate<ReceivedRecord> filter;

    /** The oldest one is at the head. */
    private final PriorityQueue<Place> newest = new PriorityQueue<>(BY_TIME);

    private long scannedRecords;

    LastRecords(Partitions partitions, int count, Predicate<ReceivedRecord> filter) {
        this.partitions = partitions;
        this.count = count;
        this.filter = filter;
    }

    /** Searches the offsets from {@code first} to before {@code end}, in steps that double. */
    void search(int partition, long first, long end) {
        // After a change of leader a later record can have an earlier time. The order of offsets wins then.
        long latestMillis = Long.MAX_VALUE;
        long step = count;
        for (long to = end; to > first && count > 0; step = Math.max(SMALLEST_STEP, 2 * step)) {
            long from = Math.max(first, to - step);
            long scannedBefore = scannedRecords;
            for (Iterator<Place> found = matches(partition, from, to).descendingIterator(); found.hasNext(); ) {
                Place place = found.next();
                latestMillis = Math.min(latestMillis, place.timeMillis());
                newest.add(new Place(latestMillis, partition, place.offset(), place.bytes()));
                if (newest.size() > count) {
                    newest.remove();
                }
                if (newest.size() == count && isOldestOrOut(partition, place.offset(), latestMillis)) {
                    return;
                }
            }
            to = from;
            if (scannedRecords == scannedBefore && step >= LARGE_HOLE) {
                to = endOfRecords(partition, first, from);
                step = 0;
            }
        }
    }

    /** The offset after the last record in a range; {@code first} if it has none. */
    private long endOfRecords(int partition, long first, long end) {
        long[] low = {first};
        for (long high = end; low[0] < high; ) {
            long middle = low[0] + (high - low[0]) / 2;
            partitions.scan(
                    partition, new ReaderConfig(Position.offset(middle), OptionalLong.of(high), 1, false), record -> {
                        low[0] = record.offset() + 1;
                        return false;
                    });
            high = low[0] > middle ? high : middle;
        }
        return low[0];
    }

    private boolean isOldestOrOut(int partition, long offset, long timeMillis) {
        return BY_TIME.compare(new Place(timeMillis, partition, offset, 0), newest.element()) <= 0;
    }

    private Deque<Place> matches(int partition, long from, long to) {
        Deque<Place> found = new ArrayDeque<>();
        partitions.scan(partition, from, to, record -> {
            scannedRecords++;
            if (filter.test(record)) {
                found.add(new Place(record.appendTimeMillis(), partition, record.offset(), bytesOf(record)));
                if (found.size() > count) {
                    found.remove();
                }
            }
            return true;
        });
        return found;
    }

    private static long bytesOf(ReceivedRecord record) {
        long bytes = (long) OBJECT_BYTES
                + record.value().length
                + record.key().map(key -> key.length).orElse(0);
        for (LogRecord.Header header : record.headers()) {
            bytes += (long) OBJECT_BYTES + header.name().length() + header.value().length;
        }
        return bytes;
    }

    /**
     * Hands out the records that the searches have found, the oldest first.
     *
     * @param sink returns whether to continue
     */
    void drainTo(Predicate<ReceivedRecord> sink) {
        while (!newest.isEmpty()) {
            List<Place> part = new ArrayList<>();
            for (long bytes = 0; bytes < MAX_HELD_BYTES && !newest.isEmpty(); ) {
                bytes += newest.element().bytes();
                part.add(newest.remove());
            }
            Map<Integer, Map<Long, ReceivedRecord>> records = new HashMap<>();
            part.stream()
                    .collect(Collectors.groupingBy(Place::partition))
                    .forEach((partition, places) -> records.put(partition, fetch(partition, places)));
            for (Place place : part) {
                // A record that was lost since the search is missing, and has been reported.
                ReceivedRecord record =
                        records.getOrDefault(place.partition(), Map.of()).get(place.offset());
                if (record != null && !sink.test(record)) {
                    return;
                }
            }
        }
    }

    private Map<Long, ReceivedRecord> fetch(int partition, List<Place> places) {
        Map<Long, ReceivedRecord> records = new HashMap<>();
        partitions.scan(
                partition, places.get(0).offset(), places.get(places.size() - 1).offset() + 1, record -> {
                    if (filter.test(record)) {
                        records.put(record.offset(), record);
                    }
                    return true;
                });
        return records;
    }
}
