/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.delivery;

import io.quorate.node.api.Refusal;
import io.quorate.node.api.Result;
import io.quorate.node.api.TopicSettings;
import io.quorate.node.replication.partition.PartitionReplica;
import io.quorate.node.replication.queue.QueueFigures;
import io.quorate.node.replication.replica.Replica;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Starts and ends the queues of a replica with its leadership. Without a queue it does nothing. Event loop only. */
public final class PartitionQueues implements PartitionReplica.Observer {
    private final PartitionReplica partition;
    private final NodeQueues node;
    /** Null unless the replica leads, and has had to do with a queue in this term. */
    private @Nullable LedQueues led;

    public PartitionQueues(PartitionReplica partition, NodeQueues node) {
        this.partition = partition;
        this.node = node;
    }

    /** Refuses unless this replica can serve the queue now. */
    public Result<Dispatcher> find(String queue) {
        return ifLeading().flatMap(queues -> queues.find(queue));
    }

    public void sync(Consumer<Result<List<QueueFigures>>> answer) {
        ifLeading().orRefuse(answer, queues -> queues.commitFigures(answer));
    }

    public List<QueueFigures> figures() {
        return led == null ? List.of() : led.figures();
    }

    private Result<LedQueues> ifLeading() {
        // A replica that stops refuses its requests while it still leads, and their callers may ask again at once.
        Optional<Refusal> refusal =
                partition.isStopped() ? Optional.of(partition.notLeading()) : partition.whyNotLeading();
        return refusal.<Result<LedQueues>>map(Result.Refused::new).orElseGet(() -> new Result.Ok<>(lead()));
    }

    private LedQueues lead() {
        if (led == null) {
            Replica replica = partition.replica();
            long nowNanos = replica.context().loop().clock().nanoTime();
            led = new LedQueues(new Term(
                    replica.core().term(),
                    nowNanos,
                    partition,
                    node,
                    node.cache().new Part(),
                    node.answers().new Part()));
        }
        return led;
    }

    public void housekeep(TopicSettings settings) {
        node.cache().dropOld();
        if (partition.replica().isReadyLeader()
                && (led != null
                        || !partition.queues().isEmpty()
                        || !node.registry().queuesOf(partition.name()).isEmpty())) {
            lead().housekeep();
            trimFinished(settings);
        }
    }

    /** Applies {@code retention.queues}. */
    public void trimFinished(TopicSettings settings) {
        if (led != null && partition.replica().isReadyLeader()) {
            led.trimFinished(settings.retentionQueues());
        }
    }

    @Override
    public void onApplied() {
        if (led != null) {
            led.onApplied();
        } else if (!partition.queues().isEmpty() && partition.replica().isReadyLeader()) {
            lead().housekeep();
        }
    }

    @Override
    public void onLeadershipEnded() {
        LedQueues ended = led;
        led = null;
        if (ended != null) {
            ended.close(partition.notLeading());
        }
    }
}
