/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.consumer;

import static java.util.Objects.requireNonNull;

import io.quorate.client.consumer.ConsumedRecord.Origin;
import io.quorate.client.internal.checkpoint.CheckpointException;
import io.quorate.client.internal.checkpoint.Overtaking;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Gives each record its effect exactly once, however often it is delivered. Pass it to {@link Consumer#runBatches},
 * or call it with single records from the handler of {@link Consumer#run}.
 *
 * <p>The effects of a list of records and the checkpoint after them are one transaction. It succeeds only if no other
 * process has moved the checkpoint meanwhile. So a former owner that wakes up in the middle of its work doubles nothing.
 *
 * <p>A store can go back while the consumer runs, by a restore or by a failover to a lagging replica. The handler then
 * throws instead of leaving a hole. It also throws if the store is behind the commit at which a group goes on. After a
 * reset forwards, which looks the same, {@linkplain Consumer#seek seek} to the offset that the exception names.
 * Thread-safe if the store and the effect are.
 *
 * <p>It throws at a checkpoint of a deleted topic, because the topic that has the name now may be a restored one, whose records
 * are applied. The exception says how to mend the checkpoint.
 *
 * <p>After a {@linkplain Origin#afterChangedHistory changed history}, new records have offsets before the checkpoint.
 * The handler applies them if their generation is above the checkpoint's. It knows that one if the store keeps
 * {@linkplain StoredCheckpoint generations}, or if it has stored the checkpoint itself. Otherwise it throws.
 *
 * @param <T> an open transaction of the store
 */
public final class IdempotentHandler<T> implements Consumer.Handler<List<ConsumedRecord>, Exception> {
    /** Applies one record. Only changes that are made through the transaction happen exactly once. */
    @FunctionalInterface
    public interface Effect<T> {
        void apply(T transaction, ConsumedRecord record) throws Exception;
    }

    /** The store has reached {@code nextOffset} since the consumer took the partition up. */
    private record Reached(long groupId, long fencingToken, Origin origin, long nextOffset) {
        boolean precedes(ConsumedRecord record) {
            return groupId == record.groupId()
                    && fencingToken == record.fencingToken()
                    && origin.equals(record.origin());
        }
    }

    /** The last checkpoint that this handler has stored. */
    private record Applied(StoredCheckpoint checkpoint, Origin origin) {}

    private final Map<TopicPartition, Reached> reached = new ConcurrentHashMap<>();
    private final Map<TopicPartition, Applied> applied = new ConcurrentHashMap<>();
    private final CheckpointStore<T> store;
    private final Effect<T> effect;

    public IdempotentHandler(CheckpointStore<T> store, Effect<T> effect) {
        this.store = requireNonNull(store, "store");
        this.effect = requireNonNull(effect, "effect");
    }

    /**
     * @param records the result of one {@link Consumer#poll}
     * @throws IllegalStateException if the store has lost earlier records, or a parallel handler still has one. Nothing
     *         has changed then, and a {@link FailurePolicy} gives no record up for it
     */
    @Override
    public void handle(List<ConsumedRecord> records) throws Exception {
        if (records.isEmpty()) {
            return;
        }
        TopicPartition partition = records.get(0).partition();
        if (!records.stream().allMatch(record -> record.partition().equals(partition))) {
            throw new IllegalArgumentException("the records are of several partitions; pass one poll at a time");
        }
        ConsumedRecord last = records.get(records.size() - 1);
        // Read before the store, which can only be further unless it has gone back.
        long known = knownOffset(last);
        Optional<StoredCheckpoint> stored = store.loadWithGeneration(partition);
        while (!applyAfter(stored, known, records)) {
            Optional<StoredCheckpoint> newer = store.loadWithGeneration(partition);
            if (newer.equals(stored)) {
                throw new CheckpointException(
                        "the store refuses to advance " + partition + ", although its checkpoint has not changed");
            }
            stored = newer;
        }
        reached.put(partition, new Reached(last.groupId(), last.fencingToken(), last.origin(), last.offset() + 1));
    }

    /** How far the store has been for sure. */
    private long knownOffset(ConsumedRecord record) {
        Reached earlier = reached.get(record.partition());
        long loaded = record.origin().fromCheckpoint() ? record.origin().offset() : 0;
        return earlier != null && earlier.precedes(record) ? Math.max(loaded, earlier.nextOffset()) : loaded;
    }

    /** Other holes are the application's choice: it has accepted a gap, has sought, or has left records out. */
    private void checkNoHole(Optional<Checkpoint> stored, long known, ConsumedRecord next) {
        long offset = stored.map(Checkpoint::nextOffset).orElse(0L);
        // An empty store lacks nothing at the group's start.
        boolean isNew = stored.isEmpty() && next.origin().mayBeStart();
        long expected = isNew ? known : Math.max(known, next.origin().offset());
        if (offset >= Math.min(expected, next.offset())) {
            return;
        }
        // If only the group's commit is ahead, the cause may also be a reset, or records that were left out.
        String skip = offset >= known ? ". If they were skipped on purpose, seek to offset " + next.offset() : "";
        throw new CheckpointException("the store lacks the records " + offset + " to " + (next.offset() - 1) + " of "
                + next.partition()
                + ", which the consumer has passed; it may have been restored. To catch up, open a new"
                + " consumer with ConsumerConfig.withCheckpoints, or seek to offset " + offset + skip);
    }

    private boolean applyAfter(Optional<StoredCheckpoint> stored, long known, List<ConsumedRecord> records)
            throws Exception {
        Optional<StoredCheckpoint> done =
                stored.map(this::withKnownGeneration).map(checkpoint -> inClusterOf(records.get(0), checkpoint));
        done.ifPresent(checkpoint -> checkSameHistory(checkpoint, records));
        List<ConsumedRecord> fresh = records.stream()
                .filter(record -> done.isEmpty() || !done.get().covers(record))
                .toList();
        if (fresh.isEmpty()) {
            return true;
        }
        if (Overtaking.isCurrent()) {
            throw new CheckpointException(
                    "the checkpoint after record " + fresh.get(0).offset() + " of "
                            + fresh.get(0).partition()
                            + " would cover an earlier record that a parallel handler has not"
                            + " finished; pass the store to ConsumerConfig.withCheckpoints, which keeps each partition in order");
        }
        checkNoHole(done.map(StoredCheckpoint::checkpoint), known, fresh.get(0));
        ConsumedRecord last = fresh.get(fresh.size() - 1);
        boolean advanced = store.advanceWithGeneration(stored, last.checkpointWithGeneration(), transaction -> {
            for (ConsumedRecord record : fresh) {
                effect.apply(transaction, record);
            }
        });
        if (advanced) {
            applied.put(last.partition(), new Applied(last.checkpointWithGeneration(), last.origin()));
        }
        return advanced;
    }

    private StoredCheckpoint withKnownGeneration(StoredCheckpoint stored) {
        Applied own = applied.get(stored.checkpoint().partition());
        boolean isOwn = own != null && own.checkpoint().checkpoint().equals(stored.checkpoint());
        return stored.lastGeneration() == 0 && own != null && isOwn ? own.checkpoint() : stored;
    }

    /** After a switch to a linked cluster, only the offset of a checkpoint still holds. */
    private static StoredCheckpoint inClusterOf(ConsumedRecord record, StoredCheckpoint stored) {
        Checkpoint checkpoint = stored.checkpoint();
        return checkpoint.isOfLinkedCluster(record)
                ? new StoredCheckpoint(new Checkpoint(record.partition(), record.groupId(), checkpoint.nextOffset()), 0)
                : stored;
    }

    /** A record from after a break may be processed, or may only have the offset of a lost one. */
    private void checkSameHistory(StoredCheckpoint stored, List<ConsumedRecord> records) {
        List<ConsumedRecord> unsure =
                records.stream().filter(stored::isUnsureOf).toList();
        if (unsure.isEmpty()) {
            return;
        }
        ConsumedRecord first = unsure.get(0);
        long next = stored.checkpoint().nextOffset();
        boolean hasGeneration = stored.lastGeneration() != 0;
        String doubt = "the checkpoint of " + first.partition() + " is at offset " + next
                + (hasGeneration ? " and may be from a lost history" : " and has no generation")
                + ", but the records from offset " + first.offset() + " on were appended after a recovery or a restore";
        String cure = "set the stored checkpoint to offset " + first.offset();
        Applied own = applied.get(first.partition());
        // A rival has moved the checkpoint on from one that this handler has stored in the same history.
        boolean isOvertaken = !hasGeneration && own != null && own.origin().equals(first.origin());
        if (isOvertaken) {
            return;
        }
        boolean knowsOfBreak =
                unsure.stream().anyMatch(record -> record.origin().afterChangedHistory());
        if (!knowsOfBreak && hasGeneration && unsure.stream().anyMatch(stored::endsWith)) {
            throw new CheckpointException("the checkpoint of " + first.partition() + " at offset " + next
                    + " is from a history that a recovery or a restore has lost, and new records lie before it. Open a"
                    + " new consumer with ConsumerConfig.withCheckpoints, which is told where they begin");
        }
        // The group has committed in this history, which this check allows only after the checkpoint was settled.
        if (!knowsOfBreak && first.origin().offset() > 0 && !first.origin().fromCheckpoint()) {
            return;
        }
        throw new CheckpointException(
                doubt + ". If they are processed, seek to offset " + next + ". To process them, " + cure);
    }
}
