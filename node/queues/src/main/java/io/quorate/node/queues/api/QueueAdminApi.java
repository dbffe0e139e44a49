/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.queues.api;

import io.quorate.node.api.Result;
import io.quorate.node.api.TopicPartition;
import io.quorate.node.cluster.queue.QueueDefinition;
import io.quorate.node.door.access.Grant;
import io.quorate.node.door.access.ServiceApi;
import io.quorate.node.groups.api.GroupOffsets.Target;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Creates, changes and deletes queues. Any node serves each request. After LEADERSHIP_LOST, a change may or may not have
 * been made. The caller checks the rights, except those for dead letters. Event loop only.
 */
public interface QueueAdminApi extends ServiceApi<QueueAdminApi> {
    /**
     * @param settings as a user has written them; an empty text restores the default
     * @param addTopics they start by {@code share.auto.offset.reset}; those that the queue has stay as they are
     * @param removeTopics the queue forgets its progress in them
     * @param createIfAbsent as Kafka's clients expect
     */
    record Edit(
            Map<String, String> settings,
            List<String> addTopics,
            List<String> removeTopics,
            boolean createIfAbsent,
            boolean validateOnly) {}

    /** The first offset that a queue delivers of a partition. */
    record Start(TopicPartition partition, long offset) {}

    /** Creates a queue with Quorate's defaults. A name that is taken is refused as QUEUE_EXISTS or GROUP_CONFLICT. */
    void create(
            String queue, List<String> topics, Map<String, String> settings, Consumer<Result<QueueDefinition>> answer);

    /** A repeated edit changes nothing. */
    void alter(String queue, Edit edit, Consumer<Result<QueueDefinition>> answer);

    /** Sees to it that the queue exists, and has these topics. */
    default void subscribe(String queue, List<String> topics, Consumer<Result<QueueDefinition>> answer) {
        alter(queue, new Edit(Map.of(), topics, List.of(), true, false), answer);
    }

    /**
     * Starts partitions anew, all or none, and answers with their starts in order.
     *
     * @param targets one without a topic means all topics of the queue. A topic that the queue lacks joins it
     */
    void reset(String queue, List<Target> targets, boolean dryRun, Consumer<Result<List<Start>>> answer);

    void delete(String queue, Consumer<Result<Boolean>> answer);

    /** The answer has every change that was acknowledged before the call. */
    void find(String queue, Consumer<Result<QueueDefinition>> answer);

    /** Sorted by name. Without a leader of the registry, the answer is a little old rather than late. */
    void list(Consumer<Result<List<QueueDefinition>>> answer);

    /** By this node's registry, which may be behind. It hides no topic, so that the caller's rights can be checked on all. */
    Optional<QueueDefinition> known(String queue);

    @Override
    default QueueAdminApi visibleTo(Grant grant) {
        return new VisibleQueueAdmin(this, grant);
    }
}
