/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.group;

import io.quorate.client.consumer.ConsumedRecord;
import io.quorate.client.consumer.GroupConsumer;
import io.quorate.client.consumer.TopicPartition;
import io.quorate.client.internal.consumer.Claim;
import io.quorate.client.internal.consumer.TransactionInput;
import io.quorate.v1.CommitInTransactionRequest;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** The part that a member of a group has in one transaction. */
public final class TransactionalOffsets {
    private final MemberConsumer consumer;
    private final GroupAssigner group;
    private Map<Claim, Long> offsets = Map.of();
    private Optional<TopicPartition> givenUp = Optional.empty();

    TransactionalOffsets(MemberConsumer consumer, GroupAssigner group) {
        this.consumer = consumer;
        this.group = group;
    }

    public static TransactionalOffsets begin(GroupConsumer consumer) {
        if (consumer instanceof MemberConsumer member) {
            return member.joinTransaction();
        }
        throw new IllegalArgumentException(consumer.getClass().getName()
                + " cannot join a transaction; pass the consumer that the client has opened");
    }

    /** @param records empty for all that the consumer has delivered */
    public void cover(Optional<List<ConsumedRecord>> records) {
        consumer.withInput(input -> records.ifPresentOrElse(input::cover, input::coverAll));
    }

    /**
     * Sends the offsets of the covered records. The future tells whether there were any.
     *
     * @param transaction the request without its commit
     */
    public CompletableFuture<Boolean> stage(CommitInTransactionRequest transaction, boolean hasOutput) {
        consumer.withInput(input -> {
            givenUp = input.givenUp();
            offsets = input.offsets(hasOutput);
        });
        return givenUp.isPresent()
                ? CompletableFuture.failedFuture(Membership.notOwner(givenUp.get()))
                : consumer.outputResult().thenCompose(_ -> group.stage(offsets, transaction));
    }

    public void onFailedWithOutput() {
        consumer.withInput(TransactionInput::onFailedWithOutput);
    }

    public void onCommitted() {
        consumer.withInput(input -> input.onCommitted(offsets));
    }

    /** Only the coordinator will know where to go on, and it says so to a new member. */
    public void onUnknownOutcome() {
        consumer.withInput(TransactionInput::onUnknownOutcome);
        group.leaveAndRejoin();
    }

    /** A transaction that has had no other outcome is aborted. */
    public void close() {
        consumer.withInput(TransactionInput::close);
    }
}
