/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.group;

import io.quorate.client.Admin.PartitionInfo;
import io.quorate.client.Admin.TopicInfo;
import io.quorate.client.QuorateException;
import io.quorate.client.QuorateException.Kind;
import io.quorate.client.internal.consumer.Claim;
import io.quorate.client.internal.consumer.ConsumerParts;
import io.quorate.client.internal.reader.ReadStart;
import io.quorate.client.internal.route.ReadSource;
import io.quorate.v1.CommitRequest;
import io.quorate.v1.GetOffsetsRequest;
import io.quorate.v1.GroupPartition;
import io.quorate.v1.GroupServiceGrpc;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Knows where a member begins a partition without a commit, if it is to begin at latest or at a time. Thread-safe.
 *
 * <p>Such a start moves, so it counts only until the group has its first offset in a topic. From then on, the group
 * must get every new record, and a partition without a commit begins at 0. Before it joins, a member does this:
 *
 * <ol>
 *   <li>It asks in which of its topics the group has no offset.
 *   <li>It looks up the start of their partitions.
 *   <li>It asks again. If a topic still has no offset, its starts lie before any record that the group must get.
 *   <li>It commits the starts of each such topic at once, so that no crash leaves the group with only some of them.
 * </ol>
 */
final class GroupStarts {
    private final ConsumerParts parts;
    private final Coordinators coordinators;
    private final String group;
    /** By group id. {@link Claim#NONE} if the partition did not answer: its cursor then looks the start up. */
    private final Map<Long, Long> offsets = new ConcurrentHashMap<>();

    GroupStarts(ConsumerParts parts, Coordinators coordinators, String group) {
        this.parts = parts;
        this.coordinators = coordinators;
        this.group = group;
    }

    /** Waits for the cluster. */
    void lookUp(List<TopicInfo> topics) {
        List<TopicInfo> fresh = parts.hasMovingStart() ? withoutOffsets(topics) : List.of();
        if (fresh.isEmpty()) {
            return;
        }
        List<CompletableFuture<Void>> asked = new ArrayList<>();
        fresh.forEach(topic -> topic.partitions().forEach(partition -> asked.add(lookUp(topic, partition))));
        asked.forEach(parts.loop()::await);
        List<TopicInfo> stillFresh = withoutOffsets(fresh);
        offsets.keySet()
                .retainAll(stillFresh.stream()
                        .flatMap(topic -> topic.partitions().stream())
                        .map(PartitionInfo::groupId)
                        .collect(Collectors.toSet()));
        stillFresh.stream().map(this::commit).toList().forEach(parts.loop()::await);
    }

    /**
     * Commits without a member, which only raises offsets. Two members that start together have both found their starts
     * before the group had an offset, so either start is right.
     */
    private CompletableFuture<Void> commit(TopicInfo topic) {
        CommitRequest.Builder request = CommitRequest.newBuilder().setGroup(group);
        for (PartitionInfo partition : topic.partitions()) {
            long start = of(partition.groupId());
            if (start != Claim.NONE) {
                request.addOffsetsBuilder()
                        .setTopic(topic.name())
                        .setPartition(partition.partition())
                        .setGroupId(partition.groupId())
                        .setOffset(start);
            }
        }
        if (request.getOffsetsCount() == 0) {
            return CompletableFuture.completedFuture(null);
        }
        return coordinators
                .change(group, "start of group '" + group + "'", GroupServiceGrpc.getCommitMethod(), request.build())
                .<Void>thenApply(response -> null)
                .exceptionallyCompose(error -> isLeftToMember(error.getCause())
                        ? CompletableFuture.completedFuture(null)
                        : CompletableFuture.failedFuture(error));
    }

    /** If the group has members, a link holds it, or the topic has changed, this member commits the start of each partition that it gets. */
    private static boolean isLeftToMember(@Nullable Throwable error) {
        return error instanceof QuorateException refusal
                && (refusal.kind() == Kind.GROUP_NOT_EMPTY
                        || refusal.kind() == Kind.TOPIC_LINKED
                        || Claim.GONE.contains(refusal.kind()));
    }

    private CompletableFuture<Void> lookUp(TopicInfo topic, PartitionInfo partition) {
        ReadSource source = ReadSource.of(parts.following());
        return ReadStart.at(parts.config().start(), parts.cluster(), topic.name(), partition.partition(), source)
                .thenApply(start ->
                        start.groupId() == 0 || start.groupId() == partition.groupId() ? start.offset() : Claim.NONE)
                // A partition without a leader must not hold up the others for good.
                .exceptionally(error -> Claim.NONE)
                .thenAccept(offset -> note(partition.groupId(), offset));
    }

    private List<TopicInfo> withoutOffsets(List<TopicInfo> topics) {
        Set<String> begun = begun(topics.stream().map(TopicInfo::name).toList());
        return topics.stream().filter(topic -> !begun.contains(topic.name())).toList();
    }

    /** Returns the topics in which the group has an offset. A group that a link holds tells only if none is named. */
    private Set<String> begun(List<String> topics) {
        GetOffsetsRequest request = GetOffsetsRequest.newBuilder()
                .setGroup(group)
                .addAllTopics(topics)
                .setSkipLag(true)
                .build();
        String what = "offsets of group '" + group + "'";
        try {
            return parts
                    .loop()
                    .await(coordinators.ask(group, what, GroupServiceGrpc.getGetOffsetsMethod(), request))
                    .getPartitionsList()
                    .stream()
                    .filter(GroupPartition::hasCommitted)
                    .map(GroupPartition::getTopic)
                    .collect(Collectors.toSet());
        } catch (QuorateException e) {
            if (e.kind() != Kind.TOPIC_LINKED || topics.isEmpty()) {
                throw e;
            }
            return begun(List.of());
        }
    }

    /** Keeps a start for later claims: this one may end before its commit is stored, and "latest" moves on. */
    void note(long groupId, long offset) {
        offsets.put(groupId, offset);
    }

    /** The start of a partition without a commit; {@link Claim#NONE} if its cursor has to find it. */
    long of(long groupId) {
        return parts.hasMovingStart() ? offsets.getOrDefault(groupId, 0L) : Claim.NONE;
    }
}
