/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.transaction;

import io.quorate.node.api.TopicPartition;
import java.util.Optional;
import java.util.function.Consumer;

/** One membership of a {@link Copier} in its group. It gives a partition up at once, even within a transaction. */
interface Member {
    int SESSION_MILLIS = 600;
    int HEARTBEAT_MILLIS_MAX = 150;

    /** A partition that the member has owned a moment ago, and the offset at which the group stood there. */
    interface Input {
        TopicPartition partition();

        long offset();

        /** Adds the next offset to the producer's transaction. After false, that must be aborted. */
        void stage(long next, TransactionalProducer producer, Consumer<Boolean> then);

        default void onCommitted(long next) {}
    }

    /** Joins, and sends heartbeats until the membership ends. */
    void beat();

    /** Answers with one of the member's partitions; empty if none is ready. */
    void take(Consumer<Optional<Input>> then);

    /** @param leaves false if the coordinator must wait for the end of the session */
    void end(boolean leaves);

    boolean hasEnded();
}
