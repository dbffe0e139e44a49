/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli;

import io.quorate.client.consumer.Checkpoint;
import io.quorate.client.consumer.CheckpointStore;
import io.quorate.client.consumer.Consumer;
import io.quorate.client.consumer.StoredCheckpoint;
import io.quorate.client.consumer.TopicPartition;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** The database of an application that reads one partition on one thread. */
final class Ledger implements CheckpointStore<List<String>> {

    final List<String> values = new ArrayList<>();
    private Optional<StoredCheckpoint> stored = Optional.empty();

    @Override
    public Optional<Checkpoint> load(TopicPartition partition) {
        return stored.map(StoredCheckpoint::checkpoint);
    }

    @Override
    public Optional<StoredCheckpoint> loadWithGeneration(TopicPartition partition) {
        return stored;
    }

    @Override
    public boolean advance(
            Optional<Checkpoint> expected, Checkpoint next, Consumer.Handler<List<String>, Exception> effect) {
        throw new UnsupportedOperationException("this store keeps generations");
    }

    @Override
    public boolean advanceWithGeneration(
            Optional<StoredCheckpoint> expected,
            StoredCheckpoint next,
            Consumer.Handler<List<String>, Exception> effect)
            throws Exception {
        if (!expected.equals(stored)) {
            return false;
        }
        effect.handle(values);
        stored = Optional.of(next);
        return true;
    }
}
