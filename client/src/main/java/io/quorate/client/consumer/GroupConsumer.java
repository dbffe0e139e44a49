/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.consumer;

import io.quorate.client.QuorateException;
import java.util.Collection;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;

/**
 * A consumer that shares its topics with the other members of a group. Each partition has one owner at a time, and a
 * new owner begins at the last commit. A member delivers nothing while its session may have run out.
 *
 * <p>A commit never moves a position back, except after a {@link #seek}. So it is safe to repeat one. It fails as
 * NOT_OWNER, UNKNOWN_MEMBER or MEMBER_FENCED if the member has lost the partition. It leaves out the partitions of a
 * deleted topic, whose offsets are deleted too, and those with records in an open transaction.
 *
 * <p>Every commit waits for the {@linkplain Consumer output} of the delivered records, and fails if that does.
 *
 * <p>During {@link #runProducing}, and a run with a failure policy or parallelism, every commit ends before the first
 * unfinished record of its partition. So a commit within such a handler does not cover the handler's own record.
 *
 * <p>When a member joins or closes, only the partitions that move pause, and no record is processed twice. When the
 * coordinator changes, members read on, and commits wait. A member that was frozen or cut off goes on if its session
 * turns out to be valid. Otherwise it joins again, and the records since its last commit come again.
 *
 * <p>An application that passes the records of a poll to threads of its own needs
 * {@link ConsumerConfig.CommitMode#MANUAL}. It must commit a record only when all earlier ones of its partition are
 * finished.
 */
public interface GroupConsumer extends Consumer {
    /**
     * Commits all records that were delivered, and waits until that is durable. Within a handler this includes the
     * records that it is handling.
     *
     * @throws QuorateException if the commit is refused, or not answered within the request timeout
     */
    void commit();

    /** As {@link #commit()}, for exactly these places. See {@link ConsumedRecord#checkpoint}. */
    void commit(Collection<Checkpoint> checkpoints);

    /** As {@link #commit()}, without waiting. The future is completed on the client's thread, which must not block. */
    CompletableFuture<Void> commitAsync();

    /** As {@link #commit(Collection)}, without waiting. */
    CompletableFuture<Void> commitAsync(Collection<Checkpoint> checkpoints);

    /** The {@link ConsumedRecord#fencingToken} of a partition; empty unless this member surely owns it right now. */
    OptionalLong fencingToken(TopicPartition partition);

    /** The newest generation of the group that this member has heard of. */
    long generation();

    /** The id of this member in descriptions of the group. It changes when the member has to join anew. */
    String memberId();
}
