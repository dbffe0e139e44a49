/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.consumer;

import io.quorate.client.QuorateException.Outcome;
import io.quorate.client.ReaderConfig;
import io.quorate.client.ReaderConfig.Position;
import io.quorate.client.consumer.CheckpointStore;
import io.quorate.client.consumer.ConsumerConfig;
import io.quorate.client.consumer.TopicPartition;
import io.quorate.client.internal.net.ClientLoop;
import io.quorate.client.internal.net.LoopTasks;
import io.quorate.client.internal.reader.Demand;
import io.quorate.client.internal.reader.ReaderScope;
import io.quorate.client.internal.route.Cluster;
import io.quorate.client.internal.route.TopicDescriptions;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The objects that all partitions of one consumer share.
 *
 * @param following how each partition is read; its position does not count
 * @param tasks     runs the consumer's work on the loop. A bug there fails the consumer
 */
public record ConsumerParts(
        ReaderScope scope,
        TopicDescriptions descriptions,
        ConsumerConfig config,
        ReaderConfig following,
        Set<TopicPartition> paused,
        Inbox inbox,
        Demand demand,
        LoopTasks tasks) {
    /** @throws IllegalArgumentException if the settings contradict each other */
    public static ConsumerParts of(ReaderScope scope, TopicDescriptions descriptions, ConsumerConfig config) {
        ClientLoop loop = scope.cluster().loop();
        Inbox inbox = new Inbox(loop.nanoTime());
        return new ConsumerParts(
                scope,
                descriptions,
                config,
                new ReaderConfig(
                        config.start(),
                        OptionalLong.empty(),
                        0,
                        true,
                        config.consistency(),
                        config.preferredNode(),
                        config.maxStaleness(),
                        ""),
                ConcurrentHashMap.newKeySet(),
                inbox,
                new Demand(loop),
                new LoopTasks(loop, bug -> inbox.fail(LoopTasks.exception("a consumer", bug, Outcome.UNKNOWN))));
    }

    /** Whether a process that is started later may skip more records than this one. */
    public boolean hasMovingStart() {
        return config.start() instanceof Position.Latest || config.start() instanceof Position.Since;
    }

    /** Whether a partition may have only one unfinished record, because a checkpoint covers all earlier ones. */
    boolean finishesInOrder() {
        return config.checkpoints().filter(CheckpointStore.class::isInstance).isPresent();
    }

    public Cluster cluster() {
        return scope.cluster();
    }

    public ClientLoop loop() {
        return cluster().loop();
    }

    /** Runs the task on the loop, unless the client has been closed. */
    public void onLoop(Runnable task) {
        loop().executeUnlessEnded(() -> tasks.guard(task));
    }
}
