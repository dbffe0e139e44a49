/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.consumer;

import java.util.Optional;

/**
 * Stores checkpoints in the same transactions as the effects of records. {@link JdbcCheckpointStore} is the one for SQL
 * databases.
 *
 * @param <T> an open transaction
 */
public interface CheckpointStore<T> extends CheckpointSource {
    /**
     * Replaces the checkpoint and runs the effect in one transaction: both last, or neither does.
     *
     * @param expected the checkpoint that must still be stored; empty: there must be none
     * @return false if another checkpoint is stored. Nothing has changed then
     */
    boolean advance(Optional<Checkpoint> expected, Checkpoint next, Consumer.Handler<T, Exception> effect)
            throws Exception;

    /**
     * As {@link #advance}, and also compares and stores the generation; {@link IdempotentHandler} calls this one. Override
     * it together with {@link #loadWithGeneration}.
     */
    default boolean advanceWithGeneration(
            Optional<StoredCheckpoint> expected, StoredCheckpoint next, Consumer.Handler<T, Exception> effect)
            throws Exception {
        return advance(expected.map(StoredCheckpoint::checkpoint), next.checkpoint(), effect);
    }
}
