/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.groups.api;

import io.quorate.node.api.ProducerEpoch;
import io.quorate.node.api.Result;
import io.quorate.node.api.TransactionRef;
import io.quorate.node.cluster.coordinator.CoordinatorLocation;
import io.quorate.node.cluster.security.Operation;
import io.quorate.node.door.access.Grant;
import io.quorate.node.door.access.Right;
import io.quorate.node.door.access.Viewer;
import java.util.List;
import java.util.function.Consumer;

/** The consumer groups as one caller sees them. Event loop only. */
record VisibleGroups(GroupApi all, Grant grant) implements GroupApi {
    @Override
    public void list(Consumer<Result<List<GroupDescription.Summary>>> answer) {
        all.list(grant.showing(VisibleGroups::ofGroups, answer));
    }

    @Override
    public void describe(String group, Consumer<Result<GroupDescription>> answer) {
        all.describe(group, grant.showing(VisibleGroups::ofGroup, answer));
    }

    @Override
    public void offsets(String group, List<String> topics, boolean withLag, Consumer<Result<GroupOffsets>> answer) {
        all.offsets(group, topics, withLag, grant.showing(VisibleGroups::ofOffsets, answer));
    }

    /** Only a reset can fail because of a topic that its request does not name. */
    @Override
    public void reset(GroupOffsets.Reset reset, Consumer<Result<GroupOffsets>> answer) {
        all.reset(
                reset,
                grant.showing(
                        VisibleGroups::ofOffsets,
                        result -> answer.accept(
                                result.mapRefusal(refusal -> GroupOffsets.Reset.visibleRefusal(refusal, grant)))));
    }

    @Override
    public HeartbeatApi heartbeats() {
        return new VisibleHeartbeats(all.heartbeats(), grant);
    }

    @Override
    public OffsetApi kafkaOffsets() {
        return new VisibleOffsets(all.kafkaOffsets(), grant);
    }

    @Override
    public ClassicGroupApi classic() {
        return new VisibleClassicGroups(all.classic(), grant);
    }

    @Override
    public void findCoordinator(String group, Consumer<Result<CoordinatorLocation>> answer) {
        all.findCoordinator(group, answer);
    }

    @Override
    public GroupMembers.Stream join(GroupMembers.Hello hello, GroupMembers.Sink sink) {
        return all.join(hello, sink);
    }

    @Override
    public void leave(String group, String memberId, boolean keepPartitions, Consumer<Result<Boolean>> answer) {
        all.leave(group, memberId, keepPartitions, answer);
    }

    @Override
    public void commit(GroupOffsets.Commit commit, Consumer<Result<List<Long>>> answer) {
        all.commit(commit, answer);
    }

    @Override
    public void stage(
            GroupOffsets.Commit commit,
            TransactionRef transaction,
            ProducerEpoch producer,
            Consumer<Result<List<Long>>> answer) {
        all.stage(commit, transaction, producer, answer);
    }

    @Override
    public void deleteOffsets(String group, List<String> topics, long generation, Consumer<Result<Boolean>> answer) {
        all.deleteOffsets(group, topics, generation, answer);
    }

    @Override
    public void delete(String group, long generation, Consumer<Result<Boolean>> answer) {
        all.delete(group, generation, answer);
    }

    private static List<GroupDescription.Summary> ofGroups(List<GroupDescription.Summary> all, Viewer viewer) {
        return all.stream()
                .filter(group -> viewer.sees(Right.group(Operation.DESCRIBE, group.name())))
                .toList();
    }

    private static GroupDescription ofGroup(GroupDescription all, Viewer viewer) {
        List<GroupOffsets.Position> partitions = ofPositions(all.partitions(), viewer);
        List<GroupDescription.MemberView> members = all.members().stream()
                .map(member -> new GroupDescription.MemberView(
                        member.memberId(),
                        member.instanceId(),
                        member.client(),
                        viewer.topics(member.topics()),
                        member.sessionMillis(),
                        member.silentMillis(),
                        member.connected()))
                .toList();
        String trouble = all.trouble().isEmpty() || members.equals(all.members())
                ? all.trouble()
                : "some partitions have no owner; a user who may describe all topics of the group sees why";
        return new GroupDescription(
                all.summary(), members, partitions, all.expireTimeMillis(), all.nowMillis(), trouble);
    }

    private static GroupOffsets ofOffsets(GroupOffsets all, Viewer viewer) {
        return new GroupOffsets(all.generation(), ofPositions(all.partitions(), viewer));
    }

    private static List<GroupOffsets.Position> ofPositions(List<GroupOffsets.Position> all, Viewer viewer) {
        return viewer.keep(all, position -> position.partition().topic());
    }
}
