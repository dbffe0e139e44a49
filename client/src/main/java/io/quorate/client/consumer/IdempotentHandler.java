/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.consumer;

import static java.util.Objects.requireNonNull;

import java.util.List;
import java.util.Optional;

/**
 * Gives each record its effect exactly once, however often it is delivered. Pass it to {@link Consumer#runBatches}.
 *
 * <p>The effects of a list of records and the checkpoint after them are one transaction. It succeeds only if no other
 * process has moved the checkpoint meanwhile. So a former owner that wakes up in the middle of its work doubles nothing.
 *
 * @param <T> an open transaction of the store
 */
public final class IdempotentHandler<T> implements Consumer.Handler<List<ConsumedRecord>, Exception> {
    /** Applies one record. Only changes that are made through the transaction happen exactly once. */
    @FunctionalInterface
    public interface Effect<T> {
        void apply(T transaction, ConsumedRecord record) throws Exception;
    }

    private final CheckpointStore<T> store;
    private final Effect<T> effect;

    public IdempotentHandler(CheckpointStore<T> store, Effect<T> effect) {
        this.store = requireNonNull(store, "store");
        this.effect = requireNonNull(effect, "effect");
    }

    /** @param records the result of one {@link Consumer#poll} */
    @Override
    public void handle(List<ConsumedRecord> records) throws Exception {
        if (records.isEmpty()) {
            return;
        }
        TopicPartition partition = records.get(0).partition();
        if (!records.stream().allMatch(record -> record.partition().equals(partition))) {
            throw new IllegalArgumentException("the records are of several partitions; pass one poll at a time");
        }
        Optional<Checkpoint> stored = store.load(partition);
        while (!applyAfter(stored, records)) {
            Optional<Checkpoint> newer = store.load(partition);
            if (newer.equals(stored)) {
                throw new IllegalStateException(
                        "the store refuses to advance " + partition + ", although its checkpoint has not changed");
            }
            stored = newer;
        }
    }

    private boolean applyAfter(Optional<Checkpoint> stored, List<ConsumedRecord> records) throws Exception {
        List<ConsumedRecord> fresh = records.stream()
                .filter(record -> stored.isEmpty() || !stored.get().covers(record))
                .toList();
        if (fresh.isEmpty()) {
            return true;
        }
        return store.advance(stored, fresh.get(fresh.size() - 1).checkpoint(), transaction -> {
            for (ConsumedRecord record : fresh) {
                effect.apply(transaction, record);
            }
        });
    }
}
