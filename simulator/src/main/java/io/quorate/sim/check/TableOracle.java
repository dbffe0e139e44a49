/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.check;

import static io.quorate.sim.invariant.Violation.require;

import io.quorate.node.api.LatestValue;
import io.quorate.node.api.Marks;
import io.quorate.node.api.Slice;
import io.quorate.node.api.StoredBatch;
import io.quorate.node.replication.partition.PartitionLog;
import io.quorate.raft.log.LogEntry;
import io.quorate.sim.invariant.Invariant;
import io.quorate.sim.invariant.Violation;
import io.quorate.wire.InvalidBatchException;
import io.quorate.wire.RecordCursor;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/** Every record that a compacted partition has ever committed. It tells which of them a replica may leave out. */
public final class TableOracle {
    /** @param value null in a tombstone */
    public record Written(
            long offset,
            @Nullable String key,
            @Nullable String value,
            String headers,
            long timestampMillis,
            long generation,
            long appendTimeMillis) {
        public boolean isTombstone() {
            return key != null && value == null;
        }
    }

    private final long groupId;
    private final int keys;

    /** By offset. */
    private final List<Written> records = new ArrayList<>();

    private final Map<String, NavigableSet<Long>> offsetsByKey = new TreeMap<>();

    /** By offset. These records are not in {@link #offsetsByKey}, so they replace none. */
    private final BitSet aborted = new BitSet();

    /** @param keys how many different keys the writers use */
    TableOracle(long groupId, int keys) {
        this.groupId = groupId;
        this.keys = keys;
    }

    public int keys() {
        return keys;
    }

    public static byte[] key(int number) {
        return ("key-" + number).getBytes(StandardCharsets.UTF_8);
    }

    void onCommitted(LogEntry entry) {
        for (Written record : recordsOf(PartitionLog.batchOf(entry))) {
            records.add(record);
            if (record.key() != null) {
                offsetsByKey
                        .computeIfAbsent(record.key(), key -> new TreeSet<>())
                        .add(record.offset());
            }
        }
    }

    void onAborted(LogEntry entry) {
        aborted.set((int) entry.baseOffset(), (int) entry.nextOffset());
        for (Written record : records.subList((int) entry.baseOffset(), (int) entry.nextOffset())) {
            Optional.ofNullable(record.key()).map(offsetsByKey::get).ifPresent(all -> all.remove(record.offset()));
        }
    }

    public static List<Written> recordsOf(StoredBatch batch) {
        List<Written> all = new ArrayList<>();
        if (batch.isSkip()) {
            return all;
        }
        try {
            for (RecordCursor record = batch.open().cursor(); record.next(); ) {
                all.add(new Written(
                        record.offset(),
                        record.hasKey() ? text(record.key()) : null,
                        record.hasValue() ? text(record.value()) : null,
                        record.headers().stream()
                                .map(header -> header.name() + "=" + text(header.value()))
                                .collect(Collectors.joining()),
                        record.timestamp(),
                        batch.generation(),
                        batch.appendTimeMillis()));
            }
        } catch (InvalidBatchException invalid) {
            throw new Violation(Invariant.READS_ARE_COMMITTED_PREFIX, batch + " cannot be decoded", invalid);
        }
        return all;
    }

    private static String text(byte[] bytes) {
        return new String(bytes, StandardCharsets.UTF_8);
    }

    public List<Written> records() {
        return records;
    }

    /** Whether a later record below this offset has the same key. */
    public boolean isReplacedBelow(Written record, long offset) {
        return lastBelow(record.key(), offset)
                .filter(last -> last.offset() > record.offset())
                .isPresent();
    }

    private Optional<Written> lastBelow(@Nullable String key, long offset) {
        return Optional.ofNullable(key)
                .map(offsetsByKey::get)
                .map(offsets -> offsets.lower(offset))
                .map(this::at);
    }

    private Written at(long offset) {
        return records.get(Math.toIntExact(offset));
    }

    /** The first record in this range that a replica with these marks must serve, to a committed reader or another. */
    Optional<Written> firstKept(long from, long until, Marks marks, boolean committed) {
        return LongStream.range(from, until)
                .filter(offset -> !aborted.get((int) offset) || (!committed && offset >= marks.floor()))
                .mapToObj(this::at)
                .filter(record -> !isReplacedBelow(record, marks.floor())
                        && !(record.isTombstone() && record.offset() < marks.horizon()))
                .findFirst();
    }

