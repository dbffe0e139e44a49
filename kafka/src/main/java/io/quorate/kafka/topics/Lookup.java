/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.topics;

import io.quorate.kafka.wire.Request;
import io.quorate.node.api.Refusal;
import io.quorate.node.api.Result;
import io.quorate.node.api.Topology;
import io.quorate.node.door.Door;
import io.quorate.node.door.access.Action;
import io.quorate.node.door.access.Grant;
import io.quorate.node.seam.EventLoop;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** A request that has passed the door, with the registry in which it looks up its topics. Event loop only. */
record Lookup(Request<?> request, Grant grant, Topology topology) {
    /** The wait for the registry if the answer would call a topic unknown. */
    private static final long UNKNOWN_TOPIC_MILLIS = 800;

    /** The wait for the registry if the answer is better a little old than late. */
    private static final long KNOWN_TOPICS_MILLIS = 250;

    private static final long MIN_PAUSE_MILLIS = 10;
    private static final int TRIES_WHILE_STARTING = 10;

    /**
     * Passes the door. A node that does not know the topics yet waits a moment, and then closes the connection: the
     * client would believe an empty answer, but now it asks another node.
     */
    static void open(Request<?> request, Action action, EventLoop loop, Consumer<Lookup> then) {
        open(request, action, loop, TRIES_WHILE_STARTING, then);
    }

    private static void open(Request<?> request, Action action, EventLoop loop, int tries, Consumer<Lookup> then) {
        request.<Lookup>enter(
                action,
                (grant, answer) -> {
                    Optional<Topology> topology = request.connection().door().topology();
                    answer.accept(
                            topology.isPresent()
                                    ? new Result.Ok<>(new Lookup(request, grant, topology.get()))
                                    : new Result.Refused<>(Door.starting()));
                },
                result -> result.ifOkOrElse(then, refusal -> {
                    int left = refusal.reason() == Refusal.Reason.QUOTA_EXCEEDED ? tries : tries - 1;
                    if (refusal.retryAfterMillis() < 0 || left == 0) {
                        request.connection().close(refusal.message());
                    } else {
                        loop.schedule(
                                TimeUnit.MILLISECONDS.toNanos(Math.max(MIN_PAUSE_MILLIS, refusal.retryAfterMillis())),
                                () -> open(request, action, loop, left, then));
                    }
                }));
    }

    boolean knows(String topic) {
        return topology.groupIdOf(topic, 0) != 0;
    }

    /**
     * Catches up with the registry, so that the answer has every change that any node has acknowledged.
     *
     * @param lacksTopic whether the request names a topic that this node does not know
     * @param then receives false if this node may still be behind
     */
    void catchUp(boolean lacksTopic, Consumer<Boolean> then) {
        if (Brokers.isCutOff(topology) || !(lacksTopic || Brokers.hasRegistryLeader(topology))) {
            then.accept(false);
        } else {
            topology.whenCurrent(
                    lacksTopic ? UNKNOWN_TOPIC_MILLIS : KNOWN_TOPICS_MILLIS,
                    current -> guard(() -> then.accept(current)));
        }
    }

    /** Runs a step that comes in a later task of the loop, unless the client has gone. */
    void guard(Runnable step) {
        if (!request.connection().isClosed()) {
            request.connection().guard(step);
        }
    }
}
