/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.transaction;

import io.quorate.client.consumer.TopicPartition;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * A transactional id, with its open transaction or else its last one.
 *
 * @param user                 the user who has taken the id last; empty without security
 * @param ending               whether the outcome is decided, and a participant may not have applied it yet
 * @param began                empty if there is no transaction
 * @param age                  the time since then, by the cluster's clock; zero if there is no transaction
 * @param participants         the partitions of an open transaction, or those for which an ending one waits. One of
 *                             {@code @groups} stands for offsets
 * @param coordinatorPartition the partition of the internal topic that stores the id
 */
public record TransactionInfo(
        String transactionalId,
        String user,
        long producerId,
        int epoch,
        Duration timeout,
        State state,
        boolean ending,
        Optional<Instant> began,
        Duration age,
        List<TopicPartition> participants,
        int coordinatorPartition) {

    /** Whether the transaction is open, or how it has ended. */
    public enum State {
        /** The id has had no transaction. */
        EMPTY,
        OPEN,
        COMMITTED,
        /** Aborted by its producer. */
        ABORTED,
        /** Aborted, because it was open for longer than its time-out. */
        TIMED_OUT,
        ABORTED_BY_OPERATOR,
        /** Aborted, because another producer has taken the id. */
        FENCED,
        /** Aborted, because a recovery or a restore may have lost some of its records. */
        ABORTED_BY_RECOVERY,
        /** A state of a later release. */
        OTHER
    }
}
