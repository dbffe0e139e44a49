/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.admin;

import io.grpc.MethodDescriptor;
import io.quorate.client.QuorateException;
import io.quorate.client.ReaderConfig.Position;
import io.quorate.client.consumer.Checkpoint;
import io.quorate.client.consumer.GroupDescription;
import io.quorate.client.consumer.GroupPosition;
import io.quorate.client.consumer.GroupSummary;
import io.quorate.client.consumer.Groups;
import io.quorate.client.consumer.OffsetReset;
import io.quorate.client.internal.group.Coordinators;
import io.quorate.client.internal.route.Cluster;
import io.quorate.v1.CommitRequest;
import io.quorate.v1.CommitResponse;
import io.quorate.v1.DeleteGroupRequest;
import io.quorate.v1.DeleteOffsetsRequest;
import io.quorate.v1.DescribeGroupRequest;
import io.quorate.v1.GetOffsetsRequest;
import io.quorate.v1.GroupServiceGrpc;
import io.quorate.v1.ListGroupsRequest;
import io.quorate.v1.ListGroupsResponse;
import io.quorate.v1.OffsetCommit;
import io.quorate.v1.ResetRequest;
import io.quorate.v1.ResetResponse;
import io.quorate.v1.ResetTarget;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * {@link Groups} over the client's loop.
 *
 * <p>A reset or deletion may be sent several times, and a copy may arrive after the call has returned. So each names
 * the generation that it has seen. Such a copy is then refused, and cannot undo later work.
 */
public final class GroupAdmin implements Groups {
    private static final int GENERATIONS_TRIED = 3;

    private final Cluster cluster;
    private final Coordinators coordinators;

    public GroupAdmin(Cluster cluster) {
        this.cluster = cluster;
        this.coordinators = new Coordinators(cluster);
    }

    @Override
    public List<GroupSummary> list() {
        ListGroupsResponse response = cluster.loop()
                .await(MetadataRoute.ask(
                        cluster,
                        "list of groups",
                        GroupServiceGrpc.getListGroupsMethod(),
                        ListGroupsRequest.getDefaultInstance()));
        return response.getGroupsList().stream().map(GroupAnswers::summary).toList();
    }

    @Override
    public GroupDescription describe(String group) {
        DescribeGroupRequest request =
                DescribeGroupRequest.newBuilder().setGroup(group).build();
        return GroupAnswers.description(ask("description", group, GroupServiceGrpc.getDescribeGroupMethod(), request));
    }

    @Override
    public List<GroupPosition> offsets(String group, String... topics) {
        GetOffsetsRequest request = GetOffsetsRequest.newBuilder()
                .setGroup(group)
                .addAllTopics(List.of(topics))
                .build();
        return GroupAnswers.positions(ask("offsets", group, GroupServiceGrpc.getGetOffsetsMethod(), request)
                .getPartitionsList());
    }

    @Override
    public List<Checkpoint> commit(String group, Collection<Checkpoint> checkpoints, String text) {
        List<Checkpoint> sent = List.copyOf(checkpoints);
        if (sent.isEmpty()) {
            return sent;
        }
        CommitRequest.Builder request = CommitRequest.newBuilder().setGroup(group);
        for (Checkpoint checkpoint : sent) {
            request.addOffsets(OffsetCommit.newBuilder()
                    .setTopic(checkpoint.partition().topic())
                    .setPartition(checkpoint.partition().partition())
                    .setGroupId(checkpoint.groupId())
                    .setOffset(checkpoint.nextOffset())
                    .setText(text));
        }
        CommitResponse response = change("commit", group, GroupServiceGrpc.getCommitMethod(), request.build());
        return IntStream.range(0, sent.size())
                .mapToObj(
                        i -> new Checkpoint(sent.get(i).partition(), sent.get(i).groupId(), response.getCommitted(i)))
                .toList();
    }

