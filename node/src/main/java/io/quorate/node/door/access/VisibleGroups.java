/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.door.access;

import io.quorate.node.api.ClassicGroupApi;
import io.quorate.node.api.GroupApi;
import io.quorate.node.api.GroupDescription;
import io.quorate.node.api.GroupMembers;
import io.quorate.node.api.GroupOffsets;
import io.quorate.node.api.HeartbeatApi;
import io.quorate.node.api.OffsetApi;
import io.quorate.node.api.ProducerEpoch;
import io.quorate.node.api.Result;
import io.quorate.node.api.TransactionRef;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Consumer;

/** The consumer groups as one caller sees them. Event loop only. */
record VisibleGroups(GroupApi all, Grant grant) implements GroupApi {
    @Override
    public void list(Consumer<Result<List<GroupDescription.Summary>>> answer) {
        all.list(showing(VisibleParts::ofGroups, answer));
    }

    @Override
    public void describe(String group, Consumer<Result<GroupDescription>> answer) {
        all.describe(group, showing(VisibleParts::ofGroup, answer));
    }

    @Override
    public void offsets(String group, List<String> topics, boolean withLag, Consumer<Result<GroupOffsets>> answer) {
        all.offsets(group, topics, withLag, showing(VisibleParts::ofOffsets, answer));
    }

    /** Only a reset can fail because of a topic that its request does not name. */
    @Override
    public void reset(GroupOffsets.Reset reset, Consumer<Result<GroupOffsets>> answer) {
        all.reset(
                reset,
                showing(
                        VisibleParts::ofOffsets,
                        result -> answer.accept(
                                result.mapRefusal(refusal -> VisibleParts.ofRefusedReset(refusal, grant.caller())))));
    }

    private <T> Consumer<Result<T>> showing(BiFunction<T, Viewer, T> filter, Consumer<Result<T>> answer) {
        return result -> answer.accept(result.map(whole -> grant.show(whole, filter)));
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
    public void findCoordinator(String group, Consumer<Result<Location>> answer) {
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
}
