/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.access;

import io.quorate.node.api.Refusal;
import io.quorate.node.security.Operation;
import io.quorate.v1.DescribeClusterResponse;
import io.quorate.v1.DescribeGroupResponse;
import io.quorate.v1.GetOffsetsResponse;
import io.quorate.v1.GroupMember;
import io.quorate.v1.GroupPartition;
import io.quorate.v1.ListGroupsResponse;
import io.quorate.v1.ListTopicsResponse;
import io.quorate.v1.Node;
import io.quorate.v1.ResetResponse;
import io.quorate.v1.Topic;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/** Removes the topics and groups that a caller may not describe from an answer. */
final class VisibleParts {
    private VisibleParts() {}

    /**
     * Every client needs this answer to find its leaders. It is built anew for an ordinary user, so a new field stays
     * hidden until it is listed here.
     */
    static DescribeClusterResponse ofCluster(DescribeClusterResponse all, Caller caller) {
        if (caller.may(Right.DESCRIBE_CLUSTER)) {
            return all;
        }
        DescribeClusterResponse.Builder visible = DescribeClusterResponse.newBuilder()
                .setClusterId(all.getClusterId())
                .setNodeId(all.getNodeId())
                .setVersion(all.getVersion())
                .setMaxBatchBytes(all.getMaxBatchBytes())
                .setFeatureLevel(all.getFeatureLevel())
                .addAllTopics(keep(all.getTopicsList(), Topic::getName, caller))
                .addAllInternalTopics(keep(all.getInternalTopicsList(), Topic::getName, caller));
        visible.getMetadataBuilder()
                .setLeaderId(all.getMetadata().getLeaderId())
                .setGeneration(all.getMetadata().getGeneration())
                .setCommitIndex(all.getMetadata().getCommitIndex());
        visible.getSecurityBuilder().setMode(all.getSecurity().getMode());
        if (all.hasClock()) {
            visible.getClockBuilder().setNowMs(all.getClock().getNowMs());
        }
        for (Node node : all.getNodesList()) {
            visible.addNodesBuilder()
                    .setNodeId(node.getNodeId())
                    .setClientAddress(node.getClientAddress())
                    .setState(node.getState())
                    .setStanding(node.getStanding());
        }
        return visible.build();
    }

    static ListTopicsResponse ofTopics(ListTopicsResponse all, Caller caller) {
        return ListTopicsResponse.newBuilder()
                .addAllTopics(keep(all.getTopicsList(), Topic::getName, caller))
                .build();
    }

    static ListGroupsResponse ofGroups(ListGroupsResponse all, Caller caller) {
        return ListGroupsResponse.newBuilder()
                .addAllGroups(all.getGroupsList().stream()
                        .filter(group -> caller.may(Right.group(Operation.DESCRIBE, group.getName())))
                        .toList())
                .build();
    }

    static DescribeGroupResponse ofGroup(DescribeGroupResponse all, Caller caller) {
        DescribeGroupResponse.Builder visible = all.toBuilder()
                .clearMembers()
                .clearPartitions()
                .addAllPartitions(keep(all.getPartitionsList(), GroupPartition::getTopic, caller));
        for (GroupMember member : all.getMembersList()) {
            List<String> topics = keep(member.getTopicsList(), Function.identity(), caller);
            visible.addMembers(member.toBuilder().clearTopics().addAllTopics(topics));
            if (topics.size() < member.getTopicsCount() && !all.getTrouble().isEmpty()) {
                visible.setTrouble(
                        "some partitions have no owner; a user who may describe all topics of the group sees why");
            }
        }
        return visible.build();
    }

    static GetOffsetsResponse ofOffsets(GetOffsetsResponse all, Caller caller) {
        return all.toBuilder()
                .clearPartitions()
                .addAllPartitions(keep(all.getPartitionsList(), GroupPartition::getTopic, caller))
                .build();
    }

    static ResetResponse ofReset(ResetResponse all, Caller caller) {
        return all.toBuilder()
                .clearPartitions()
                .addAllPartitions(keep(all.getPartitionsList(), GroupPartition::getTopic, caller))
                .build();
    }

    /** Returns a replacement for the refusal of a reset, if it names a hidden topic of the group. */
    static Optional<Refusal> ofRefusedReset(Refusal refusal, Caller caller) {
        return Optional.ofNullable(refusal.metadata().get("topic"))
                .filter(topic -> !sees(caller, topic))
                .map(hidden -> Refusal.of(
                                refusal.reason(),
                                "nothing was reset, because of a topic that you may not describe; name the topics")
                        .retryAfter(refusal.retryAfterMillis()));
    }

    private static <T> List<T> keep(List<T> all, Function<T, String> topicOf, Caller caller) {
        return all.stream().filter(part -> sees(caller, topicOf.apply(part))).toList();
    }

    private static boolean sees(Caller caller, String topic) {
        return caller.may(Right.topic(Operation.DESCRIBE, topic));
    }
}
