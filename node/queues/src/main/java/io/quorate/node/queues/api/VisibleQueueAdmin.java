/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.queues.api;

import io.quorate.node.api.Result;
import io.quorate.node.cluster.queue.QueueDefinition;
import io.quorate.node.cluster.security.Operation;
import io.quorate.node.door.access.Grant;
import io.quorate.node.door.access.Right;
import io.quorate.node.door.access.Viewer;
import io.quorate.node.groups.api.GroupOffsets;
import io.quorate.node.groups.api.GroupOffsets.Target;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/** The definitions of queues as one caller sees them. Event loop only. */
record VisibleQueueAdmin(QueueAdminApi all, Grant grant) implements QueueAdminApi {
    @Override
    public void create(
            String queue, List<String> topics, Map<String, String> settings, Consumer<Result<QueueDefinition>> answer) {
        all.create(queue, topics, settings, answer);
    }

    @Override
    public void alter(String queue, Edit edit, Consumer<Result<QueueDefinition>> answer) {
        all.alter(queue, edit, grant.showing(VisibleQueueAdmin::ofQueue, answer));
    }

    @Override
    public void reset(String queue, List<Target> targets, boolean dryRun, Consumer<Result<List<Start>>> answer) {
        all.reset(
                queue,
                targets,
                dryRun,
                grant.showing(
                        (starts, viewer) ->
                                viewer.keep(starts, start -> start.partition().topic()),
                        result -> answer.accept(
                                result.mapRefusal(refusal -> GroupOffsets.Reset.visibleRefusal(refusal, grant)))));
    }

    @Override
    public void delete(String queue, Consumer<Result<Boolean>> answer) {
        all.delete(queue, answer);
    }

    @Override
    public void find(String queue, Consumer<Result<QueueDefinition>> answer) {
        all.find(queue, grant.showing(VisibleQueueAdmin::ofQueue, answer));
    }

    @Override
    public void list(Consumer<Result<List<QueueDefinition>>> answer) {
        all.list(grant.showing(VisibleQueueAdmin::ofQueues, answer));
    }

    @Override
    public Optional<QueueDefinition> known(String queue) {
        return all.known(queue);
    }

    private static List<QueueDefinition> ofQueues(List<QueueDefinition> all, Viewer viewer) {
        return all.stream()
                .filter(queue -> viewer.sees(Right.group(Operation.DESCRIBE, queue.name())))
                .map(queue -> ofQueue(queue, viewer))
                .toList();
    }

    private static QueueDefinition ofQueue(QueueDefinition queue, Viewer viewer) {
        return queue.keeping(topic -> viewer.sees(Right.topic(Operation.DESCRIBE, topic)));
    }
}
