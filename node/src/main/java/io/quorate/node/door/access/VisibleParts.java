/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.door.access;

import io.quorate.node.api.Refusal;
import io.quorate.node.cluster.security.AccessMessages;
import io.quorate.node.cluster.security.Decision;
import io.quorate.node.cluster.security.Operation;
import io.quorate.node.cluster.security.Resource;
import io.quorate.v1.Acl;
import io.quorate.v1.CheckAccessRequest;
import io.quorate.v1.CheckAccessResponse;
import io.quorate.v1.DescribeClusterRequest;
import io.quorate.v1.DescribeClusterResponse;
import io.quorate.v1.DescribeGroupResponse;
import io.quorate.v1.GetOffsetsResponse;
import io.quorate.v1.GroupMember;
import io.quorate.v1.GroupPartition;
import io.quorate.v1.ListAclsResponse;
import io.quorate.v1.ListGroupsResponse;
import io.quorate.v1.ListTopicsResponse;
import io.quorate.v1.Node;
import io.quorate.v1.ResetResponse;
import io.quorate.v1.Topic;
import io.quorate.v1.WhoAmIResponse;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/** Removes the topics and groups that a caller may not describe from an answer, and the rules that name them. */
final class VisibleParts {
    private VisibleParts() {}

    /**
     * Every client needs this answer to find its leaders. It is built anew for an ordinary user, so a new field stays
     * hidden until it is listed here.
     */
    static DescribeClusterResponse ofCluster(
            DescribeClusterRequest request, DescribeClusterResponse all, Viewer viewer) {
        // A client that only looks for leaders misses nothing.
        return partsOfCluster(all, request.hasOnlyTopic() ? new Viewer(viewer.caller()) : viewer);
    }

    private static DescribeClusterResponse partsOfCluster(DescribeClusterResponse all, Viewer viewer) {
        if (viewer.sees(Right.DESCRIBE_CLUSTER)) {
            return all;
        }
        DescribeClusterResponse.Builder visible = DescribeClusterResponse.newBuilder()
                .setClusterId(all.getClusterId())
                .setNodeId(all.getNodeId())
                .setVersion(all.getVersion())
                .setMaxBatchBytes(all.getMaxBatchBytes())
                .setFeatureLevel(all.getFeatureLevel())
                .addAllTopics(keep(all.getTopicsList(), Topic::getName, viewer))
                .addAllInternalTopics(keep(all.getInternalTopicsList(), Topic::getName, viewer));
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

    static ListTopicsResponse ofTopics(ListTopicsResponse all, Viewer viewer) {
        return ListTopicsResponse.newBuilder()
                .addAllTopics(keep(all.getTopicsList(), Topic::getName, viewer))
                .build();
    }

    static ListGroupsResponse ofGroups(ListGroupsResponse all, Viewer viewer) {
        return ListGroupsResponse.newBuilder()
                .addAllGroups(all.getGroupsList().stream()
                        .filter(group -> viewer.sees(Right.group(Operation.DESCRIBE, group.getName())))
                        .toList())
                .build();
    }

    static DescribeGroupResponse ofGroup(DescribeGroupResponse all, Viewer viewer) {
        DescribeGroupResponse.Builder visible = all.toBuilder()
                .clearMembers()
                .clearPartitions()
                .addAllPartitions(keep(all.getPartitionsList(), GroupPartition::getTopic, viewer));
        for (GroupMember member : all.getMembersList()) {
            List<String> topics = keep(member.getTopicsList(), Function.identity(), viewer);
            visible.addMembers(member.toBuilder().clearTopics().addAllTopics(topics));
            if (topics.size() < member.getTopicsCount() && !all.getTrouble().isEmpty()) {
                visible.setTrouble(
                        "some partitions have no owner; a user who may describe all topics of the group sees why");
            }
        }
        return visible.build();
    }

    static GetOffsetsResponse ofOffsets(GetOffsetsResponse all, Viewer viewer) {
        return all.toBuilder()
                .clearPartitions()
                .addAllPartitions(keep(all.getPartitionsList(), GroupPartition::getTopic, viewer))
                .build();
    }

    static ResetResponse ofReset(ResetResponse all, Viewer viewer) {
        return all.toBuilder()
                .clearPartitions()
                .addAllPartitions(keep(all.getPartitionsList(), GroupPartition::getTopic, viewer))
                .build();
    }

    /** Returns a replacement for the refusal of a reset, if it names a hidden topic of the group. */
    static Optional<Refusal> ofRefusedReset(Refusal refusal, Viewer viewer) {
        return Optional.ofNullable(refusal.metadata().get("topic"))
                .filter(topic -> !sees(viewer, topic))
                .map(hidden -> Refusal.of(
                                refusal.reason(),
                                "nothing was reset, because of a topic that you may not describe; name the topics")
                        .retryAfter(refusal.retryAfterMillis()));
    }

    static WhoAmIResponse ofCaller(WhoAmIResponse all, Viewer viewer) {
        return all.toBuilder()
                .clearAcls()
                .addAllAcls(keepRules(all.getAclsList(), viewer))
                .build();
    }

    static ListAclsResponse ofRules(ListAclsResponse all, Viewer viewer) {
        return ListAclsResponse.newBuilder()
                .addAllAcls(keepRules(all.getAclsList(), viewer))
                .build();
    }

    /**
     * A rule that denies would confirm a guessed name. It is shown only if the caller has a grant, because the refusal
     * then reveals it anyway.
     */
    static CheckAccessResponse ofCheck(CheckAccessRequest request, CheckAccessResponse all, Viewer viewer) {
        if (!all.getAcl().getDeny() || !keepRules(List.of(all.getAcl()), viewer).isEmpty()) {
            return all;
        }
        Resource resource = new Resource(AccessMessages.fromProto(request.getResourceKind()), request.getName());
        return viewer.caller().isGranted(new Right(AccessMessages.fromProto(request.getOperation()), resource))
                ? all
                : all.toBuilder()
                        .clearAcl()
                        .setExplanation(Decision.of(Decision.Cause.NO_RULE).explanation())
                        .build();
    }

    /** A prefix counts as a name. A user who manages the rules sees all of them. */
    private static List<Acl> keepRules(List<Acl> all, Viewer viewer) {
        Caller caller = viewer.caller();
        return caller.may(Right.ALTER_CLUSTER)
                ? all
                : all.stream()
                        .filter(acl -> acl.getName().isEmpty()
                                || caller.may(new Right(
                                        Operation.DESCRIBE,
                                        AccessMessages.fromProto(acl).resource())))
                        .toList();
    }

    private static <T> List<T> keep(List<T> all, Function<T, String> topicOf, Viewer viewer) {
        return all.stream().filter(part -> sees(viewer, topicOf.apply(part))).toList();
    }

    private static boolean sees(Viewer viewer, String topic) {
        return viewer.sees(Right.topic(Operation.DESCRIBE, topic));
    }
}