    @Override
    public List<GroupPosition> reset(String group, List<OffsetReset> resets) {
        ResetResponse response = untilNotFenced(() -> {
            ResetRequest request = resetRequest(group, resets)
                    .setGeneration(preview(group, resets).getGeneration())
                    .build();
            return change("reset", group, GroupServiceGrpc.getResetMethod(), request);
        });
        return GroupAnswers.positions(response.getPartitionsList());
    }

    @Override
    public List<GroupPosition> previewReset(String group, List<OffsetReset> resets) {
        return GroupAnswers.positions(preview(group, resets).getPartitionsList());
    }

    private ResetResponse preview(String group, List<OffsetReset> resets) {
        return ask(
                "reset",
                group,
                GroupServiceGrpc.getResetMethod(),
                resetRequest(group, resets).setDryRun(true).build());
    }

    private static ResetRequest.Builder resetRequest(String group, List<OffsetReset> resets) {
        return ResetRequest.newBuilder()
                .setGroup(group)
                .addAllTargets(resets.stream().map(GroupAdmin::target).toList());
    }

    static ResetTarget target(OffsetReset reset) {
        ResetTarget.Builder target = ResetTarget.newBuilder();
        reset.topic().ifPresent(target::setTopic);
        reset.partition().ifPresent(target::setPartition);
        switch (reset.to()) {
            case Position.Offset at -> target.setOffset(at.offset());
            case Position.Since since -> target.setTimeMs(since.millis());
            case Position.Latest _ -> target.setEnd(true);
            default -> target.setStart(true);
        }
        return target.build();
    }

    @Override
    public void deleteOffsets(String group, Collection<String> topics) {
        untilNotFenced(() -> {
            DeleteOffsetsRequest request = DeleteOffsetsRequest.newBuilder()
                    .setGroup(group)
                    .addAllTopics(topics)
                    .setGeneration(generationOf(group, "deletion of offsets"))
                    .build();
            return change("deletion of offsets", group, GroupServiceGrpc.getDeleteOffsetsMethod(), request);
        });
    }

    @Override
    public void delete(String group) {
        DeleteGroupRequest request = DeleteGroupRequest.newBuilder()
                .setGroup(group)
                .setGeneration(generationOf(group, "deletion"))
                .build();
        try {
            change("deletion", group, GroupServiceGrpc.getDeleteGroupMethod(), request);
        } catch (QuorateException e) {
            // The group was there a moment ago. An attempt whose answer was lost may have deleted it.
            if (e.kind() != QuorateException.Kind.UNKNOWN_GROUP) {
                throw e;
            }
        }
    }

    private long generationOf(String group, String what) {
        GetOffsetsRequest lookup =
                GetOffsetsRequest.newBuilder().setGroup(group).setSkipLag(true).build();
        return ask(what, group, GroupServiceGrpc.getGetOffsetsMethod(), lookup).getGeneration();
    }

    /** Repeats a change that was fenced. An attempt whose answer was lost fences the next one, too. */
    private static <R> R untilNotFenced(Supplier<R> change) {
        Optional<QuorateException> unsure = Optional.empty();
        for (int tried = 1; ; tried++) {
            try {
                return change.get();
            } catch (QuorateException e) {
                if (e.outcome() == QuorateException.Outcome.UNKNOWN) {
                    unsure = Optional.of(e);
                }
                if (e.kind() != QuorateException.Kind.FENCED || tried == GENERATIONS_TRIED) {
                    // A later refusal must not hide that an earlier attempt may have taken effect.
                    throw unsure.orElse(e);
                }
            }
        }
    }

    private <Q, R> R ask(String what, String group, MethodDescriptor<Q, R> method, Q request) {
        return cluster.loop().await(coordinators.ask(group, what + " of group '" + group + "'", method, request));
    }

    private <Q, R> R change(String what, String group, MethodDescriptor<Q, R> method, Q request) {
        return cluster.loop()
                .await(coordinators.changeAsAdmin(group, what + " of group '" + group + "'", method, request));
    }
}
