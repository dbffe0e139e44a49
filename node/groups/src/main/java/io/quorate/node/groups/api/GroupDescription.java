/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.groups.api;

import io.quorate.node.api.InternalTopic;
import java.util.List;

/**
 * A consumer group as its coordinator sees it.
 *
 * @param expireTimeMillis the cluster's time from which the group may expire; 0 while it has members, or if no expiry applies
 * @param nowMillis the cluster's time of this description
 * @param trouble why some partitions cannot get an owner, and the cure; empty if all can
 */
public record GroupDescription(
        Summary summary,
        List<MemberView> members,
        List<GroupOffsets.Position> partitions,
        long expireTimeMillis,
        long nowMillis,
        String trouble) {
    public GroupDescription {
        members = List.copyOf(members);
        partitions = List.copyOf(partitions);
    }

    public GroupDescription withPartitions(List<GroupOffsets.Position> others) {
        return new GroupDescription(summary, members, others, expireTimeMillis, nowMillis, trouble);
    }

    /** @param coordinatorPartition the partition of {@link InternalTopic#GROUPS} that stores the group */
    public record Summary(
            String name,
            Kind kind,
            State state,
            long generation,
            int members,
            int coordinatorId,
            int coordinatorPartition) {}

    public enum Kind {
        /** The coordinator assigns the partitions. */
        MANAGED,
        /** One member assigns the partitions, as in Kafka's classic protocol. */
        CLASSIC
    }

    public enum State {
        EMPTY,
        REBALANCING,
        STABLE
    }

    /**
     * @param silentMillis the time since the coordinator last renewed the member's session
     * @param connected whether the member has a stream to the coordinator
     */
    public record MemberView(
            String memberId,
            String instanceId,
            String client,
            List<String> topics,
            int sessionMillis,
            long silentMillis,
            boolean connected) {
        public MemberView {
            topics = List.copyOf(topics);
        }
    }
}
