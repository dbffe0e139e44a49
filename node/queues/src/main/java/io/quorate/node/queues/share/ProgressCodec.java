/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.queues.share;

import io.quorate.internal.v1.ShareProgressRequest;
import io.quorate.internal.v1.ShareProgressResponse;
import io.quorate.node.api.Result;
import io.quorate.node.api.TopicPartition;
import io.quorate.node.cluster.ask.ProtobufKind;
import io.quorate.node.cluster.coordinator.Attempts;
import io.quorate.node.cluster.service.NodeContext;
import io.quorate.node.replication.group.GroupName;
import io.quorate.node.replication.queue.QueueFigures;
import java.util.List;
import java.util.function.Consumer;

/** Sends and answers the question of {@link ShareApi#progress}. Event loop only. */
final class ProgressCodec {
    private static final ProtobufKind<ShareProgressRequest, ShareProgressResponse> KIND =
            new ProtobufKind<>(50, ShareProgressRequest.parser(), ShareProgressResponse.parser());

    private final NodeContext node;

    ProgressCodec(NodeContext node) {
        this.node = node;

        // With an older registry, the leader would answer with the progress from before a reset.
        KIND.register(
                node.questions(), (request, answer) -> node.metadata().whenCurrent(current -> answer(request, answer)));
    }

    void ask(String queue, TopicPartition partition, Consumer<Result<ShareApi.Progress>> answer) {
        ShareProgressRequest request = ShareProgressRequest.newBuilder()
                .setQueue(queue)
                .setGroupId(partition.groupId())
                .build();
        node.questions()
                .askLeader(
                        new GroupName(partition.groupId(), partition.topic(), partition.partition()),
                        KIND.question(request),
                        result -> answer.accept(result.map(
                                found -> new ShareApi.Progress(found.getFirstUnfinished(), found.getLag()))));
    }

    private void answer(ShareProgressRequest request, Consumer<Result<ShareProgressResponse>> answer) {
        Consumer<Result<List<QueueFigures>>> reply =
                result -> answer.accept(result.flatMap(all -> encode(request.getQueue(), all)));
        node.registry()
                .nameOf(request.getGroupId())
                .ifPresentOrElse(
                        partition -> node.partitions().syncQueues(partition, reply),
                        () -> reply.accept(new Result.Ok<>(List.of())));
    }

    private static Result<ShareProgressResponse> encode(String queue, List<QueueFigures> all) {
        for (QueueFigures figures : all) {
            if (figures.queue().equals(queue)) {
                return new Result.Ok<>(ShareProgressResponse.newBuilder()
                        .setFirstUnfinished(figures.firstAlive())
                        .setLag(figures.lag() - figures.dead())
                        .build());
            }
        }
        return Attempts.later("the leader of the partition does not know the queue at the moment");
    }
}
