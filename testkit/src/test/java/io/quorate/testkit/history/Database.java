/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.testkit.history;

import io.quorate.client.consumer.Checkpoint;
import io.quorate.client.consumer.CheckpointStore;
import io.quorate.client.consumer.ConsumedRecord;
import io.quorate.client.consumer.Consumer.Handler;
import io.quorate.client.consumer.TopicPartition;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** A store in memory whose transaction is the list of the records that it applies. Thread-safe. */
final class Database implements CheckpointStore<List<ConsumedRecord>> {
    private final Ledger ledger;
    private final Map<TopicPartition, Checkpoint> checkpoints = new HashMap<>();

    Database(Ledger ledger) {
        this.ledger = ledger;
    }

    @Override
    public synchronized Optional<Checkpoint> load(TopicPartition partition) {
        return Optional.ofNullable(checkpoints.get(partition));
    }

    synchronized List<Checkpoint> all() {
        return List.copyOf(checkpoints.values());
    }

    @Override
    public boolean advance(
            Optional<Checkpoint> expected, Checkpoint next, Handler<List<ConsumedRecord>, Exception> effect)
            throws Exception {
        List<ConsumedRecord> transaction = new ArrayList<>();
        effect.handle(transaction);
        synchronized (this) {
            if (!load(next.partition()).equals(expected)) {
                return false;
            }
            transaction.forEach(ledger::onAppliedOnce);
            checkpoints.put(next.partition(), next);
            return true;
        }
    }
}
