/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.group;

import io.quorate.client.Admin.TopicInfo;
import io.quorate.client.consumer.ConsumerConfig;
import io.quorate.client.internal.consumer.Assigner;
import io.quorate.client.internal.consumer.Claim;
import io.quorate.client.internal.consumer.ConsumerParts;
import io.quorate.client.internal.group.Membership.Farewell;
import io.quorate.client.internal.net.Durations;
import io.quorate.v1.CommitInTransactionRequest;
import io.quorate.v1.MemberHello;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gets the partitions of a consumer from its group, through one {@link Membership} after another. It commits at
 * intervals, and leaves the group while the application hangs.
 */
final class GroupAssigner implements Assigner {
    private static final Logger LOG = LoggerFactory.getLogger(GroupAssigner.class);
    // The range that the coordinator accepts.
    private static final long MIN_RELEASE_MILLIS = 1_000;
    private static final long MAX_RELEASE_MILLIS = 3_600_000;

    private final ConsumerParts parts;
    private final ConsumerConfig config;
    private final Coordinators coordinators;
    private final List<TopicInfo> topics;
    private final GroupStarts starts;
    private final MemberHello hello;
    private final AtomicBoolean rejoining = new AtomicBoolean();
    private volatile Membership membership;
    // Loop only.
    private Optional<Future<?>> commitTimer = Optional.empty();
    private Optional<Future<?>> hangTimer = Optional.empty();
    private boolean closed;

    GroupAssigner(ConsumerParts parts, Coordinators coordinators, String group, List<TopicInfo> topics) {
        this.parts = parts;
        this.config = parts.config();
        this.coordinators = coordinators;
        this.topics = topics;
        this.starts = new GroupStarts(parts, coordinators, group);
        long sessionMillis = Durations.millis(config.sessionTimeout());
        // Longer than the processing timeout, so that the member can commit before it is removed.
        long releaseMillis = Durations.millis(config.processingTimeout()) + sessionMillis;
        this.hello = MemberHello.newBuilder()
                .setGroup(group)
                .addAllTopics(topics.stream().map(TopicInfo::name).toList())
                .setInstanceId(config.instanceId().orElse(""))
                .setSessionTimeoutMs((int) Math.min(Integer.MAX_VALUE, sessionMillis))
                .setReleaseTimeoutMs((int) Math.max(MIN_RELEASE_MILLIS, Math.min(MAX_RELEASE_MILLIS, releaseMillis)))
                .setClient("quorate-java, process " + ProcessHandle.current().pid())
                .build();
        this.membership = newMembership(List.of());
    }

    private Membership newMembership(List<String> formerIds) {
        return new Membership(
                parts,
                coordinators,
                starts,
                hello.toBuilder()
                        .setMemberId(UUID.randomUUID().toString())
                        .addAllFormerMemberIds(formerIds)
                        .build());
    }

    Membership membership() {
        return membership;
    }

    @Override
    public Optional<String> group() {
        return Optional.of(hello.getGroup());
    }

    @Override
    public CompletableFuture<Void> start() {
        starts.lookUp(topics);
        return onLoop(() -> membership.join().thenRun(() -> {
            if (!closed) {
                commitRegularly();
                checkForHangIn(Durations.nanos(config.processingTimeout()));
            }
        }));
    }

    private void commitRegularly() {
        commitTimer = Optional.of(parts.tasks().schedule(Durations.nanos(config.commitInterval()), () -> {
            commitRegularly();
            membership.commitDue();
        }));
    }

    private void checkForHangIn(long nanos) {
        hangTimer = Optional.of(parts.tasks().schedule(nanos, this::checkForHang));
    }

    private void checkForHang() {
        long limit = Durations.nanos(config.processingTimeout());
        long left = limit - parts.inbox().busyNanos(parts.loop().nanoTime());
        checkForHangIn(left > 0 ? left : limit);
        if (left <= 0 && !membership.isOver()) {
            LOG.warn(
                    "member {} leaves group '{}': the application has not asked for records for {} ms. If it does not"
                            + " hang, raise processingTimeout or lower maxPollRecords",
                    membership.id(),
                    hello.getGroup(),
                    Durations.millis(config.processingTimeout()));
            membership.end(Farewell.LEAVE);
        }
    }

    @Override
    public boolean onPoll() {
        Membership present = membership;
        if (present.isOver() && !rejoining.getAndSet(true)) {
            parts.onLoop(
                    () -> present.end(Farewell.LEAVE).whenComplete((nothing, error) -> parts.onLoop(this::rejoin)));
        }
        return present.isLeased();
    }

    private void rejoin() {
        if (!closed && membership.isOver()) {
            membership = newMembership(membership.idsInUse());
            membership.join();
        }
        rejoining.set(false);
    }

    @Override
    public void onPinned(Claim claim, long offset) {
        starts.note(claim.groupId(), offset);
        commit(Map.of(claim, offset));
    }

    @Override
    public void release(List<Claim> claims) {
        parts.onLoop(() -> membership.release(claims));
    }

    CompletableFuture<Void> commit(Map<Claim, Long> offsets) {
        return onLoop(() -> membership.commit(offsets));
    }

    CompletableFuture<Boolean> stage(Map<Claim, Long> offsets, CommitInTransactionRequest transaction) {
        return onLoop(() -> membership.stage(offsets, transaction));
    }

    /** The next poll joins again. */
    void leaveAndRejoin() {
        parts.onLoop(() -> membership.end(Farewell.LEAVE));
    }

    @Override
    public CompletableFuture<Void> close(boolean idle) {
        return onLoop(() -> {
            closed = true;
            commitTimer.ifPresent(timer -> timer.cancel(false));
            hangTimer.ifPresent(timer -> timer.cancel(false));
            return membership.end(idle ? Farewell.RESTART : Farewell.SILENCE);
        });
    }

    /** Begins some work on the loop. The future has its result, or fails if the client is closed first. */
    private <T> CompletableFuture<T> onLoop(Supplier<CompletableFuture<T>> work) {
        CompletableFuture<T> result = parts.loop().newFuture();
        CompletableFuture.supplyAsync(work, parts::onLoop)
                .thenCompose(begun -> begun)
                .whenComplete((value, error) -> {
                    if (error == null) {
                        result.complete(value);
                    } else {
                        result.completeExceptionally(Objects.requireNonNullElse(error.getCause(), error));
                    }
                });
        return result;
    }
}
