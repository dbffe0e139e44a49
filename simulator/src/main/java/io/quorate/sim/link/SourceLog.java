/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.link;

import io.quorate.node.api.TopicPartition;
import io.quorate.node.links.source.ModelSource;
import io.quorate.node.links.source.ModelSource.Kind;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.LongSupplier;

/** One partition of the model of Kafka, with each record that it has ever had. */
final class SourceLog {
    /** One record. A history is the time between two losses of records; they are counted from 0. */
    static final class Written {
        final ModelSource.Entry entry;
        final int history;

        /** The first history that lacks it; 0 if none does. */
        int lostIn;

        Written(ModelSource.Entry entry, int history) {
            this.entry = entry;
            this.history = history;
        }

        boolean isLost() {
            return lostIn > 0;
        }

        @Override
        public String toString() {
            return Row.of(entry) + " at offset " + entry.offset;
        }
    }

    final TopicPartition partition;
    final boolean isCompacted;
    final List<Written> written = new ArrayList<>();

    private final ModelSource source;
    private final Map<Long, List<Written>> byOffset = new TreeMap<>();
    private final LongSupplier clock;
    private int history;

    /** The history in which the topic was last created. */
    private int createdIn;

    private long changedMillis;
    private long highestStart;
    private boolean isRebuilt;

    SourceLog(ModelSource source, LongSupplier clock, TopicPartition partition, boolean isCompacted) {
        this.source = source;
        this.clock = clock;
        this.partition = partition;
        this.isCompacted = isCompacted;
    }

    ModelSource.Log log() {
        return source.log(partition.topic(), partition.partition());
    }

    long add(Kind kind, String key, String value) {
        ModelSource.Log log = log();
        log.add(kind, key, value);
        Written record = new Written(log.entries.get(log.entries.size() - 1), history);
        written.add(record);
        byOffset.computeIfAbsent(record.entry.offset, first -> new ArrayList<>())
                .add(record);
        return record.entry.offset;
    }

    /** A link tells a rebuilt source only by the last copied record, so that one must stay. */
    void trim(long offset) {
        if (!isRebuilt) {
            log().trim(offset);
            highestStart = Math.max(highestStart, offset);
        }
    }

    /** Call it before the source loses its records from this offset on. */
    void onLoss(long offset) {
        history++;
        changedMillis = clock.getAsLong();
        written.stream()
                .filter(record -> !record.isLost() && record.history >= createdIn && record.entry.offset >= offset)
                .forEach(record -> record.lostIn = history);
    }

    /** Loses records, and keeps the topic's id and the epochs. */
    void rebuild(long offset) {
        onLoss(offset);
        isRebuilt = true;
        log().cutAt(offset);
        source.lostConnections++;
    }

    /** Call it before the source deletes the topic. */
    void onDeleted() {
        onLoss(log().start);
        createdIn = history;
    }

    boolean hasChanged() {
        return history > 0;
    }

    /** When it has last lost records; 0 if it never has. */
    long changedMillis() {
        return changedMillis;
    }

    /**
     * Only a lost connection tells a leader of the copy that its source is rebuilt. That takes longer than a fetch may hang, but not in
     * this model. So the link may name a time for the old history, until it halts.
     */
    boolean isAfterRebuild(Written record) {
        return isRebuilt && record.history > 0;
    }

    boolean isRebuilt() {
        return isRebuilt;
    }

    long highestStart() {
        return highestStart;
    }

    Optional<Written> find(long offset, Row row) {
        return byOffset.getOrDefault(offset, List.of()).stream()
                .filter(record -> record.entry.kind == Kind.COMMITTED
                        && Row.of(record.entry).equals(row))
                .reduce((earlier, later) -> later);
    }

    /** Whether a copy that has got this far must have the record. An open one holds the copy back. */
    boolean mustBeCopied(Written record) {
        return record.entry.kind != Kind.ABORTED
                && !record.isLost()
                && record.entry.offset >= highestStart
                && !(isCompacted && mayBeCleaned(record));
    }

    /** The cleaner has removed a key's records for a newer one, which the source has then lost. No trace of that tells a link. */
    boolean isCleanedByLostRecord(String key) {
        // Of the records that are not lost, the last one can have been replaced only by a lost one.
        return written.stream()
                .filter(record ->
                        record.entry.kind == Kind.COMMITTED && !record.isLost() && record.entry.key.equals(key))
                .reduce((earlier, later) -> later)
                .flatMap(last -> last.entry.replacement)
                .isPresent();
    }

    private boolean mayBeCleaned(Written record) {
        return record.entry.value.isEmpty()
                || written.stream()
                        .anyMatch(later -> later.entry.offset > record.entry.offset
                                && later.entry.kind == Kind.COMMITTED
                                && later.entry.key.equals(record.entry.key));
    }
}
