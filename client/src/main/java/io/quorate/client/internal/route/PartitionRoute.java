/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.route;

import io.quorate.client.QuorateException;
import io.quorate.client.QuorateException.Outcome;
import io.quorate.client.internal.net.Backoff;
import io.quorate.client.internal.net.ClientLoop;
import io.quorate.client.internal.net.Failure;
import io.quorate.client.internal.net.LoopTasks;
import io.quorate.v1.Topic;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Future;

/**
 * Finds a node that serves one partition, for one user: a producer's partition, a reader or a request. The user asks
 * again after each failure; the pauses double until there is progress. Subclasses decide which node is right. Loop
 * only.
 *
 * <p>Offsets and sequences hold for one topic only. A user that knows some is {@linkplain #bind bound} to the
 * partition's group id, and is never led to another topic of the same name.
 */
public abstract class PartitionRoute implements TopicLookup.Subscriber {
    public interface Owner {
        /** Runs the calls of this owner, and reports their bugs. */
        LoopTasks tasks();

        /**
         * A node is found. The owner calls it, and reports {@link PartitionRoute#progress} or
         * {@link PartitionRoute#failed}.
         */
        void onFound(Cluster.Target target);

        /**
         * The partition does not exist, belongs to a new topic now, or is closed to this client. May be called from
         * within {@link PartitionRoute#start}.
         */
        void onNoRoute(Failure failure);
    }

    /** After this many answers without the partition, it does not exist. */
    private static final int ANSWERS_TO_BELIEVE_UNKNOWN = 6;

    final Cluster cluster;
    final String topic;
    final int partition;
    private final ClientLoop loop;
    private final Owner owner;
    private final TopicLookup lookup;
    private final Backoff backoff;
    private long boundGroupId;
    private long retryAtNanos;
    private int answersWithoutPartition;
    private boolean seeking;
    private Optional<Future<?>> pause = Optional.empty();
    private Optional<Failure> lastRefusal = Optional.empty();

    PartitionRoute(Cluster cluster, String topic, int partition, Owner owner) {
        this.cluster = cluster;
        this.loop = cluster.loop();
        this.topic = topic;
        this.partition = partition;
        this.owner = owner;
        this.lookup = cluster.lookup(topic);
        this.backoff = cluster.newBackoff();
        this.retryAtNanos = loop.nanoTime();
    }

    /**
     * The node to call now, if there is one.
     *
     * @param groupId the partition must have this group id; 0: any
     */
    abstract Optional<Cluster.Target> choose(long groupId);

    /** A call to this node failed, or a session with it has ended. */
    abstract void onFailed(Cluster.Target target, Failure failure);

    /** The node serves the user. */
    abstract void onProgress();

    /** Whether the address of a node that is needed here is unknown. */
    abstract boolean lacksAddress();

    /** Whether another node, not asked yet, may serve what this one has refused for good. */
    public abstract boolean mayBeElsewhere(Failure refusal);

    /** The kind of node that this route looks for, for messages. */
    public abstract String goal();

    /** Whether the pause after the last failure is over. */
    final boolean mayRepeat() {
        return loop.nanoTime() - retryAtNanos >= 0;
    }

    /** Looks for a node, unless that is under way already. */
    public final void start() {
        if (!seeking) {
            seeking = true;
            answersWithoutPartition = 0;
            if (mustPause()) {
                // A search meanwhile would use up the requests that the quota allows next. And all nodes share the
                // archive and the links.
                pause = Optional.of(tasks().schedule(retryAtNanos - loop.nanoTime(), this::seek));
            } else {
                seek();
            }
        }
    }

    private boolean mustPause() {
        return !mayRepeat()
                && lastRefusal
                        .filter(refusal -> refusal.is("QUOTA_EXCEEDED") || refusal.isSameEverywhere())
                        .isPresent();
    }

    private void seek() {
        attempt();
        if (seeking) {
            lookup.subscribe(this);
        }
    }

    /** Takes a node if one is known now. Asks no node. */
    public final void tryKnown() {
        if (!mustPause()) {
            attempt();
        }
    }

    /**
     * From now on the partition must have this group id: the user knows offsets or sequences that hold in no other
     * topic.
     *
     * @param groupId 0: unknown, nothing changes
     */
    public final void bind(long groupId) {
        if (boundGroupId == 0) {
            boundGroupId = groupId;
        }
    }

    /** A call to this node failed, or a session with it has ended. Does not look for another node by itself. */
    public final void failed(Cluster.Target target, Failure failure) {
        if (failure.fromServer()) {
            lastRefusal = Optional.of(failure);
        }
        onFailed(target, failure);
        retryAtNanos = loop.nanoTime() + Math.max(backoff.nextNanos(), failure.retryAfterNanos());
    }

    /** The node serves the user. */
    public final void progress() {
        backoff.reset();
        onProgress();
        lastRefusal = Optional.empty();
    }

    public final void stop() {
        seeking = false;
        pause.ifPresent(timer -> timer.cancel(false));
        lookup.unsubscribe(this);
    }

    /**
     * The exception for a request that no node has served in time. Its reason is that of the last refusal, if there was
     * one.
     */
    public final QuorateException trouble(String what, Outcome outcome) {
        Outage outage = outage();
        return outage.toException(
                what + "; " + outage.describe(), true, outcome, Map.of("partition", Integer.toString(partition)));
    }

    /** Why no node serves the partition at the moment. It has the last refusal since there was progress. */
    public final Outage outage() {
        return cluster.outage(lastRefusal);
    }

    @Override
    public final LoopTasks tasks() {
        return owner.tasks();
    }

    @Override
    public final void onAnswer() {
        if (lacksAddress()) {
            lookup.askForAddresses();
        }
        attempt();
        if (seeking) {
            checkPartitionExists();
        }
    }

    @Override
    public final void onRefused(Failure failure) {
        stop();
        owner.onNoRoute(failure);
    }

    private void attempt() {
        long known = cluster.groupId(topic, partition);
        if (boundGroupId > 0 && known > boundGroupId && !cluster.doubtsGroupIds(topic)) {
            stop();
            // After a restore, the user's group id may be the right one. A description then corrects the next attempt.
            lookup.refresh();
            owner.onNoRoute(replaced("was deleted and created again"));
            return;
        }
        if (known > 0 && known < boundGroupId && cluster.isLost(topic, partition, boundGroupId)) {
            stop();
            owner.onNoRoute(replaced("has been replaced by a restore"));
            return;
        }
        Optional<Cluster.Target> target = choose(boundGroupId);
        if (target.isPresent()) {
            stop();
            owner.onFound(target.get());
        }
    }

    private Failure replaced(String how) {
        return Failure.refusal(
                "TOPIC_RECREATED",
                "topic '" + topic + "' " + how + ", and its records and offsets are gone; open a new"
                        + " producer or reader for the new topic");
    }

    private void checkPartitionExists() {
        Optional<Topic> description = lookup.description();
        boolean exists = description.isEmpty() || partition < description.get().getPartitionsCount();
        if (exists) {
            answersWithoutPartition = 0;
            return;
        }
        answersWithoutPartition++;
        if (answersWithoutPartition >= ANSWERS_TO_BELIEVE_UNKNOWN) {
            stop();
            owner.onNoRoute(Failure.refusal(
                    "UNKNOWN_PARTITION",
                    "topic '" + topic + "' has " + description.get().getPartitionsCount()
                            + " partitions, counted from 0; there is no partition " + partition));
        }
    }
}
