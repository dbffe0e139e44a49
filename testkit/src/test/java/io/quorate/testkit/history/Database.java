/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.testkit.history;

import io.quorate.client.consumer.Checkpoint;
import io.quorate.client.consumer.CheckpointStore;
import io.quorate.client.consumer.ConsumedRecord;
import io.quorate.client.consumer.Consumer.Handler;
import io.quorate.client.consumer.Gap;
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
    /** The group ids of the partitions that were created last. */
    private final Map<TopicPartition, Long> groupIds = new HashMap<>();

    Database(Ledger ledger) {
        this.ledger = ledger;
    }

    @Override
    public synchronized Optional<Checkpoint> load(TopicPartition partition) {
        return Optional.ofNullable(checkpoints.get(partition));
    }

    synchronized void onCreated(TopicPartition partition, long groupId) {
        groupIds.put(partition, groupId);
    }

    /** No topic is restored here, so the checkpoint of a deleted topic goes to the start of the new one. */
    synchronized void onGap(Gap gap) {
        long groupId = groupIds.getOrDefault(gap.partition(), 0L);
        if (gap instanceof Gap.Recreated) {
            checkpoints.computeIfPresent(
                    gap.partition(),
                    (partition, stored) -> stored.groupId() < groupId ? new Checkpoint(partition, groupId, 0) : stored);
        }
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
