/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.group;

import io.quorate.client.Admin.TopicInfo;
import io.quorate.client.Producer;
import io.quorate.client.consumer.Checkpoint;
import io.quorate.client.consumer.GroupConsumer;
import io.quorate.client.consumer.TopicPartition;
import io.quorate.client.internal.consumer.Claim;
import io.quorate.client.internal.consumer.ConsumerParts;
import io.quorate.client.internal.consumer.PollingConsumer;
import io.quorate.client.internal.net.ClientLoop;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.function.Function;

/** Adds commits and fencing tokens to a consumer whose partitions come from a group. */
final class MemberConsumer extends PollingConsumer implements GroupConsumer {
    private final ClientLoop loop;
    private final GroupAssigner group;

    MemberConsumer(
            ConsumerParts parts, GroupAssigner group, List<TopicInfo> topics, Function<String, Producer> producers) {
        super(parts, group, topics, producers);
        this.loop = parts.loop();
        this.group = group;
    }

    @Override
    public void commit() {
        loop.checkNotCurrent();
        awaitCommit(commitAsync());
    }

    @Override
    public void commit(Collection<Checkpoint> checkpoints) {
        loop.checkNotCurrent();
        awaitCommit(commitAsync(checkpoints));
    }

    @Override
    public CompletableFuture<Void> commitAsync() {
        checkOpen();
        Map<Claim, Long> offsets = new HashMap<>();
        claims().forEach(claim -> offsets.put(claim, claim.outsideTransaction(claim::deliveredOffset)));
        offsets.values().removeIf(offset -> offset == Claim.NONE);
        return commitAfterOutput(offsets);
    }

    private CompletableFuture<Void> commitAfterOutput(Map<Claim, Long> offsets) {
        CompletableFuture<Void> output = outputResult();
        if (output.state() == Future.State.SUCCESS) {
            return group.commit(offsets);
        }
        CompletableFuture<Void> done = loop.newFuture();
        output.thenCompose(_ -> group.commit(offsets)).whenComplete((_, error) -> {
            if (error == null) {
                done.complete(null);
            } else {
                done.completeExceptionally(error);
            }
        });
        return done;
    }

    @Override
    public CompletableFuture<Void> commitAsync(Collection<Checkpoint> checkpoints) {
        checkOpen();
        Map<Claim, Long> offsets = new HashMap<>();
        for (Checkpoint checkpoint : checkpoints) {
            Optional<Claim> claim = claimOf(checkpoint.partition())
                    .filter(owned -> checkpoint.groupId() == 0 || checkpoint.groupId() == owned.groupId());
            if (claim.isPresent()) {
                offsets.merge(claim.get(), checkpoint.nextOffset(), Math::max);
            } else if (!isOfDeletedTopic(checkpoint)) {
                return CompletableFuture.failedFuture(Membership.notOwner(checkpoint.partition()));
            }
        }
        if (isDispatching()) {
            offsets.replaceAll((claim, offset) -> Math.min(offset, claim.processedOffset()));
        }
        offsets.replaceAll((claim, offset) -> claim.outsideTransaction(() -> offset));
        offsets.values().removeIf(offset -> offset == Claim.NONE);
        return commitAfterOutput(offsets);
    }

    TransactionalOffsets joinTransaction() {
        beginTransaction();
        return new TransactionalOffsets(this, group);
    }

    @Override
    public OptionalLong fencingToken(TopicPartition partition) {
        return claimOf(partition).filter(Claim::isExclusive).stream()
                .mapToLong(Claim::token)
                .findFirst();
    }

    @Override
    public long generation() {
        return group.membership().generation();
    }

    @Override
    public String memberId() {
        return group.membership().id();
    }
}