    /** Checks that the slice has the history from this offset on, without any record but those that may be gone. */
    void checkSlice(String reader, long from, Slice slice, boolean committed) {
        Marks marks = slice.marks();
        require(
                from < slice.nextOffset() && slice.nextOffset() <= records.size(),
                Invariant.READS_ARE_COMMITTED_PREFIX,
                "%s of group %d went from offset %d to %d, and the committed log ends at %d",
                reader,
                groupId,
                from,
                slice.nextOffset(),
                records.size());
        long position = from;
        for (StoredBatch batch : slice.batches()) {
            require(
                    batch.nextOffset() > position && (position == from || batch.baseOffset() >= position),
                    Invariant.READS_ARE_COMMITTED_PREFIX,
                    "%s of group %d expected offset %d and was given %s",
                    reader,
                    groupId,
                    position,
                    batch);
            for (Written served : recordsOf(batch)) {
                checkServed(reader, served, served.offset() >= from ? marks.sweptOffset() : 0);
                checkHole(reader, position, served.offset(), marks, committed);
                position = Math.max(position, served.offset() + 1);
            }
        }
        checkHole(reader, position, slice.nextOffset(), marks, committed);
    }

    private void checkServed(String reader, Written served, long sweptOffset) {
        require(
                served.offset() < records.size() && served.equals(at(served.offset())),
                Invariant.READS_ARE_COMMITTED_PREFIX,
                "%s of group %d was given %s, which is not in the committed log",
                reader,
                groupId,
                served);
        require(
                !isReplacedBelow(served, sweptOffset),
                Invariant.SWEPT_IS_GONE,
                "%s of group %d was given %s, although a later record has its key and all is swept up to offset %d",
                reader,
                groupId,
                served,
                sweptOffset);
    }

    private void checkHole(String reader, long from, long until, Marks marks, boolean committed) {
        firstKept(from, until, marks, committed).ifPresent(kept -> {
            throw Violation.of(
                    Invariant.ONLY_REPLACED_IS_DROPPED,
                    "%s of group %d did not get %s, with %s",
                    reader,
                    groupId,
                    kept,
                    marks);
        });
        require(
                from >= until || marks.mayHaveHoles() || (committed && aborted.nextClearBit((int) from) >= until),
                Invariant.ANSWER_PLAUSIBLE,
                "%s of group %d met a hole at offset %d, with %s",
                reader,
                groupId,
                from,
                marks);
    }

    /** The last record of each key in this range, unless that is a tombstone. */
    public SortedMap<String, Written> tableOf(long from, long until) {
        SortedMap<String, Written> table = new TreeMap<>();
        offsetsByKey.keySet().forEach(key -> valueOf(key, from, until).ifPresent(value -> table.put(key, value)));
        return table;
    }

    private Optional<Written> valueOf(String key, long from, long until) {
        return lastBelow(key, until).filter(last -> last.offset() >= from && !last.isTombstone());
    }

    /** @param leastOffset the answer must cover the records below it */
    public void checkValue(byte[] key, long leastOffset, LatestValue answer) {
        require(
                leastOffset <= answer.nextOffset() && answer.nextOffset() <= records.size(),
                Invariant.VALUE_IS_THE_LATEST,
                "a look-up in group %d must cover the offsets below %d, of %d, and has the answer %s",
                groupId,
                leastOffset,
                records.size(),
                answer);
        Optional<Written> latest = valueOf(text(key), 0, answer.nextOffset());
        boolean isRight = answer.found()
                .map(found -> latest.filter(record -> record.offset() == found.offset()
                                && text(found.value().toByteArray()).equals(record.value()))
                        .isPresent())
                .orElseGet(() -> latest.filter(
                                record -> record.offset() >= answer.marks().lowWatermark())
                        .isEmpty());
        require(
                isRight,
                Invariant.VALUE_IS_THE_LATEST,
                "the value of %s in group %d is %s, but a look-up has the answer %s",
                text(key),
                groupId,
                latest,
                answer);
    }
}
