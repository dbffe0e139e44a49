/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.groups.api;

import io.quorate.node.api.InternalTopic;
import io.quorate.node.api.ProducerEpoch;
import io.quorate.node.api.Result;
import io.quorate.node.api.TransactionRef;
import io.quorate.node.cluster.coordinator.CoordinatorLocation;
import io.quorate.node.door.access.Grant;
import io.quorate.node.door.access.ServiceApi;
import io.quorate.node.transactions.api.TransactionApi;
import java.util.List;
import java.util.function.Consumer;

/**
 * The operations on consumer groups, free of gRPC. They mirror {@code quorate.v1.GroupService}, which documents the
 * rules. The implementation validates names and sizes.
 *
 * <p>Any node answers {@link #findCoordinator} and {@link #list}. For the other requests, a node that does not
 * coordinate the group refuses as NOT_LEADER. Event loop only. Answers may arrive before the call returns.
 */
public interface GroupApi extends ServiceApi<GroupApi> {
    /** The internal topic that stores the groups. No topic of a user can have this name. */
    String TOPIC = InternalTopic.GROUPS.topic();

    OffsetApi kafkaOffsets();

    HeartbeatApi heartbeats();

    ClassicGroupApi classic();

    void findCoordinator(String group, Consumer<Result<CoordinatorLocation>> answer);

    /** Opens the stream of a member. The sink is called until it is refused or the stream is closed. */
    GroupMembers.Stream join(GroupMembers.Hello hello, GroupMembers.Sink sink);

    /** @param keepPartitions whether the partitions of a static member wait for its heir */
    void leave(String group, String memberId, boolean keepPartitions, Consumer<Result<Boolean>> answer);

    /** Answers with the offsets that the group has after the commit, in the order of the request. */
    void commit(GroupOffsets.Commit commit, Consumer<Result<List<Long>>> answer);

    /**
     * Like {@link #commit}, but the offsets count only if the producer's open transaction commits. Until it ends, no other
     * member gets these partitions, and a reset or a deletion is refused as TRANSACTION_PENDING. Answers with the offsets
     * of the request. {@link TransactionApi} has further refusals.
     */
    void stage(
            GroupOffsets.Commit commit,
            TransactionRef transaction,
            ProducerEpoch producer,
            Consumer<Result<List<Long>>> answer);

    /**
     * Refuses as TRANSACTION_PENDING if the group has no members, and staged offsets in a topic that the request names.
     * Refuses as TOPIC_LINKED if the group is {@linkplain CopiedOffsets held}, and has offsets in such a topic.
     *
     * @param topics empty selects the topics for which the group has offsets or members
     */
    void offsets(String group, List<String> topics, boolean withLag, Consumer<Result<GroupOffsets>> answer);

    void reset(GroupOffsets.Reset reset, Consumer<Result<GroupOffsets>> answer);

    /**
     * Answers whether the group had offsets in these topics.
     *
     * @param generation the generation that the group must have; 0 matches any
     */
    void deleteOffsets(String group, List<String> topics, long generation, Consumer<Result<Boolean>> answer);

    void describe(String group, Consumer<Result<GroupDescription>> answer);

    /** Answers with the groups of the whole cluster, sorted by name. */
    void list(Consumer<Result<List<GroupDescription.Summary>>> answer);

    /** @param generation the generation that the group must have; 0 matches any */
    void delete(String group, long generation, Consumer<Result<Boolean>> answer);

    @Override
    default GroupApi visibleTo(Grant grant) {
        return new VisibleGroups(this, grant);
    }
}
