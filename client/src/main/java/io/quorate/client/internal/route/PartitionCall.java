/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.route;

import io.grpc.MethodDescriptor;
import io.quorate.client.internal.net.Arguments;
import io.quorate.client.internal.net.Attempts;
import io.quorate.client.internal.net.Durations;
import io.quorate.client.internal.net.Failure;
import io.quorate.client.internal.net.LoopTasks;
import io.quorate.client.internal.net.NodeConnection;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.LongFunction;

/**
 * A request about a partition, to its leader or to any replica. It is sent until it is answered, refused for good, or
 * out of time. Loop only.
 */
public final class PartitionCall<Q, R> implements PartitionRoute.Owner {
    /** @param groupId of the partition that answered; 0 if unknown */
    public record Answered<R>(long groupId, R response) {}

    private static final long ATTEMPT_NANOS = TimeUnit.SECONDS.toNanos(2);

    private final Cluster cluster;
    private final String what;
    private final MethodDescriptor<Q, R> method;
    private final LongFunction<Q> request;
    private final Attempts attempts;
    private final CompletableFuture<Answered<R>> answer;
    private final LoopTasks tasks;
    private final ReadSource source;
    private final String topic;
    private final int partition;

    @SuppressWarnings("NullAway.Init") // set by begin(), the first task of this call on the loop
    private PartitionRoute route;

    private Optional<Future<?>> deadline = Optional.empty();

    private PartitionCall(
            Cluster cluster,
            String topic,
            int partition,
            ReadSource source,
            MethodDescriptor<Q, R> method,
            LongFunction<Q> request,
            Attempts attempts,
            CompletableFuture<Answered<R>> answer) {
        this.cluster = cluster;
        this.what = method.getBareMethodName() + " of " + topic + "/" + partition;
        this.method = method;
        this.request = request;
        this.attempts = attempts;
        this.answer = answer;
        this.tasks = new LoopTasks(cluster.loop(), this::broken);
        this.source = source;
        this.topic = topic;
        this.partition = partition;
    }

    /**
     * Sends a request that changes nothing. Any thread.
     *
     * @param request as for {@link #change}
     */
    static <Q, R> CompletableFuture<Answered<R>> ask(
            Cluster cluster,
            String topic,
            int partition,
            ReadSource source,
            MethodDescriptor<Q, R> method,
            LongFunction<Q> request) {
        return start(cluster, topic, partition, source, method, request, new Attempts(false));
    }

    /**
     * Sends a change to the leader. Any thread.
     *
     * @param request makes the request for a group id, which is 0 if unknown
     */
    public static <Q, R> CompletableFuture<Answered<R>> change(
            Cluster cluster, String topic, int partition, MethodDescriptor<Q, R> method, LongFunction<Q> request) {
        return start(cluster, topic, partition, ReadSource.LEADER, method, request, new Attempts(true));
    }

    private static <Q, R> CompletableFuture<Answered<R>> start(
            Cluster cluster,
            String topic,
            int partition,
            ReadSource source,
            MethodDescriptor<Q, R> method,
            LongFunction<Q> request,
            Attempts attempts) {
        Arguments.requireNotNegative("partition", partition);
        CompletableFuture<Answered<R>> answer = cluster.loop().newFuture();
        PartitionCall<Q, R> call =
                new PartitionCall<>(cluster, topic, partition, source, method, request, attempts, answer);
        call.tasks.run(call::begin);
        return answer;
    }

    private void begin() {
        route = source.route(cluster, topic, partition, this);
        deadline = Optional.of(tasks.schedule(Durations.nanos(cluster.config().requestTimeout()), this::expire));
        route.start();
    }

    private void broken(Throwable bug) {
        answer.completeExceptionally(LoopTasks.exception(what, bug, attempts.outcome()));
    }

    @Override
    public LoopTasks tasks() {
        return tasks;
    }

    @Override
    public void onFound(Cluster.Target target) {
        attempts.begun();
        target.node()
                .unary(tasks, method, request.apply(target.groupId()), ATTEMPT_NANOS, new NodeConnection.Answer<R>() {
                    @Override
                    public void onAnswer(R response) {
                        end();
                        answer.complete(new Answered<>(target.groupId(), response));
                    }

                    @Override
                    public void onFailure(Failure failure) {
                        attempts.failed(failure);
                        // Whether the partition has really gone is decided by the route: this node may just not know it
                        // yet.
                        if (failure.isRetriable() || failure.isGone() || route.mayBeElsewhere(failure)) {
                            route.failed(target, failure);
                            restart();
                        } else {
                            fail(failure);
                        }
                    }
                });
    }

    private void restart() {
        if (!answer.isDone()) {
            route.start();
        }
    }

    @Override
    public void onNoRoute(Failure failure) {
        fail(failure);
    }

    private void fail(Failure failure) {
        end();
        answer.completeExceptionally(failure.toException(what, attempts.outcome()));
    }

    private void end() {
        route.stop();
        deadline.ifPresent(timer -> timer.cancel(false));
    }

    private void expire() {
        end();
        String text = what + " was not answered within "
                + Durations.millis(cluster.config().requestTimeout()) + " ms";
        answer.completeExceptionally(route.trouble(text, attempts.outcome()));
    }
}
